// releases_test: a cluster changes its release under writes, node by node, back and forth, until all have the
// new one and change over to DEALER and ROUTER. Data, backups, kvctl and C++ programs of either release work
// with the other.
#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "bus/support/client_socket.h"
#include "bus/support/raw_connection.h"
#include "machine/level.h"
#include "speed.h"
#include "system/harness/cluster.h"
#include "system/harness/program.h"
#include "system/harness/steady_writes.h"
#include "system/harness/table.h"
#include "wire/client_frames.h"

namespace {

using namespace kvbus;
using namespace std::chrono_literals;

constexpr int members = 3;  // and one that joins

struct Options {
    std::string older;
    std::vector<std::string> programs;
    int rounds = 1;
    int wait_max_ms = 300;
};

void add_options(CLI::App& app, Options& options) {
    app.add_option("--older", options.older, "The directory with kvd and kvctl of the older release")
        ->required();
    app.add_option("--program", options.programs,
                   "A build of examples/put_get.cc, to run against both releases");
    app.add_option("--rounds", options.rounds, "Clusters that change their release")->capture_default_str();
    app.add_option("--wait-max-ms", options.wait_max_ms, "Fail when a write waits longer for its answer")
        ->capture_default_str();
}

void expect_router(harness::Cluster& cluster, int node) {
    cluster.wait_for_newest_level(node);
    harness::wait_for("a ROUTER at " + harness::Cluster::name(node), harness::patience, [&] {
        const std::string type = bus::test::socket_type_at(cluster.peer_port(node));
        return type == "ROUTER" ? "" : "it listens with " + type;
    });
}

class Upgrade {
  public:
    Upgrade(const harness::TestDir& dir, const Options& options)
        : dir_(dir),
          options_(options),
          cluster_(dir, {.nodes = members, .joiners = 1}),
          older_kvctl_(options.older + "/kvctl") {
        for (int node = 0; node < cluster_.size(); ++node)
            cluster_.set_program(node, older_kvd());
    }

    bool run() {
        cluster_.start_all();
        if (!bounds_speed()) cluster_.disable_election_timeout();
        const std::string backup = dir_ / "older.kvb";
        (void)ask(older_kvctl_, {"put", "from the older release", "v"});
        (void)ask(older_kvctl_, {"snapshot", "save", backup});
        run_clients();

        harness::SteadyWrites load(cluster_.endpoints(), {.interval = 1ms, .keys = 1000, .value_bytes = 256});
        load.go_on_for(1500ms);  // an older release that has levels raises its own meanwhile
        older_level_ = std::max(machine::level_first, machine::Level{level(0)});
        change(load, 0, harness::kvd_path());
        change(load, 1, harness::kvd_path());
        expect_refusal(0);
        const std::string newer_backup = dir_ / "newer.kvb";
        (void)ask(harness::kvctl_path(), {"snapshot", "save", newer_backup});
        change(load, 0, older_kvd());
        expect_level(older_level_.value);
        expect_refusal(1);
        change(load, 0, harness::kvd_path());
        expect_refusal(0);
        expect_segments(older_level_ >= machine::level_wal_only);
        const std::uint64_t elections = upgrade_the_last();
        if (const Error refusal = write_what_is_new(2); refusal.code != Code::ok)
            throw harness::Failure("a write that all nodes read by now: " + refusal.message);
        load.go_on_for(500ms);
        run_clients();
        load.stop();
        const harness::WriteTally tally = load.take();
        const std::uint64_t lost = load.lost({.endpoints = cluster_.endpoints()});
        expect_segments(true);
        refuse_the_way_back();
        take_no_older_newcomer();
        for (int node = 0; node < cluster_.size(); ++node)
            (void)cluster_.stop(node);
        restore(backup, harness::kvctl_path(), harness::kvd_path());
        restore(newer_backup, older_kvctl_, older_kvd());

        const bool good = lost == 0 && elections == 0 && tally.others == 0 &&
                          to_milliseconds(tally.longest) <= options_.wait_max_ms;
        std::printf("%9llu %7llu %5llu %s %9llu  DEALER/ROUTER  %s\n",
                    static_cast<unsigned long long>(tally.acknowledged),
                    static_cast<unsigned long long>(tally.others), static_cast<unsigned long long>(lost),
                    harness::milliseconds_text(tally.longest).c_str(),
                    static_cast<unsigned long long>(elections), good ? "good" : "FAILED");
        if (!tally.first_failure.empty())
            std::printf("    a write failed: %s\n", tally.first_failure.c_str());
        return good;
    }

