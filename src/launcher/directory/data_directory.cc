#include "launcher/directory/data_directory.h"

#include <csignal>
#include <cstdio>
#include <fstream>
#include <iomanip>
#include <set>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "bolt/mapped_file.h"
#include "kvd/recover.h"
#include "launcher/directory/paths.h"
#include "launcher/directory/refusals.h"
#include "storage/data_dir.h"
#include "storage/durable_file.h"
#include "storage/restore.h"

namespace kvbus::launcher {
namespace {

namespace fs = std::filesystem;

// A member that was killed takes a moment to free its memory.
constexpr Duration lock_timeout = std::chrono::seconds{5};
constexpr const char* run_name = "kvbus.run";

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

fs::path absolute_path_of(const std::string& path) {
    std::error_code unknown;
    return (fs::absolute(path, unknown) / "").lexically_normal().parent_path();
}

}  // namespace

DataDirectory::DataDirectory(const std::string& path, const std::string& wal_dir)
    : given_path_(path), path_(absolute_path_of(path)), etcd_files_(member_, wal_dir) {}

// A script may have moved the directory meanwhile, and restored another one in its place.
void DataDirectory::close() {
    finish_upgrade();
    struct stat locked = {}, named = {};
    if (fstat(lock_.fd(), &locked) != 0 || stat(path_.c_str(), &named) != 0 || locked.st_ino != named.st_ino)
        return;
    if (run_lock_) remove_tree(path_ / run_name);
    if (!is_prepared_) return;
    remove_links();
    const Listing files = list();
    const Layout layout = classify(files);
    if (layout == Layout::movable_old_layout && files.etcd != EtcdContent::none) {
        (void)move_into_member(/*leaves_link=*/false);
    } else if (layout == Layout::node_directory_missing ||
               (layout == Layout::current && files.member.node == NodeFiles::empty)) {
        KV_CHECK(files.etcd != EtcdContent::exported);
        for (const char* name : {"snap", "wal", identity_name, node_name})
            remove_tree(member_ / name);
        rmdir(member_.c_str());
    }
}

Listing DataDirectory::list() const {
    const std::optional<RestoredCluster> restored = etcd_files_.restored_cluster();
    const EtcdContent content = etcd_files_.content();
    return {.top = list_home(path_),
            .member = list_home(member_),
            .etcd = content,
            .has_database = is_present(etcd_files_.database()),
            .has_restored_wal = restored.has_value(),
            .has_etcd_run = restored && etcd_files_.applied_index() > restored->members.size(),
            .has_stopped_etcd = content == EtcdContent::foreign && !restored && etcd_files_.stopped_etcd(),
            .has_top_database = is_present(path_ / "snap/db"),
            .has_top_log = is_present(path_ / "CURRENT")};
}

Result<DirectoryState> DataDirectory::inspect() {
    std::error_code unknown;
    if (!is_present(path_) && (given_path_.starts_with('~') || given_path_.find('$') != given_path_.npos))
        return Error{Code::invalid_argument,
                     "'" + given_path_ + "' has a ~ or $ that no shell has expanded; write the path out"};
    if (!fs::is_directory(path_, unknown)) return DirectoryState{};
    if (const Result<void> locked = lock_directory(path_, lock_); !locked) return locked.error();
    for (const fs::path& each : {member_, member_ / "snap", member_ / "wal", etcd_files_.database()})
        if (is_present(each) && access(each.c_str(), R_OK) != 0) return cannot_use(each);
    // Older releases lock only this directory.
    if (is_present(path_ / run_name))
        if (const Result<void> locked = lock_directory(path_ / run_name, run_lock_, O_NOFOLLOW); !locked)
            return locked.error();

    const Result<Layout> layout = recover();
    if (!layout) return layout.error();
    if (*layout == Layout::awaits_import) awaits_import_ = etcd_files_.restored_cluster();
    takes_over_ = *layout == Layout::awaits_takeover;
    if (takes_over_) {
        const Result<RestoredCluster> stopped = etcd_files_.stopped_etcd();
        if (!stopped) return stopped.error();
        awaits_import_ = *stopped;
    }
    if (*layout == Layout::old_layout) home_ = path_;
    return directory_state();
}

Result<Layout> DataDirectory::recover() {
    KV_CHECK(lock_, "the directory would change without its lock");
    for (std::set<Layout> seen;;) {
        const Layout layout = classify(list());
        if (is_refused(layout)) return refusal_of(layout, path_, etcd_files_);
        if (is_startable(layout)) return layout;
        if (!seen.insert(layout).second)
            return Error{Code::io, "the files in " + path_.native() +
                                       " cannot be changed; give the data directory to user " +
                                       std::to_string(geteuid())};
        const Result<void> done = take_step(layout);
        if (!done && layout == Layout::movable_old_layout) return Layout::old_layout;  // as on a mount point
        if (!done) return done.error();
    }
}

Result<void> DataDirectory::take_step(Layout layout) {
    const auto in_both_homes = [&](const auto& step) {
        const Result<void> done = step(path_);
        return done ? step(member_) : done;
    };
    switch (layout) {
        case Layout::leftover_link:
            remove_links();
            return {};
        case Layout::interrupted_replacement:
            return in_both_homes(finish_replacement);
        case Layout::loose_restore:
            return in_both_homes(
                [&](const fs::path& home) { return storage::move_restored(home, path_ / node_name); });
        case Layout::restore_over_member:
            return set_aside(member_ / node_name, member_);
        default:
            KV_CHECK(layout == Layout::movable_old_layout, "the layout has no step");
            return move_into_member(/*leaves_link=*/false);
    }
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
    KV_CHECK(is_prepared_ && !upgrade_.joinable(), "a running node upgrades its layout once");
    if (home_ == member_) return;
    upgrade_ = std::thread([this] {
        if (etcd_files_.content() == EtcdContent::foreign) return;  // A restore waits for the next start.
        Result<void> moved = move_into_member(/*leaves_link=*/true);
        if (moved) moved = export_.reset(member_ / "snap");
        if (moved) return log_info("the member's data is in " + member_.native() + " now");
        log_warn("the member's data stays in " + node_dir().native() +
                 " at least until it stops, so removing " + member_.native() +
                 " does not reset it: " + moved.error().message);
    });
}

Result<void> DataDirectory::on_loaded(node::LogPosition loaded) {
    KV_CHECK(is_prepared_, "the export would be discarded before the node has loaded its data");
    // Without the mark, one more copy is kept.
    if (has_forced_) (void)mark_former_as_source(home_, loaded.cluster);
    return discard_export(loaded);
}

Result<void> DataDirectory::discard_export(node::LogPosition loaded) {
    if (!etcd_files_.are_own()) return {};
    const fs::path snap = member_ / "snap";
    const auto origin = DatabaseExport::origin_of(snap);
    if (!origin ||
        (origin->cluster == loaded.cluster && origin->epoch == loaded.epoch && origin->index <= loaded.index))
        return export_.reset(snap);
    const fs::path kept = unused_path(member_ / (std::string(former_name) + "-db"));
    log_warn("the export of the last stop may have data that " + node_dir().native() +
             " lacks, and moves to " + kept.native());
    return export_.reset(snap, kept);
}

std::string DataDirectory::describe_copies() const {
    return launcher::describe_copies(path_);
}

void DataDirectory::finish_upgrade() {
    if (upgrade_.joinable()) upgrade_.join();
}

bool DataDirectory::has_started_before() const {
    return !awaits_import_ && node_files_in(node_dir()) == NodeFiles::log;
}

DirectoryState DataDirectory::directory_state() const {
    DirectoryState found{.has_started_before = has_started_before()};
    if (found.has_started_before) {
        std::ifstream file(home_ / identity_name);
        std::getline(file >> std::quoted(found.former_name) >> std::ws, found.former_peer_url);
    } else if (awaits_import_) {
        found.is_restored = true;
        found.is_backup_of_one_member = takes_over_;
        found.restored_cluster = awaits_import_;
    } else if (const auto backup = storage::find_restored(node_dir()); backup && *backup) {
        found.is_restored = true;
        found.is_backup_of_one_member = (*backup)->manifest.meta.membership.voters.size() == 1;
        found.restored_cluster = restored_cluster_in(bolt::MappedFile(home_ / restored_name).bytes());
        if (!found.restored_cluster && is_present(home_ / restored_name)) {
            const Result<RestoredCluster> taken_over = etcd_files_.kept().stopped_etcd();
            if (taken_over) found.restored_cluster = *taken_over;
            found.is_backup_of_one_member = taken_over.ok();
        }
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

Result<void> DataDirectory::prepare(const Plan& plan, std::uint64_t quota) {
    KV_CHECK(lock_ && !is_prepared_, "prepare() follows claim(), once");
    Result<void> done = storage::make_data_dir(home_);
    if (has_started_before()) remove_tree(home_ / restored_name);
    if (done && awaits_import_) done = import_restore(plan.revision_bump, quota);
    if (done && plan.forces_new_cluster && has_started_before()) done = force_new_cluster(plan.revision_bump);
    if (done) done = write_identity(plan);
    if (done) done = storage::make_data_dir(node_dir());
    if (done && home_ == member_) done = etcd_files_.write_placeholders();
    is_prepared_ = done.ok();
    KV_CHECK(!is_prepared_ || !awaits_import_, "the node would start beside etcd's database");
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
Result<void> DataDirectory::import_restore(std::uint64_t bump, std::uint64_t quota) {
    KV_CHECK(awaits_import_ && home_ == member_, "a restore is imported only into the current layout");
    remove_tree(member_ / next_name);
    const auto convert = [&] {
        // A restore starts above the quota too, since a backup may be all that is left of its cluster.
        Result<void> converted = takes_over_ ? etcd_files_.check_quota(quota) : Result<void>{};
        if (converted) converted = etcd_files_.convert_into(member_ / next_name, bump);
        if (!converted) log_error(etcd_files_.database().native() + ": " + converted.error().message);
        return converted ? 0 : 1;
    };
    if (!succeeds_in_child(convert)) {
        remove_tree(member_ / next_name);
        return Error{Code::io, std::string(takes_over_ ? "etcd's" : "the restored") +
                                   " data could not be converted, and is unchanged; the reason stands above"};
    }
    Result<void> done = takes_over_ ? etcd_files_.keep() : Result<void>{};
    if (done) done = set_aside(path_ / node_name, member_);
    if (done) done = set_aside(node_dir(), member_);
    if (done) done = storage::write_durable_file(member_, restored_name, awaits_import_->wal);
    if (!done) return done;
    remove_tree(path_ / identity_name);
    awaits_import_.reset();
    return rename_durably(member_ / next_name, node_dir());
}

Result<void> DataDirectory::force_new_cluster(std::uint64_t bump) {
    remove_tree(home_ / next_name);
    // The export is compared with the former cluster. If that fails, on_loaded() keeps the export.
    const auto on_copied = [&](node::LogPosition source) { (void)discard_export(source); };
    if (!succeeds_in_child([&] {
            return kvd::run_recover({.data_dir = node_dir(), .into = home_ / next_name, .bump = bump},
                                    on_copied);
        }))
        return Error{Code::io,
                     "force-new-cluster has changed nothing; the reason stands above" + describe_copies()};
    if (Result<void> replaced = replace_by_forced_copy(home_); !replaced) return replaced;
    log_warn("force-new-cluster: this member is a new cluster now. Remove the flag before you add members");
    has_forced_ = true;
    return {};
}

}  // namespace kvbus::launcher
