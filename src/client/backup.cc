// Saving a backup: a node takes a snapshot, and its chunks are fetched one by one into a PartFile. Runs on
// the caller's thread.
#include "wire/backup.h"

#include <fstream>
#include <future>
#include <thread>
#include <utility>

#include <kvbus/backup.h>

#include "base/clock.h"
#include "base/version.h"
#include "client/client_impl.h"
#include "client/extensions.h"
#include "client/part_file.h"
#include "wire/compressed/chunk.h"
#include "wire/portable_manifest.h"
#include "wire/stored_chunk.h"

namespace kvbus {
namespace {

constexpr std::chrono::milliseconds cancel_poll_interval{100};
constexpr std::chrono::milliseconds chunk_retry_pause{1000};
constexpr int chunk_tries_max = 5;

// Reads to the end of the backup, or to the first damage.
Result<void> verify_chunks(wire::BackupReader& reader) {
    for (;;) {
        const auto chunk = reader.next();
        if (!chunk.ok()) return chunk.error();
        if (!*chunk) return {};
    }
}

class Download {
  public:
    Download(Client& client, client::Staleness staleness, BackupOptions options)
        : client_(client), staleness_(staleness), options_(std::move(options)) {}

    Result<void> stream(Index at_least, const client::BackupSink& sink) {
        sink_ = sink;
        const Result<void> begun = begin(at_least);
        return begun ? fetch_chunks() : begun;
    }

    Result<BackupInfo> save(client::PartFile& file) {
        sink_ = {[&](const wire::BackupHead&) { return file.truncate(0); },
                 [&](std::string_view bytes) { return file.append(bytes); }};
        part_path_ = file.part_path();
        const Result<bool> resumed = resume();
        if (!resumed.ok()) return resumed.error();
        if (auto ready = *resumed ? file.truncate(bytes_) : begin({}); !ready.ok()) return ready.error();
        if (auto fetched = fetch_chunks(); !fetched.ok()) return fetched.error();
        return finish(file);
    }

  private:
    // Resumes after the intact part of an earlier file. Returns false without one, or if no node has the
    // rest.
    Result<bool> resume() {
        std::ifstream in(part_path_, std::ios::binary);
        wire::BackupReader reader(in);
        auto head = reader.head();
        if (!head.ok()) return false;
        (void)verify_chunks(reader);
        head_ = std::move(*head);
        chunks_ = reader.chunks();
        bytes_ = reader.offset();
        plain_bytes_ = reader.plain_offset();

        const auto missing = wire::chunk_at(head_.manifest, chunks_);
        Result<bool> resumable = missing ? find_holder(*missing) : true;
        if (!resumable.ok()) return resumable;
        const BackupInfo info = wire::info_of(head_);
        const std::string snapshot = "the snapshot of revision " + std::to_string(info.revision.value);
        if (*resumable) {
            notify(part_path_ + ": goes on with " + snapshot + " at byte " + std::to_string(plain_bytes_) +
                   " of " + std::to_string(info.bytes));
        } else {
            notify(part_path_ + ": begins anew, since no endpoint has " + snapshot + " any more");
        }
        return resumable;
    }

    // Fails when no node answers: the file is not given up for a mere outage.
    Result<bool> find_holder(const wire::ChunkName& name) {
        Error error;
        bool answered = false;
        for (const std::string& endpoint : options_.endpoints) {
            holder_ = endpoint;
            const auto chunk = ask<SnapshotChunk>(wire::SnapshotChunkRequest{name, machine::level_newest});
            if (chunk.ok() && chunk->found) return true;
            if (!chunk.ok()) error = chunk.error();
            if (error.code == Code::closed) return error;
            answered |= chunk.ok();
        }
        if (answered) return false;
        return error;
    }

