#include "admin/pages.h"

#include <algorithm>
#include <iterator>

#include "admin/metrics.h"
#include "admin/status_page.h"
#include "admin/summary.h"
#include "base/version.h"

namespace kvbus::admin {
namespace {

using node::Health;

constexpr const char* plain_text = "text/plain; charset=utf-8";

struct View {
    Instant now;
    Health health;
    std::shared_ptr<const Report> report;
    bool is_verbose;

    // Each check returns the problem, or an empty string.
    [[nodiscard]] std::string_view loop_stall() const {
        return report && now - report->at > stall_max ? "the member's loop stands still" : "";
    }
    [[nodiscard]] std::string_view disk_stall() const {
        return report && report->at - report->disk_moved > stall_max ? "the member's disk stands still" : "";
    }
    [[nodiscard]] std::string_view stand_in() const {
        return report && report->status.is_stood_in_for != 0 ? wire::stood_in_reason : "";
    }
    [[nodiscard]] std::string_view stall() const {
        return loop_stall().empty() ? disk_stall() : loop_stall();
    }
    [[nodiscard]] std::string_view trouble() const { return stall().empty() ? reason_of(health) : stall(); }
    [[nodiscard]] std::string_view trouble_if(Health wrong) const {
        return health == wrong ? reason_of(health) : "";
    }
};

struct Check {
    std::string_view name;
    std::string_view failure;
};

// Stops at the first failed check, because the later checks depend on it.
Answer verdict_on(std::initializer_list<Check> checks, bool is_verbose) {
    std::string passed;
    for (const auto& [name, failure] : checks) {
        if (!failure.empty())
            return {503, passed.append("[-]").append(name).append(" failed: ").append(failure) + "\n",
                    plain_text};
        if (is_verbose) passed.append("[+]").append(name).append(" ok\n");
    }
    return {200, passed + "ok\n", plain_text};
}

Answer livez(const View& view) {
    return verdict_on({{"loop", view.loop_stall()}, {"disk", view.disk_stall()}}, view.is_verbose);
}

// A node that rejects writes is still ready: it serves reads, and the deletes that free space.
Answer readyz(const View& view) {
    return verdict_on({{"loop", view.loop_stall()},
                       {"disk", view.disk_stall()},
                       {"started", view.trouble_if(Health::starting)},
                       {"running", view.trouble_if(Health::stopping)},
                       {"state", view.trouble_if(Health::corrupt)},
                       {"cluster", view.trouble_if(Health::split)},
                       {"leader", view.trouble_if(Health::no_leader)},
                       {"caught-up", view.trouble_if(Health::behind)},
                       {"witness", view.stand_in()}},
                      view.is_verbose);
}

Answer health(const View& view) {
    if (view.trouble().empty()) return {.body = "{\"health\":\"true\"}\n"};
    return {.status = 503,
            .body = "{\"health\":\"false\",\"reason\":\"" + std::string(view.trouble()) + "\"}\n"};
}

Answer version(const View& /*view*/) {
    return {.body = "{\"kvbus\":\"" KVBUS_VERSION "\"}\n"};
}

Answer metrics(const View& view) {
    if (!view.report) return {503, std::string(view.trouble()) + "\n", plain_text};
    return {200, metrics_of(view.report->status, view.trouble().empty()),
            "text/plain; version=0.0.4; charset=utf-8"};
}

Answer overview(const View& view) {
    return {200, status_page(view.health, view.report.get(), view.stall()), "text/html; charset=utf-8"};
}

struct Page {
    std::string_view path;
    Answer (*make)(const View&);
    bool is_for_all = true;
};

constexpr Page pages[] = {{"/", overview, false}, {"/metrics", metrics, false}, {"/health", health},
                          {"/livez", livez},      {"/readyz", readyz},          {"/version", version}};

}  // namespace

std::string published_metrics(Instant now, const Published& published) {
    const View view{now, published.health, published.report(), false};
    return view.report ? metrics(view).body : "";
}

Answer answer(Instant now, const Question& question, const Published& published) {
    const auto* const page = std::ranges::find(pages, question.path, &Page::path);
    if (page == std::end(pages)) return {.status = 404, .body = "{\"error\":\"no such page\"}\n"};
    if (question.method != "GET" && question.method != "HEAD")
        return {.status = 405, .body = "{\"error\":\"only GET and HEAD\"}\n"};
    if (!page->is_for_all && !published.is_public)
        return {
            403,
            "This member has keys, and tells the network its health alone. With http-public = true in its "
            "configuration it shows this page to everybody.\n",
            plain_text};
    return page->make({now, published.health, published.report(), question.is_verbose});
}

}  // namespace kvbus::admin
