// The endpoints a session knows, and which of them is asked next: the leader where it is known and reachable,
// otherwise the one that was asked last as long as it answers, otherwise another. Owned by one thread; no
// I/O, no clock.
//
// Always true: an endpoint keeps its id as long as it is wanted, and until the members are learned for the
// second time afterwards; target() is connected, of our cluster, and meant for any call.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/types.h>

#include "base/time.h"
#include "client/endpoint_id.h"

namespace kvbus::client {

class Endpoints {
  public:
    Endpoints(const std::vector<std::string>& given, bool stay_on_given);

    // Of a session that stays on the given endpoints: it uses the other members while none of those
    // serves.
    void fall_back_on_members() { falls_back_ = true; }
    // The first given endpoint is the local node, which serves reads.
    void read_locally() { reads_locally_ = true; }
    // That endpoint, while it has a leader and is not known to lag; else none.
    [[nodiscard]] EndpointId local(Instant now) const;
    // That endpoint while it is connected, however it answers; else none.
    [[nodiscard]] EndpointId connected_local() const;
    [[nodiscard]] bool learns_members() const { return !stay_on_given_ || falls_back_; }
    // Finds or adds an endpoint that only calls to exactly it use. None when there are too many.
    [[nodiscard]] std::optional<EndpointId> pin(const std::string& url);

    // Ids run from 1 to count().
    [[nodiscard]] std::size_t count() const { return endpoints_.size(); }
    [[nodiscard]] const std::string& url(EndpointId id) const { return at(id).url; }
    // Whether to keep a connection to it.
    [[nodiscard]] bool wanted(EndpointId id) const { return at(id).general || at(id).pinned; }
    [[nodiscard]] bool is_connected(EndpointId id) const { return at(id).connected; }
    [[nodiscard]] NodeId node(EndpointId id) const { return at(id).node; }  // none while unknown
    [[nodiscard]] Revision revision() const { return revision_; }
    // The highest term in which a reply has named a leader; 0: none has.
    [[nodiscard]] std::uint64_t leader_term() const { return leader_term_; }

    // Another node than before, or one of another cluster, answers there. The host name may have moved.
    [[nodiscard]] bool has_other_node(EndpointId id) const {
        return wanted(id) && (at(id).foreign || at(id).node_changed);
    }
    void moved(EndpointId id);
    void connected(EndpointId id);
    void disconnected(EndpointId id, std::string_view reason);         // or not connected in the first place
    void refuses(EndpointId id, bool does) { at(id).refuses = does; }  // the client's key, or one without
    void suspect(EndpointId id, Instant until);  // it did not answer, or could not serve

    // What an answer's header tells. False when it comes from another cluster than the first answer did: then
    // the endpoint is not used any more, unless it is connected to anew. So it is when it says so itself. Any
    // other refusal is no first answer.
    [[nodiscard]] bool learn(EndpointId from, const Header& header, const Error* refusal);
    void try_foreign_ones_again();

    // The cluster that requests to this endpoint are for; none when that is not known, or when a node of an
    // older release is there, which cannot read it.
    [[nodiscard]] ClusterId cluster_at(EndpointId id) const;
    void reads_no_addressee(EndpointId id) { at(id).reads_addressee = false; }
    // `header` is that of the reply with the list. False when the list does not tell where every member is: a
    // node knows that of another only after hearing from it.
    [[nodiscard]] bool learn(std::span<const Member> members, const Header& header);

    // The endpoint to ask. Sticks to its choice while that is good.
    [[nodiscard]] std::optional<EndpointId> target(Instant now);
    // The next usable endpoint behind `previous`, in a circle, other than `except`.
    [[nodiscard]] std::optional<EndpointId> next_usable(EndpointId previous, EndpointId except) const;

    [[nodiscard]] bool any_usable() const;
    [[nodiscard]] bool all_foreign() const;
    [[nodiscard]] bool refuses(EndpointId id) const { return at(id).refuses; }
    [[nodiscard]] bool any_refuses() const;
    [[nodiscard]] bool all_refuse() const;
    // A leader is known, but not where it is.
    [[nodiscard]] bool leader_unplaced() const { return leader_ && !leader_endpoint_; }
    [[nodiscard]] const std::string& reason(EndpointId id) const {
        return at(id).reason;
    }  // when not connected
    // Each endpoint for general use and why it cannot be used, for a message.
    [[nodiscard]] std::string reasons() const;

  private:
    struct Endpoint {
        std::string url;
        bool given = false;
        bool general = false;  // calls may choose it
        bool pinned = false;   // calls asked for it by name
        bool connected = false;
        bool foreign = false;  // of another cluster
        bool refuses = false;
        bool free = false;  // another one may take the place
        bool reads_addressee = true;
        bool node_changed = false;
        bool has_left = false;   // its node is no member any more
        NodeId node;             // that answers there, once known
        std::uint64_t term = 0;  // of its last reply
        Instant suspect_until{};
        bool is_current = false;  // as of its last reply
        Revision must_reach;      // to be current again, after it was away or did not answer
        std::string reason = "no connection yet";
    };

    [[nodiscard]] const Endpoint& at(EndpointId id) const { return endpoints_[id.value - 1]; }
    [[nodiscard]] Endpoint& at(EndpointId id) { return endpoints_[id.value - 1]; }
    [[nodiscard]] EndpointId add(const std::string& url);
    void free_places();
    [[nodiscard]] bool is_full() const;
    [[nodiscard]] EndpointId find(std::string_view url) const;  // none when unknown
    [[nodiscard]] bool usable(EndpointId id) const;
    [[nodiscard]] bool good(EndpointId id, Instant now) const;
    [[nodiscard]] bool keeps_to_given(Instant now) const;
    void place_leader();
    void doubt(EndpointId id);

    bool stay_on_given_;
    bool falls_back_ = false;
    bool reads_locally_ = false;
    Revision revision_;  // the highest in any reply
    std::vector<Endpoint> endpoints_;
    EndpointId current_;
    ClusterId cluster_;
    std::uint64_t term_ = 0;
    std::uint64_t leader_term_ = 0;
    NodeId leader_;
    EndpointId leader_endpoint_;
};

}  // namespace kvbus::client
