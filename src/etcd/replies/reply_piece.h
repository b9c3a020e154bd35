// A piece of an encoded reply. A large one has its own mapping, which returns to the system with it; malloc
// would keep the memory for the thread that allocated it, outside of the budget.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <sys/mman.h>

namespace kvbus::etcd {

class ReplyPiece {
  public:
    explicit ReplyPiece(std::size_t size) : size_(size) {
        if (size >= mapped_bytes_min)
            mapping_ = mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE,
                            -1, 0);
        if (!is_mapped()) on_heap_.resize(size);
    }
    explicit ReplyPiece(std::string_view bytes) : ReplyPiece(bytes.size()) { bytes.copy(data(), size_); }
    ~ReplyPiece() {
        if (is_mapped()) munmap(mapping_, size_);
    }
    ReplyPiece(const ReplyPiece&) = delete;
    ReplyPiece& operator=(const ReplyPiece&) = delete;

    [[nodiscard]] char* data() { return is_mapped() ? static_cast<char*>(mapping_) : on_heap_.data(); }
    [[nodiscard]] std::size_t size() const { return size_; }

  private:
    static constexpr std::size_t mapped_bytes_min = 64 << 10;

    [[nodiscard]] bool is_mapped() const { return mapping_ != MAP_FAILED; }

    std::size_t size_;
    void* mapping_ = MAP_FAILED;
    std::string on_heap_;
};

}  // namespace kvbus::etcd
