#include "wire/peer_frames.h"

#include "base/check.h"
#include "wire/reader.h"
#include "wire/schema/peers.h"
#include "wire/stored_record.h"
#include "wire/writer.h"

namespace kvbus::wire {
namespace {

constexpr std::uint64_t peer_version = 1;
constexpr std::size_t kind_index = 5;
// In a frame that serves no operation. It keeps garbage at the peer port cheap to refuse.
constexpr std::size_t control_values_max = 1024;
static_assert(control_values_max >= 2 * limits::members_max);

void check_indexes(const raft::Message& message) {
    const auto* append = std::get_if<raft::Append>(&message.body);
    for (std::size_t i = 0; append != nullptr && i < append->entries.size(); ++i) {
        KV_CHECK(append->entries[i].id.index == append->previous.index + (i + 1),
                 "the index of an entry goes over the wire as its position");
    }
}

// Writes and reads wait for frames of these kinds.
bool serves_operations(std::uint64_t kind) {
    switch (kind) {
        case kind_of<raft::Append>.number:
        case kind_of<raft::AppendReply>.number:
        case kind_of<raft::Heartbeat>.number:
        case kind_of<raft::HeartbeatReply>.number:
        case kind_of<raft::ReadRequest>.number:
        case kind_of<raft::ReadReply>.number:
        case kind_of<Forward>.number:
        case kind_of<ForwardReply>.number:
            return true;
        default:
            return false;
    }
}

// Also writes the fields that a kind leaves out while they have their defaults, so that another can follow.
template <class Output>
struct AllFields : Visitor {
    Output& output;

