// The blocks in a file of the history on disk (storage/README.md). Owned by one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "storage/file.h"
#include "wire/history/block.h"

namespace kvbus::storage {

// One compressed part of a block.
struct BlockSection {
    std::uint64_t offset = 0;  // In the file.
    std::uint32_t bytes = 0;
    std::uint32_t plain_bytes = 0;
    std::uint64_t hash = 0;  // Of the compressed bytes.
};

struct BlockHead {
    machine::EventPosition end;             // A block begins at the end of the one before.
    std::chrono::milliseconds last_time{};  // The end of the last time span; 0: the block has none.
    BlockSection index{}, values{};

    [[nodiscard]] std::uint64_t next_offset() const { return values.offset + values.bytes; }
};

class BlockCodec {
  public:
    BlockCodec();
    ~BlockCodec();
    BlockCodec(const BlockCodec&) = delete;
    BlockCodec& operator=(const BlockCodec&) = delete;

    [[nodiscard]] std::string encode(const wire::HistoryBlock& block);
    // Errors of all that follow: damaged (also at the end of the file), io.
    [[nodiscard]] Result<std::string> read(const File& file, const BlockSection& section);

  private:
    struct Contexts;
    std::unique_ptr<Contexts> contexts_;
};

[[nodiscard]] Result<BlockHead> read_block_head(const File& file, std::uint64_t offset);
[[nodiscard]] Result<std::string> read_compressed(const File& file, const BlockSection& section);

}  // namespace kvbus::storage
