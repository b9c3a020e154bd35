// The filters and the order of a range, for nodes and for kvetcd. A query is a RangeQuery or GetOptions, and
// a record is a Record or a KeyValue. Pure.
#pragma once

#include "machine/command.h"

namespace kvbus::machine {

[[nodiscard]] bool has_filter(const auto& query) {
    return query.mod_revision_min || query.mod_revision_max || query.create_revision_min ||
           query.create_revision_max;
}

[[nodiscard]] bool is_in_key_order(const auto& query) {
    return query.sort_target == SortTarget::key && query.sort_order != SortOrder::descend;
}

// The result is negative if `a` comes first.
template <class T>
int order_of(const T& a, const T& b) {
    return a < b ? -1 : b < a ? 1 : 0;
}

int order_of(const auto& a, const auto& b, SortTarget target) {
    switch (target) {
        case SortTarget::key:
            return a.key.compare(b.key);
        case SortTarget::version:
            return order_of(a.version, b.version);
        case SortTarget::create_revision:
            return order_of(a.create_revision, b.create_revision);
        case SortTarget::mod_revision:
            return order_of(a.mod_revision, b.mod_revision);
        case SortTarget::value:
            return a.value.compare(b.value);
    }
    return 0;
}

}  // namespace kvbus::machine
