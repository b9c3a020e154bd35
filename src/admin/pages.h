// The pages of the HTTP port (deploy/MONITORING.md), which the HTTP thread renders from published state. To
// add a page, add a function and a table row in pages.cc.
#pragma once

#include <string>
#include <string_view>

#include "admin/published.h"

namespace kvbus::admin {

constexpr Duration stall_max = std::chrono::seconds{10};  // A longer loop or disk stall fails liveness.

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
