#include "launcher/directory/data_directory.h"

#include <csignal>
#include <cstdio>
#include <fstream>
#include <iomanip>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/log.h"
#include "bolt/etcd/placeholder.h"
#include "bolt/mapped_file.h"
#include "kvd/recover.h"
#include "launcher/directory/paths.h"
#include "storage/data_dir.h"
#include "storage/durable_file.h"
#include "storage/restore.h"
#include "wire/stored_chunk.h"

namespace kvbus::launcher {
namespace {

namespace fs = std::filesystem;
using Content = EtcdFiles::Content;

// A member that was killed takes a moment to free its memory.
constexpr Duration lock_timeout = std::chrono::seconds{5};
constexpr const char *node_name = "kvbus", *next_name = "kvbus.next", *former_name = "kvbus.former",
                     *identity_name = "kvbus.member", *restored_name = "kvbus.restored",
                     *run_name = "kvbus.run", *link_target = "member/kvbus";

std::string shell_word(const fs::path& path) {
    constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";
    if (path.native().find_first_not_of(plain) == std::string::npos) return path;
    std::string word = "'";
    for (const char letter : path.native())
        word += letter == '\'' ? R"('\'')" : std::string(1, letter);
    return word + "'";
}

Error holds_etcds_data(const fs::path& dir) {
    return {
        Code::invalid_argument,
        dir.native() +
            " holds etcd's data, which kvbus-etcd neither reads nor changes. Stop etcd, and convert it:\n" +
            "  kvctl snapshot convert " + shell_word(dir / "member/snap/db") + " etcd.kvb\n" + "  mv " +
            shell_word(dir / "member") + " etcd-member\n" + "  kvctl snapshot restore etcd.kvb --data-dir " +
            shell_word(dir / node_name) + "\n" +
            "All members must restore the same etcd.kvb, and start with the same initial-cluster; see "
            "KVBUS-ETCD.md"};
}

Error cannot_use(const fs::path& dir) {
    return {Code::io, system_failure("use " + dir.native()).message + "; give the data directory to user " +
                          std::to_string(geteuid())};
}

Result<void> lock_directory(const fs::path& dir, Descriptor& lock, int flags = 0) {
    if (lock) return {};
    Descriptor opened(open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC | flags));
    if (!opened) return cannot_use(dir);
    for (Instant end = monotonic_now() + lock_timeout; flock(opened.fd(), LOCK_EX | LOCK_NB) != 0;) {
        if (errno != EWOULDBLOCK) return system_failure("lock " + dir.native());
        if (DatabaseExport::is_being_written(dir / "member/snap")) end = monotonic_now() + lock_timeout;
        if (monotonic_now() > end)
            return Error{Code::in_use, "another kvbus-etcd uses " + dir.native() +
                                           "; stop it, or choose another data directory"};
        std::this_thread::sleep_for(std::chrono::milliseconds{20});
    }
    lock = std::move(opened);
    return {};
}

// Runs `work`, which returns an exit status, in a child, so the member keeps none of its memory or threads.
bool succeeds_in_child(const std::function<int()>& work) {
    const pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (const int number : {SIGTERM, SIGINT})
            std::signal(number, SIG_DFL);
        dup2(open("/dev/null", O_WRONLY), STDOUT_FILENO);
        _exit(work());
    }
    int status = 0;
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

bool has_files(const fs::path& dir) {
    if (!is_present(dir)) return false;
    const Result<bool> is_unused = storage::is_unused(dir);
    return !is_unused || !*is_unused;
}

bool has_log(const fs::path& node_dir) {
    return has_files(node_dir) && !storage::is_restored(node_dir);
}

// Frees the path `node_dir`. If a node has run on its data, the data is kept in `home`.
Result<void> set_aside(const fs::path& node_dir, const fs::path& home) {
    remove_tree(home / restored_name);
    if (!has_log(node_dir)) {
        remove_tree(node_dir);
        return {};
    }
    remove_tree(home / former_name);
    log_warn("the member's former data moves to " + (home / former_name).native());
    return rename_durably(node_dir, home / former_name);
}

// Many filesystems cannot exchange two directories. The new one is whole before the old one is renamed.
Result<void> finish_replacement(const fs::path& home) {
    if (is_present(home / node_name) || !is_present(home / former_name) ||
        !storage::is_restored(home / next_name))
        return {};
    return rename_durably(home / next_name, home / node_name);
}

// A restore by kvctl writes its chunks first.
Result<void> check_for_unfinished_restore(const fs::path& dir) {
    std::error_code ignored;
    for (const fs::directory_entry& entry : fs::directory_iterator(dir, ignored)) {
        const std::string name = entry.path().filename();
        if (name == wire::snapshot_file_name(std::strtoull(name.c_str(), nullptr, 16)))
            return Error{Code::invalid_argument,
                         "a restore into " + dir.native() +
                             " was interrupted; empty that directory, and restore again"};
    }
    return {};
}

fs::path absolute_path_of(const std::string& path) {
    std::error_code unknown;
    return (fs::absolute(path, unknown) / "").lexically_normal().parent_path();
}

}  // namespace

