// Compares the bytes of records with the hashes that were computed when they were written, which finds
// faulty memory. The first difference stays recorded. Local to one member; owned by History.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <absl/container/btree_map.h>

#include "machine/chain.h"
#include "machine/image.h"
#include "machine/record_hash.h"

namespace kvbus::machine {

// The other records of a removed key cover its name.
[[nodiscard]] inline std::uint64_t hash_of_tombstone(const Value& tombstone) {
    return hash_of_record(0, 0, tombstone);
}

class RecordChecks {
  public:
    void check(const Key& key, const Value& value);
    void report(std::string damage);
    [[nodiscard]] const std::optional<std::string>& damage() const { return damage_; }

    // Value::hash also covers the deadline of a key, which the history does not keep.
    void note_added_hash(const Value& value, std::uint64_t added) { added_[value.hash] = added; }
    void forget(const Value& value) {
        if (!added_.empty()) added_.erase(value.hash);
    }

    // An image gets its records through these. It finds its bases in the order of their keys, and so may skip
    // a damaged key; their number shows that.
    void begin_image(std::uint64_t bases) { bases_left_ = static_cast<std::int64_t>(bases); }
    void write_base(ImageSink& sink, const Key& key, const Value& value);
    void write_change(ImageSink& sink, const Key& key, const Value& value);
    void finish_image();
    void abandon_image() { bases_left_ = 0; }

  private:
    absl::btree_map<std::uint64_t, std::uint64_t> added_;  // The keys are Value::hash.
    std::int64_t bases_left_ = 0;
    std::optional<std::string> damage_;
};

}  // namespace kvbus::machine
