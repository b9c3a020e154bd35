// Refuses the same snapshots as ImageReader, with the same errors, but keeps no values. One thread. It shares
// its implementation with ImageReader, in image_reader.cc.
#pragma once

#include <memory>
#include <string_view>

#include "wire/snapshot.h"

namespace kvbus::wire {

class ImageVerifier {
  public:
    ImageVerifier(const machine::Limits& limits, const SnapshotManifest& manifest);
    ~ImageVerifier();
    ImageVerifier(const ImageVerifier&) = delete;
    ImageVerifier& operator=(const ImageVerifier&) = delete;

    [[nodiscard]] Result<void> add(const ChunkName& name, std::string_view bytes);
    [[nodiscard]] Result<void> finish();

  private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace kvbus::wire
