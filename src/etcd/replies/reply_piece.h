// A piece of an encoded reply. A large one has its own mapping, which can return to the system; malloc would
// keep the memory for the thread that allocated it, outside of the budget.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "etcd/replies/spare_mappings.h"

namespace kvbus::etcd {

class ReplyPiece {
  public:
    // The owner must write every byte.
    ReplyPiece(SpareMappings& spares, std::size_t size) : spares_(spares) {
        if (size >= mapped_bytes_min) mapping_ = spares.take(size);
        if (mapping_.empty()) on_heap_.resize(size);
    }
    ReplyPiece(SpareMappings& spares, std::string_view bytes) : ReplyPiece(spares, bytes.size()) {
        bytes.copy(data(), size());
    }
    ~ReplyPiece() {
        if (!mapping_.empty()) spares_.give_back(mapping_);
    }
    ReplyPiece(const ReplyPiece&) = delete;
    ReplyPiece& operator=(const ReplyPiece&) = delete;

    [[nodiscard]] char* data() { return mapping_.empty() ? on_heap_.data() : mapping_.data(); }
    [[nodiscard]] std::size_t size() const { return mapping_.size() + on_heap_.size(); }

  private:
    static constexpr std::size_t mapped_bytes_min = 64 << 10;

    SpareMappings& spares_;
    SpareMappings::Mapping mapping_;
    std::string on_heap_;
};

}  // namespace kvbus::etcd