  private:
    [[nodiscard]] std::string older_kvd() const { return options_.older + "/kvd"; }

    void stop_for(int node, const std::string& program) {
        cluster_.stop(node);
        cluster_.set_program(node, program);
    }
    void change(harness::SteadyWrites& load, int node, const std::string& program) {
        stop_for(node, program);
        cluster_.start(node);
        cluster_.wait_until_caught_up(node);
        cluster_.wait_until_connected(node);
        load.go_on_for(500ms);
        for (int each = 0; each < members; ++each)
            cluster_.must_run(each);
    }

    // Returns the number of elections from the start of the last node to the end of the change-over.
    std::uint64_t upgrade_the_last() {
        constexpr int last = members - 1;
        stop_for(last, harness::kvd_path());
        const std::uint64_t term = cluster_.wait_for_leader().term;
        cluster_.start(last);
        for (int node = 0; node < members; ++node) {
            harness::wait_for("the change-over", harness::patience, [&]() -> std::string {
                if (older_level_ >= machine::level_dealer_router) return "";  // it needs none
                const std::string log = harness::read_file(cluster_.log(node));
                if (log.find("no PUSH connection is left") != std::string::npos) return "";
                return harness::Cluster::name(node) + " still has PUSH connections";
            });
            expect_router(cluster_, node);
        }
        return cluster_.wait_for_leader().term - term;
    }

    void run_clients() {
        for (const std::string& kvctl : {older_kvctl_, harness::kvctl_path()}) {
            (void)ask(kvctl, {"put", "by", kvctl});
            if (ask(kvctl, {"get", "by"}) != "by\n" + kvctl + "\n" ||
                ask(kvctl, {"get", "from the older release"}).empty())
                throw harness::Failure(kvctl + " does not read what was written");
            (void)ask(kvctl, {"endpoint", "status", "-w", "json"});
            (void)ask(kvctl, {"member", "list"});
        }
        for (const std::string& program : options_.programs) {
            const auto finished = harness::run({{program, cluster_.client_url(0)}});
            if (finished.status() != 0 || finished.out != "hello\ncondition_failed\n")
                throw harness::Failure(program + " printed: " + finished.out + finished.err);
        }
    }

    [[nodiscard]] std::uint64_t level(int node) {
        const auto status = cluster_.status(node);
        return status.ok() ? status->level : 0;
    }
    void expect_level(std::uint64_t expected) {
        for (int node = 0; node < members; ++node)
            if (level(node) != expected)
                throw harness::Failure(harness::Cluster::name(node) + " is at level " +
                                       std::to_string(level(node)));
    }

    void expect_segments(bool expected) {
        const auto is_segment = [](const std::filesystem::path& file) { return file.extension() == ".wal"; };
        for (int node = 0; node < members; ++node) {
            if (std::any_of(std::filesystem::directory_iterator(cluster_.data_dir(node)), {}, is_segment) !=
                expected)
                throw harness::Failure(harness::Cluster::name(node) +
                                       "'s directory is not of the cluster's level");
        }
    }

    // A write that the older release does not read, and would end at.
    Error write_what_is_new(int node) {
        std::string request;
        const machine::Put put{.key = "new", .value = "v", .is_level_trial = true};
        wire::append_request(request, {.id = 1, .body = machine::without_session(put)});
        bus::test::ClientSocket socket(bus::test::ClientSocket::Kind::req, cluster_.client_url(node));
        const std::string answer = socket.ask(request);
        const auto reply = wire::ReplyReader(answer).next();
        if (!reply.ok()) return reply.error();
        const auto* error = std::get_if<Error>(&reply->body);
        return error == nullptr ? Error{Code::ok, {}} : *error;
    }
    void expect_refusal(int node) {
        if (older_level_ >= machine::level_of_trials) return;
        const Error refusal = write_what_is_new(node);
        if (refusal.code != Code::unsupported || refusal.message.find("n3") == std::string::npos) {
            throw harness::Failure("n3 runs the older release, and a write that it does not read came to: " +
                                   refusal.message);
        }
    }

