#include "client/endpoints.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "wire/limits.h"

namespace kvbus::client {
namespace {

// Given and learned ones, and those that status calls named; members come and go, so more than there are
// members.
constexpr std::size_t endpoints_max = 4 * wire::limits::members_max;
// A given endpoint that could not serve is tried again after this time, if another member can.
constexpr Duration fallback_time = std::chrono::seconds{10};

}  // namespace

Endpoints::Endpoints(const std::vector<std::string>& given, bool stay_on_given)
    : stay_on_given_(stay_on_given) {
    for (const std::string& url : given) {
        Endpoint& endpoint = at(find(url) ? find(url) : add(url));
        endpoint.given = true;
        endpoint.general = true;
    }
}

EndpointId Endpoints::add(const std::string& url) {
    auto place = std::ranges::find(endpoints_, true, &Endpoint::free);
    if (place == endpoints_.end()) place = endpoints_.emplace(place);
    *place = {.url = url};
    return EndpointId(place - endpoints_.begin() + 1);
}

// Of those that were not wanted before: whoever keeps the connections has dropped theirs by now. A client may
// live for years, and see hundreds of machines come and go.
void Endpoints::free_places() {
    for (Endpoint& endpoint : endpoints_)
        endpoint.free = !endpoint.general && !endpoint.pinned && !endpoint.connected;
}

EndpointId Endpoints::find(std::string_view url) const {
    const auto found = std::ranges::find(endpoints_, url, &Endpoint::url);
    return found == endpoints_.end() ? EndpointId{} : EndpointId(found - endpoints_.begin() + 1);
}

bool Endpoints::is_full() const {
    return endpoints_.size() >= endpoints_max && std::ranges::none_of(endpoints_, &Endpoint::free);
}

std::optional<EndpointId> Endpoints::pin(const std::string& url) {
    EndpointId id = find(url);
    if (!id && is_full()) return std::nullopt;
    if (!id) id = add(url);
    at(id).free = false;
    at(id).pinned = true;
    return id;
}

void Endpoints::connected(EndpointId id) {
    at(id).connected = true;
    at(id).foreign = at(id).refuses = false;
    at(id).reads_addressee = true;
    at(id).suspect_until = {};
    doubt(id);
    place_leader();
}

void Endpoints::disconnected(EndpointId id, std::string_view reason) {
    at(id).connected = false;
    at(id).reason = reason;
    place_leader();
}

void Endpoints::moved(EndpointId id) {
    if (std::exchange(at(id).node_changed, false)) at(id).node = {};
}

void Endpoints::suspect(EndpointId id, Instant until) {
    at(id).suspect_until = until;
    doubt(id);
}

void Endpoints::doubt(EndpointId id) {
    at(id).is_current = false;
    at(id).must_reach = revision_;
}

EndpointId Endpoints::local(Instant now) const {
    const EndpointId id = connected_local();
    return id && at(id).is_current && good(id, now) ? id : EndpointId{};
}

EndpointId Endpoints::connected_local() const {
    constexpr EndpointId first{1};
    return reads_locally_ && usable(first) ? first : EndpointId{};
}

ClusterId Endpoints::cluster_at(EndpointId id) const {
    return at(id).general && at(id).reads_addressee ? cluster_ : ClusterId{};
}

void Endpoints::try_foreign_ones_again() {
    for (Endpoint& endpoint : endpoints_)
        endpoint.foreign = false;
}

bool Endpoints::learn(EndpointId from, const Header& header, const Error* refusal) {
    Endpoint& endpoint = at(from);
    if (!endpoint.general) return true;  // asked by name: its word is not taken for the cluster's
    if (refusal != nullptr && refusal->code == Code::wrong_cluster) {
        endpoint.foreign = true;
        place_leader();
        endpoint.reason = refusal->message;
        return false;
    }
    if (!cluster_ && refusal != nullptr) return true;
    if (!cluster_) cluster_ = header.cluster;
    if (header.cluster != cluster_) {
        endpoint.foreign = true;
        place_leader();
        endpoint.reason = "it belongs to cluster " + std::to_string(header.cluster.value) +
                          ", the others to " + std::to_string(cluster_.value);
        return false;
    }
    revision_ = std::max(revision_, header.revision);
    endpoint.term = header.term;
    endpoint.is_current = header.leader && header.revision >= endpoint.must_reach;
    if (header.leader) leader_term_ = std::max(leader_term_, header.term);
    const bool leader_news =
        !stay_on_given_ &&
        (header.term > term_ || (header.term == term_ && header.leader && header.leader != leader_));
    if (leader_news) {
        term_ = header.term;
        leader_ = header.leader;
    }
    if (leader_news || endpoint.node != header.node) {
        if (endpoint.node && endpoint.node != header.node) endpoint.node_changed = true;
        if (endpoint.node != header.node) endpoint.has_left = false;
        endpoint.node = header.node;
        place_leader();
    }
    return true;
}

bool Endpoints::learn(std::span<const Member> members, const Header& header) {
    if (!learns_members() || members.empty()) return true;
    bool complete = true;
    free_places();
    for (Endpoint& endpoint : endpoints_) {
        endpoint.general = endpoint.given;
        // A node that has missed its own removal lists the members of that time, and none that joined later.
        bool is_list_current = header.leader && header.term >= endpoint.term;
        if (mutated(Mutant::client_trusts_outdated_members)) is_list_current = true;
        const bool is_listed = std::ranges::count(members, endpoint.node, &Member::id) > 0;
        endpoint.has_left = endpoint.node && !is_listed && (endpoint.has_left || is_list_current);
    }
    for (const Member& member : members) {
        if (member.client_url.empty()) {
            complete = false;
            continue;
        }
        // The same node may have been given under another name, localhost say; then it is not connected to
        // twice.
        const bool known = std::ranges::any_of(endpoints_, [&](const Endpoint& endpoint) {
            return endpoint.given && endpoint.node == member.id && endpoint.connected;
        });
        EndpointId id = find(member.client_url);
        if (!id && (known || is_full())) continue;
        if (!id) id = add(member.client_url);
        at(id).free = false;
        at(id).general = true;
        at(id).node = member.id;
        at(id).has_left = false;
    }
    place_leader();
    return complete;
}

void Endpoints::place_leader() {
    leader_endpoint_ = {};
    if (!leader_) return;
    for (EndpointId id{1}; id.value <= endpoints_.size(); ++id.value) {
        if (at(id).node != leader_ || !at(id).general || at(id).foreign) continue;
        if (!leader_endpoint_ || at(id).connected) leader_endpoint_ = id;
    }
}

bool Endpoints::usable(EndpointId id) const {
    const auto serves = [](const Endpoint& endpoint) {
        return endpoint.general && endpoint.connected && !endpoint.foreign;
    };
    if (!serves(at(id))) return false;
    return !at(id).has_left || std::ranges::none_of(endpoints_, [&](const Endpoint& endpoint) {
        return !endpoint.has_left && serves(endpoint);
    });
}

bool Endpoints::keeps_to_given(Instant now) const {
    for (EndpointId id{1}; id.value <= endpoints_.size(); ++id.value)
        if (at(id).given && good(id, now - fallback_time)) return true;
    return false;
}

bool Endpoints::good(EndpointId id, Instant now) const {
    return usable(id) && at(id).suspect_until <= now;
}

std::optional<EndpointId> Endpoints::target(Instant now) {
    if (leader_endpoint_ && good(leader_endpoint_, now)) return current_ = leader_endpoint_;
    const auto is_preferred = [&](EndpointId id) {
        if (!stay_on_given_ || !falls_back_) return good(id, now);
        return at(id).given ? good(id, now - fallback_time) : good(id, now) && !keeps_to_given(now);
    };
    if (current_ && is_preferred(current_)) return current_;

    // The next in turn, so that clients spread; when all are suspect, the one that has been so for longest.
    EndpointId best;
    for (std::size_t step = 1; step <= endpoints_.size(); ++step) {
        const EndpointId id((current_.value + step - 1) % endpoints_.size() + 1);
        if (!usable(id)) continue;
        if (is_preferred(id)) return current_ = id;
        if (!best || at(id).suspect_until < at(best).suspect_until) best = id;
    }
    if (!best) return std::nullopt;
    return current_ = best;
}

std::optional<EndpointId> Endpoints::next_usable(EndpointId previous, EndpointId except) const {
    for (std::size_t step = 0; step < endpoints_.size(); ++step) {
        const EndpointId id((previous.value + step) % endpoints_.size() + 1);
        if (id != except && usable(id)) return id;
    }
    return std::nullopt;
}

bool Endpoints::any_usable() const {
    return std::ranges::any_of(endpoints_, [](const Endpoint& endpoint) {
        return endpoint.general && endpoint.connected && !endpoint.foreign;
    });
}

bool Endpoints::all_foreign() const {
    bool any = false;
    for (const Endpoint& endpoint : endpoints_) {
        if (!endpoint.general) continue;
        if (!endpoint.foreign && (!endpoint.has_left || endpoint.connected)) return false;
        any = any || endpoint.foreign;
    }
    return any;
}

bool Endpoints::any_refuses() const {
    return std::ranges::any_of(endpoints_,
                               [](const Endpoint& endpoint) { return endpoint.general && endpoint.refuses; });
}

bool Endpoints::all_refuse() const {
    return std::ranges::all_of(
        endpoints_, [](const Endpoint& endpoint) { return !endpoint.general || endpoint.refuses; });
}

std::string Endpoints::reasons() const {
    std::string text;
    for (const Endpoint& endpoint : endpoints_) {
        if (!endpoint.general) continue;
        if (!text.empty()) text += ", ";
        text += endpoint.url + " (" +
                (endpoint.connected && !endpoint.foreign ? "no answer" : endpoint.reason) + ")";
    }
    return text;
}

}  // namespace kvbus::client
