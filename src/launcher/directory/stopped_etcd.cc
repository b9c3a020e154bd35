#include "launcher/directory/stopped_etcd.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <set>
#include <span>

#include "bolt/reader.h"
#include "storage/crc32c.h"

namespace kvbus::launcher {
namespace {

Error refusal(const std::string& clause) {
    return {Code::unsupported, clause};
}

Error refusal_with_remedy(const std::string& clause) {
    return {Code::unavailable, clause};
}

std::uint64_t first_index_of(const WalSegment& segment) {
    return std::strtoull(segment.name.c_str() + segment.name.find('-') + 1, nullptr, 16);
}

// The numbers are those of the fields of etcd's InternalRaftRequest.
bool only_reads(const bolt::ProtobufField& field) {
    constexpr std::uint64_t alarm = 10, alarm_action = 1;
    constexpr std::uint64_t id = 1, range = 3, header = 100, authenticate = 1012, user_get = 1102,
                            user_list = 1106, role_list = 1107, role_get = 1202;
    if (field.id == alarm) return bolt::repeated_in(field.bytes, alarm_action).empty();
    return std::ranges::count(
               std::array{id, range, header, authenticate, user_get, user_list, role_list, role_get},
               field.id) > 0;
}

// In API v2, etcd keeps its own records below /0, and its users' keys below /1.
bool writes_by_v2(const bolt::ProtobufFields& request, std::string_view prefix) {
    constexpr std::size_t method = 2, path = 3;  // field numbers
    return (request.bytes[method] == "PUT" || request.bytes[method] == "POST") &&
           request.bytes[path].starts_with(prefix);
}

// etcd 3.4 records the index only with a change of keys. Its log also has a leader's empty entry, logins,
// some reads, and the requests of API v2 with which a member publishes its URLs and version.
bool changes_no_data(const bolt::ProtobufFields& entry) {
    constexpr std::size_t type = 1, data = 4;  // field numbers
    std::string_view rest = entry.bytes[data];
    const Result<bolt::ProtobufFields> request = bolt::fields_in(rest);
    if (entry.numbers[type] != 0 || !request) return false;
    if (writes_by_v2(*request, "/0/")) return true;
    while (const std::optional<bolt::ProtobufField> field = bolt::take_field(rest))
        if (!only_reads(*field)) return false;
    return true;
}

// Raft's own list of the members. That of the database is stale after a restore by etcd 3.4.
struct Configuration {
    std::uint64_t index = 0;
    std::set<std::uint64_t> members;

    void apply(const bolt::ProtobufFields& change) {
        constexpr std::size_t type = 2, member = 3;  // field numbers
        constexpr std::uint64_t removal = 1, update = 2;
        if (change.numbers[type] == removal) {
            members.erase(change.numbers[member]);
        } else if (change.numbers[type] != update) {
            members.insert(change.numbers[member]);
        }
    }
};

// The file has a checksum and Raft's snapshot, whose metadata has the configuration and the index.
std::optional<Configuration> configuration_in(std::string_view snap_file) {
    if (snap_file.empty()) return Configuration{};
    const auto file = bolt::fields_in(snap_file);
    if (!file ||
        file->numbers[1] != storage::hardware_crc32c(0, file->bytes[2].data(), file->bytes[2].size()))
        return std::nullopt;
    const auto snapshot = bolt::fields_in(file->bytes[2]);
    const auto metadata = snapshot ? bolt::fields_in(snapshot->bytes[2]) : snapshot;
    if (!metadata) return std::nullopt;
    Configuration configuration{metadata->numbers[2], {}};
    constexpr std::uint64_t voters = 1, learners = 2;  // field numbers
    for (std::string_view rest = metadata->bytes[1]; const auto field = bolt::take_field(rest);)
        if (field->id == voters || field->id == learners) configuration.members.insert(field->number);
    return configuration;
}

struct LogEnd {
    std::uint64_t member = 0, cluster = 0;
    std::uint64_t last_index = 0;
    bool has_unapplied_write = false;
    bool has_v2_keys = false;
    std::map<std::uint64_t, std::string_view> member_changes;  // The keys are indexes.

