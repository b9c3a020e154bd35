// Verifies an image without memory for its values: an ImageBuilder gets a digest in place of each value. All
// its checks still apply, and the digests give the state hash of the real values. Pure.
#pragma once

#include <array>
#include <cstdint>

#include "machine/image.h"

namespace kvbus::machine {

// A record with the hash of its value as its value. An empty value stays empty, as that of a removal must be.
class DigestedRecord {
  public:
    explicit DigestedRecord(const Record& record);
    [[nodiscard]] Record view() const;  // Points into this object and the key.

  private:
    Record record_;
    std::array<char, sizeof(std::uint64_t)> digest_;
};

// Drops the answer, which may hold values. A failed outcome keeps it, so that validation still rejects it.
[[nodiscard]] Outcome digested(Outcome outcome);

struct StateSummary {
    std::uint64_t key_count = 0;
    std::uint64_t state_hash = 0;
};

// ImageBuilder::finish_foreign() and finish(), for a builder that got only digested records.
[[nodiscard]] Result<StateSummary> summarize_digested(ImageBuilder& builder);
[[nodiscard]] Result<void> verify_digested(ImageBuilder& builder, const ImageHeader& header);

}  // namespace kvbus::machine
