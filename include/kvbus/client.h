// The C++ client of a kvbus cluster.
//
//     kvbus::Client client({.endpoints = {"tcp://127.0.0.1:4370"}});
//     auto put = client.put("greeting", "hello");
//     if (!put.ok()) return fail(put.error());
//     auto got = client.get("greeting");  // linearizable
//     if (!got.ok()) return fail(got.error());
//     for (const kvbus::KeyValue& kv : got->kvs) std::cout << kv.value << "\n";
//
// The programs in tests/examples, installed in /usr/share/doc/kvbus/examples, are the examples of these
// headers, whole.
//
// Thread safety: every member may be called from any thread. A client runs one thread of its own, which does
// all sending, receiving and retrying, and on which callbacks run: they must not block, and may start further
// calls, but only with a callback. A call that cannot even be queued (an impossible argument, too many
// waiting) calls back before it returns, on the calling thread. Calls made together travel together: start
// many before waiting for the first.
//
// After fork() or daemon(), make a new client in the child. Calls of an inherited one fail with
// Code::invalid_argument. Destroying it there is safe, and leaves the parent's locks and watches alone.
//
// Guarantees: each write is applied at most once, however often the client had to send it. A write whose fate
// the client could not learn in time fails with Code::outcome_unknown (or closed, when the client went
// first), never with another code. Reads are linearizable unless asked otherwise.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <kvbus/auth.h>
#include <kvbus/backup.h>
#include <kvbus/error.h>
#include <kvbus/inspect.h>
#include <kvbus/members.h>
#include <kvbus/operations.h>
#include <kvbus/status.h>
#include <kvbus/types.h>
#include <kvbus/watch.h>

namespace kvbus {

struct ClientOptions {
    // tcp://HOST:PORT of any nodes of one cluster; at least one, unless `keys` names some. The client finds
    // the leader from there, and the other nodes too. While nodes of two clusters answer there at first,
    // calls fail with Code::wrong_cluster.
    std::vector<std::string> endpoints;
    // How long a call may take in all, retries included; at most one minute.
    std::chrono::milliseconds timeout{5000};
    // Calls under way at once, at most 16,384. Further ones fail with Code::overloaded, as do calls while
    // those under way hold more than 64 MiB of encoded requests.
    std::uint32_t in_flight_max = 8192;
    // Talk to the given endpoints only: do not learn others from the cluster and do not move to the leader.
    bool stay_on_endpoints = false;
    // How long a call waits while no endpoint can be connected to, before it fails with Code::connection;
    // when not set, as long as `timeout`.
    std::optional<std::chrono::milliseconds> connect_timeout{};
    // The path of a key file, for a cluster with keys: as 'kvctl user add' writes it. Calls fail with
    // Code::unauthenticated while the nodes do not know its key, and the client knocks again each second.
    std::string keys{};
    // From password.h: calls are then those of that user, and no longer of the key's.
    std::string token{};
    // Watches at once, at most 100,000. Further ones end with Code::overloaded.
    std::uint32_t watches_max = 8192;
};

struct MemberList {
    Header header;
    std::vector<Member> members;
};

class Client {
  public:
    // Connects in the background; an unreachable cluster shows in the calls. An impossible option (no
    // endpoint, a bad URL, a timeout out of range) makes every call fail with Code::invalid_argument.
    explicit Client(ClientOptions options);
    // For a gateway that serves many users: calls go through the connections and the thread of `shared`,
    // which has a key and outlives this client, as the user of a token (password.h). It costs no more than a
    // call does. Its calls and watches count as those of `shared`, and end with that one only.
    Client(Client& shared, std::string token);
    // Calls under way fail with Code::closed, on the client's thread, before it returns; a write among them
    // may or may not have been applied. Queued requests are still sent if a node is connected, for
    // 200 ms at most. Those callbacks must not start another call. Not to be called in a callback.
    ~Client();
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    // Errors of all calls: invalid_argument (an empty key, options that contradict each other), too_large (a
    // key over 32 KiB, a value over the node's max-request-bytes, a result over 16 MiB), overloaded,
    // unavailable, no_space, wrong_cluster, connection, timeout (reads), outcome_unknown (writes), closed;
    // with keys, unauthenticated and permission_denied. Further ones stand at the call.