DataDirectory::DataDirectory(const std::string& path, const std::string& wal_dir)
    : given_path_(path), path_(absolute_path_of(path)), etcd_files_(member_, wal_dir) {}

// A script may have moved the directory meanwhile, and restored another one in its place.
DataDirectory::~DataDirectory() {
    if (upgrade_.joinable()) upgrade_.join();
    struct stat locked = {}, named = {};
    if (fstat(lock_.fd(), &locked) != 0 || stat(path_.c_str(), &named) != 0 || locked.st_ino != named.st_ino)
        return;
    if (run_lock_) remove_tree(path_ / run_name);
    if (!is_prepared_) return;
    remove_links();
    if (etcd_files_.content() != Content::own || etcd_files_.restored_cluster()) return;
    if (home_ != member_) {
        (void)move_into_member(/*leaves_link=*/false);
    } else if (!has_files(node_dir())) {
        for (const char* name : {"snap", "wal", identity_name, node_name})
            remove_tree(member_ / name);
        rmdir(member_.c_str());
    }
}

Result<DirectoryState> DataDirectory::inspect() {
    std::error_code unknown;
    if (!is_present(path_) && (given_path_.starts_with('~') || given_path_.find('$') != given_path_.npos))
        return Error{Code::invalid_argument,
                     "'" + given_path_ + "' has a ~ or $ that no shell has expanded; write the path out"};
    if (!fs::is_directory(path_, unknown)) return DirectoryState{};
    Result<void> found = lock_directory(path_, lock_);
    if (found) found = check_etcd_files();
    // Older releases lock only this directory.
    if (found && is_present(path_ / run_name))
        found = lock_directory(path_ / run_name, run_lock_, O_NOFOLLOW);
    if (found) remove_links();
    if (found && !awaits_import_) found = find_node_data();
    if (!found) return found.error();
    return directory_state();
}

Result<void> DataDirectory::check_etcd_files() {
    const auto refusal = [&](const std::string& why) {
        return Error{Code::invalid_argument, path_.native() + why};
    };
    if (is_present(path_ / "snap/db"))
        return is_present(path_ / node_name) ? refusal(" is the directory 'member'; name its parent")
                                             : holds_etcds_data(path_.parent_path());
    if (is_present(path_ / "CURRENT"))
        return refusal(" is a data directory of kvd itself; move its contents into " +
                       (path_ / node_name).native());
    for (const fs::path& each : {member_, member_ / "snap", member_ / "wal", etcd_files_.database()})
        if (is_present(each) && access(each.c_str(), R_OK) != 0) return cannot_use(each);

    const Content content = etcd_files_.content();
    const std::optional<RestoredCluster> restored = etcd_files_.restored_cluster();
    if (content == Content::data) {
        if (!restored && is_present(etcd_files_.database()) && has_log(member_ / node_name))
            return refusal(
                " has the member's data, and a file member/snap/db that its last stop did not write. Move "
                "that file away. Then start again to keep the member's data, or restore the file on all "
                "members to go back to it");
        if (!restored || etcd_files_.applied_index() > restored->members.size())
            return holds_etcds_data(path_);
        if (storage::is_restored(path_) || storage::is_restored(path_ / node_name))
            return refusal(
                " has a restore by etcdutl and one by kvctl; restore once, into an empty directory");
        awaits_import_ = restored;
    } else if (restored && !storage::is_restored(member_ / node_name)) {
        return refusal(" was restored from a file that is no backup: " +
                       std::string(bolt::placeholder_explanation));
    }
    return {};
}

