#include "etcd/snapshot/snapshot_source.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>
#include <utility>

#include <openssl/evp.h>

#include "base/check.h"
#include "base/log.h"
#include "base/random.h"
#include "client/extensions.h"
#include "net/descriptor.h"
#include "wire/backup.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t copy_piece_bytes = 256 << 10;
constexpr std::chrono::milliseconds layout_poll_interval{5};

std::vector<std::string> endpoints_of_all_members(const Caller& caller) {
    std::vector<std::string> endpoints = caller.endpoints;
    if (caller.gateway.options.reaches_one_node()) return endpoints;
    if (const Result<MemberList> list = caller.client.members())
        for (const Member& member : list->members)
            if (!member.client_url.empty()) endpoints.push_back(member.client_url);
    return endpoints;
}

Result<CopiedState> load_backup(const std::string& path) {
    std::ifstream in(path, std::ios::binary);
    wire::BackupReader reader(in);
    const Result<wire::BackupHead> head = reader.head();
    if (!head) return head.error();
    wire::ImageReader image({}, head->manifest);
    for (;;) {
        const auto chunk = reader.next();
        if (!chunk) return chunk.error();
        if (!*chunk) break;
        if (const Result<void> added = image.add((*chunk)->name, (*chunk)->bytes); !added)
            return added.error();
    }
    Result<machine::Machine> machine = image.finish();
    if (!machine) return machine.error();
    return CopiedState{std::move(*machine), head->manifest.meta.membership.voters};
}

// Loads a backup by way of a temporary file. Errors: those of save_backup(); damaged.
Result<CopiedState> copy_state(Client& client, const BackupOptions& options) {
    const char* chosen = std::getenv("TMPDIR");
    std::string directory = std::string(chosen != nullptr ? chosen : "/var/tmp") + "/kvbus-snapshot.XXXXXX";
    if (mkdtemp(directory.data()) == nullptr) return system_failure("create " + directory + " (see TMPDIR)");
    const std::string path = directory + "/backup";
    const auto saved = client::save_backup(client, path, client::Staleness::as_last_resort, options);
    Result<CopiedState> state = saved ? load_backup(path) : saved.error();
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
    return state;
}

}  // namespace

SnapshotSource::SnapshotSource(std::atomic<int>& count)
    : count_(count), request_{.file = random_seed()}, hash_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
    KV_CHECK(hash_ && EVP_DigestInit(hash_.get(), EVP_sha256()) == 1);
    ++count_;
}

SnapshotSource::~SnapshotSource() {
    if (closer_) close(*closer_);
    --count_;
}

Result<wire::DatabasePiece> SnapshotSource::next(const Caller& caller) {
    if (!closer_) closer_ = client::acting_as(caller.client, caller.identity);
    wire::DatabasePiece end = last_;
    if (!hash_) return end;
    if (last_.file_bytes > 0 && bytes_left() == 0) {
        close(caller.client);
        end.bytes.resize(EVP_MD_get_size(EVP_sha256()));
        EVP_DigestFinal(hash_.get(), reinterpret_cast<unsigned char*>(end.bytes.data()), nullptr);
        hash_.reset();
        return end;
    }
    Result<wire::DatabasePiece> piece = request_.offset == 0 ? open(caller) : read(caller);
    if (!piece) return piece;
    EVP_DigestUpdate(hash_.get(), piece->bytes.data(), piece->bytes.size());
    request_.offset += piece->bytes.size();
    last_ = {.revision = piece->revision, .file_bytes = piece->file_bytes};
    return piece;
}

void SnapshotSource::close(Client& client) {
    if (!endpoint_.empty()) client::close_database(client, std::exchange(endpoint_, {}), request_.file);
}

// Without a quorum the snapshot has a member's own state, as in etcd.
Result<wire::DatabasePiece> SnapshotSource::open(const Caller& caller) {
    const BackupOptions options{.endpoints = endpoints_of_all_members(caller),
                                .notice = log_warn,
                                .cancelled = [&] { return caller.is_gone.load(); }};
    const auto find_leaderless = [&] {
        return client::newest_without_leader(caller.client, options.endpoints, options.cancelled);
    };
    // Asking members that are down for their status would delay every snapshot.
    std::optional<EndpointStatus> leaderless =
        options.endpoints.size() == 1 ? find_leaderless() : std::nullopt;
    Error failure;
    for (auto endpoint = options.endpoints.begin(); !leaderless && endpoint != options.endpoints.end();
         ++endpoint) {
        endpoint_ = *endpoint;
        Result<wire::DatabasePiece> piece = read(caller);
        if (piece || piece.error().code == Code::closed) return piece;
        failure = piece.error();
        close(caller.client);
        if (failure.code == Code::unsupported) return open_copy(caller, options);
    }
    if (!leaderless) leaderless = find_leaderless();
    if (!leaderless) return failure;
    log_warn("there is no leader, so the snapshot has the state of " + leaderless->name + " at revision " +
             std::to_string(leaderless->header.revision.value) +
             ", which may be behind; compare it with the other members that are left. "
             "A forced new cluster also keeps the last writes in its log");
    endpoint_ = leaderless->endpoint;
    request_.serializable = true;
    return read(caller);
}

Result<wire::DatabasePiece> SnapshotSource::open_copy(const Caller& caller, const BackupOptions& options) {
    Result<CopiedState> state = copy_state(caller.client, options);
    if (!state) return state.error();
    copy_ = std::move(*state);
    writer_of_copy_.emplace(copy_->machine, request_.file, copy_->voters).prepare(SIZE_MAX);
    return read(caller);
}

Result<wire::DatabasePiece> SnapshotSource::read(const Caller& caller) {
    if (writer_of_copy_)
        return wire::DatabasePiece{.revision = copy_->machine.revision(),
                                   .file_bytes = writer_of_copy_->size(),
                                   .bytes = writer_of_copy_->next(copy_piece_bytes)};
    while (!caller.is_gone) {
        Result<wire::DatabasePiece> piece = client::database_piece(caller.client, endpoint_, request_);
        if (!piece || piece->file_bytes > 0) return piece;
        std::this_thread::sleep_for(layout_poll_interval);
    }
    return Error{Code::closed, "the client has left"};
}

}  // namespace kvbus::etcd
