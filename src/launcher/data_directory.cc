#include "launcher/data_directory.h"

#include <csignal>
#include <cstdio>
#include <fstream>
#include <thread>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/write_and_sync.h"
#include "kvd/recover.h"
#include "storage/data_dir.h"
#include "storage/restore.h"

namespace kvbus::launcher {
namespace {

namespace fs = std::filesystem;

// A member that was killed takes a moment to free its memory.
constexpr Duration lock_patience = std::chrono::seconds{5};

bool is_present(const fs::path& path) {
    std::error_code unknown;
    return fs::exists(fs::symlink_status(path, unknown));
}

std::string shell_word(const fs::path& path) {
    constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";
    if (path.native().find_first_not_of(plain) == std::string::npos) return path;
    std::string word = "'";
    for (const char letter : path.native())
        word += letter == '\'' ? R"('\'')" : std::string(1, letter);
    return word + "'";
}

// A child process does it, so that the member keeps neither its memory nor its threads.
bool recovers(const fs::path& from, const fs::path& into) {
    const pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (const int number : {SIGTERM, SIGINT})
            std::signal(number, SIG_DFL);
        dup2(open("/dev/null", O_WRONLY), STDOUT_FILENO);
        _exit(kvd::run_recover({.data_dir = from, .into = into}));
    }
    int status = 0;
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

Error holds_etcds_data(const fs::path& dir) {
    return {
        Code::invalid_argument,
        dir.native() +
            " holds etcd's data, which kvbus-etcd neither reads nor changes. Stop etcd, and convert it:\n" +
            "  kvctl snapshot convert " + shell_word(dir / "member/snap/db") + " etcd.kvb\n" + "  mv " +
            shell_word(dir / "member") + " etcd-member\n" + "  kvctl snapshot restore etcd.kvb --data-dir " +
            shell_word(dir / "kvbus") + "\n" +
            "All members must restore the same etcd.kvb; see KVBUS-ETCD.md"};
}

}  // namespace

Result<DataDirectory> DataDirectory::inspect(const std::string& path) {
    std::error_code unknown;
    const fs::path dir = fs::absolute(path, unknown).lexically_normal();
    if (!is_present(dir) && (path.starts_with('~') || path.find('$') != path.npos))
        return Error{Code::invalid_argument,
                     "'" + path + "' has a ~ or $ that no shell has expanded; write the path out"};
    if (is_present(dir / "member")) return holds_etcds_data(dir);
    if (is_present(dir / "snap/db")) return holds_etcds_data(dir.parent_path());
    if (storage::is_restored(dir) || is_present(dir / "CURRENT"))
        return Error{Code::invalid_argument,
                     dir.native() + " is a data directory of kvd itself; move its contents into " +
                         (dir / "kvbus").native()};
    DataDirectory directory(dir);
    if (const Result<void> finished = directory.finish_replacement(); !finished) return finished.error();
    return directory;
}

bool DataDirectory::has_started_before() const {
    if (!is_present(node_dir()) || is_restored()) return false;
    const Result<bool> is_unused = storage::is_unused(node_dir());
    return is_unused && !*is_unused;
}

bool DataDirectory::is_restored() const {
    return storage::is_restored(node_dir());
}

DataDirectory::Identity DataDirectory::former_identity() const {
    Identity identity;
    if (has_started_before()) std::ifstream(path_ / "kvbus.member") >> identity.name >> identity.peer_url;
    return identity;
}

Result<wire::SocketDirectory> DataDirectory::claim() {
    const fs::path run = path_ / "kvbus.run";
    if (const Result<void> made = storage::make_data_dir(path_); !made) return made.error();
    mkdir(run.c_str(), S_IRWXU);
    lock_ = Descriptor(open(run.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    // Kubernetes' fsGroup opens a volume's directories to the group at each mount. Some filesystems have no
    // modes.
    if (!lock_ || (fchmod(lock_.fd(), S_IRWXU) != 0 && access(run.c_str(), W_OK) != 0))
        return Error{Code::io, system_failure("use " + run.native()).message +
                                   "; give the data directory to user " + std::to_string(geteuid())};
    for (const Instant end = monotonic_now() + lock_patience; flock(lock_.fd(), LOCK_EX | LOCK_NB) != 0;) {
        if (errno != EWOULDBLOCK) return system_failure("lock " + run.native());
        if (monotonic_now() > end)
            return Error{Code::in_use, "another kvbus-etcd uses " + path_.native() +
                                           "; stop it, or choose another data directory"};
        std::this_thread::sleep_for(std::chrono::milliseconds{20});
    }
    std::error_code ignored;
    for (const fs::directory_entry& entry : fs::directory_iterator(run, ignored))
        if (entry.is_socket(ignored)) fs::remove(entry, ignored);
    const bool is_short = run.native().size() <= wire::SocketDirectory::path_bytes_max;
    return wire::SocketDirectory{is_short ? run.native() : "/proc/self/fd/" + std::to_string(lock_.fd())};
}

Result<void> DataDirectory::store_identity(const Identity& identity) const {
    if (identity == former_identity()) return {};
    const fs::path file = path_ / "kvbus.member", part = path_ / "kvbus.member.part";
    const Descriptor written(open(part.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, S_IRUSR | S_IWUSR));
    if (!written || !write_and_sync(written.fd(), identity.name + " " + identity.peer_url + "\n") ||
        rename(part.c_str(), file.c_str()) != 0)
        return system_failure("write " + file.native());
    return storage::sync_directory(path_);
}

Result<void> DataDirectory::force_new_cluster() const {
    if (!has_started_before()) return {};
    const fs::path next = path_ / "kvbus.next", former = path_ / "kvbus.former";
    std::error_code ignored;
    fs::remove_all(next, ignored);
    if (!recovers(node_dir(), next))
        return Error{Code::io, "force-new-cluster has changed nothing; the reason stands above"};
    fs::remove_all(former, ignored);
    if (rename(node_dir().c_str(), former.c_str()) != 0)
        return system_failure("rename " + node_dir().native());
    if (Result<void> finished = finish_replacement(); !finished) return finished;
    log_warn("force-new-cluster: this member is a new cluster now, and " + former.native() +
             " has its former data. Remove the flag before you add members");
    return {};
}

// Many filesystems cannot exchange two directories. The new one is whole before the old one is renamed.
Result<void> DataDirectory::finish_replacement() const {
    const fs::path next = path_ / "kvbus.next";
    if (is_present(node_dir()) || !is_present(path_ / "kvbus.former") || !storage::is_restored(next))
        return {};
    // A second start, which does not hold the lock yet, may have done the same.
    if (rename(next.c_str(), node_dir().c_str()) != 0 && errno != ENOENT)
        return system_failure("rename " + next.native());
    return storage::sync_directory(path_);
}

}  // namespace kvbus::launcher
