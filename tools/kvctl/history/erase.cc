#include "kvctl/history/erase.h"

#include <algorithm>
#include <cstdio>
#include <map>

#include "base/clock.h"
#include "base/text.h"
#include "client/extensions.h"
#include "kvctl/change_history.h"
#include "kvctl/each_endpoint.h"
#include "kvctl/exit_status.h"
#include "kvctl/interruption.h"
#include "kvctl/offsite/findings.h"
#include "kvctl/output.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

constexpr std::chrono::milliseconds erasure_poll_interval{100};
constexpr Duration erasure_report_interval = std::chrono::seconds{1};

std::vector<machine::ErasedKeys> keys_of(const EraseRequest& request) {
    if (request.keys.empty()) return {{"", true}};
    std::vector<machine::ErasedKeys> keys;
    keys.reserve(request.keys.size());
    for (const std::string& key : request.keys)
        keys.push_back({key, request.is_prefix});
    return keys;
}

std::string keys_text(const EraseRequest& request) {
    std::vector<std::string> texts;
    for (const machine::ErasedKeys& keys : keys_of(request))
        texts.push_back(text_of(keys));
    return joined_by(texts, ", ");
}

std::string erased_line(const EraseRequest& request, const wire::NodeStatus& before) {
    const std::string what = request.keys.empty() ? size_text(before.disk_history_bytes) + " of history"
                                                  : "the old values of " + keys_text(request);
    return "Erased " + what + " on " + before.name + "\n";
}

// Below level_shared_history each member has to be asked, and can only delete all of its history on disk.
Finish erase_on_each_member(const Globals& globals, const EraseRequest& request, Statuses members) {
    Finish& finish = members.finish;
    for (const wire::NodeStatus& member : members.nodes) {
        const Result<wire::NodeStatus> erased = client::erase_disk_history(connect(globals), member.endpoint);
        if (erased) {
            finish.out += erased_line(request, member);
            continue;
        }
        finish.status = exit_status_of(erased.error().code);
        finish.errors.push_back(member.name + " may still have its history: " + erased.error().message);
    }
    write_warning(
        "the log and the snapshots keep old values, and a member that joins may record them again, "
        "until all members run this release; erase again then");
    return std::move(finish);
}

// Returns nothing once the member is done.
std::optional<std::string> work_left(const wire::NodeStatus& member, std::uint64_t erasure) {
    if (member.erasures < erasure) return "catches up";
    if (member.files_to_erase > 0)
        return "has " + std::to_string(member.files_to_erase) + " files of the history left to check";
    if (member.is_purging != 0) return "replaces its snapshot and its log";
    return std::nullopt;
}

// A member that does not advance for the timeout is given up. It erases by itself later.
class ErasureWait {
  public:
    ErasureWait(const Globals& globals, const EraseRequest& request, std::uint64_t erasure, Finish& finish)
        : globals_(globals), request_(request), erasure_(erasure), finish_(finish) {}

    void run(std::vector<wire::NodeStatus> members) {
        const Interruption interruption;
        for (Instant next_report = monotonic_now() + erasure_report_interval;;) {
            const bool reports = monotonic_now() >= next_report;
            if (reports) next_report = monotonic_now() + erasure_report_interval;
            std::erase_if(members, [&](const wire::NodeStatus& member) { return is_over(member, reports); });
            if (members.empty()) return;
            if (!interruption.wait(erasure_poll_interval)) continue;
            for (const wire::NodeStatus& member : members)
                give_up(member.name, {Code::closed, "the wait was interrupted"});
            return;
        }
    }

  private:
    struct Advance {
        std::uint64_t applied = 0;
        std::uint64_t files_to_erase = 0;
        Instant time = monotonic_now();
    };

    bool is_over(const wire::NodeStatus& before, bool reports) {
        Advance& advance = advances_[before.name];
        const Result<wire::NodeStatus> member = client::full_status(connect(globals_), before.endpoint);
        const std::optional<std::string> work = member ? work_left(*member, erasure_) : "does not answer";
        has_reported_ = has_reported_ || (work && reports);
        if (work ? reports : has_reported_)
            std::fprintf(stderr, "%s %s\n", before.name.c_str(), work.value_or("is done").c_str());
        if (!work) {
            finish_.out += erased_line(request_, before);
            return true;
        }
        if (member && is_advancing(*member, advance)) advance = {member->applied, member->files_to_erase};
        if (monotonic_now() - advance.time < patience()) return false;
        give_up(before.name, member ? refusal_of(*member) : member.error());
        return true;
    }