    // Errors: key_not_found (ignore_value, ignore_lease), lease_not_found.
    Result<PutResult> put(std::string_view key, std::string_view value, const PutOptions& options = {});
    // Errors: compacted, future_revision.
    Result<GetResult> get(std::string_view key, const GetOptions& options = {});
    Result<RemoveResult> remove(std::string_view key, const RemoveOptions& options = {});
    // Adds bytes at the end of the value; a missing key counts as an empty one. Errors: overflow (the value
    // would be over 1 MiB).
    Result<AppendResult> append(std::string_view key, std::string_view bytes);
    // The value is a decimal integer of 64 bits; a missing key counts as 0. Errors: wrong_type, overflow.
    Result<IncrementResult> increment(std::string_view key, std::int64_t delta = 1);
    // Errors: those of its operations; duplicate_key; invalid_argument (over 128 comparisons or operations).
    Result<TxnResult> txn(const Txn& txn);

    // Writes on a condition. Errors: compare_failed (it does not hold; nothing was written).
    Result<PutResult> put_if_absent(std::string_view key, std::string_view value,
                                    const PutOptions& options = {});
    // While the key's mod_revision is this one; none: as long as the key does not exist.
    Result<PutResult> put_if_revision(std::string_view key, std::string_view value, Revision mod_revision,
                                      const PutOptions& options = {});
    // While the key has exactly this value.
    Result<PutResult> compare_and_swap(std::string_view key, std::string_view expected,
                                       std::string_view value, const PutOptions& options = {});

    // The same calls with a callback instead of waiting; errors are the same.
    using OnPut = std::function<void(Result<PutResult>)>;
    using OnGet = std::function<void(Result<GetResult>)>;
    using OnRemove = std::function<void(Result<RemoveResult>)>;
    using OnAppend = std::function<void(Result<AppendResult>)>;
    using OnIncrement = std::function<void(Result<IncrementResult>)>;
    using OnTxn = std::function<void(Result<TxnResult>)>;
    void put_async(std::string_view key, std::string_view value, const PutOptions& options, OnPut done);
    void get_async(std::string_view key, const GetOptions& options, OnGet done);
    void remove_async(std::string_view key, const RemoveOptions& options, OnRemove done);
    void append_async(std::string_view key, std::string_view bytes, OnAppend done);
    void increment_async(std::string_view key, std::int64_t delta, OnIncrement done);
    void txn_async(const Txn& txn, OnTxn done);
    void put_if_absent_async(std::string_view key, std::string_view value, const PutOptions& options,
                             OnPut done);
    void put_if_revision_async(std::string_view key, std::string_view value, Revision mod_revision,
                               const PutOptions& options, OnPut done);
    void compare_and_swap_async(std::string_view key, std::string_view expected, std::string_view value,
                                const PutOptions& options, OnPut done);

    // A lease of at least this ttl (the cluster's minimum is 2 s). Without an id, the cluster draws one.
    // lock.h has a KeepAlive for it. Errors: lease_exists.
    Result<LeaseResult> grant_lease(std::chrono::milliseconds ttl, LeaseId lease = {});
    // Removes its keys, in one revision. Errors: lease_not_found, as the next two.
    Result<Done> revoke_lease(LeaseId lease);
    Result<LeaseResult> keep_alive(LeaseId lease);  // from now on it lasts its whole ttl again
    Result<LeaseStatus> lease_status(LeaseId lease, bool with_keys = false);
    Result<LeaseList> leases();  // in the order of their ids

    using OnLease = std::function<void(Result<LeaseResult>)>;
    using OnLeaseStatus = std::function<void(Result<LeaseStatus>)>;
    using OnLeases = std::function<void(Result<LeaseList>)>;
    using OnDone = std::function<void(Result<Done>)>;
    void grant_lease_async(std::chrono::milliseconds ttl, LeaseId lease, OnLease done);
    void revoke_lease_async(LeaseId lease, OnDone done);
    void keep_alive_async(LeaseId lease, OnLease done);
    void lease_status_async(LeaseId lease, bool with_keys, OnLeaseStatus done);
    void leases_async(OnLeases done);

    // A range of any size, in parts of bounded size, in byte order of the keys, all as of one revision: that
    // of the first part, unless the options name one. `visit` gets one part after the other on the calling
    // thread until it returns false; no part is empty. Answers with the first part's header. Not with a sort
    // order or count_only; a limit counts over all parts; serializable is the first part only. Errors: those
    // of get(); compacted also when that revision was compacted meanwhile.
    Result<Header> scan(std::string_view key, const GetOptions& options,
                        const std::function<bool(std::vector<KeyValue>&)>& visit);

