#include "kvctl/memory/breakdown.h"

#include <algorithm>
#include <utility>

#include "kvctl/text_forms.h"

namespace kvbus::kvctl {

std::string memory_breakdown(const wire::NodeStatus& node) {
    const std::uint64_t beside_data =
        std::min(node.memory_bytes, node.history_bytes + node.saved_replies_bytes);
    const std::pair<const char*, std::uint64_t> parts[] = {
        {"data", node.memory_bytes - beside_data},     {"history", node.history_bytes},
        {"saved replies", node.saved_replies_bytes},   {"fragmented", node.fragmented_bytes},
        {"log cache", node.log_cache_bytes},           {"watch cache", node.watch_cache_bytes},
        {"snapshot queue", node.snapshot_queue_bytes}, {"network buffers", node.network_buffer_bytes}};
    std::string text;
    std::uint64_t other = node.rss_bytes;
    for (const auto& [name, bytes] : parts) {
        if (bytes > 0) text += std::string(name) + " " + size_text(bytes) + ", ";
        other -= std::min(other, bytes);
    }
    return text + "other " + size_text(other);
}

}  // namespace kvbus::kvctl