Result<void> DataDirectory::find_node_data() {
    const fs::path outer = path_ / node_name, inner = member_ / node_name;
    Result<void> done = finish_replacement(member_);
    if (done) done = finish_replacement(path_);
    for (const fs::path& dir : {path_, member_}) {
        if (done) done = storage::move_restored(dir, outer);
        if (done) done = check_for_unfinished_restore(dir);
    }
    if (done && storage::is_restored(outer)) done = set_aside(inner, member_);
    if (!done) return done;

    const bool has_own_files = etcd_files_.content() == Content::own;
    if (has_files(outer) && has_files(inner))
        return Error{Code::invalid_argument, "both " + outer.native() + " and " + inner.native() +
                                                 " have data; move away the one that you do not want"};
    if (is_present(outer) && !has_files(inner)) {
        const bool may_move = has_own_files || storage::is_restored(outer);
        if (!may_move || !move_into_member(/*leaves_link=*/false)) home_ = path_;
    } else if (has_own_files ? !is_present(inner) : has_log(inner)) {
        return Error{Code::invalid_argument,
                     member_.native() +
                         " is incomplete. Delete all of it to start without data. To keep the data, " +
                         (has_own_files ? "put " + inner.native() + " back"
                                        : "move its files kvbus* up into " + path_.native())};
    }
    return {};
}

// A running node finds its files through a link, which takes the place of its directory in one step.
Result<void> DataDirectory::move_into_member(bool leaves_link) const {
    const fs::path outer = path_ / node_name, inner = member_ / node_name;
    std::error_code ignored;
    if (!fs::is_directory(fs::symlink_status(outer, ignored)))
        return Error{Code::io, outer.native() + " is a link"};
    Result<void> moved = storage::make_data_dir(member_);
    if (moved && is_present(path_ / identity_name))
        moved = storage::write_durable_file(member_, identity_name,
                                            bolt::MappedFile(path_ / identity_name).bytes());
    if (moved) moved = etcd_files_.write_placeholders();
    if (moved && leaves_link && symlink(link_target, inner.c_str()) != 0)
        moved = system_failure("create " + inner.native());
    if (moved) moved = rename_durably(outer, inner, leaves_link ? RENAME_EXCHANGE : 0);
    if (!moved) return moved;
    remove_tree(path_ / identity_name);
    fs::rename(path_ / former_name, member_ / former_name, ignored);
    return {};
}

void DataDirectory::remove_links() const {
    std::error_code ignored;
    for (const fs::path& link : {path_ / node_name, member_ / node_name})
        if (fs::read_symlink(link, ignored) == link_target) fs::remove(link, ignored);
}

void DataDirectory::upgrade_layout() {
    if (home_ == member_) return;
    upgrade_ = std::thread([this] {
        if (etcd_files_.content() == Content::data) return;  // A restore waits for the next start.
        Result<void> moved = move_into_member(/*leaves_link=*/true);
        if (moved) moved = export_.reset(member_ / "snap");
        if (moved) return log_info("the member's data is in " + member_.native() + " now");
        log_warn("the member's data stays in " + node_dir().native() +
                 " at least until it stops, so removing " + member_.native() +
                 " does not reset it: " + moved.error().message);
    });
}

Result<void> DataDirectory::discard_export() {
    return etcd_files_.content() == Content::own ? export_.reset(member_ / "snap") : Result<void>{};
}

Result<void> DataDirectory::export_database(node::FinalState state, Duration timeout) {
    if (upgrade_.joinable()) upgrade_.join();
    return export_.write(std::move(state), timeout);
}

bool DataDirectory::has_started_before() const {
    return !awaits_import_ && has_log(node_dir());
}

DirectoryState DataDirectory::directory_state() const {
    DirectoryState found{.has_started_before = has_started_before()};
    if (found.has_started_before) {
        std::ifstream file(home_ / identity_name);
        std::getline(file >> std::quoted(found.former_name) >> std::ws, found.former_peer_url);
    } else if (awaits_import_) {
        found.is_restored = true;
        found.restored_cluster = awaits_import_;
    } else if (const auto backup = storage::find_restored(node_dir()); backup && *backup) {
        found.is_restored = true;
        found.is_backup_of_one_member = (*backup)->manifest.meta.membership.voters.size() == 1;
        found.restored_cluster = restored_cluster_in(bolt::MappedFile(home_ / restored_name).bytes());
    }
    return found;
}

