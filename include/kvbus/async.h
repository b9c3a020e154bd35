// The calls of a Client as futures, which can be waited for or awaited. future.h says which thread resumes.
//
//     kvbus::Task<kvbus::Result<std::int64_t>> visit(kvbus::AsyncClient& async) {
//         auto first = async.increment("visits");  // both calls are in flight together
//         auto second = async.put("last-visitor", "me");
//         const auto visits = co_await first;
//         if (const auto put = co_await second; !put.ok()) co_return put.error();
//         if (!visits.ok()) co_return visits.error();
//         co_return visits->value;
//     }
//
// A call starts at once, and has copied its arguments when it returns. Its errors are those in client.h.
//
// gcc before 13 miscompiles a braced temporary, such as options, inside a co_await expression. With those
// compilers, make the call in one statement and await its future in the next, as above.
#pragma once

#include <future>
#include <list>
#include <mutex>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <kvbus/client.h>
#include <kvbus/future.h>
#include <kvbus/lock.h>

namespace kvbus {

// Thread-safe. The client must outlive this object. The destructor asks the work of run() to stop, and waits
// for it.
class AsyncClient {
    template <class Options>
    static inline const Options no_options{};  // Avoids a braced temporary; see above.
    template <class>
    struct ValueOf;
    template <class T>
    struct ValueOf<Result<T>> {
        using Type = T;
    };

  public:
    explicit AsyncClient(Client& client) : client_(client) {}
    ~AsyncClient() { closing_.request_stop(); }

    Future<PutResult> put(std::string_view key, std::string_view value,
                          const PutOptions& options = no_options<PutOptions>) {
        return Future<PutResult>([&](auto done) { client_.put_async(key, value, options, std::move(done)); });
    }
    Future<GetResult> get(std::string_view key, const GetOptions& options = no_options<GetOptions>) {
        return Future<GetResult>([&](auto done) { client_.get_async(key, options, std::move(done)); });
    }
    Future<RemoveResult> remove(std::string_view key,
                                const RemoveOptions& options = no_options<RemoveOptions>) {
        return Future<RemoveResult>([&](auto done) { client_.remove_async(key, options, std::move(done)); });
    }
    Future<AppendResult> append(std::string_view key, std::string_view bytes) {
        return Future<AppendResult>([&](auto done) { client_.append_async(key, bytes, std::move(done)); });
    }
    Future<IncrementResult> increment(std::string_view key, std::int64_t delta = 1) {
        return Future<IncrementResult>(
            [&](auto done) { client_.increment_async(key, delta, std::move(done)); });
    }
    Future<TxnResult> txn(const Txn& txn) {
        return Future<TxnResult>([&](auto done) { client_.txn_async(txn, std::move(done)); });
    }
    Future<PutResult> put_if_absent(std::string_view key, std::string_view value,
                                    const PutOptions& options = no_options<PutOptions>) {
        return Future<PutResult>(
            [&](auto done) { client_.put_if_absent_async(key, value, options, std::move(done)); });
    }
    Future<PutResult> put_if_revision(std::string_view key, std::string_view value, Revision mod_revision,
                                      const PutOptions& options = no_options<PutOptions>) {
        return Future<PutResult>([&](auto done) {
            client_.put_if_revision_async(key, value, mod_revision, options, std::move(done));
        });
    }
    Future<PutResult> compare_and_swap(std::string_view key, std::string_view expected,
                                       std::string_view value,
                                       const PutOptions& options = no_options<PutOptions>) {
        return Future<PutResult>([&](auto done) {
            client_.compare_and_swap_async(key, expected, value, options, std::move(done));
        });
    }

    Future<LeaseResult> grant_lease(std::chrono::milliseconds ttl, LeaseId lease = {}) {
        return Future<LeaseResult>(
            [&](auto done) { client_.grant_lease_async(ttl, lease, std::move(done)); });
    }
    Future<Done> revoke_lease(LeaseId lease) {
        return Future<Done>([&](auto done) { client_.revoke_lease_async(lease, std::move(done)); });
    }
    Future<LeaseResult> keep_alive(LeaseId lease) {
        return Future<LeaseResult>([&](auto done) { client_.keep_alive_async(lease, std::move(done)); });
    }
    Future<LeaseStatus> lease_status(LeaseId lease, bool with_keys = false) {
        return Future<LeaseStatus>(
            [&](auto done) { client_.lease_status_async(lease, with_keys, std::move(done)); });
    }
    Future<LeaseList> leases() {
        return Future<LeaseList>([&](auto done) { client_.leases_async(std::move(done)); });
    }
    Future<Candidacy> campaign(std::string_view name, LeaseId lease, std::string_view value,
                               std::chrono::milliseconds timeout) {
        return Future<Candidacy>(
            [&](auto done) { client_.campaign_async(name, lease, value, timeout, std::move(done)); });
    }