    void operator()(const char* name, const auto&... value_and_rule) { output(name, value_and_rule...); }
    [[nodiscard]] static bool rare(bool /*is_needed*/) { return true; }
};

bool has_role(const Greeting& greeting) {
    return greeting.leader_priority != 0 || greeting.is_witness;
}

void fields_after_log(auto& io, Of<Greeting> auto& greeting) {
    if (io.rare(greeting.held_level || has_role(greeting))) io("held_level", greeting.held_level);
    if (!io.rare(has_role(greeting))) return;
    io("leader_priority", greeting.leader_priority);
    io("is_witness", greeting.is_witness);
    const bool has_report = greeting.report.disk_free_bytes != 0 || greeting.report.disk_free_min_bytes != 0;
    if (!io.rare(!greeting.unreached.empty() || has_report)) return;
    io("unreached", list(greeting.unreached, limits::members_max));
    if (io.rare(has_report)) io("report", greeting.report);
}

void fields_after_log(auto& io, Of<raft::Heartbeat> auto& heartbeat) {
    if (io.rare(heartbeat.witness_stands_in)) io("witness_stands_in", heartbeat.witness_stands_in);
}

void fields_after_log(auto& io, Of<Forward> auto& forward) {
    if (io.rare(forward.announced_bytes != 0)) io("announced_bytes", forward.announced_bytes);
}

// Calls `visit` with the body if its kind has fields_after_log(). Returns whether it has.
bool visit_with_tail(Of<PeerBody> auto& body, const auto& visit) {
    const auto call = [&](auto* found) {
        if (found != nullptr) visit(*found);
        return found != nullptr;
    };
    if (auto* message = std::get_if<raft::Message>(&body))
        return call(std::get_if<raft::Heartbeat>(&message->body));
    return call(std::get_if<Greeting>(&body)) || call(std::get_if<Forward>(&body));
}

bool needs_tail(const Greeting& greeting) {
    return greeting.held_level || has_role(greeting);
}
bool needs_tail(const raft::Heartbeat& heartbeat) {
    return heartbeat.witness_stands_in;
}
bool needs_tail(const Forward& forward) {
    return forward.announced_bytes != 0;
}

template <class Source>
Result<PeerFrame> read_peer_frame(Source source) {
    Reader<Source> reader("frame", std::move(source));
    PeerFrame frame;
    std::uint64_t version = 0;
    std::uint64_t kind = 0;
    std::optional<Error> refusal;
    reader.array([&](auto& io) {
        head_fields(io, frame.header, version, kind);
        if (!io.ok()) {
            refusal = {Code::malformed, "peer frame: no header"};
        } else if (version != peer_version) {
            refusal = {Code::unsupported, "peer frame: version " + std::to_string(version) +
                                              ", this member speaks " + std::to_string(peer_version)};
        } else if (choose(std::get<raft::Message>(frame.body).body, kind) || choose(frame.body, kind)) {
            chosen_fields(io, frame.body);
            const bool may_have_tail = visit_with_tail(frame.body, [](auto&) {});
            if (may_have_tail ? io.is_at_array() : io.rare(true)) io("log", frame.header.log.emplace());
            visit_with_tail(frame.body, [&](auto& body) { fields_after_log(io, body); });
        } else {
            refusal = {Code::unsupported, "peer frame: unknown kind " + std::to_string(kind)};
        }
    });
    if (refusal) return *std::move(refusal);
    reader.require(reader.rest().empty(), "other bytes follow it");
    if (reader.ok()) return frame;
    return Error{Code::malformed, "peer frame: kind " + std::to_string(kind) +
                                      " is not as it should be: " + reader.take_error().message};
}

}  // namespace

std::string encode_peer_frame(const PeerHeader& header, const PeerBody& body) {
    const auto* message = std::get_if<raft::Message>(&body);
    if (message != nullptr) check_indexes(*message);
    const std::uint64_t kind = message != nullptr ? kind_number(message->body) : kind_number(body);
    bool has_tail = false;
    visit_with_tail(body, [&](const auto& each) { has_tail = needs_tail(each); });
    std::string frame;
    append_large_array(frame, [&](auto& io) {
        head_fields(io, header, peer_version, kind);
        if (!header.log && !has_tail) return chosen_fields(io, body);
        AllFields<std::remove_reference_t<decltype(io)>> all{{}, io};
        chosen_fields(all, body);
        if (header.log) io("log", *header.log);
        visit_with_tail(body, [&](const auto& each) { fields_after_log(io, each); });
    });
    return frame;
}

// Older releases disagree on the position of the log's identity in three kinds, but all accept its absence.
std::string encode_peer_frame_for(machine::Level reads, const PeerHeader& header, const PeerBody& body) {
    if (reads >= machine::level_management_rules) return encode_peer_frame(header, body);
    PeerHeader without_log = header;
    without_log.log.reset();
    if (const auto* forward = std::get_if<Forward>(&body))
        return encode_peer_frame(without_log, Forward{forward->commands, forward->term, forward->origin});
    if (const auto* forwarded = std::get_if<ForwardedChange>(&body))
        return encode_peer_frame(without_log, ForwardedChange{forwarded->id, forwarded->timeout_ms,
                                                              forwarded->change, forwarded->by});
    const auto* greeting = std::get_if<Greeting>(&body);
    if (greeting == nullptr || reads >= machine::level_peer_urls) return encode_peer_frame(header, body);
    Greeting shorter = *greeting;
    shorter.advertised_peer.clear();
    shorter.held_level = {};
    shorter.leader_priority = 0;
    return encode_peer_frame(without_log, shorter);
}

Blob encode_witness_keys(const WitnessKeys& keys) {
    std::string bytes;
    write_stored(bytes, [&](auto& io) { fields(io, keys); });
    return Blob::copy_of(bytes);
}

Result<WitnessKeys> decode_witness_keys(std::string_view bytes) {
    return decode_stored<WitnessKeys>("keys of the members", bytes);
}

Result<PeerFrame> decode_peer_frame(std::string_view bytes) {
    return serves_operations(peek_number(bytes, kind_index))
               ? read_peer_frame(Cursor(bytes))
               : read_peer_frame(Unpacker(bytes, control_values_max));
}

}  // namespace kvbus::wire
