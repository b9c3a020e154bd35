// The events of a batch as they stand in etcd's WatchResponse. All watches that get the batch share them.
// Pure.
#pragma once

#include <string>
#include <vector>

#include <kvbus/watch.h>

namespace kvbus::etcd {

struct EncodedEvent {
    Revision revision;
    std::string field;  // with its tag and length, so that a reply's events are a concatenation
};

[[nodiscard]] std::vector<EncodedEvent> encode_events(const std::vector<WatchEvent>& events);

}  // namespace kvbus::etcd