    Result<void> begin(Index at_least) {
        std::optional<Index> local;
        Result<void> taken;
        for (const std::string& endpoint : options_.endpoints) {
            holder_ = endpoint;
            taken = take_snapshot(at_least);
            if (taken.ok() || taken.error().code == Code::closed) break;
        }
        if (!taken.ok() && taken.error().code != Code::closed && staleness_ != client::Staleness::never)
            local = find_leaderless_holder();
        if (local) taken = take_snapshot(*local);
        if (!taken.ok()) return taken;
        if (local)
            notify("there is no leader, so the backup has the state of " + holder_ + " at revision " +
                   std::to_string(head_.manifest.header.revision.value) +
                   ", which may be behind; compare it with the other members that are left. "
                   "A forced new cluster also keeps the last writes in its log");
        chunks_ = bytes_ = 0;
        if (auto begun = sink_.begin(head_); !begun.ok()) return begun;
        const std::string head = wire::encode_backup_head(head_);
        plain_bytes_ = head.size();
        return append(head);
    }

    // Chooses the node that has applied the most, and returns that index. Nothing if any node has a leader.
    std::optional<Index> find_leaderless_holder() {
        const auto newest =
            client::newest_without_leader(client_, options_.endpoints, [this] { return is_cancelled(); });
        if (!newest) return std::nullopt;
        holder_ = newest->endpoint;
        return Index{newest->applied};
    }

    // A large snapshot takes longer than one request may, so the node is asked again as long as it answers.
    Result<void> take_snapshot(Index at_least) {
        auto taken = ask<SnapshotTaken>(wire::SnapshotRequest{at_least, machine::level_newest});
        while (taken.ok() && taken->manifest.empty()) {
            notify(
                holder_ +
                ": the member is still taking the snapshot, or another backup is being made of its last one");
            taken = ask<SnapshotTaken>(wire::SnapshotRequest{Index{taken->at_least}, machine::level_newest});
        }
        if (!taken.ok()) return taken.error();
        auto manifest = wire::decode_manifest(taken->manifest);
        if (!manifest.ok()) return manifest.error();
        head_ = {.manifest = std::move(*manifest),
                 .cluster = taken->header.cluster,
                 .version = KVBUS_VERSION,
                 .taken = time_of_day()};
        return {};
    }

    Result<void> fetch_chunks() {
        const std::uint64_t total = wire::info_of(head_).bytes;
        for (; const auto name = wire::chunk_at(head_.manifest, chunks_); ++chunks_) {
            const auto chunk = fetch_chunk(*name);
            if (!chunk.ok()) return chunk.error();
            const auto header = wire::encode_chunk_header({*name, chunk->bytes.size(), chunk->hash});
            if (auto written = append({header.data(), header.size()}); !written.ok()) return written;
            if (auto written = append(chunk->bytes); !written.ok()) return written;
            plain_bytes_ += header.size() + wire::plain_size_of(chunk->bytes);
            if (options_.progress) options_.progress(plain_bytes_, total);
        }
        return {};
    }

    // Tries several times: a node that restarts still has its snapshot.
    Result<SnapshotChunk> fetch_chunk(const wire::ChunkName& name) {
        // An older release has begun such a file, and must be able to read it.
        const machine::Level reads =
            wire::portable_level(head_.manifest) ? machine::Level{} : machine::level_newest;
        for (int tries = 1;; ++tries) {
            auto chunk = ask<SnapshotChunk>(wire::SnapshotChunkRequest{name, reads});
            if (chunk.ok() && !chunk->found) {
                return Error{
                    Code::unavailable,
                    holder_ +
                        ": the member has taken another snapshot meanwhile; the same command begins anew"};
            }
            if (chunk.ok() && wire::hash_of(name, chunk->bytes) != chunk->hash)
                chunk = Error{Code::damaged, holder_ + ": " + wire::described(name) + " came damaged"};
            if (chunk.ok() || chunk.error().code == Code::closed) return chunk;
            if (tries == chunk_tries_max) return Error{chunk.error().code, chunk.error().message + remedy()};
            for (auto left = chunk_retry_pause; left.count() > 0; left -= cancel_poll_interval) {
                if (is_cancelled()) return interrupted();
                std::this_thread::sleep_for(cancel_poll_interval);
            }
        }
    }