Result<wire::SocketDirectory> DataDirectory::claim(bool holds_socket) {
    const fs::path run = path_ / run_name;
    Result<void> claimed = storage::make_data_dir(path_);
    if (claimed) claimed = lock_directory(path_, lock_);
    if (claimed && !holds_socket) return wire::SocketDirectory{};
    if (claimed && mkdir(run.c_str(), S_IRWXU) != 0 && errno != EEXIST) return cannot_use(run);
    if (claimed) claimed = lock_directory(run, run_lock_, O_NOFOLLOW);
    if (!claimed) return claimed.error();
    // Kubernetes' fsGroup gives the group access again at each mount. Some filesystems have no modes.
    if (fchmod(run_lock_.fd(), S_IRWXU) != 0 && access(run.c_str(), W_OK) != 0) return cannot_use(run);
    std::error_code ignored;
    for (const fs::directory_entry& stale : fs::directory_iterator(run, ignored))
        remove_tree(stale);
    const bool is_short = run.native().size() <= wire::SocketDirectory::path_bytes_max;
    return wire::SocketDirectory{is_short ? run.native() : "/proc/self/fd/" + std::to_string(run_lock_.fd())};
}

Result<void> DataDirectory::prepare(const Plan& plan, bool forces_new_cluster) {
    Result<void> done = storage::make_data_dir(home_);
    if (has_started_before()) remove_tree(home_ / restored_name);
    if (done && awaits_import_) done = import_restore();
    if (done && forces_new_cluster && has_started_before()) done = force_new_cluster();
    if (done) done = write_identity(plan);
    if (done) done = storage::make_data_dir(node_dir());
    if (done && home_ == member_) done = etcd_files_.write_placeholders();
    is_prepared_ = done.ok();
    return done;
}

Result<void> DataDirectory::write_identity(const Plan& plan) const {
    const std::string quote = plan.name.find(' ') == plan.name.npos ? "" : "\"";
    const std::string identity = quote + plan.name + quote + " " + plan.peer_url + "\n";
    if (bolt::MappedFile(home_ / identity_name).bytes() == identity) return {};
    // These directories share the sync of the file's name. make_data_dir() reports a failure later.
    if (home_ == member_)
        for (const char* name : {node_name, "snap", "wal"})
            mkdir((member_ / name).c_str(), S_IRWXU);
    return storage::write_durable_file(home_, identity_name, identity);
}

// Each start repeats this until the placeholder has replaced etcd's database.
Result<void> DataDirectory::import_restore() {
    remove_tree(member_ / next_name);
    const auto convert = [&] {
        const Result<void> converted = etcd_files_.convert_into(member_ / next_name);
        if (!converted) log_error(etcd_files_.database().native() + ": " + converted.error().message);
        return converted ? 0 : 1;
    };
    if (!succeeds_in_child(convert)) {
        remove_tree(member_ / next_name);
        return Error{Code::io,
                     "the restored data could not be converted, and is unchanged; the reason stands above"};
    }
    Result<void> done = set_aside(path_ / node_name, member_);
    if (done) done = set_aside(node_dir(), member_);
    if (done) done = storage::write_durable_file(member_, restored_name, awaits_import_->wal);
    if (!done) return done;
    remove_tree(path_ / identity_name);
    awaits_import_.reset();
    return rename_durably(member_ / next_name, node_dir());
}

Result<void> DataDirectory::force_new_cluster() const {
    remove_tree(home_ / next_name);
    if (!succeeds_in_child(
            [&] { return kvd::run_recover({.data_dir = node_dir(), .into = home_ / next_name}); }))
        return Error{Code::io, "force-new-cluster has changed nothing; the reason stands above"};
    if (Result<void> cleared = set_aside(node_dir(), home_); !cleared) return cleared;
    log_warn("force-new-cluster: this member is a new cluster now. Remove the flag before you add members");
    return finish_replacement(home_);
}

}  // namespace kvbus::launcher
