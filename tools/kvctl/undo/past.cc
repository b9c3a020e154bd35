#include "kvctl/undo/past.h"

#include <algorithm>
#include <iterator>
#include <memory>

#include "base/clock.h"
#include "kvctl/backup/backup_files.h"
#include "kvctl/change_history.h"
#include "kvctl/input.h"
#include "machine/past_ttl.h"

namespace kvbus::kvctl {
namespace {

Result<GetResult> get_from_backup(const LoadedBackup& backup, const std::string& key,
                                  const GetOptions& options) {
    const machine::RangeResult found = backup.machine.range(
        {.key = key, .range_end = options.range_end, .limit = options.limit, .revision = options.revision});
    if (found.code != Code::ok) return Error{found.code, "the backup's keys cannot be read"};
    const auto age = time_of_day() - backup.head.taken;
    GetResult page{.more = found.more};
    for (const machine::Record& record : found.records) {
        const auto ttl = backup.machine.time_to_live(record.key, options.revision);
        page.kvs.emplace_back(machine::owned(record)).ttl =
            ttl.count() > 0 && ttl <= age ? machine::ttl_ended : ttl;
    }
    return page;
}

std::vector<WatchEvent> versions_in_backup(const machine::Machine& store, const std::string& key) {
    std::vector<WatchEvent> versions;
    if (store.compacted())
        for (const machine::Record& record : store.range({.key = key, .revision = store.compacted()}).records)
            versions.push_back({.kv = machine::owned(record)});
    store.visit_events({}, [&](const machine::Event& event) {
        if (event.record.key == key)
            versions.push_back({.is_put = event.is_put, .kv = machine::owned(event.record)});
        return true;
    });
    return versions;
}

Result<std::vector<WatchEvent>> versions_in_cluster(Client& client, const std::string& key) {
    std::vector<WatchEvent> versions;
    const Result<void> read = read_history(client, {.keys = {key, {}}, .patience = history_timeout},
                                           [&](std::vector<WatchEvent>& events) {
                                               std::ranges::move(events, std::back_inserter(versions));
                                               return true;
                                           });
    if (!read) return read.error();
    return versions;
}

}  // namespace

Past past_of_cluster(Client& client) {
    return {[&client](const std::string& key, const GetOptions& options) { return client.get(key, options); },
            [&client](const std::string& key) { return versions_in_cluster(client, key); }};
}

Result<Past> past_of_backup(const std::string& path) {
    auto in = open_input(path);
    if (!in) return in.error();
    Result<LoadedBackup> loaded = load_backup(*in);
    if (!loaded) return Error{loaded.error().code, path + ": " + loaded.error().message};
    const auto backup = std::make_shared<const LoadedBackup>(std::move(*loaded));
    return Past{[backup](const std::string& key, const GetOptions& options) {
                    return get_from_backup(*backup, key, options);
                },
                [backup](const std::string& key) { return versions_in_backup(backup->machine, key); },
                Past::Backup{std::max(backup->machine.compacted(), Revision{1}), backup->machine.revision(),
                             backup->head.taken, backup->head.cluster}};
}

}  // namespace kvbus::kvctl
