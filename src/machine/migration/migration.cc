#include "machine/migration/migration.h"

#include <span>
#include <string>
#include <variant>

#include <absl/container/btree_map.h>

#include "machine/mix.h"

namespace kvbus::machine {
namespace {

constexpr std::chrono::milliseconds unknown_ttl{0};

Error does_not_continue(const Contents& contents, const std::string& what) {
    return {Code::future_revision, what + " does not follow from the data of kvbus at revision " +
                                       std::to_string(contents.revision.value)};
}

Result<void> check_begin(const Contents& contents, const Migration& migration, const MigrationStep& step) {
    if (is_in_progress(migration.phase) && step.source == migration.source) return {};
    if (is_in_progress(migration.phase))
        return Error{Code::name_exists,
                     "the cluster holds a partial copy of another etcd; start its members with empty data "
                     "directories"};
    if (migration.phase == MigrationPhase::none && contents.revision == Revision{1} &&
        contents.leases.count() == 0)
        return {};
    return Error{Code::name_exists,
                 "the cluster has been written to; a migration needs members with empty data directories"};
}

Result<void> check_load(const Contents& contents, const MigrationStep& step) {
    Revision last = contents.revision;
    for (const Record& record : step.records) {
        if (!makes_sense(record) || record.mod_revision < last)
            return does_not_continue(contents,
                                     "a record of revision " + std::to_string(record.mod_revision.value));
        last = record.mod_revision;
    }
    if (last <= step.revision && step.revision <= revision_max) return {};
    return does_not_continue(contents, "the compaction at " + std::to_string(step.revision.value));
}

// A run that resumes sends the store's last revision again, which may be incomplete.
std::span<const Record> new_events(const Contents& contents, const Migration& migration,
                                   const MigrationStep& step) {
    std::span<const Record> events = step.records;
    for (std::uint64_t offset = step.offset;
         offset < migration.events && !events.empty() && events.front().mod_revision == contents.revision;
         ++offset)
        events = events.subspan(1);
    return events;
}

bool follows(const Record& event, const std::optional<Record>& before) {
    const bool was_live = before && before->version != 0;
    if (event.version == 0) return was_live;
    return was_live ? event.version == before->version + 1 && event.create_revision == before->create_revision
                    : event.version == 1 && event.create_revision == event.mod_revision;
}

// Each revision of etcd has an event, so a lost event shows as a gap in the revisions or in a key's versions.
Result<void> check_replay(const Contents& contents, const Migration& migration, const MigrationStep& step) {
    const bool continues_revision =
        !step.records.empty() && step.records.front().mod_revision == contents.revision;
    if (step.offset > (continues_revision ? migration.events : 0))
        return does_not_continue(contents, "event " + std::to_string(step.offset) + " of a revision");
    absl::btree_map<std::string_view, Record> latest;
    Revision last = contents.revision;
    for (const Record& event : new_events(contents, migration, step)) {
        const auto earlier = latest.find(event.key);
        const bool is_next = event.mod_revision.value == last.value + 1 ||
                             (event.mod_revision == last && (migration.events > 0 || !latest.empty()));
        if (!is_next || !makes_sense(event) ||
            !follows(event, earlier != latest.end() ? earlier->second : contents.keys.find(event.key)))
            return does_not_continue(contents,
                                     "an event of revision " + std::to_string(event.mod_revision.value));
        latest.insert_or_assign(event.key, event);
        last = event.mod_revision;
    }
    return {};
}

Result<void> check_verify(const Contents& contents, const MigrationStep& step) {
    if (step.revision != contents.revision)
        return does_not_continue(contents, "a cutover at revision " + std::to_string(step.revision.value));
    for (const LeaseId lease : contents.leases.ids()) {
        if (contents.leases.find(lease)->ttl == unknown_ttl)
            return Error{Code::lease_not_found, "keys are attached to lease " + std::to_string(lease.value) +
                                                    ", whose TTL was not copied"};
    }
    return {};
}

void drop_if_unused(Leases& leases, LeaseId id) {
    const Lease& lease = *leases.find(id);
    if (lease.ttl == unknown_ttl && lease.keys.empty()) leases.end(id);
}

void set_record(Contents& contents, const Record& record) {
    Leases& leases = contents.leases;
    const std::optional<Record> before = contents.keys.find(record.key);
    if (before && before->lease && before->lease != record.lease) {
        leases.detach(before->lease, record.key);
        drop_if_unused(leases, before->lease);
    }
    if (record.version == 0) {
        contents.keys.remove(record.key, {}, record.mod_revision);
        return;
    }
    contents.keys.put_verbatim(record);
    if (!record.lease) return;
    if (leases.find(record.lease) == nullptr) leases.restore(record.lease, unknown_ttl, ClusterTime::max());
    leases.attach(record.lease, record.key);
}

// The changes that this makes are not etcd's events, so no watch may see them.
void load(Contents& contents, Migration& migration, const MigrationStep& step) {
    for (const Record& record : step.records)
        set_record(contents, record);
    contents.revision = step.revision;
    contents.keys.compact(step.revision);
    contents.keys.retained_events().begin_at(EventPosition::after(step.revision));
    migration.events = 0;
}

void replay(Contents& contents, Migration& migration, const MigrationStep& step) {
    for (const Record& event : new_events(contents, migration, step)) {
        migration.events = event.mod_revision == contents.revision ? migration.events + 1 : 1;
        contents.revision = event.mod_revision;
        set_record(contents, event);
    }
}

void set_leases(Leases& leases, const MigrationStep& step) {
    for (const auto& [id, ttl] : step.leases) {
        if (leases.find(id) == nullptr) leases.restore(id, ttl, ClusterTime::max());
        leases.set_ttl(id, ttl);
        drop_if_unused(leases, id);
    }
}

void start_leases(Contents& contents) {
    for (const LeaseId id : contents.leases.ids())
        contents.leases.set_deadline(id, deadline_after(contents.time, contents.leases.find(id)->ttl), false);
}

}  // namespace

Result<void> check(const Contents& contents, const Migration& migration, const MigrationStep& step) {
    using enum MigrationStepKind;
    if (step.kind == begin) return check_begin(contents, migration, step);
    if (!is_in_progress(migration.phase) || step.source != migration.source ||
        (step.run != migration.run && (step.kind != finish || step.run != 0)))
        return Error{Code::name_not_found, "another run of kvbus-migrate has taken over"};
    if (step.kind == load) return check_load(contents, step);
    if (step.kind == replay) return check_replay(contents, migration, step);
    if (step.kind == verify) return check_verify(contents, step);
    if (step.kind == finish && migration.phase != MigrationPhase::verified)
        return Error{Code::name_not_found, "the copy has not been compared with etcd"};
    return {};
}

void apply(Contents& contents, Migration& migration, const MigrationStep& step) {
    migration.phase = MigrationPhase::following;
    switch (step.kind) {
        case MigrationStepKind::begin:
            migration.source = step.source;
            migration.run = step.run;
            return;
        case MigrationStepKind::load:
            return load(contents, migration, step);
        case MigrationStepKind::replay:
            return replay(contents, migration, step);
        case MigrationStepKind::set_leases:
            return set_leases(contents.leases, step);
        case MigrationStepKind::verify:
            migration.phase = MigrationPhase::verified;
            return;
        case MigrationStepKind::finish:
            migration.phase = MigrationPhase::finished;
            return start_leases(contents);
    }
}

Result<void> check_during_migration(const Change& change) {
    if (std::holds_alternative<Migrate>(change) || std::holds_alternative<ChangeAuth>(change) ||
        std::holds_alternative<UseToken>(change))
        return {};
    return Error{Code::permission_denied,
                 "the cluster follows an etcd, and takes no other writes until 'kvbus-migrate --cutover'"};
}

std::uint64_t hash_of(const Migration& migration) {
    if (migration.phase == MigrationPhase::none) return 0;
    return mix(static_cast<std::uint64_t>(migration.phase), migration.source, migration.run,
               migration.events);
}

}  // namespace kvbus::machine