    Future<Done> compact(Revision revision) {
        return Future<Done>([&](auto done) { client_.compact_async(revision, std::move(done)); });
    }
    Future<EndpointStatus> status(const std::string& endpoint) {
        return Future<EndpointStatus>([&](auto done) { client_.status_async(endpoint, std::move(done)); });
    }
    Future<MemberList> members() {
        return Future<MemberList>([&](auto done) { client_.members_async(std::move(done)); });
    }
    Future<MemberList> change_members(const MemberChange& change) {
        return Future<MemberList>([&](auto done) { client_.change_members_async(change, std::move(done)); });
    }
    Future<AuthResult> auth(bool with_cluster_secret = false) {
        return Future<AuthResult>(
            [&](auto done) { client_.auth_async(with_cluster_secret, std::move(done)); });
    }
    Future<Done> change_auth(const AuthChange& change) {
        return Future<Done>([&](auto done) { client_.change_auth_async(change, std::move(done)); });
    }
    Future<SnapshotTaken> take_snapshot(const std::string& endpoint, std::uint64_t at_least) {
        return Future<SnapshotTaken>(
            [&](auto done) { client_.take_snapshot_async(endpoint, at_least, std::move(done)); });
    }
    Future<SnapshotChunk> snapshot_chunk(const std::string& endpoint, const ChunkPlace& place) {
        return Future<SnapshotChunk>(
            [&](auto done) { client_.snapshot_chunk_async(endpoint, place, std::move(done)); });
    }

    // Runs a blocking call, such as Lock::acquire(), Watcher::next() or save_backup(), on a thread of its
    // own. `work` returns a Result, and does not throw.
    //
    // A result whose future is gone is destroyed, which releases a lock. If `work` returns a Lock or a
    // Leadership, destroying the future or this object also cancels the wait for it.
    template <class Work, class T = typename ValueOf<std::invoke_result_t<Work&>>::Type>
    Future<T> run(Work work) {
        return run([work = std::move(work)]([[maybe_unused]] const std::stop_token& stop) mutable {
            if constexpr (std::is_same_v<T, Lock> || std::is_same_v<T, Leadership>)
                detail::default_stop_token() = stop;
            return work();
        });
    }
    // The same for work that takes a token. A stop is requested when the future or this object is destroyed.
    template <class Work>
    requires(!std::is_invocable_v<Work&>) auto run(Work work) {
        std::stop_source source;
        Future<typename ValueOf<std::invoke_result_t<Work&, std::stop_token>>::Type> future([&](auto done) {
            // The parameters end with the call, whereas captures would live until the worker is removed.
            // NOLINTBEGIN(performance-unnecessary-value-param)
            const auto body = [source, closing = closing_.get_token()](Work own_work,
                                                                       decltype(done) own_done) mutable {
                const std::stop_callback forward(closing, [&source] { source.request_stop(); });
                own_done(own_work(source.get_token()));
            };
            // NOLINTEND(performance-unnecessary-value-param)
            const std::lock_guard lock(mutex_);
            workers_.remove_if([](const std::future<void>& worker) {
                return worker.wait_for(std::chrono::seconds{0}) == std::future_status::ready;
            });
            workers_.push_back(std::async(std::launch::async, body, std::move(work), std::move(done)));
        });
        future.stop_when_destroyed(source);
        return future;
    }

    // Scans use run(), and `visit` is called on that thread.
    Future<Header> scan(std::string_view key, const GetOptions& options,
                        std::function<bool(std::vector<KeyValue>&)> visit) {
        return run([this, key = std::string(key), options, visit = std::move(visit)] {
            return client_.scan(key, options, visit);
        });
    }
    Future<UsagePart> usage(std::string_view prefix, const UsageOptions& options = no_options<UsageOptions>) {
        return run([this, prefix = std::string(prefix), options] { return client_.usage(prefix, options); });
    }
    Future<SettingList> settings(const std::string& endpoint) {
        return run([this, endpoint] { return client_.settings(endpoint); });
    }
    Future<ConnectionList> connections(const std::string& endpoint) {
        return run([this, endpoint] { return client_.connections(endpoint); });
    }
    Future<Done> close_connection(const std::string& endpoint, std::uint64_t id) {
        return run([this, endpoint, id] { return client_.close_connection(endpoint, id); });
    }

  private:
    Client& client_;
    std::stop_source closing_;
    std::mutex mutex_;
    std::list<std::future<void>> workers_;  // Declared last, since its destructor waits for the work.
};

}  // namespace kvbus
