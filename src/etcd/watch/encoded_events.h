// The events of a batch, encoded once for the WatchResponses of all watches that get the batch. Pure.
#pragma once

#include <string>
#include <vector>

#include <kvbus/watch.h>

namespace kvbus::etcd {

struct EncodedEvent {
    Revision revision;
    std::string field;  // It includes its tag and length, so that events can be concatenated.
};

[[nodiscard]] std::vector<EncodedEvent> encode_events(const std::vector<WatchEvent>& events);
[[nodiscard]] std::string json_element_of(const EncodedEvent& event);  // It begins with a comma.

}  // namespace kvbus::etcd
