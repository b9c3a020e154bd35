#include "node/clients/clients.h"

#include <algorithm>
#include <tuple>
#include <unordered_map>

#include "machine/permissions.h"

namespace kvbus::node {

// Listing visits all connections, so it runs at most once in an iteration.
void Clients::serve(Instant now, const Requester& requester, const wire::ConnectionsRequest& request) {
    if (request.to_close != 0) return close(requester, request.to_close);
    if (std::exchange(listed_, now) == now)
        return answers_.overloaded(requester, "the member has just listed its connections; ask again");
    const ConnectionList all = list(now);
    answers_.large_reply(requester, all.connections.size() * sizeof(ClientConnection),
                         wire::append_connections_reply, all);
}

ConnectionList Clients::list(Instant now) const {
    std::unordered_map<std::uint32_t, ClientConnection> by_id;
    for (const OpenConnection& open : port_.connections()) {
        by_id[open.id] = {
            .id = open.id,
            .user = std::string(open.key.empty() ? "" : audit_.name_of(gate_.client_with(open.key))),
            .age_ms = static_cast<std::uint64_t>(to_milliseconds(now - open.began)),
            .bytes_in = open.bytes_in,
            .bytes_unread = open.bytes_unread};
    }
    for (const Burst& burst : traffic_.bursts()) {
        const auto found = by_id.find(burst.connection);
        if (burst.tickets == 0 || found == by_id.end() || burst.type == wire::RequestType::connections)
            continue;
        const std::uint64_t open = std::min(burst.tickets, burst.requests);
        (burst.type == wire::RequestType::watch ? found->second.watches : found->second.calls) += open;
        if (burst.type != wire::RequestType::watch)
            found->second.bytes += burst.bytes * open / burst.requests;
    }
    ConnectionList all;
    for (auto& [id, connection] : by_id)
        all.connections.push_back(std::move(connection));
    if (api_clients_ != nullptr) add_api_clients(now, all.connections);
    all.count = all.connections.size();
    std::ranges::sort(all.connections, std::greater{}, [](const ClientConnection& each) {
        return std::tuple(each.bytes + each.bytes_unread, each.watches, each.bytes_in, each.id);
    });
    all.connections.resize(std::min(all.connections.size(), wire::limits::connections_listed_max));
    for (ClientConnection& connection : all.connections)
        if (connection.address.empty())
            connection.address = port_.address_of(static_cast<std::uint32_t>(connection.id));
    return all;
}

// The API's clients take the place of its own sessions. A client of the native protocol at that port also has
// a pipe to this node, which has the same address and counts its requests.
void Clients::add_api_clients(Instant now, std::vector<ClientConnection>& all) const {
    for (ClientConnection& each : all)
        each.address = port_.address_of(static_cast<std::uint32_t>(each.id));
    std::erase_if(all, [](const ClientConnection& each) { return each.address == in_process_address; });
    std::unordered_map<std::string, std::size_t> by_address;
    for (std::size_t position = 0; position < all.size(); ++position)
        by_address.emplace(all[position].address, position);
    for (ClientConnection& client : api_clients_->list(now)) {
        if (const auto pipe = by_address.extract(client.address)) {
            all[pipe.mapped()].user = std::move(client.user);
        } else {
            all.push_back(std::move(client));
        }
    }
}

void Clients::close(const Requester& requester, std::uint64_t id) {
    const auto connection = static_cast<std::uint32_t>(id);
    const std::optional<std::string> of_api = api_clients_ ? api_clients_->close(id) : std::nullopt;
    const std::string address = of_api.value_or(port_.address_of(connection));
    if (!of_api && (id != connection || !port_.close(connection))) {
        return answers_.error(requester, Code::name_not_found,
                              "member " + config_.name + " has no connection " + std::to_string(id) +
                                  "; 'kvctl client list' shows those that are open");
    }
    audit_.answered(requester, "client close", address);
    answers_.reply(requester, wire::append_connections_reply, ConnectionList{});
}

// A program keeps its host and its user over all of its connections.
std::string Clients::name_of(const Requester& requester) const {
    if (requester.forwarded_by) return "another member";
    std::string_view user = requester.is_anonymous ? "" : audit_.name_of(requester.by);
    if (!requester.certificate.empty()) user = requester.certificate.view();
    const std::string host(requester.host().empty() ? "this machine" : requester.host());
    return user.empty() ? host : std::string(user) + " at " + host;
}

// A watch asks again after each event, which says more about the writers than about its own client.
void Clients::sample(Instant now, const Requester& requester, const wire::Request& request,
                     std::size_t bytes) {
    const bool is_watch = requester.type == wire::RequestType::watch;
    load_.add_sample(now, name_of(requester), is_watch ? std::string_view{} : keys_of(request).key, bytes);
}

// A burst knows only the keys of its first request. Ranges and transactions are bursts of their own.
void Clients::note_large_reply(const Requester& requester, std::size_t bytes) {
    const Burst* burst = requester.ticket.burst();
    if (burst != nullptr && burst->requests == 1)
        load_.add_reply(settled_, name_of(requester), burst->keys.key, bytes);
}

void Clients::note_refusal(const Requester& requester, Refusal reason, std::string_view message) {
    // etcd's API repeats such a read, and counts it itself if the call fails.
    if (reason == Refusal::reply_memory && requester.route.is_in_process) return;
    overload_.note_refusal(reason, [&] {
        const std::string request =
            "a request (" + std::string(wire::name_of(requester.type)) + ") of " + name_of(requester);
        return reason == Refusal::node_limit ? request + " with \"" + std::string(message) + '"' : request;
    });
}

void Clients::add_overload_figures(wire::NodeStatus& status) const {
    OverloadLog::Figures figures;
    overload_.add_to(figures);
    if (api_clients_ != nullptr) {
        api_clients_->overload().add_to(figures);
        status.queued_calls += api_clients_->queued_calls();
    }
    status.queue_wait_us = figures.wait_us;
    status.api_busy_permille = figures.busy_permille;
    for (std::size_t index = 0; index < refusal_texts.size(); ++index)
        status.refusals.push_back({std::string(refusal_texts[index].label), figures.refusals[index],
                                   figures.recent_refusals[index]});
}

void Clients::add_load_shares(Instant now, wire::NodeStatus& status) const {
    status.load_by_client = load_.by_client(now);
    status.load_by_prefix = load_.by_prefix(now);
}

void Clients::log_slow(Instant now, const Burst& burst, Duration took) {
    if (burst.is_of_api) return;  // The API logs its whole calls.
    const auto held_back = slow_gate_.pass(now);
    if (!held_back) return;
    std::string line = "member " + config_.name + ": a slow request took " +
                       std::to_string(to_milliseconds(took)) +
                       " ms: " + std::string(wire::name_of(burst.type));
    if (!burst.keys.key.empty()) line += " of " + machine::described(burst.keys.view());
    if (burst.requests > 1) line += " and " + std::to_string(burst.requests - 1) + " more";
    line += ", by client " + std::to_string(burst.connection);
    if (const std::string address = port_.address_of(burst.connection); !address.empty())
        line += " at " + address;
    if (burst.by) line += ", user " + std::string(audit_.name_of(burst.by));
    if (*held_back > 0) line += " (" + std::to_string(*held_back) + " such lines were left out)";
    log_warn(line);
}

}  // namespace kvbus::node
