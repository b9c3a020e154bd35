#include <algorithm>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "wire/image_parts.h"
#include "wire/limits.h"
#include "wire/snapshot.h"

namespace kvbus::wire {
namespace {

Error damaged(const std::string& what, std::string_view reason) {
    return {Code::damaged, what + ": " + std::string(reason)};
}

constexpr std::size_t waiting_max = 32;

}  // namespace

struct ImageReader::State {
    State(const machine::Limits& limits, const SnapshotManifest& given)
        : manifest(given), builder(limits, given.header) {}

    // The chunk to be added next; none: all have been.
    [[nodiscard]] std::optional<ChunkName> next() const { return chunk_at(manifest, added); }
    [[nodiscard]] Result<void> read(SnapshotSection section, std::string_view chunk);
    [[nodiscard]] Result<void> add_waiting(SnapshotSection section);

    template <Of<ImageBase, ImageChange> Part>
    Result<void> add(const Part& part) {
        waiting.push_back(part.record);
        return waiting.size() < waiting_max ? Result<void>{} : add_waiting(section_of<Part>);
    }
    Result<void> add(const ImageLease& part) {
        return builder.lease(part.lease, part.ttl, part.deadline, part.owner);
    }

    Result<void> add(const ImageAuth& part) { return builder.auth(part.state, part.tokens); }
    Result<void> add(const ImageDeadline& part) { return builder.deadline(part.key, part.deadline); }
    Result<void> add(const machine::ImageSession& part) { return builder.session(part); }
    Result<void> add(const ImageOutcome& part) {
        return builder.outcome(Sequence{part.kept.id}, part.kept.outcome);
    }

    SnapshotManifest manifest;
    machine::ImageBuilder builder;
    std::uint64_t added = 0;  // chunks
    std::uint64_t bytes = 0;
    std::uint64_t hash = 0;
    std::vector<machine::Record> waiting;  // bases or changes: as many as are looked up at once
};

ImageReader::ImageReader(const machine::Limits& limits, const SnapshotManifest& manifest)
    : state_(std::make_unique<State>(limits, manifest)) {}
ImageReader::~ImageReader() = default;

Result<void> ImageReader::add(const ChunkName& name, std::string_view bytes) {
    if (state_->next() != name) return damaged(described(name), "it is not the next one of the snapshot");
    if (bytes.size() > limits::snapshot_chunk_bytes_max) return damaged(described(name), "it is too large");
    const auto read = state_->read(name.section, bytes);
    if (!read.ok()) return damaged(described(name), read.error().message);
    ++state_->added;
    state_->bytes += bytes.size();
    state_->hash += hash_of(name, bytes);
    return {};
}

Result<void> ImageReader::State::read(SnapshotSection section, std::string_view chunk) {
    const auto added = for_each_image_part(section, chunk, [this](const auto& part) { return add(part); });
    return added.ok() ? add_waiting(section) : added;
}

Result<void> ImageReader::State::add_waiting(SnapshotSection section) {
    std::array<std::string_view, waiting_max> keys;
    std::ranges::transform(waiting, keys.begin(), &machine::Record::key);
    builder.prefetch(std::span(keys).first(waiting.size()));
    for (const machine::Record& record : waiting) {
        auto added = section == SnapshotSection::state ? builder.base(record) : builder.change(record);
        if (!added.ok()) return added;
    }
    waiting.clear();
    return {};
}

Result<machine::Machine> ImageReader::finish() {
    const State& state = *state_;
    const std::string name = "snapshot " + std::to_string(state.manifest.meta.id);
    if (const auto missing = state.next()) return damaged(described(*missing), "it is missing");
    if (state.bytes != state.manifest.bytes) return damaged(name, "its size is not what it should be");
    if (state.hash != state.manifest.hash) return damaged(name, "its hash is not what it should be");
    return state_->builder.finish();
}

}  // namespace kvbus::wire
