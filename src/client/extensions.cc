#include "client/extensions.h"

#include <utility>

#include "client/client_impl.h"
#include "client/key_files.h"
#include "client/operations.h"
#include "client/watch_impl.h"

namespace kvbus::client {

Result<void> check_key_file(const std::string& path) {
    const auto file = read_key_file(path);
    return file ? Result<void>{} : file.error();
}

std::unique_ptr<Client> acting_as(Client& shared, Identity identity, Scope scope) {
    return Client::Impl::acting_as(shared, std::move(identity), std::move(scope));
}

void set_scope(Client& client, const Scope& scope) {
    Client::Impl::of(client).set_scope(scope);
}

void note_cancellation(Client& client) {
    if (Loop* loop = Client::Impl::of(client).loop()) loop->note_cancellation();
}

void fall_back_on_members(Client& client) {
    if (Loop* loop = Client::Impl::of(client).loop()) loop->fall_back_on_members();
}

void read_locally(Client& client) {
    if (Loop* loop = Client::Impl::of(client).loop()) loop->read_locally();
}

std::unique_ptr<Client> make_hosted(const ClientOptions& options, const Hosting& hosting) {
    return Client::Impl::hosted(options, hosting);
}

Driven* loop_of(Client& client) {
    return Client::Impl::of(client).loop();
}

Result<Roster> roster(Client& client) {
    return Client::Impl::of(client).ask<Roster>(wire::MembersRequest{});
}

void roster_async(Client& client, OnRoster done) {
    Client::Impl::of(client).submit(wire::MembersRequest{}, std::move(done));
}

Result<Roster> change_roster(Client& client, const MemberChange& change) {
    return Client::Impl::of(client).ask<Roster>(change);
}

Result<wire::NodeStatus> full_status(Client& client, const std::string& endpoint,
                                     std::optional<Duration> timeout) {
    if (const Result<void> valid = Client::Impl::of(client).check_endpoint(endpoint); !valid)
        return valid.error();
    auto status = Client::Impl::of(client).ask<wire::NodeStatus>(wire::StatusRequest{}, {endpoint, timeout});
    if (status) status->endpoint = endpoint;
    return status;
}

void full_status_async(Client& client, const std::string& endpoint, OnNodeStatus done) {
    if (const Result<void> valid = Client::Impl::of(client).check_endpoint(endpoint); !valid)
        return done(valid.error());
    OnNodeStatus with_endpoint = [endpoint, done = std::move(done)](Result<wire::NodeStatus> status) {
        if (status) status->endpoint = endpoint;
        done(std::move(status));
    };
    Client::Impl::of(client).submit(wire::StatusRequest{}, std::move(with_endpoint), {.url = endpoint});
}

void status_async(Client& client, const std::string& endpoint, Duration timeout, Client::OnStatus done) {
    if (const Result<void> valid = Client::Impl::of(client).check_endpoint(endpoint); !valid)
        return done(valid.error());
    Client::Impl::of(client).submit(wire::StatusRequest{}, std::move(done), {endpoint, timeout});
}

Result<wire::NodeStatus> defragment(Client& client, const std::string& endpoint) {
    if (const Result<void> valid = Client::Impl::of(client).check_endpoint(endpoint); !valid)
        return valid.error();
    constexpr Duration timeout = std::chrono::minutes{1};  // the longest that a node holds a request
    return Client::Impl::of(client).ask<wire::NodeStatus>(wire::DefragmentRequest{}, {endpoint, timeout});
}

Result<wire::Timeline> timeline(Client& client, const std::string& endpoint,
                                const wire::TimelineRequest& request) {
    if (const Result<void> valid = Client::Impl::of(client).check_endpoint(endpoint); !valid)
        return valid.error();
    const Loop* loop = Client::Impl::of(client).loop();
    if (loop == nullptr) return Client::Impl::of(client).reason();
    const Duration timeout = loop->timeout() / 2;  // Other members can give the same answer.
    return Client::Impl::of(client).ask<wire::Timeline>(request, {endpoint, timeout});
}

Result<wire::DiskHistoryReply> disk_history(Client& client, const std::string& endpoint,
                                            const wire::DiskHistoryRequest& request) {
    if (const Result<void> valid = Client::Impl::of(client).check_endpoint(endpoint); !valid)
        return valid.error();
    wire::DiskHistoryRequest sent = request;
    sent.reads = machine::level_newest;
    return Client::Impl::of(client).ask<wire::DiskHistoryReply>(std::move(sent), {endpoint});
}

Result<IncrementResult> erase(Client& client, machine::Erase command) {
    return Client::Impl::of(client).ask<IncrementResult>(machine::without_session(std::move(command)));
}

Result<wire::NodeStatus> erase_disk_history(Client& client, const std::string& endpoint) {
    if (const Result<void> valid = Client::Impl::of(client).check_endpoint(endpoint); !valid)
        return valid.error();
    return Client::Impl::of(client).ask<wire::NodeStatus>(wire::EraseDiskHistoryRequest{},
                                                          {endpoint, std::chrono::minutes{1}});
}

Result<wire::DatabasePiece> database_piece(Client& client, const std::string& endpoint,
                                           const wire::DatabaseRequest& request) {
    if (const Result<void> valid = Client::Impl::of(client).check_endpoint(endpoint); !valid)
        return valid.error();
    return Client::Impl::of(client).ask<wire::DatabasePiece>(request, {endpoint});
}

Result<wire::LogPiece> read_log(Client& client, const std::string& endpoint,
                                const wire::LogRequest& request) {
    if (!endpoint.empty())
        if (const Result<void> valid = Client::Impl::of(client).check_endpoint(endpoint); !valid)
            return valid.error();
    return Client::Impl::of(client).ask<wire::LogPiece>(request, {endpoint});
}

Result<wire::NodeStatus> report_offsite(Client& client, const std::string& endpoint,
                                        const wire::OffsiteReport& report, Duration timeout) {
    if (const Result<void> valid = Client::Impl::of(client).check_endpoint(endpoint); !valid)
        return valid.error();
    return Client::Impl::of(client).ask<wire::NodeStatus>(report, {endpoint, timeout});
}

void close_database(Client& client, const std::string& endpoint, std::uint64_t file) {
    Client::Impl::of(client).submit(wire::DatabaseRequest{.file = file, .closes = true},
                                    OnDatabasePiece([](const Result<wire::DatabasePiece>&) {}), {endpoint});
}

void txn_async(Client& client, const Txn& txn, Duration timeout, Client::OnTxn done) {
    Client::Impl::of(client).submit(machine::without_session(txn_of(txn)), std::move(done),
                                    {.timeout = timeout});
}

void wait_async(Client& client, const Claim& claim, Duration timeout, Client::OnCampaign done) {
    Client::Impl::of(client).submit(machine::without_session(claim.wait()), std::move(done),
                                    {.timeout = timeout});
}

void compact_async(Client& client, const machine::Compact& compact, Client::OnDone done) {
    Client::Impl::of(client).submit(machine::without_session(compact), std::move(done));
}

Result<Done> migrate(Client& client, machine::MigrationStep step) {
    return Client::Impl::of(client).ask<Done>(machine::without_session(
        machine::Migrate{std::make_shared<const machine::MigrationStep>(std::move(step))}));
}

// A caller other than root sees only its own user, and no nodes.
bool is_of_root(const AuthResult& auth) {
    const auto own = std::ranges::find(auth.state.users, auth.caller, &User::name);
    return !auth.state.nodes.empty() || own == auth.state.users.end() ||
           std::ranges::count(own->roles, root_role) > 0;
}

Result<AuthResult> auth(Client& client, const wire::AuthRequest& request) {
    return Client::Impl::of(client).ask<AuthResult>(request);
}

void auth_async(Client& client, const wire::AuthRequest& request, Client::OnAuth done) {
    Client::Impl::of(client).submit(request, std::move(done));
}

void log_in_async(Client& client, const wire::LoginRequest& request, OnLogin done) {
    Client::Impl::of(client).submit(request, std::move(done));
}

void read_serializable(Client& client, std::string_view key, const GetOptions& options,
                       const ReadTarget& target, Client::OnGet done) {
    Client::Impl::of(client).submit(wire::RangeRequest{query_of(key, options), true}, std::move(done),
                                    {target.url, target.timeout});
}

void read_serializable(Client& client, const Txn& reads, const ReadTarget& target, Client::OnTxn done) {
    machine::Txn txn = txn_of(reads);
    txn.serializable = true;
    Client::Impl::of(client).submit(machine::without_session(std::move(txn)), std::move(done),
                                    {target.url, target.timeout});
}

Watch start_watch(Client& client, std::string_view key, const WatchOptions& options, const WatchMode& mode,
                  OnWatch on_batch) {
    const auto watch = std::make_shared<Watch::Impl>(
        Client::Impl::of(mode.first_as != nullptr ? *mode.first_as : client).gate(), key, options,
        Watch::Impl::Pace::asked, std::move(on_batch));
    watch->continue_through(Client::Impl::of(client).gate());
    if (mode.resumes) watch->resume();
    watch->allow_hold();
    watch->start();
    return Watch(watch);
}

void continue_watch(Watch& watch) {
    Watch::Impl::of(watch).next_and_go_on();
}

Result<WatchBatch> poll_watch(Client& client, WatchPlace& place, Duration timeout) {
    wire::WatchRequest request = place.request();
    request.no_wait = true;
    auto answer = Client::Impl::of(client).ask<WatchAnswer>(request, {.timeout = timeout});
    if (!answer) return answer.error();
    const WatchBatch empty{.header = answer->header, .events = {}, .next = answer->reply.next};
    return place.advance(answer->header, std::move(answer->reply)).value_or(empty);
}

}  // namespace kvbus::client
