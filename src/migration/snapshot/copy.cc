#include "migration/snapshot/copy.h"

#include <algorithm>
#include <string>
#include <unordered_map>
#include <vector>

#include "migration/progress.h"

namespace kvbus::migration {
namespace {

using machine::Record;

constexpr std::size_t records_per_report = 2048;

// The records that were live at the compacted revision, by key.
Result<std::unordered_map<std::string_view, Record>> bases_of(const bolt::EtcdSnapshot& snapshot) {
    std::unordered_map<std::string_view, Record> bases;
    const Result<void> read = snapshot.for_each_record([&](std::uint64_t, const Record& record) {
        if (record.mod_revision > snapshot.compacted || record.key.empty()) return Result<void>{};
        if (record.version == 0) bases.erase(record.key);
        if (record.version != 0) bases.insert_or_assign(record.key, record);
        return Result<void>{};
    });
    if (!read) return read.error();
    return bases;
}

// etcd no longer has the events that kvbus lacks, so kvbus gets their result: changed records, and deletions.
Result<void> load_bases(const bolt::EtcdSnapshot& snapshot, Target& target) {
    auto missing = bases_of(snapshot);
    if (!missing) return missing.error();
    std::vector<std::string> deleted;
    const auto note = [&](std::vector<KeyValue>& page) {
        for (KeyValue& kv : page) {
            const auto base = missing->find(kv.key);
            if (base == missing->end()) {
                deleted.push_back(std::move(kv.key));
            } else if (base->second.mod_revision == kv.mod_revision && base->second.version == kv.version) {
                missing->erase(base);
            }
        }
        return true;
    };
    const auto scanned = target.client().scan(open_end(), {.range_end = open_end(), .keys_only = true}, note);
    if (!scanned) return as_kvbus_error(scanned.error());

    std::vector<Record> records;
    records.reserve(missing->size() + deleted.size());
    for (const auto& [key, record] : *missing)
        records.push_back(record);
    std::ranges::sort(records, {}, &Record::mod_revision);
    for (const std::string& key : deleted)
        records.push_back({.key = key, .mod_revision = snapshot.compacted});

    Progress progress("keys copied");
    std::span<const Record> rest = records;
    for (; rest.size() > records_per_report; rest = rest.subspan(records_per_report)) {
        const auto part = rest.first(records_per_report);
        if (Result<void> loaded = target.load(part, part.back().mod_revision); !loaded) return loaded;
        progress.at(records.size() - rest.size() + part.size(), records.size());
    }
    return target.load(rest, snapshot.compacted);
}

Result<void> replay_history(const bolt::EtcdSnapshot& snapshot, Target& target) {
    std::vector<Record> events;
    Result<void> read = snapshot.for_each_record([&](std::uint64_t, const Record& record) {
        if (record.mod_revision > snapshot.compacted && record.mod_revision >= target.revision())
            events.push_back(record);
        return Result<void>{};
    });
    Progress progress("events of etcd's history copied");
    for (std::size_t sent = 0; read && sent < events.size(); sent += records_per_report) {
        progress.at(sent, events.size());
        read = target.replay(
            std::span(events).subspan(sent, std::min(records_per_report, events.size() - sent)));
    }
    return read;
}

}  // namespace

Result<void> copy_snapshot(const bolt::EtcdSnapshot& snapshot, Target& target) {
    if (target.revision() <= snapshot.compacted) {
        if (Result<void> loaded = load_bases(snapshot, target); !loaded) return loaded;
    }
    return replay_history(snapshot, target);
}

}  // namespace kvbus::migration
