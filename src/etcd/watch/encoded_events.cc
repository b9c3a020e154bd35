#include "etcd/watch/encoded_events.h"

#include "base/check.h"
#include "etcd/rpc/codec.h"
#include "etcd/services/translation.h"

namespace kvbus::etcd {

std::vector<EncodedEvent> encode_events(const std::vector<WatchEvent>& events) {
    std::vector<EncodedEvent> encoded;
    encoded.reserve(events.size());
    for (WatchEvent event : events) {
        const Revision revision = event.kv.mod_revision;
        if (!event.is_put) event.kv = {.key = std::move(event.kv.key), .mod_revision = revision};
        pb::WatchReply reply;
        pb::Event& entry = *reply.add_events();
        entry.set_type(event.is_put ? pb::Event::PUT : pb::Event::DELETE);
        *entry.mutable_kv() = message_of(event.kv);
        if (event.previous) *entry.mutable_prev_kv() = message_of(*event.previous);
        encoded.push_back({revision, reply.SerializeAsString()});
    }
    return encoded;
}

std::string json_element_of(const EncodedEvent& event) {
    pb::WatchReply reply;
    KV_CHECK(reply.ParseFromString(event.field));
    return ',' + json_of(reply.events(0));
}

}  // namespace kvbus::etcd