    void add_entry(const bolt::ProtobufFields& entry, std::uint64_t applied) {
        constexpr std::size_t type = 1, index = 3, data = 4;  // field numbers
        last_index = entry.numbers[index];
        member_changes.erase(member_changes.lower_bound(last_index), member_changes.end());
        if (entry.numbers[type] != 0) member_changes[last_index] = entry.bytes[data];
        has_unapplied_write |= last_index > applied && !changes_no_data(entry);
        if (const auto request = bolt::fields_in(entry.bytes[data]))
            has_v2_keys |= writes_by_v2(*request, "/1/");
    }
};

// Reads at least the entries after `index`.
Result<LogEnd> read_log_end(std::span<const WalSegment> log, std::uint64_t index, std::uint64_t applied) {
    while (log.size() > 1 && first_index_of(log[1]) <= index)
        log = log.subspan(1);
    if (log.empty() || first_index_of(log.front()) > index + 1)
        return refusal("its log is missing, or newer than its database; is --wal-dir set as it was?");
    LogEnd end;
    const auto visit = [&](WalRecordType type, const bolt::ProtobufFields& data) {
        if (type == metadata_record) {
            end.member = data.numbers[1];
            end.cluster = data.numbers[2];
        }
        if (type == snapshot_record) end.last_index = std::max(end.last_index, data.numbers[1]);
        if (type == entry_record) end.add_entry(data, applied);
        return true;
    };
    for (const WalSegment& segment : log)
        if (!visit_wal(segment.bytes, visit))
            return refusal_with_remedy(
                "its log ends in a torn or damaged record; start etcd, and stop it again");
    return end;
}

// A live migration raises this alarm too, and then leaves the data behind.
bool has_corruption_alarm(std::string_view database) {
    constexpr std::size_t type = 2, corrupt = 2;
    bool is_raised = false;
    if (const Result<bolt::Reader> reader = bolt::Reader::open(database))
        (void)reader->for_each_in("alarm", [&](std::string_view key, std::string_view /*value*/) {
            if (const auto alarm = bolt::fields_in(key)) is_raised |= alarm->numbers[type] == corrupt;
            return Result<void>{};
        });
    return is_raised;
}

// Without a record of the member, the flags name it, as after a restore without flags.
Result<EtcdMember> member_record(std::string_view database, std::uint64_t id) {
    EtcdMember found{id, std::string(default_name), wire::PeerAddress::of({*etcd_url_of(default_peer_url)})};
    const Result<bolt::Reader> reader = bolt::Reader::open(database);
    const auto look = [&](std::string_view /*key*/, std::string_view json) {
        if (const auto member = member_in(json); member && member->id == id) found = *member;
        return Result<void>{};
    };
    if (reader && reader->for_each_in("members", look)) return found;
    return refusal("its database is missing or damaged");
}

}  // namespace

Result<RestoredCluster> check_stopped_etcd(const StoppedEtcd& files) {
    std::optional<Configuration> configuration = configuration_in(files.raft_snapshot);
    if (!configuration) return refusal("its newest file member/snap/*.snap is damaged");
    const Result<LogEnd> end =
        read_log_end(files.log, std::min(files.applied, configuration->index), files.applied);
    if (!end) return end.error();
    for (const auto& [index, bytes] : end->member_changes)
        if (const auto change = bolt::fields_in(bytes); change && index > configuration->index)
            configuration->apply(*change);
    if (configuration->members.size() > 1)
        return refusal("its cluster has " + std::to_string(configuration->members.size()) + " members");
    if (!configuration->members.contains(end->member) ||
        end->last_index < std::max(files.applied, configuration->index))
        return refusal("this member was removed, or its database and its log do not belong together");
    if (has_corruption_alarm(files.database))
        return refusal_with_remedy(
            "it has the alarm CORRUPT; start etcd, check its data, and run 'etcdctl alarm disarm'");
    if (end->has_v2_keys || files.raft_snapshot.find(R"("Path":"/1/)") != std::string_view::npos)
        return refusal("it has keys of API v2, which kvbus does not serve");
    if (end->has_unapplied_write)
        return refusal_with_remedy(
            "its log has writes that its database may lack; start etcd, put a key, and stop it");
    const Result<EtcdMember> member = member_record(files.database, end->member);
    if (!member) return member.error();
    return RestoredCluster{end->cluster, member->name, {{member->name, member->address}}};
}

}  // namespace kvbus::launcher
