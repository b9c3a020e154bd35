#include "admin/pages.h"

#include <algorithm>
#include <iterator>

#include "base/version.h"

namespace kvbus::admin {
namespace {

// What is wrong; nothing when all is well.
std::string_view reason_of(node::Health health) {
    switch (health) {
        case node::Health::good:
            break;
        case node::Health::starting:
            return "the node starts: it reads its data, or joins";
        case node::Health::no_leader:
            return "no leader";
        case node::Health::behind:
            return "not caught up";
        case node::Health::corrupt:
            return "CORRUPT: the node's state differs from the cluster's, and it serves nothing; see kvctl "
                   "alarm list";
        case node::Health::split:
            return "SPLIT: the node began a cluster of its own, and another one takes it for a member; see "
                   "kvctl alarm list";
        case node::Health::no_space:
            return "NOSPACE: the node refuses writes, its disk is nearly full; see kvctl alarm list";
        case node::Health::memory:
            return "MEMORY: the node refuses writes, its state is at --memory-limit; see kvctl alarm list";
        case node::Health::stopping:
            return "the node stops";
    }
    return {};
}

Answer health(const Published& published) {
    const auto reason = reason_of(published.health.load(std::memory_order_relaxed));
    if (reason.empty()) return {.body = "{\"health\":\"true\"}\n"};
    return {.status = 503, .body = "{\"health\":\"false\",\"reason\":\"" + std::string(reason) + "\"}\n"};
}

Answer version(const Published& /*published*/) {
    return {.body = "{\"kvbus\":\"" KVBUS_VERSION "\"}\n"};
}

struct Page {
    std::string_view path;
    Answer (*make)(const Published&);
};

constexpr Page pages[] = {{"/health", health}, {"/version", version}};

}  // namespace

Answer answer(std::string_view method, std::string_view path, const Published& published) {
    const auto* const page = std::ranges::find(pages, path, &Page::path);
    if (page == std::end(pages)) return {.status = 404, .body = "{\"error\":\"no such page\"}\n"};
    if (method != "GET" && method != "HEAD")
        return {.status = 405, .body = "{\"error\":\"only GET and HEAD\"}\n"};
    return page->make(published);
}

}  // namespace kvbus::admin
