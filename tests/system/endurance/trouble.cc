#include "system/endurance/trouble.h"

#include <filesystem>
#include <utility>

#include <sys/resource.h>

#include "base/clock.h"
#include "bus/support/raw_connection.h"
#include "process/open_files.h"
#include "system/endurance/crowd.h"
#include "system/environment_faults/preload.h"
#include "system/harness/log_reader.h"
#include "system/harness/small_disk.h"
#include "wire/client_frames.h"

namespace kvbus::endurance {
namespace {

using namespace std::chrono_literals;

class KilledHeartbeats final : public Trouble {
  public:
    void go_on(harness::Cluster& cluster) override {
        for (int i = 0; i < 5; ++i) {
            const int node = next_++ % cluster.size();
            cluster.must_run(node);
            bus::test::RawConnection client(cluster.client_port(node));
            if (client.shake_hands("DEALER")) (void)client.send(load_);
            client.reset();
        }
    }

  private:
    [[nodiscard]] static std::string load() {
        const std::string ping("\x04\x07\4PING\0\0", 9);
        std::string all;
        for (int i = 0; i < 600; ++i)
            all += bus::test::zmtp_frame(range_request(1, "load/1", {}), false) + ping;
        return all;
    }
    const std::string load_ = load();
    int next_ = 0;
};

// Nobody reads the pipes that the nodes log into, and they have much to say: snapshots come one after the
// other.
class StuckLogs final : public Trouble {
  public:
    [[nodiscard]] harness::ClusterOptions options() override {
        return {
            .flags = {"--log-level", "debug", "--snapshot-log-bytes", "1MiB", "--snapshot-log-percent", "0"}};
    }
    void prepare(harness::Cluster& cluster) override {
        for (int node = 0; node < cluster.size(); ++node)
            readers_.push_back(std::make_unique<harness::LogReader>(cluster.log(node)));
    }
    void begin(harness::Cluster& /*cluster*/) override {
        for (const auto& reader : readers_)
            reader->get_stuck();
    }
    void go_on(harness::Cluster& /*cluster*/) override {}

  private:
    std::vector<std::unique_ptr<harness::LogReader>> readers_;
};

// Every twenty seconds a node dies while names hang, and comes back when they are there again.
class HangingNames final : public Trouble {
  public:
    explicit HangingNames(const harness::TestDir& dir) : hang_(dir / "names-hang") {}

    [[nodiscard]] harness::ClusterOptions options() override {
        return {.host = "node.test",
                .environment = {preload("names"), "KVBUS_TEST_NAMES_HANG=" + hang_.string()}};
    }
    void go_on(harness::Cluster& cluster) override {
        if (monotonic_now() < next_) return;
        next_ = monotonic_now() + 10s;
        if (dead_ < 0) {
            for (int node = 0; node < cluster.size(); ++node)
                cluster.wait_until_serving(node);  // also the last one that died: one is dead at a time
            harness::write_file(hang_, "");
            dead_ = cluster.wait_for_leader().node;
            cluster.kill(dead_);
        } else {
            end(cluster);
        }
    }
    void end(harness::Cluster& cluster) override {
        std::filesystem::remove(hang_);
        if (dead_ >= 0) cluster.start(dead_);
        dead_ = -1;
    }

  private:
    std::filesystem::path hang_;
    Instant next_;
    int dead_ = -1;
};

// Idle connections hold all descriptors, come and go, while snapshots need new files all the time.
class NoDescriptors final : public Trouble {
  public:
    [[nodiscard]] harness::ClusterOptions options() override {
        return {.flags = {"--snapshot-log-bytes", "1MiB", "--snapshot-log-percent", "0"}};
    }
    void begin(harness::Cluster& cluster) override {
        raise_open_files_limit();  // a shell's 1,024 are too few for this side of the connections
        const rlimit few{512, 512};
        for (int node = 0; node < cluster.size(); ++node)
            if (prlimit(cluster.pid(node), RLIMIT_NOFILE, &few, nullptr) != 0)
                harness::fail_with_errno("limit a node's descriptors");
    }
    void go_on(harness::Cluster& cluster) override {
        for (int i = 0; i < 100; ++i)
            idle_.push_back(bus::test::knock(cluster.client_port(i % cluster.size())));
        if (idle_.size() > 3000) idle_.clear();
    }
    void end(harness::Cluster& /*cluster*/) override { idle_.clear(); }

