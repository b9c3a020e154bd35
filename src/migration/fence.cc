#include "migration/fence.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/check.h"

namespace kvbus::migration {
namespace {

constexpr std::uint64_t fence_mark = 0x6b76'6275'7300'0000;  // "kvbus"
constexpr std::uint64_t fence_run_mask = 0xff'ffff;

Result<pb::AlarmsReply> ask_for_alarms(Source& source, pb::AlarmRequest::Action action, FenceId fence) {
    pb::AlarmRequest request;
    request.set_action(action);
    request.set_memberid(fence);
    request.set_alarm(pb::Alarm::CORRUPT);
    return source.call<pb::AlarmsReply>("Maintenance/Alarm", request);
}

}  // namespace

FenceId fence_of_run(std::uint64_t run) {
    KV_CHECK(run != 0, "a fence belongs to a run that has begun");
    return fence_mark | (run & fence_run_mask);
}

Result<std::vector<FenceId>> fences_of(Source& source) {
    const auto listed = ask_for_alarms(source, pb::AlarmRequest::GET, 0);
    if (!listed) return listed.error();
    std::vector<FenceId> fences;
    for (const pb::Alarm& alarm : listed->alarms()) {
        if (alarm.alarm() != pb::Alarm::CORRUPT) continue;
        if ((alarm.memberid() & ~fence_run_mask) != fence_mark)
            return Error{
                Code::damaged,
                fmt::format("etcd's member {:x} has the alarm CORRUPT; repair etcd first", alarm.memberid())};
        fences.push_back(alarm.memberid());
    }
    return fences;
}

Result<void> raise_fence(Source& source, FenceId fence) {
    const auto raised = ask_for_alarms(source, pb::AlarmRequest::ACTIVATE, fence);
    return raised ? check_writes_are_blocked(source) : raised.error();
}

Result<void> lift_fence(Source& source, FenceId fence) {
    KV_CHECK((fence & ~fence_run_mask) == fence_mark, "an alarm that etcd has raised itself must stay");
    const auto lifted = ask_for_alarms(source, pb::AlarmRequest::DEACTIVATE, fence);
    if (!lifted) return lifted.error();
    return {};
}

Result<void> check_writes_are_blocked(Source& source) {
    pb::Delete nothing;
    nothing.set_key("b");
    nothing.set_range_end("a");
    const auto reply = source.call<pb::DeleteReply>("KV/DeleteRange", nothing);
    if (reply)
        return Error{Code::compare_failed,
                     "etcd takes writes although it should not; does a job disarm its alarms?"};
    if (reply.error().code == Code::damaged) return {};
    return reply.error();
}

bool reports_fence(const pb::StatusReply& status) {
    return std::ranges::any_of(status.errors(),
                               [](const std::string& error) { return error.find("CORRUPT") != error.npos; });
}

}  // namespace kvbus::migration
