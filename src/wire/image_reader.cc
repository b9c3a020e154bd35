#include <algorithm>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "wire/limits.h"
#include "wire/reader.h"
#include "wire/schema/image.h"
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
    Result<void> add(const ImageAuth& part) { return builder.auth(part.state); }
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
    ImagePart part;
    for (Reader<Cursor> reader("chunk", chunk); !reader.rest().empty();) {
        reader.array([&](auto& io) {
            kind_field(io, part, "kind: no part of an image");
            chosen_fields(io, part);
        });
        const auto add_if_valid = [&]<class Part>(const Part& chosen) -> Result<void> {
            if (!reader.ok() || section_of<Part> != section) return Error{Code::damaged, "it cannot be read"};
            return add(chosen);
        };
        if (auto added = std::visit(add_if_valid, part); !added.ok()) return added;
    }
    return add_waiting(section);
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
