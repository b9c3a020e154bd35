#include "kvbench/chart.h"

#include <array>
#include <cmath>
#include <string_view>

#include <fmt/core.h>

namespace kvbus::bench {
namespace {

// Sizes are in pixels. A chart's origin is the top left corner of its grid.
constexpr double grid_width = 780, grid_height = 170;
constexpr double margin_left = 80, margin_right = 40, margin_top = 76, chart_height = 240, legend_step = 50;

// The colours are from Okabe and Ito's palette for colour-blind readers.
constexpr std::array colours{"#0072b2", "#d55e00", "#999999"};

double fraction(const Axis& axis, double value) {
    return (value - axis.front().value) / (axis.back().value - axis.front().value);
}

Point pixel_of(const Chart& chart, Point point) {
    return {grid_width * fraction(chart.x, point.x), grid_height * (1 - fraction(chart.y, point.y))};
}

std::string text_at(Point at, std::string_view attributes, std::string_view text) {
    return fmt::format("<text x='{:.1f}' y='{:.1f}' {}>{}</text>\n", at.x, at.y, attributes, text);
}

std::string grid_of(const Chart& chart) {
    std::string lines, labels;
    for (const Tick& tick : chart.x) {
        const double x = pixel_of(chart, {.x = tick.value}).x;
        lines += fmt::format("M{:.1f} 0v{}", x, grid_height);
        labels += text_at({x, grid_height + 18}, "text-anchor='middle'", tick.label);
    }
    for (const Tick& tick : chart.y) {
        const double y = pixel_of(chart, {.y = tick.value}).y;
        lines += fmt::format("M0 {:.1f}h{}", y, grid_width);
        labels += text_at({-8, y + 4}, "text-anchor='end'", tick.label);
    }
    return fmt::format("<path stroke='#e2e2e2' d='{}'/>\n{}", lines, labels);
}

std::string line_of(const Chart& chart, const Series& series, std::string_view colour) {
    std::string path;
    bool drawing = false;
    for (const Point point : series.points) {
        const Point at = pixel_of(chart, point);
        // "h0" makes a dot of a point that has no neighbours.
        if (std::isfinite(point.y))
            path += fmt::format("{}{:.1f} {:.1f}{}", drawing ? "L" : "M", at.x, at.y, drawing ? "" : "h0");
        drawing = std::isfinite(point.y);
    }
    return fmt::format("<path class='series' fill='none' stroke='{}' stroke-width='1.6' d='{}'/>\n", colour,
                       path);
}

std::string drawing_of(const Chart& chart) {
    std::string svg = text_at({0, -12}, "font-weight='bold'", chart.title) + grid_of(chart);
    double legend_x = grid_width;
    for (std::size_t i = chart.series.size(); i-- > 0; legend_x -= legend_step) {  // the first lies on top
        const std::string_view colour = colours[i % colours.size()];
        svg += line_of(chart, chart.series[i], colour);
        svg += text_at({legend_x, -12}, fmt::format("text-anchor='end' font-weight='bold' fill='{}'", colour),
                       chart.series[i].name);
    }
    return svg;
}

}  // namespace

std::string svg_of(const std::string& title, const std::vector<Chart>& charts) {
    std::string body = text_at({margin_left, 30}, "font-size='16'", title);
    double top = margin_top;
    for (const Chart& chart : charts) {
        body +=
            fmt::format("<g transform='translate({} {})'>\n{}</g>\n", margin_left, top, drawing_of(chart));
        top += chart_height;
    }
    return fmt::format(
        "<svg xmlns='http://www.w3.org/2000/svg' width='{0}' height='{1}' viewBox='0 0 {0} {1}' fill='#222' "
        "font-family='sans-serif' font-size='12' stroke-linecap='round' stroke-linejoin='round'>\n"
        "<title>{2}</title>\n<rect width='100%' height='100%' fill='white'/>\n{3}</svg>\n",
        margin_left + grid_width + margin_right, top - (chart_height - grid_height) / 2, title, body);
}

}  // namespace kvbus::bench
