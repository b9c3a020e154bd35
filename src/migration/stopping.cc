#include "migration/stopping.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <set>

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "migration/fence.h"
#include "migration/interruption.h"

namespace kvbus::migration {
namespace {

constexpr Duration member_silence_max = std::chrono::seconds{3};
constexpr Duration member_poll_interval = std::chrono::milliseconds{20};

}  // namespace

Result<EtcdStop> EtcdStop::prepare(const Options& options, Source& source) {
    const auto list = source.call<pb::MembersReply>("Cluster/MemberList", pb::MemberList());
    if (!list) return list.error();
    std::vector<EtcdUrl> urls = options.from;
    for (const pb::Member& member : list->members()) {
        for (const std::string& text : member.clienturls())
            if (const auto url = parse_etcd_urls("", text)) urls.push_back(url->front());
    }
    EtcdStop stop(options, source);
    std::set<std::string> tried;
    std::set<std::uint64_t> answering;
    for (const EtcdUrl& url : urls) {
        if (!tried.insert(text_of(url)).second) continue;
        Member member{url};
        const auto status = stop.status_of(member);
        if (!status && status.error().code == Code::closed) return status.error();
        if (!status || !*status) continue;
        answering.insert((*status)->header().member_id());
        stop.members_.push_back(std::move(member));
    }
    if (stop.members_.empty()) return Error{Code::unavailable, "no member of etcd answers with its status"};
    for (const pb::Member& member : list->members())
        if (!answering.contains(member.id()))
            log_warn("etcd's member " + member.name() +
                     " does not answer here; make sure that it is stopped too");
    return stop;
}

Result<std::optional<pb::StatusReply>> EtcdStop::status_of(Member& member) {
    const auto ask = [&]() -> Result<pb::StatusReply> {
        if (!member.connection) {
            Result<Source> connection = source_->connect_to(member.url, member_silence_max);
            if (!connection) return connection.error();
            member.connection = std::move(*connection);
        }
        Result<pb::StatusReply> status =
            member.connection->call<pb::StatusReply>("Maintenance/Status", pb::Empty());
        if (!status) member.connection.reset();
        return status;
    };
    const bool was_connected = member.connection.has_value();
    Result<pb::StatusReply> status = ask();
    if (!status && was_connected && status.error().code == Code::connection) status = ask();
    if (status)
        return status->header().cluster_id() == source_->cluster() ? std::optional(*status) : std::nullopt;
    if (status.error().code == Code::connection || status.error().code == Code::timeout)
        return std::optional<pb::StatusReply>();
    return status.error();
}

Result<std::string> EtcdStop::check_members(Revision revision) {
    std::string running;
    for (Member& member : members_) {
        const auto status = status_of(member);
        if (!status && status.error().code == Code::closed) return status.error();
        if (status && !*status) continue;
        running += (running.empty() ? "" : ", ") + text_of(member.url);  // a refusal is an answer too
        if (!status) continue;
        const bool is_fenced = reports_fence(**status);
        if (Revision((*status)->header().revision()) > revision || (member.has_reported_fence && !is_fenced))
            return Error{Code::compare_failed,
                         "etcd takes writes again, since its alarm was disarmed during the cutover"};
        member.has_reported_fence = is_fenced;
    }
    return running;
}

Result<void> EtcdStop::await(Revision revision) {
    if (options_->stop_command.empty()) {
        log_info("stop all members of etcd now");
    } else if (Result<void> started = start_command(); !started) {
        return started;
    }
    for (const Instant deadline = monotonic_now() + options_->timeout;;) {
        const bool has_failed = has_command_failed(WNOHANG);
        const Result<std::string> running = check_members(revision);
        if (!running) return running.error();
        if (running->empty()) return {};
        if (has_failed)
            return Error{Code::io,
                         "the command of --stop-etcd has failed, and etcd still runs at " + *running};
        if (monotonic_now() > deadline)
            return Error{Code::timeout,
                         "etcd was not stopped within --timeout, and still runs at " + *running};
        if (Result<void> waited = pause_for(member_poll_interval); !waited) return waited;
    }
}

Result<void> EtcdStop::start_command() {
    log_info("stopping etcd");
    std::string shell = "sh", flag = "-c", command = options_->stop_command;
    const std::array<char*, 4> arguments{shell.data(), flag.data(), command.data(), nullptr};
    posix_spawnattr_t attributes;
    sigset_t ignored_here;
    sigemptyset(&ignored_here);
    sigaddset(&ignored_here, SIGPIPE);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigdefault(&attributes, &ignored_here);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSID);
    errno = posix_spawn(&command_, "/bin/sh", nullptr, &attributes, arguments.data(), environ);
    Result<void> started = errno == 0 ? Result<void>{} : system_failure("run /bin/sh for --stop-etcd");
    posix_spawnattr_destroy(&attributes);
    return started;
}

// The shell stays a zombie, so that the id of its process group is never another's.
bool EtcdStop::has_command_failed(int wait_options) const {
    siginfo_t ended{};
    return command_ != 0 && waitid(P_PID, command_, &ended, WEXITED | WNOWAIT | wait_options) == 0 &&
           ended.si_pid != 0 && ended.si_status != 0;
}

bool EtcdStop::cancel_command() const {
    return command_ != 0 && kill(-command_, SIGKILL) == 0;
}

std::vector<EtcdUrl> EtcdStop::urls() const {
    std::vector<EtcdUrl> urls;
    urls.reserve(members_.size());
    for (const Member& member : members_)
        urls.push_back(member.url);
    return urls;
}

void EtcdStop::await_command() const {
    if (has_command_failed(0))
        log_warn("the command of --stop-etcd has failed; make sure that etcd stays stopped");
}

}  // namespace kvbus::migration
