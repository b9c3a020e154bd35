// What clients were told of a few keys, and so what must be there after a power cut. Any thread.
//
// Each write of a key has the next number, and a value that follows from key and number; a key has one write
// under way at a time. So always true: what is found was asked for, and is no older than what was
// acknowledged or found before.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include <kvbus/types.h>

#include "base/descriptor.h"
#include "system/harness/violations.h"

namespace kvbus::powercut {

class Promises {
  public:
    static constexpr std::uint32_t keys = 40;

    // With a `file` they outlive this process: it holds those of an earlier one, or is made.
    explicit Promises(const std::string& file = {});

    [[nodiscard]] static std::string prefix() { return "k/"; }
    [[nodiscard]] static std::string name(std::uint32_t key);
    // Of all sizes up to the largest that a value may have; some hold nothing but zeros.
    [[nodiscard]] static std::string value(std::uint32_t key, std::uint64_t number);

    [[nodiscard]] std::uint64_t ask(std::uint32_t key);  // the number of the write that is asked for now
    void acknowledge(std::uint32_t key, std::uint64_t number);
    [[nodiscard]] std::uint64_t acknowledged() const;  // writes

    // All that a linearizable read found.
    void check(const std::vector<KeyValue>& found, harness::Violations& violations);

    void forget();  // a new cluster

  private:
    struct Key {
        std::uint64_t asked = 0;
        std::uint64_t there = 0;
    };
    void note(char what, std::uint32_t key, std::uint64_t number) const;
    void load(const std::string& file);

    mutable std::mutex mutex_;
    std::vector<Key> keys_ = std::vector<Key>(keys);
    std::uint64_t acknowledged_ = 0;
    Descriptor file_;
};

}  // namespace kvbus::powercut
