// The keys of the load, k000000000000000 and up: sixteen bytes behind a prefix, in order of their numbers.
#pragma once

#include <cstdint>
#include <string>

namespace kvbus::bench {

class Key {
  public:
    explicit Key(const std::string& prefix, std::uint64_t number = 0) : text_(prefix + "k000000000000000") {
        set(number);
    }

    // Allocates nothing. The number has ten digits at most.
    void set(std::uint64_t number) {
        char* digit = text_.data() + text_.size();
        for (int left = 10; left > 0; --left, number /= 10)
            *--digit = static_cast<char>('0' + number % 10);
    }

    [[nodiscard]] const std::string& text() const { return text_; }

  private:
    std::string text_;
};

}  // namespace kvbus::bench
