// Hash and HashKV. A node keeps the sum of the hashes of its records, so no key is read. The hash of a past
// revision is that sum without the changes since.
#include "base/hash.h"
#include "client/extensions.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "machine/record_hash.h"

namespace kvbus::etcd {
namespace {

constexpr Duration events_timeout = std::chrono::seconds{5};

pb::HashReply hash_reply(const wire::NodeStatus& status, std::uint64_t hash, Revision revision) {
    auto reply = reply_at<pb::HashReply>(status.header.revision);
    reply.set_hash(static_cast<std::uint32_t>(hash ^ hash >> 32));
    reply.set_compact_revision(status.compacted ? signed_of(status.compacted) : -1);
    reply.set_hash_revision(signed_of(revision));
    return reply;
}

std::uint64_t hash_of(const KeyValue& record) {
    return machine::hash_of_record(hash_bytes(record.key), hash_bytes(record.value), record);
}

// Returns what the revisions after `first`, through `last`, have added to the sum.
Result<std::uint64_t> hash_of_changes(const Caller& caller, Revision first, Revision last) {
    const std::string all(1, '\0');
    client::WatchPlace place(all, {.range_end = all, .revision = Revision{first.value + 1}, .prev_kv = true});
    std::uint64_t added = 0;
    for (Revision next{first.value + 1}; next <= last;) {
        if (caller.is_gone) return Error{Code::closed, "the client has left"};
        const Result<WatchBatch> batch = client::poll_watch(caller.client, place, events_timeout);
        if (!batch) return batch.error();
        for (const WatchEvent& event : batch->events) {
            if (event.kv.mod_revision > last) continue;
            // The hash is a sum over the live records, so a change replaces one term.
            if (event.is_put) added += hash_of(event.kv);
            if (event.previous) added -= hash_of(*event.previous);
        }
        next = batch->next;
    }
    return added;
}

}  // namespace

OrStatus<pb::HashReply> hash_state(const Caller& caller, const pb::Empty& /*request*/) {
    const Result<wire::NodeStatus> status = client::full_status(caller.client, caller.endpoints.front());
    if (!status) return status_of(status.error());
    return hash_reply(*status, status->state_hash, status->header.revision);
}

OrStatus<pb::HashReply> hash_keys(const Caller& caller, const pb::AtRevision& request) {
    const Result<wire::NodeStatus> status = client::full_status(caller.client, caller.endpoints.front());
    if (!status) return status_of(status.error());
    const Revision present = status->header.revision;
    const Revision asked = request.revision() > 0 ? revision_of(request.revision()) : present;
    if (asked > present) return errors::future_revision;
    if (asked < status->compacted) return errors::compacted;
    // Members of older releases answer with the state hash, and all members must answer alike.
    if (status->level < machine::level_long_transactions.value) {
        if (asked == present) return hash_reply(*status, status->state_hash, present);
        return Status{GrpcCode::unimplemented,
                      "below cluster level 18, a member has only the hash of its present revision"};
    }
    if (status->records_hash == 0 && status->keys > 0)
        return Status{GrpcCode::unavailable, "kvbus: the member is finishing a large delete; try again"};
    const Result<std::uint64_t> added = hash_of_changes(caller, asked, present);
    if (!added) return status_of(added.error());
    return hash_reply(*status, machine::mix(status->records_hash - *added, asked.value), asked);
}

}  // namespace kvbus::etcd