    // A snapshot shows no progress, but a member that cannot take one has an alarm.
    [[nodiscard]] bool is_advancing(const wire::NodeStatus& member, const Advance& last) const {
        if (member.erasures < erasure_) return member.applied != last.applied;
        return member.files_to_erase > 0 ? member.files_to_erase != last.files_to_erase
                                         : member.alarms.empty();
    }
    [[nodiscard]] Duration patience() const {
        return std::max<Duration>(globals_.timeout, std::chrono::seconds{30});
    }

    [[nodiscard]] Error refusal_of(const wire::NodeStatus& member) const {
        if (!member.alarms.empty()) return {Code::unavailable, member.alarms.front().message};
        return {Code::unavailable, member.erasures < erasure_
                                       ? "it does not catch up"
                                       : "it cannot change its history on disk; its log says why"};
    }

    void give_up(const std::string& name, const Error& why) {
        finish_.status = exit_status_of(why.code);
        finish_.errors.push_back(name + " may still have the values: " + why.message);
    }

    const Globals& globals_;
    const EraseRequest& request_;
    const std::uint64_t erasure_;
    Finish& finish_;
    std::map<std::string, Advance> advances_;
    bool has_reported_ = false;  // A short erasure shows no progress.
};

// Counts the replaced and deleted values of the erased keys after the revision `compacted`.
Result<std::uint64_t> count_held_values(const Globals& globals, const EraseRequest& request,
                                        Revision compacted, Revision through) {
    HistorySource source(globals, connect(globals));
    std::uint64_t count = 0;
    for (const machine::ErasedKeys& keys : keys_of(request)) {
        const machine::OwnedSpan span = keys.span();
        const HistoryRange range{.keys = {span.key, span.range_end},
                                 .first = Revision{std::max<std::uint64_t>(compacted.value, 1) + 1},
                                 .last = through,
                                 .patience = history_timeout,
                                 .keys_only = true};
        const Result<void> read = read_history(source, range, [&](const std::vector<WatchEvent>& changes) {
            count += std::ranges::count_if(
                changes, [](const WatchEvent& each) { return !each.is_put || each.kv.version > 1; });
            return true;
        });
        if (!read) return read.error();
    }
    return count;
}

void warn_of_mvcc_history(const Globals& globals, const EraseRequest& request, Revision compacted,
                          Revision through) {
    const Result<std::uint64_t> count = count_held_values(globals, request, compacted, through);
    if (count && *count == 0) return;
    write_warning("the MVCC history " + (count ? "still holds " + std::to_string(*count) : "may still hold") +
                  " old values of " + keys_text(request) +
                  ", and so do the snapshots and exports. They go once revision " +
                  std::to_string(through.value) +
                  " is compacted; to do that now, repeat the command with --compact");
}

}  // namespace

Finish erase_old_values(const Globals& globals, const EraseRequest& request) {
    if (std::ranges::count(request.keys, "") > 0 || (request.is_prefix && request.keys.empty()))
        return fail(exit_arguments,
                    "KEY is empty; to erase the old values of all keys, leave out KEY and --prefix");
    if (!request.is_confirmed) {
        const std::string loss =
            request.keys.empty() ? "all compacted changes" : "the old values of " + keys_text(request);
        return fail(exit_arguments, "undo would lose " + loss + "; nothing was erased. Confirm with --yes");
    }
    const Result<Targets> all = targets(globals, true);
    if (!all) return fail(all.error());
    Statuses members = ask_for_status(globals, *all);
    const auto is_current = [](const wire::NodeStatus& member) {
        return member.level >= machine::level_shared_history.value;
    };
    if (request.keys.empty() && !request.compacts && std::ranges::none_of(members.nodes, is_current))
        return erase_on_each_member(globals, request, std::move(members));

    const Result<IncrementResult> erasure =
        client::erase(connect(globals), {keys_of(request), request.compacts});
    if (!erasure) return fail(erasure.error());
    Finish finish = std::move(members.finish);
    ErasureWait(globals, request, static_cast<std::uint64_t>(erasure->value), finish).run(members.nodes);
    if (!finish.errors.empty())
        finish.errors.emplace_back(
            "the cluster has decided the erasure, and each member carries it out as soon as it can. "
            "Its metrics kvbus_files_to_erase and kvbus_is_purging then return to 0");
    if (!request.compacts) {
        Revision compacted;
        for (const wire::NodeStatus& member : members.nodes)
            compacted = std::max(compacted, member.compacted);
        warn_of_mvcc_history(globals, request, compacted, erasure->revision);
    }
    finish.out += offsite::retention_text(members.nodes);
    finish.out +=
        "Not erased: backups, archives (archive-dir), copies of data directories, the disks of former "
        "members, "
        "and the earlier data that kvbus-etcd keeps in member/etcd and member/kvbus.former*\n";
    return finish;
}

}  // namespace kvbus::kvctl
