#include "oracle/reference_condition.h"

#include <string_view>

namespace kvbus::oracle {
namespace {

template <class T>
bool related(machine::Relation relation, const T& found, const T& given) {
    switch (relation) {
        case machine::Relation::equal:
            return found == given;
        case machine::Relation::greater:
            return found > given;
        case machine::Relation::less:
            return found < given;
        case machine::Relation::not_equal:
            return found != given;
    }
    return false;
}

}  // namespace

bool holds_for(const machine::Compare& compare, const KeyValue& record, machine::Level level) {
    switch (compare.target) {
        case machine::CompareTarget::version:
            return related(compare.relation, record.version, compare.number);
        case machine::CompareTarget::create_revision:
            return related(compare.relation, record.create_revision.value, compare.number);
        case machine::CompareTarget::mod_revision:
            return related(compare.relation, record.mod_revision.value, compare.number);
        case machine::CompareTarget::value:
            return related(compare.relation, std::string_view{record.value}, compare.value);
        case machine::CompareTarget::lease:
            if (level >= machine::level_access_control)
                return related(compare.relation, static_cast<std::int64_t>(record.lease.value),
                               static_cast<std::int64_t>(compare.number));
            return related(compare.relation, record.lease.value, compare.number);
    }
    return false;
}

}  // namespace kvbus::oracle
