#include "bolt/etcd/survey.h"

#include <algorithm>
#include <unordered_map>

#include <fmt/format.h>

#include "base/log.h"
#include "machine/weights.h"

namespace kvbus::bolt {
namespace {

constexpr std::uint64_t quota_percent_warned = 80;
constexpr std::uint64_t quota_percent_compacted = 90;  // Above this, a member compacts its history.
constexpr std::uint64_t quota_percent_max = 95;        // Above this, the alarm MEMORY would not clear.

}  // namespace

Result<Survey> survey_of(const EtcdSnapshot& snapshot) {
    namespace weights = machine::weights;
    Survey survey;
    std::unordered_map<std::string_view, std::size_t> value_bytes;
    const Result<void> read = snapshot.for_each_record([&](std::uint64_t, const machine::Record& record) {
        survey.revision = std::max({survey.revision, snapshot.compacted, record.mod_revision});
        survey.longest_value_bytes = std::max(survey.longest_value_bytes, record.value.size());
        const auto [entry, is_new] = value_bytes.try_emplace(record.key);
        if (record.mod_revision > snapshot.compacted) {
            ++survey.events;
            survey.history_bytes += weights::change + (is_new ? 0 : weights::value + entry->second);
            if (record.version == 0)
                survey.history_bytes += weights::value + weights::key + record.key.size();
        }
        entry->second = record.value.size();
        if (record.version == 0) value_bytes.erase(entry);
        return Result<void>{};
    });
    if (!read) return read.error();
    survey.keys = value_bytes.size();
    survey.memory_bytes = snapshot.leases.size() * weights::lease;
    for (const auto& [key, bytes] : value_bytes)
        survey.memory_bytes += key.size() + bytes + weights::live_key;
    return survey;
}

Result<void> check_quota(const Survey& survey, std::uint64_t quota) {
    if (quota == 0) return {};
    const auto percent_of = [&](std::uint64_t bytes) { return (100 * bytes + quota - 1) / quota; };
    const std::uint64_t percent = percent_of(survey.memory_bytes),
                        with_history = percent_of(survey.memory_bytes + survey.history_bytes);
    std::string share = fmt::format("kvbus has a quota of {} MiB, and etcd's keys and leases take {} % of it",
                                    (quota + (1 << 19)) >> 20, percent);
    const std::string advice = "; raise quota-backend-bytes or memory-limit on all members";
    if (percent > quota_percent_max) return Error{Code::no_space, share + advice};
    const bool loses_history = survey.events > 0 && with_history > quota_percent_compacted;
    if (loses_history)
        share += fmt::format(", or {} % with their history, so kvbus will compact the oldest revisions",
                             with_history);
    if (loses_history || percent > quota_percent_warned) {
        log_warn(share + advice);
    } else {
        log_info(share);
    }
    return {};
}

}  // namespace kvbus::bolt
