#include "etcd/replies/spare_mappings.h"

#include <sys/mman.h>

namespace kvbus::etcd {

SpareMappings::Mapping SpareMappings::take(std::size_t size) {
    std::unique_lock lock(mutex_);
    void* memory = MAP_FAILED;
    if (!spares_.empty()) {
        const Mapping spare = spares_.back();
        memory = mremap(spare.data(), spare.size(), size, MREMAP_MAYMOVE);
        if (memory == MAP_FAILED) return {};
        spares_.pop_back();
        bytes_ -= spare.size();
    } else {
        lock.unlock();
        memory =
            mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
    }
    return memory == MAP_FAILED ? Mapping{} : Mapping{static_cast<char*>(memory), size};
}

void SpareMappings::give_back(Mapping mapping) {
    {
        const std::lock_guard lock(mutex_);
        spares_.push_back(mapping);
        bytes_ += mapping.size();
        release_at_ = never;
    }
    shrink_to(spare_bytes_max);
}

void SpareMappings::shrink_to(std::size_t bytes) {
    const std::lock_guard lock(mutex_);
    for (; bytes_ > bytes; spares_.pop_back()) {
        munmap(spares_.back().data(), spares_.back().size());
        bytes_ -= spares_.back().size();
    }
}

void SpareMappings::tick(Instant now) {
    std::unique_lock lock(mutex_);
    if (release_at_ == never) release_at_ = now + kept_for;
    if (now < release_at_) return;
    lock.unlock();
    shrink_to(0);
}

}  // namespace kvbus::etcd