    // A restore will read the file, so the file itself is verified before it gets its name.
    Result<BackupInfo> finish(client::PartFile& file) {
        std::ifstream in(part_path_, std::ios::binary);
        wire::BackupReader reader(in);
        const auto head = reader.head();
        if (!head.ok()) return head.error();
        if (auto intact = verify_chunks(reader); !intact.ok())
            return Error{intact.error().code, part_path_ + ": " + intact.error().message};
        if (auto finished = file.finish(); !finished.ok()) return finished.error();
        return wire::info_of(*head, reader.offset());
    }

    // Asks the holder. The callback owns the promise, since a cancelled call does not wait for the reply.
    template <class T>
    Result<T> ask(const client::Operation& request) {
        const auto promise = std::make_shared<std::promise<Result<T>>>();
        auto reply = promise->get_future();
        const std::function done = [promise](Result<T> result) { promise->set_value(std::move(result)); };
        Client::Impl::of(client_).submit(request, done, {.url = holder_});
        while (!is_cancelled()) {
            if (reply.wait_for(cancel_poll_interval) == std::future_status::ready) return reply.get();
        }
        return interrupted();
    }

    Result<void> append(std::string_view bytes) {
        bytes_ += bytes.size();
        return sink_.append(bytes);
    }
    void notify(const std::string& message) const {
        if (options_.notice) options_.notice(message);
    }
    [[nodiscard]] bool is_cancelled() const { return options_.cancelled && options_.cancelled(); }
    [[nodiscard]] std::string remedy() const {
        return part_path_.empty() ? "" : "; the same command goes on with " + part_path_;
    }
    [[nodiscard]] Error interrupted() const {
        return {Code::closed,
                "interrupted" + remedy() +
                    " while the member keeps the snapshot, which is 15 seconds and often longer"};
    }

    Client& client_;
    client::Staleness staleness_;
    client::BackupSink sink_;
    std::string part_path_;  // empty without a file
    BackupOptions options_;
    std::string holder_;  // the endpoint of the node that has the snapshot
    wire::BackupHead head_;
    std::uint64_t chunks_ = 0;       // chunks in the file
    std::uint64_t bytes_ = 0;        // the file offset after those chunks
    std::uint64_t plain_bytes_ = 0;  // the same without compression; only of that is the total known
};

}  // namespace

Result<BackupInfo> save_backup(Client& client, const std::string& path, BackupOptions options) {
    return client::save_backup(client, path, client::Staleness::never, std::move(options));
}

std::optional<EndpointStatus> client::newest_without_leader(Client& client,
                                                            const std::vector<std::string>& endpoints,
                                                            const std::function<bool()>& is_cancelled) {
    std::optional<EndpointStatus> newest;
    for (const std::string& endpoint : endpoints) {
        if (is_cancelled()) return std::nullopt;
        const Result<EndpointStatus> status = client.status(endpoint);
        if (status && status->header.leader) return std::nullopt;
        if (status && status->applied > (newest ? newest->applied : 0)) newest = *status;
    }
    return newest;
}

Result<BackupInfo> client::save_backup(Client& client, const std::string& path, Staleness staleness,
                                       BackupOptions options) {
    const Client::Impl& impl = Client::Impl::of(client);
    if (impl.loop() == nullptr) return impl.reason();
    if (impl.on_loop_thread()) return Client::Impl::waits_for_itself();
    if (options.endpoints.empty()) options.endpoints = impl.endpoints();
    for (const std::string& endpoint : options.endpoints)
        if (auto valid = impl.check_endpoint(endpoint); !valid.ok()) return valid.error();
    auto file = client::PartFile::open(path, options.overwrite);
    if (!file.ok()) return file.error();
    return Download(client, staleness, std::move(options)).save(*file);
}

Result<void> client::stream_backup(Client& client, Index at_least, const BackupSink& sink,
                                   BackupOptions options) {
    for (const std::string& endpoint : options.endpoints)
        if (auto valid = Client::Impl::of(client).check_endpoint(endpoint); !valid.ok()) return valid;
    return Download(client, Staleness::never, std::move(options)).stream(at_least, sink);
}

}  // namespace kvbus
