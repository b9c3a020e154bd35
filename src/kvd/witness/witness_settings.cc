#include "kvd/witness/witness_settings.h"

#include <algorithm>

#include "base/check.h"
#include "base/invalid_input.h"
#include "raft/membership.h"
#include "storage/data_dir.h"
#include "storage/restore.h"

namespace kvbus::kvd {
namespace {

constexpr std::size_t founders_with_witness_min = 3;

// A directory that cannot be read is reported when it is opened.
bool has_started_before(const std::filesystem::path& data_dir) {
    std::error_code unknown;
    if (!std::filesystem::exists(data_dir, unknown) || storage::is_restored(data_dir)) return false;
    const Result<bool> is_unused = storage::is_unused(data_dir);
    return is_unused.ok() && !*is_unused;
}

}  // namespace

Result<std::string> founding_witness_in(const Flags& flags, const Config& config) {
    KV_CHECK(!config.members.empty());
    const std::string& name = flags.initial_witness;
    if (name.empty() || flags.initial_cluster.empty() || !flags.join.empty()) return std::string();
    // kvbus-etcd names this member alone after a forced recovery, or if the settings of the first start are
    // gone.
    if (flags.form == MemberForm::kvbus_etcd && config.members.size() == 1) return std::string();
    const bool is_listed = std::ranges::count(config.members, name, &Member::name) > 0;
    if (is_listed && config.members.size() >= founders_with_witness_min) return name;
    // The witness may have been replaced or removed since, and the directory knows the members.
    if (has_started_before(config.data_dir)) return std::string();
    if (!is_listed)
        return invalid_input("--initial-witness: '" + name + "' is not a name in --initial-cluster");
    return invalid_input("--initial-witness: a witness needs two other members in --initial-cluster");
}

Result<void> check_witness(Config& config) {
    if ((config.is_witness || config.founding_witness) && config.held_level &&
        config.held_level < machine::level_witness)
        return invalid_input("--hold-level: a witness needs level " +
                             std::to_string(machine::level_witness.value) + "; remove this setting");
    if (!config.is_witness) return {};
    config.archive_dir.clear();
    config.disk_history.mode = DiskHistorySettings::Mode::off;
    return {};
}

Result<void> check_no_backup_at_witness(const Config& config) {
    if (!config.is_witness || !storage::is_restored(config.data_dir)) return {};
    return invalid_input(
        "a witness holds no data, but " + config.directory_to_delete() +
        " has a restored backup. Start the witness with an empty data directory, and let it join "
        "the restored members, with " +
        (follows_etcd(config.form) ? "--initial-cluster-state existing" : "--join"));
}

bool belongs_to_witness(const storage::LogStore::Opened& opened) {
    const storage::Recovered& stored = opened.recovered;
    return stored.hard_state.record || raft::is_witness(stored.membership, opened.identity.node);
}

Result<void> check_role_of_directory(const Config& config, const storage::LogStore::Opened& opened) {
    const storage::Recovered& stored = opened.recovered;
    if (belongs_to_witness(opened))
        return config.is_witness
                   ? Result<void>{}
                   : invalid_input("member " + config.name + " is a witness; start it with --witness");
    if (!config.is_witness) return {};
    if (stored.last || stored.snapshot)
        return invalid_input(
            "--witness: " + config.directory_to_delete() +
            " is the directory of a member with data. Remove this setting; or remove the member "
            "from its cluster, and add it again with an empty directory");
    if (!config.join.empty()) return {};
    return invalid_input(
        "--witness: a new witness joins a running cluster, or founds one with --initial-witness " +
        config.name + " on all members");
}

}  // namespace kvbus::kvd