    std::string ask(const std::string& kvctl, std::vector<std::string> arguments) {
        harness::CommandLine command{{kvctl, "--endpoints", cluster_.endpoints().front()}};
        command.arguments.insert(command.arguments.end(), arguments.begin(), arguments.end());
        const auto finished = harness::run(command);
        if (finished.status() != 0) throw harness::Failure(kvctl + " " + arguments[0] + ": " + finished.err);
        return finished.out;
    }

    // The older release must not take for its own what it does not read.
    void refuse_the_way_back() {
        constexpr int node = 2;
        (void)cluster_.stop(node);
        cluster_.set_program(node, older_kvd());
        const auto finished = harness::run(cluster_.command(node), harness::patience);
        const bool says_why = finished.err.find("newer") != std::string::npos;
        if (finished.status() <= 0 || !says_why) {
            throw harness::Failure("the older kvd " + describe(finished.ending) +
                                   " on data of a higher level, and printed " + finished.err);
        }
        cluster_.set_program(node, harness::kvd_path());
        cluster_.start(node);
        cluster_.wait_until_caught_up(node);
    }

    // It is not sent what it would end at, and goes on from there once it has the newer release.
    void take_no_older_newcomer() {
        constexpr int node = members;
        cluster_.start(node);
        if (older_level_ > machine::level_first) {  // it names its level, and the cluster refuses it
            if (cluster_.wait_for_ending(node).status <= 0)
                throw harness::Failure("the older newcomer did not fail");
            cluster_.set_program(node, harness::kvd_path());
        } else {
            const std::string warning = harness::Cluster::name(node) + " runs kvbus";
            harness::wait_for("a warning", harness::patience, [&]() -> std::string {
                for (int each = 0; each < members; ++each)
                    if (harness::read_file(cluster_.log(each)).find(warning) != std::string::npos) return "";
                return "nobody says that the newcomer is too old";
            });
            stop_for(node, harness::kvd_path());
        }
        cluster_.start(node);  // below the cluster's level, as a node that missed the change-over
        cluster_.wait_until_voting(node);
        expect_router(cluster_, node);
    }

    void restore(const std::string& backup, const std::string& kvctl, const std::string& kvd) {
        harness::Cluster restored(dir_, {.nodes = members});
        for (int node = 0; node < members; ++node) {
            const std::string data_dir = backup + "." + harness::Cluster::name(node);
            (void)ask(kvctl, {"snapshot", "restore", backup, "--data-dir", data_dir});
            restored.set_data_dir(node, data_dir);
            restored.set_program(node, kvd);
        }
        restored.start_all();
        for (int node = 0; node < members && kvd != older_kvd(); ++node)
            expect_router(restored, node);
        const auto found = Client({.endpoints = restored.endpoints()}).get("from the older release");
        if (!found.ok() || found->kvs.size() != 1)
            throw harness::Failure(backup + " lacks a key that was written before it");
    }

    const harness::TestDir& dir_;
    const Options& options_;
    harness::Cluster cluster_;
    std::string older_kvctl_;
    machine::Level older_level_;
};

// Two founders, so that neither serves without the other, and a joiner of the newer release.
void found_mixed_cluster(const Options& options, const harness::TestDir& dir) {
    harness::Cluster cluster(dir, {.nodes = 2, .joiners = 1});
    cluster.set_program(1, options.older + "/kvd");
    cluster.start_all();
    cluster.start(2);
    cluster.wait_until_voting(2);
    std::puts("a new cluster of both releases serves, and takes a joiner");
}

bool run(const Options& options, const harness::TestDir& dir) {
    std::printf("%9s %7s %5s %10s %9s  %s\n", "writes", "failed", "lost", "longest", "elections",
                "after the change-over");
    bool good = true;
    for (int round = 0; round < options.rounds; ++round) {
        harness::TestDir own("round" + std::to_string(round + 1), dir);
        const bool was_good = Upgrade(own, options).run();
        if (!was_good) own.keep();
        good = good && was_good;
        std::fflush(stdout);
    }
    found_mixed_cluster(options, dir);
    return good;
}

}  // namespace

int main(int argc, char** argv) {
    return harness::run_program(argc, argv, "releases",
                                "Changes the release of a cluster under writes, node by node, and back.",
                                add_options, run);
}
