#include "migration/target.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "base/random.h"
#include "client/extensions.h"
#include "config/setting_values.h"
#include "process/interruption.h"
#include "wire/limits.h"

namespace kvbus::migration {
namespace {

using machine::MigrationStepKind, wire::limits::migrated_items_max;

constexpr std::size_t step_bytes_max = 1 << 20;
constexpr std::size_t record_overhead = 48;  // The encoding adds at most this many bytes.

}  // namespace

Error as_kvbus_error(Error error) {
    error.message = "kvbus: " + error.message;
    return error;
}

bool is_transient(const Error& error) {
    constexpr std::array codes{Code::unavailable,     Code::timeout,    Code::connection,
                               Code::outcome_unknown, Code::overloaded, Code::compacted};
    return std::ranges::count(codes, error.code) > 0;
}

Result<wire::NodeStatus> Target::status() {
    const Result<GetResult> read = client_.get("-", {.count_only = true});
    if (!read) return as_kvbus_error(read.error());
    const Result<MemberList> list = client_.members();
    if (!list) return as_kvbus_error(list.error());
    const auto node = std::ranges::find(list->members, read->header.node, &Member::id);
    if (node == list->members.end()) return Error{Code::unavailable, "kvbus: its members are changing"};
    const std::string& endpoint = options_.stay_on_endpoints ? options_.endpoints.front() : node->client_url;
    if (endpoint.empty())
        return Error{Code::unavailable, "kvbus: a member has not published its endpoint yet"};
    const Result<SettingList> settings = client_.settings(endpoint);
    if (!settings) return as_kvbus_error(settings.error());
    const auto limit = std::ranges::find(settings->settings, "max-request-bytes", &NodeSetting::name);
    const Result<std::uint64_t> bytes = parse_bytes(limit == settings->settings.end() ? "" : limit->value);
    value_bytes_max_ =
        std::min(bytes ? *bytes : wire::limits::usual_request_bytes, wire::limits::value_bytes_max);
    Result<wire::NodeStatus> status = client::full_status(client_, endpoint);
    if (!status) return as_kvbus_error(status.error());
    return status;
}

Result<void> Target::begin(std::uint64_t source) {
    source_ = source;
    run_ = random_seed() | 1;
    last_event_ = {};
    return send({.kind = MigrationStepKind::begin});
}

Result<void> Target::load(std::span<const machine::Record> records, Revision compacted) {
    for (;;) {
        const auto part = records.first(count_for_one_step(records));
        records = records.subspan(part.size());
        Result<void> sent = send({.kind = MigrationStepKind::load,
                                  .revision = records.empty() ? compacted : part.back().mod_revision,
                                  .records = {part.begin(), part.end()}});
        if (!sent || records.empty()) return sent;
    }
}

Result<void> Target::replay(std::span<const machine::Record> events) {
    while (!events.empty()) {
        const auto part = events.first(count_for_one_step(events));
        events = events.subspan(part.size());
        Result<void> sent = send({.kind = MigrationStepKind::replay,
                                  .offset = part.front().mod_revision == last_event_ ? last_events_ : 0,
                                  .records = {part.begin(), part.end()}});
        if (!sent) return sent;
        for (const machine::Record& event : part)
            last_events_ =
                std::exchange(last_event_, event.mod_revision) == event.mod_revision ? last_events_ + 1 : 1;
    }
    return {};
}

Result<void> Target::set_leases(std::span<const machine::MigratedLease> leases) {
    while (!leases.empty()) {
        // Each part fits in 64 KiB.
        const auto part = leases.first(std::min(leases.size(), migrated_items_max / 2));
        leases = leases.subspan(part.size());
        Result<void> sent =
            send({.kind = MigrationStepKind::set_leases, .leases = {part.begin(), part.end()}});
        if (!sent) return sent;
    }
    return {};
}

Result<void> Target::verify() {
    return send({.kind = MigrationStepKind::verify, .revision = revision_});
}

Result<void> Target::keep_following() {
    return send({.kind = MigrationStepKind::set_leases});
}

Result<void> Target::finish(std::uint64_t source) {
    source_ = source;
    return send({.kind = MigrationStepKind::finish});
}

Result<void> Target::send(machine::MigrationStep step) {
    const bool opens = step.kind == MigrationStepKind::finish;
    KV_CHECK(opens || run_ != 0, "a step comes before begin()");
    // Another step precedes each lifting of a fence, so this guards the invariant of cutover.h.
    KV_CHECK(opens || !may_be_open_, "the migration goes on although kvbus may take writes");
    may_be_open_ = opens;
    if (Result<void> uninterrupted = step.records.empty() ? Result<void>{} : check_interruption();
        !uninterrupted)
        return uninterrupted;
    step.source = source_;
    step.run = run_;
    const Result<Done> done = client::migrate(client_, std::move(step));
    if (!done) return as_kvbus_error(done.error());
    revision_ = done->revision;
    return {};
}

// A record that exceeds the limit gets a step of its own.
std::size_t Target::count_for_one_step(std::span<const machine::Record> records) const {
    std::size_t count = 0, bytes = 0;
    for (const machine::Record& record : records.first(std::min(records.size(), migrated_items_max))) {
        bytes += record.key.size() + record.value.size() + record_overhead;
        if (count > 0 && bytes > std::min(step_bytes_max, value_bytes_max_)) break;
        ++count;
    }
    return count;
}

}  // namespace kvbus::migration