    // Until the Watch is destroyed: see watch.h.
    [[nodiscard]] Watch watch(std::string_view key, const WatchOptions& options, OnWatch on_batch);

    // Takes a place in the line for a name, and answers when it is the first; lock.h has types around it that
    // keep the lease alive. Asked again with the same lease it keeps its place. `timeout` replaces
    // ClientOptions::timeout, and has the same range. Errors: not_first (the timeout passed; the candidate
    // keeps its place), place_lost, lease_not_found.
    Result<Candidacy> campaign(std::string_view name, LeaseId lease, std::string_view value,
                               std::chrono::milliseconds timeout);
    using OnCampaign = std::function<void(Result<Candidacy>)>;
    void campaign_async(std::string_view name, LeaseId lease, std::string_view value,
                        std::chrono::milliseconds timeout, OnCampaign done);

    // Discards the values that were overwritten or removed up to this revision. The revision itself can still
    // be read. Errors: compacted, future_revision.
    Result<Done> compact(Revision revision);
    void compact_async(Revision revision, OnDone done);

    // Asks exactly this endpoint, which need not be among the options', once.
    Result<EndpointStatus> status(const std::string& endpoint);
    Result<MemberList> members();
    // Asks the leader, through any node, and answers when the change is complete, with the members there are
    // then. It is idempotent: a change that is complete is not made again. Errors:
    // member_not_found, member_exists, quorum_at_risk, not_caught_up; with timeout the change may go on.
    Result<MemberList> change_members(const MemberChange& change);
    using OnStatus = std::function<void(Result<EndpointStatus>)>;
    using OnMembers = std::function<void(Result<MemberList>)>;
    void status_async(const std::string& endpoint, OnStatus done);
    void members_async(OnMembers done);
    void change_members_async(const MemberChange& change, OnMembers done);

    // These three ask exactly this endpoint, as status() does, and need the role root. A node before 0.10
    // answers unsupported. A client whose connection is closed connects again. Errors: name_not_found (there
    // is no such connection).
    Result<ConnectionList> connections(const std::string& endpoint);
    Result<Done> close_connection(const std::string& endpoint, std::uint64_t id);
    Result<SettingList> settings(const std::string& endpoint);
    // What the keys below a prefix take, by their next part up to the separator. One call counts some
    // thousand keys, as the answering node has them at that moment. Needs the permission to read them.
    Result<UsagePart> usage(std::string_view prefix, const UsageOptions& options = {});

    // Users, roles and the keys of nodes: see auth.h. Both need a key. The secret and all changes but that of
    // one's own password need the role root. Errors: name_not_found, name_exists, still_needed.
    Result<AuthResult> auth(bool with_cluster_secret = false);
    Result<Done> change_auth(const AuthChange& change);
    using OnAuth = std::function<void(Result<AuthResult>)>;
    void auth_async(bool with_cluster_secret, OnAuth done);
    void change_auth_async(const AuthChange& change, OnDone done);

    // The steps of a backup; most programs want save_backup() instead. Each asks exactly this endpoint, once,
    // since a snapshot belongs to one node. The snapshot has every write that was acknowledged before;
    // `at_least` is that of the previous answer, or 0. The node keeps it while its chunks are fetched, and
    // for 15 seconds after the last request.
    using OnSnapshot = std::function<void(Result<SnapshotTaken>)>;
    using OnSnapshotChunk = std::function<void(Result<SnapshotChunk>)>;
    void take_snapshot_async(const std::string& endpoint, std::uint64_t at_least, OnSnapshot done);
    void snapshot_chunk_async(const std::string& endpoint, const ChunkPlace& place, OnSnapshotChunk done);

    // Earlier names.
    using OnDelete = OnRemove;
    Result<LeaseResult> keep_alive_once(LeaseId lease) { return keep_alive(lease); }

    class Impl;

  private:
    Client(std::in_place_t, std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

// Callbacks are std::function, which must be copyable. This wraps one that is not, such as a lambda that owns
// a std::promise.
template <class Callback>
[[nodiscard]] auto shared_callback(Callback callback) {
    return [shared = std::make_shared<Callback>(std::move(callback))](auto result) {
        (*shared)(std::move(result));
    };
}

}  // namespace kvbus
