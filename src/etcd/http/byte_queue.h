// Bytes that are added at the back and taken from the front. An empty queue keeps little memory.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace kvbus::etcd {

class ByteQueue {
  public:
    // Reserves space for `following` more bytes, so that a short suffix does not double the capacity.
    void append(std::string_view bytes, std::size_t following = 0) {
        if (taken_ > size()) {
            bytes_.erase(0, taken_);
            taken_ = 0;
        }
        bytes_.reserve(bytes_.size() + bytes.size() + following);
        bytes_.append(bytes);
    }

    void drop(std::size_t count) {
        taken_ += count;
        if (taken_ < bytes_.size()) return;
        taken_ = 0;
        bytes_.clear();
        if (bytes_.capacity() > kept_max) bytes_.shrink_to_fit();
    }

    [[nodiscard]] std::string_view view() const { return std::string_view(bytes_).substr(taken_); }
    [[nodiscard]] std::size_t size() const { return bytes_.size() - taken_; }
    [[nodiscard]] bool empty() const { return size() == 0; }

  private:
    static constexpr std::size_t kept_max = 4096;

    std::string bytes_;
    std::size_t taken_ = 0;
};

}  // namespace kvbus::etcd
