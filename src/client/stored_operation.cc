#include "client/stored_operation.h"

#include "client/watch_place.h"
#include "wire/rules.h"

namespace kvbus::client {

Result<void> StoredOperation::store(const Operation& operation) {
    if (Result<void> valid = wire::check(operation); !valid.ok()) return valid;
    assign(operation);
    // A request that fits no message would hold up all calls behind it.
    if (bytes() > wire::limits::request_bytes_max)
        return wire::too_large("request", bytes(), wire::limits::request_bytes_max);
    may_be_held_ = resumes_watch_ = false;
    awaited_revision_ = {};
    is_local_read_ = type() == wire::RequestType::range;
    only_waits_ =
        is_campaign() && std::get<machine::Campaign>(std::get<machine::Command>(operation).operation).token;
    const auto* range = std::get_if<wire::RangeRequest>(&operation);
    is_direct_ = range != nullptr ? range->serializable : is_watch() || type() == wire::RequestType::members;
    if (type() == wire::RequestType::txn) {
        is_local_read_ =
            machine::only_reads(std::get<machine::Txn>(std::get<machine::Command>(operation).operation));
    } else if (const auto* watch = std::get_if<wire::WatchRequest>(&operation)) {
        may_be_held_ = watch->may_be_held;
        resumes_watch_ = watch->resumes;
        is_local_read_ = watch->from.value != 0;
        // A new watch may be refused, and its caller waits to learn that.
        if (watch->resumes && !watch->no_wait) awaited_revision_ = watch->from;
        watch_from_ = watch->from;
        watch_offset_ = watch->offset;
    }
    return {};
}

bool StoredOperation::fits(const wire::Reply& reply) const {
    if (std::holds_alternative<Error>(reply.body)) return true;
    if (reply.head.type != type()) return false;
    const auto* watched = std::get_if<wire::WatchReply>(&reply.body);
    return watched == nullptr || goes_on({.from = watch_from_, .offset = watch_offset_}, *watched);
}

}  // namespace kvbus::client
