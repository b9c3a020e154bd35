// Counts the parts of the message that a connection is sending. libzmq keeps 64 bytes for each part until the
// message ends, and has no limit on their number. Pure.
//
// Under CURVE the flag for further parts is encrypted, but a part then takes 35 bytes on the wire, so the
// limit on a message's bytes suffices (connections.h).
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

namespace kvbus::bus {

class PartCounter {
  public:
    static constexpr std::size_t parts_max = 16'384;

    // Consumes the next bytes of a ZMTP 3 connection. Returns false if a message has too many parts.
    [[nodiscard]] bool take(std::string_view bytes) {
        while (bytes.size() > skipped_) {
            const auto byte = static_cast<unsigned char>(bytes[skipped_]);
            bytes.remove_prefix(std::exchange(skipped_, 0) + 1);
            if (size_bytes_left_ == 0) {
                take_flags(byte);
            } else {
                size_ = size_ << 8 | byte;
                if (--size_bytes_left_ == 0) skipped_ = std::exchange(size_, 0);
            }
            if (parts_ > parts_max) return false;
        }
        skipped_ -= bytes.size();
        return true;
    }

  private:
    static constexpr unsigned more_flag = 1, long_flag = 2, command_flag = 4;

    void take_flags(unsigned flags) {
        if ((flags & more_flag) != 0) ++parts_;
        if ((flags & (more_flag | command_flag)) == 0) parts_ = 0;
        size_bytes_left_ = (flags & long_flag) != 0 ? 8 : 1;
    }

    std::uint64_t skipped_ = 64;  // Skips the greeting, and later the rest of a frame's body.
    std::uint64_t size_ = 0;
    int size_bytes_left_ = 0;
    std::size_t parts_ = 0;
};

}  // namespace kvbus::bus