  private:
    std::vector<Descriptor> idle_;
};

// Others fill the leader's disk to the last byte, and make room again after a while.
class FullDisks final : public Trouble {
  public:
    void prepare(harness::Cluster& cluster) override {
        if (!harness::may_mount()) throw harness::Failure("mounting small disks takes root");
        for (int node = 0; node < cluster.size(); ++node) {
            disks_.push_back(std::make_unique<harness::SmallDisk>(cluster.data_dir(node)));
            cluster.set_data_dir(node, disks_.back()->path() / "data");
        }
    }
    void go_on(harness::Cluster& cluster) override {
        if (monotonic_now() < next_) return;
        next_ = monotonic_now() + 10s;
        if (std::exchange(any_full_, !any_full_)) return end(cluster);
        disks_.at(static_cast<std::size_t>(cluster.wait_for_leader().node))->leave_free(0);
    }
    void end(harness::Cluster& /*cluster*/) override {
        for (const auto& disk : disks_)
            disk->leave_free(1 << 30);
        any_full_ = false;
    }

  private:
    std::vector<std::unique_ptr<harness::SmallDisk>> disks_;
    Instant next_;
    bool any_full_ = false;
};

// Sixty clients read ten megabytes each over what would be a line of 100 Mbit/s, and ask again each second,
// as those do that have lost patience.
class SlowReaders final : public Trouble {
  public:
    void begin(harness::Cluster& cluster) override {
        Client client({.endpoints = cluster.endpoints()});
        for (int i = 0; i < values; ++i)
            if (const auto put = client.put("large/" + std::to_string(i), std::string(value_bytes, 'x'));
                !put.ok())
                throw harness::Failure("put: " + put.error().message);
        for (int i = 0; i < 60; ++i)
            readers_.emplace_back(cluster.client_port(i % cluster.size()),
                                  bus::test::zmtp_frame(range_request(1, "large/", "large0"), false));
    }
    void go_on(harness::Cluster& /*cluster*/) override {
        const bool ask = ++turns_ % 10 == 1;
        for (SlowReader& reader : readers_) {
            if (ask) reader.ask();
            reader.read(20'000);
        }
    }
    void end(harness::Cluster& /*cluster*/) override { readers_.clear(); }

  private:
    static constexpr int values = 10;
    static constexpr std::size_t value_bytes = 1 << 20;
    std::vector<SlowReader> readers_;
    int turns_ = 0;
};

template <class Kind>
std::unique_ptr<Trouble> make(const harness::TestDir& dir) {
    if constexpr (std::is_constructible_v<Kind, const harness::TestDir&>) {
        return std::make_unique<Kind>(dir);
    } else {
        return std::make_unique<Kind>();
    }
}

}  // namespace

const std::vector<Kind>& kinds() {
    static const std::vector<Kind> all{
        {"heartbeats", "clients with heartbeats are killed again and again", make<KilledHeartbeats>},
        {"log", "nobody reads the pipes that the nodes log into", make<StuckLogs>},
        {"names", "the name service hangs while a node dies", make<HangingNames>},
        {"disk", "the leader's disk is full", make<FullDisks>},
        {"descriptors", "idle connections hold all descriptors", make<NoDescriptors>},
        {"readers", "60 clients read 10 MB each, slowly", make<SlowReaders>},
    };
    return all;
}

}  // namespace kvbus::endurance
