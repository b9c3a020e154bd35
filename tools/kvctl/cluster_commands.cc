#include <filesystem>

#include "base/own_program.h"
#include "kvctl/add_command.h"
#include "kvctl/child_process.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/parse_text.h"

namespace kvbus::kvctl {
namespace {

struct RecoverFlags {
    std::string data_dir;
    std::string into;
    std::uint64_t bump = 1'000'000'000;
    bool dry_run = false;
};

void add_recover_flags(CLI::App& app, RecoverFlags& flags) {
    add_required(app, "DATA_DIR", flags.data_dir, "The data directory of a stopped member");
    add_optional(app, "--into", flags.into, "The data directory to create for the new cluster");
    add_switch(app, "--dry-run", flags.dry_run,
               "Only report the log's state and possible data loss, as without --into");
    add_parsed(app, "--bump-revision", flags.bump, parse_decimal,
               {"N", not_a_number, "Raise the revision by N, as snapshot restore does", false, "1000000000"});
}

// The node's own program reads its disk; it stands beside this one.
std::vector<std::string> kvd_command() {
    std::error_code error;
    const auto beside = own_program().parent_path() / "kvd";
    if (!std::filesystem::exists(beside, error)) return {"kvd"};
    return through_own_loader({beside});
}

Finish recover(const Globals&, const RecoverFlags& flags) {
    std::vector<std::string> words = kvd_command();
    words.insert(words.end(),
                 {"recover", "--data-dir", flags.data_dir, "--bump-revision", std::to_string(flags.bump)});
    if (!flags.into.empty() && !flags.dry_run) words.insert(words.end(), {"--into", flags.into});
    auto kvd = ChildProcess::start(words, {});
    if (!kvd.ok()) return fail(kvd.error());
    for (;;) {
        if (const auto status = kvd->wait(std::chrono::hours{1})) return {*status, {}, {}};
    }
}

}  // namespace

void add_cluster_commands(CLI::App& app, Command& chosen) {
    CLI::App& group = add_group(app, "cluster", "Recovers from permanent quorum loss",
                                "Example: kvctl cluster recover /var/lib/kvbus");
    add_command(group, chosen,
                {"recover", "Creates a new cluster from one surviving data directory",
                 "Use this only if a majority of the members is lost permanently. The command reports which "
                 "writes may be lost. The new cluster has a new id, so old members cannot rejoin.\n\n"
                 "Example: kvctl cluster recover /var/lib/kvbus --into /var/lib/kvbus.new"},
                add_recover_flags, recover);
}

}  // namespace kvbus::kvctl
