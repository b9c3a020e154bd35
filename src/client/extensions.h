// What kvetcd and kvctl need of a Client beyond the public headers. Not installed, and no part of the
// library's binary interface. Threads and callbacks are as in <kvbus/client.h>.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <kvbus/backup.h>
#include <kvbus/client.h>

#include "base/time.h"
#include "client/identity.h"
#include "client/links/hosting.h"
#include "client/locks/claim.h"
#include "client/password_proof.h"
#include "client/roster.h"
#include "client/watch_place.h"
#include "wire/backup.h"
#include "wire/client_frames.h"

namespace kvbus::client {

[[nodiscard]] Result<void> check_key_file(const std::string& path);
// As Client(shared, token), with what a gateway knows of its own client.
[[nodiscard]] std::unique_ptr<Client> acting_as(Client& shared, Identity identity, Scope scope = {});
// For a client of acting_as() that serves many calls of one thread. It applies to the following requests.
void set_scope(Client& client, const Scope& scope);
// Makes the client look for writes whose Scope has ended, and cancel them at their nodes.
void note_cancellation(Client& client);
// A client that stays on its endpoints uses the other members while none of those can serve.
void fall_back_on_members(Client& client);
// The first endpoint is the node on this machine, and serves reads and watches while it is up to date. The
// caller asks that node for its status regularly, which shows when it is up to date again.
void read_locally(Client& client);

[[nodiscard]] std::unique_ptr<Client> make_hosted(const ClientOptions& options, const Hosting& hosting);
// What an event loop has to drive for a client without its own thread. Null if the options were invalid.
[[nodiscard]] Driven* loop_of(Client& client);

// When a backup may be of one node's own state, which needs no quorum. BackupOptions::notice then says so.
enum class Staleness : std::uint8_t { never, as_last_resort };
[[nodiscard]] Result<BackupInfo> save_backup(Client& client, const std::string& path, Staleness staleness,
                                             BackupOptions options);
// The same without a file. `begin` gets the head, and `append` all bytes, also those of the head. A snapshot
// with the entry `at_least` will do; without one, the backup has every acknowledged write.
struct BackupSink {
    std::function<Result<void>(const wire::BackupHead&)> begin;
    std::function<Result<void>(std::string_view)> append;
};
[[nodiscard]] Result<void> stream_backup(Client& client, Index at_least, const BackupSink& sink,
                                         BackupOptions options);
// Without an endpoint, the client chooses a node.
[[nodiscard]] Result<wire::LogPiece> read_log(Client& client, const std::string& endpoint,
                                              const wire::LogRequest& request);
[[nodiscard]] Result<wire::NodeStatus> report_offsite(Client& client, const std::string& endpoint,
                                                      const wire::OffsiteReport& report, Duration timeout);
// Returns the status of the node that has applied the most, or nothing if any of them has a leader.
[[nodiscard]] std::optional<EndpointStatus> newest_without_leader(Client& client,
                                                                  const std::vector<std::string>& endpoints,
                                                                  const std::function<bool()>& is_cancelled);

// Client::members() and change_members(), with the witnesses.
[[nodiscard]] Result<Roster> roster(Client& client);
void roster_async(Client& client, std::function<void(Result<Roster>)> done);
[[nodiscard]] Result<Roster> change_roster(Client& client, const MemberChange& change);

// Client::status(), with the figures that the public struct lacks.
[[nodiscard]] Result<wire::NodeStatus> full_status(Client& client, const std::string& endpoint,
                                                   std::optional<Duration> timeout = {});
void full_status_async(Client& client, const std::string& endpoint,
                       std::function<void(Result<wire::NodeStatus>)> done);
void status_async(Client& client, const std::string& endpoint, Duration timeout, Client::OnStatus done);
// Makes one node return its free memory to the system, and returns the status after that.
[[nodiscard]] Result<wire::NodeStatus> defragment(Client& client, const std::string& endpoint);

[[nodiscard]] Result<wire::Timeline> timeline(Client& client, const std::string& endpoint,
                                              const wire::TimelineRequest& request = {});
[[nodiscard]] Result<wire::DiskHistoryReply> disk_history(Client& client, const std::string& endpoint,
                                                          const wire::DiskHistoryRequest& request);
// The result's value is the number of the cluster's erasures, as NodeStatus::erasures counts them.
[[nodiscard]] Result<IncrementResult> erase(Client& client, machine::Erase command);
// For one node of a cluster below level_shared_history. Returns the node's status afterwards.
[[nodiscard]] Result<wire::NodeStatus> erase_disk_history(Client& client, const std::string& endpoint);

[[nodiscard]] Result<wire::DatabasePiece> database_piece(Client& client, const std::string& endpoint,
                                                         const wire::DatabaseRequest& request);
void close_database(Client& client, const std::string& endpoint, std::uint64_t file);  // Does not wait.

void txn_async(Client& client, const Txn& txn, Duration timeout, Client::OnTxn done);
void wait_async(Client& client, const Claim& claim, Duration timeout, Client::OnCampaign done);
void compact_async(Client& client, const machine::Compact& compact, Client::OnDone done);
[[nodiscard]] Result<Done> migrate(Client& client, machine::MigrationStep step);

// Returns whether the caller has root's permissions.
[[nodiscard]] bool is_of_root(const AuthResult& auth);
[[nodiscard]] Result<AuthResult> auth(Client& client, const wire::AuthRequest& request);
void auth_async(Client& client, const wire::AuthRequest& request, Client::OnAuth done);
void log_in_async(Client& client, const wire::LoginRequest& request,
                  std::function<void(Result<wire::LoginReply>)> done);

struct ReadTarget {
    std::string_view url{};             // empty: the client chooses a node
    std::optional<Duration> timeout{};  // none: the client's
};
void read_serializable(Client& client, std::string_view key, const GetOptions& options,
                       const ReadTarget& target, Client::OnGet done);
void read_serializable(Client& client, const Txn& reads, const ReadTarget& target, Client::OnTxn done);

struct WatchMode {
    bool resumes = true;         // may read compacted events that the node still holds
    Client* first_as = nullptr;  // makes the first request, if not the watch's own client
};
// Unlike Client::watch(), it does not wait for the watch to begin. It asks for the first batch only, until
// continue_watch() follows that batch. Later batches without events may be rare, in spite of `progress`.
[[nodiscard]] Watch start_watch(Client& client, std::string_view key, const WatchOptions& options,
                                const WatchMode& mode, OnWatch on_batch);
void continue_watch(Watch& watch);
// The events that follow `place`, which advances. The node does not wait for any, so the batch may be empty.
[[nodiscard]] Result<WatchBatch> poll_watch(Client& client, WatchPlace& place, Duration timeout);

}  // namespace kvbus::client
