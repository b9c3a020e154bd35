// The parts of a state machine's image, as the chunks of a snapshot store them (PROTOCOL.md, 14).
#pragma once

#include <vector>

#include "wire/schema/peers.h"

namespace kvbus::wire {

struct ImageBase {
    machine::Record record;
};
struct ImageChange {
    machine::Record record;
};
struct ImageLease {
    LeaseId lease;
    std::chrono::milliseconds ttl{};
    machine::ClusterTime deadline{};
    CredentialId owner{};
    bool is_delegated = false;
};
struct ImageDeadline {
    std::string_view key;
    machine::ClusterTime deadline{};
};
struct ImageOutcome {
    ForwardedOutcome kept;  // The sequence number is in its `id`.
};
struct ImageAuth {
    AuthState state;
    std::vector<machine::TokenUse> tokens{};
};
using ImagePart = std::variant<ImageBase, ImageChange, ImageLease, ImageDeadline, machine::ImageSession,
                               ImageOutcome, ImageAuth, machine::Migration, machine::Privacy>;

template <class Part>
constexpr SnapshotSection section_of =
    Of<Part, ImageChange> ? SnapshotSection::changes : SnapshotSection::state;

template <>
inline constexpr Kind kind_of<ImageBase>{1, "base"};
template <>
inline constexpr Kind kind_of<ImageChange>{2, "change"};
void fields(auto& io, Of<ImageBase, ImageChange> auto& part) {
    io("record", part.record);
    io.require(key_size.holds(part.record.key) && value_size.holds(part.record.value),
               "record: impossible size");
}

template <>
inline constexpr Kind kind_of<ImageLease>{3, "lease"};
void fields(auto& io, Of<ImageLease> auto& part) {
    io("lease", part.lease);
    io("ttl_ms", part.ttl);
    io("deadline_ns", part.deadline);
    if (io.rare(part.owner.value != 0 || part.is_delegated)) io("owner", part.owner);
    if (io.rare(part.is_delegated)) io("is_delegated", part.is_delegated);
}

template <>
inline constexpr Kind kind_of<ImageDeadline>{4, "deadline"};
void fields(auto& io, Of<ImageDeadline> auto& part) {
    io("key", part.key);
    io("deadline_ns", part.deadline);
}

template <>
inline constexpr Kind kind_of<machine::ImageSession>{5, "session"};
void fields(auto& io, Of<machine::ImageSession> auto& part) {
    io("client_id", part.client);
    io("last_use_ns", part.last_use);
    io("first_unanswered", part.first);
}

template <>
inline constexpr Kind kind_of<ImageOutcome>{6, "outcome"};
void fields(auto& io, Of<ImageOutcome> auto& part) {
    io("outcome", part.kept);
}

void fields(auto& io, Of<machine::TokenUse> auto& use) {
    fields(io, use.token);
    io("time_ns", use.time);
}

template <>
inline constexpr Kind kind_of<ImageAuth>{7, "auth"};
void fields(auto& io, Of<ImageAuth> auto& part) {
    io("state", part.state);
    if (io.rare(!part.tokens.empty())) io("tokens", list(part.tokens, machine::TokensInUse::count_max));
}

template <>
inline constexpr Kind kind_of<machine::Migration>{8, "migration"};
void fields(auto& io, Of<machine::Migration> auto& part) {
    io("phase", part.phase,
       UpTo<machine::MigrationPhase::finished>{"be 1 following, 2 verified or 3 finished"});
    io("source", part.source);
    io("run", part.run);
    io("events", part.events);
}

void fields(auto& io, Of<machine::Erasure> auto& erasure) {
    fields(io, erasure.keys);
    io("through", erasure.through);
}

void fields(auto& io, Of<machine::Grant> auto& grant) {
    io("digest", grant.digest);
    io("compacted", grant.compacted);
}

template <>
inline constexpr Kind kind_of<machine::Privacy>{9, "privacy"};
void fields(auto& io, Of<machine::Privacy> auto& part) {
    io("erasure_count", part.erasures.count);
    io("erasures", list(part.erasures.list, machine::Erasures::entries_max));
    io("grants", list(part.grants));
}

}  // namespace kvbus::wire
