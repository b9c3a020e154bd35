// What the HTTP side of a node shows (deploy/MONITORING.md). Another page is a function in pages.cc, and a
// line in the table below it. Pages are made in the HTTP thread, from what the loop has published.
#pragma once

#include <string>
#include <string_view>

#include "admin/published.h"

namespace kvbus::admin {

constexpr Duration stall_max = std::chrono::seconds{10};  // of loop or disk; then the node is not alive

struct Question {
    std::string_view method;
    std::string_view path;
    bool is_verbose = false;
};

struct Answer {
    int status = 200;
    std::string body;
    const char* type = "application/json";
};

// HEAD is answered as GET, whose body the server leaves out. 405 for another method, 404 for another path.
[[nodiscard]] Answer answer(Instant now, const Question& question, const Published& published);

// The body of /metrics, for another port. Empty while the node starts.
[[nodiscard]] std::string published_metrics(Instant now, const Published& published);

}  // namespace kvbus::admin
