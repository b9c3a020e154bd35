// Observes a simulation without changing it (Agenda::watch). There are no callbacks for nodes and links,
// which the observer inspects after each step. One thread.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include <kvbus/members.h>

#include "base/time.h"
#include "sim/plan.h"
#include "wire/client_frames.h"

namespace kvbus::sim {

struct PeerMessage {
    std::uint64_t number = 0;  // from 1, in the order of sending; the act `drop` names it
    NodeId from, to;
    std::string_view frame;
    std::span<const Instant> arrivals;  // none: it is lost, or held; several: it is repeated
    bool is_held = false;               // the act `release` sends it again
    std::uint64_t resumes = 0;          // the number under which it was held
};

struct ClientFrame {
    std::uint64_t client = 0;
    NodeId node;
    bool is_request = false;
    std::string_view bytes;
    Instant arrival;
};

class Onlooker {
  public:
    virtual ~Onlooker() = default;

    virtual void stepped() {}  // after each event of the agenda, and after the last act of an instant
    virtual void mended() {}   // the faults are over, and the proofs begin
    virtual void acted(const Act& /*act*/) {}
    virtual void inflicted(FaultKind /*kind*/) {}
    virtual void sent(const PeerMessage& /*message*/) {}
    virtual void sent(const ClientFrame& /*frame*/) {}
    virtual void asked(NodeId /*node*/, const MemberChange& /*change*/) {}
    // Each client numbers its calls from 1. `only`: the one node that is asked, or none.
    virtual void called(std::uint64_t /*client*/, std::uint64_t /*call*/,
                        const wire::RequestBody& /*request*/, NodeId /*only*/) {}
    virtual void returned(std::uint64_t /*client*/, std::uint64_t /*call*/, const wire::Reply& /*reply*/) {}
};

}  // namespace kvbus::sim
