// Line charts as one SVG document, without scripts or outside files. Pure.
#pragma once

#include <string>
#include <vector>

namespace kvbus::bench {

struct Point {
    double x = 0, y = 0;  // a y that is not finite leaves a gap in the line
};

struct Series {
    std::string name;  // empty: not in the legend
    std::vector<Point> points{};
};

struct Tick {
    double value = 0;
    std::string label;
};
using Axis = std::vector<Tick>;  // ascending, at least two; it spans from the first to the last

struct Chart {
    std::string title;
    Axis x, y;
    std::vector<Series> series;
};

// The charts stand one below the other. No text may contain markup.
[[nodiscard]] std::string svg_of(const std::string& title, const std::vector<Chart>& charts);

}  // namespace kvbus::bench
