#include "machine/retention/retained_events.h"

#include <algorithm>

namespace kvbus::machine {
namespace {

constexpr std::size_t kept_value_bytes_max = 16 << 10;
// The rest of the limit is for whole copies, so that a watch of large values can keep up too.
constexpr std::size_t limit_per_trimmed_byte = 8;

Record viewed(const KeyValue& kv) {
    return {kv.key, kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease};
}

}  // namespace

std::size_t RetainedEvents::Copy::bytes() const {
    return sizeof(Copy) + 2 * record.key.size() + record.value.size() +
           (previous ? previous->value.size() : 0);
}

void RetainedEvents::retain_from(EventPosition position) {
    needed_ = position;
    while (!copies_.empty() && copies_.front().position < needed_)
        drop_oldest();
}

void RetainedEvents::add(EventPosition position, const Event& event) {
    Copy& copy = copies_.emplace_back(Copy{position, owned(event.record), std::nullopt});
    if (event.previous) copy.previous = owned(*event.previous);
    bytes_ += copy.bytes();
    limit(limit_);
}

void RetainedEvents::limit(std::size_t bytes) {
    limit_ = bytes;
    while (bytes_ > limit_) {
        if (trimmed_ < copies_.size() && trimmed_bytes_ < limit_ / limit_per_trimmed_byte) {
            trim_next();
        } else {
            drop_oldest();
        }
    }
}

void RetainedEvents::trim_next() {
    Copy& copy = copies_[trimmed_++];
    if (copy.record.value.size() + (copy.previous ? copy.previous->value.size() : 0) > kept_value_bytes_max) {
        bytes_ -= copy.bytes();
        std::string().swap(copy.record.value);
        copy.previous.reset();
        copy.has_values = false;
        bytes_ += copy.bytes();
    }
    trimmed_bytes_ += copy.bytes();
}

void RetainedEvents::drop_oldest() {
    const Copy& oldest = copies_.front();
    first_ = std::max(first_, EventPosition{oldest.position.revision, oldest.position.offset + 1});
    bytes_ -= oldest.bytes();
    if (trimmed_ > 0) {
        --trimmed_;
        trimmed_bytes_ -= oldest.bytes();
    }
    copies_.pop_front();
}

bool RetainedEvents::visit(EventPosition from, const std::function<bool(const Event&)>& visit) const {
    return std::all_of(
        std::ranges::lower_bound(copies_, from, {}, &Copy::position), copies_.end(), [&](const Copy& copy) {
            Event event{copy.record.version != 0, viewed(copy.record), std::nullopt, copy.has_values};
            if (copy.previous) event.previous = viewed(*copy.previous);
            return visit(event);
        });
}

}  // namespace kvbus::machine
