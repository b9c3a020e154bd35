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
    add_required(app, "DATA_DIR", flags.data_dir, "Of a node that does not run");
    add_optional(app, "--into", flags.into, "New data directory, the beginning of the new cluster");
    add_switch(app, "--dry-run", flags.dry_run,
               "Only say what is there and what may be lost, as without --into");
    add_parsed(app, "--bump-revision", flags.bump, parse_decimal,
               {"N", not_a_number, "Go on from so many revisions later, as snapshot restore does", false,
                "1000000000"});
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
    CLI::App& group = add_group(app, "cluster", "Helps when a quorum is lost for good",
                                "Example: kvctl cluster recover /var/lib/kvbus");
    add_command(
        group, chosen,
        {"recover", "Makes a new cluster of what one node of a lost one has on its disk",
         "For when most nodes are gone and do not come back: as long as they may, wait. Says what is\n"
         "kept and what may be lost, and writes that to another directory, if one is given. The new\n"
         "cluster has a new id, so that nodes of the old one cannot mix with it.\n\n"
         "Example: kvctl cluster recover /var/lib/kvbus --into /var/lib/kvbus.new"},
        add_recover_flags, recover);
}

}  // namespace kvbus::kvctl
