// One node of a simulation: the process that runs node::Node, with a clock of its own, and what becomes of it
// when it is killed, stopped or started again. The production code sees only its ports. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/node.h"
#include "sim/agenda.h"
#include "sim/disk.h"
#include "sim/plan.h"
#include "sim/scarce_memory.h"
#include "sim/step_checker.h"

namespace kvbus::sim {

class Replica final : private node::Transport, private node::Replies {
  public:
    struct Environment {
        const Plan& plan;
        Agenda& agenda;
        StepChecker& checker;
        std::vector<Member> members;
        std::function<void(NodeId from, NodeId to, std::string frame, node::Lane lane)> send;
        std::function<void(NodeId from, std::string_view connection, std::string frame)> reply;
        std::function<void(NodeId node, Duration down)> process_died;  // by itself
    };
    Replica(NodeId id, Environment environment, scenario::MemoryDisk& image);

    void start();  // a process on what the disk holds; nothing while one runs, or when the disk is damaged
    void join();   // from now on it may run, though no member yet; a founder has joined
    void kill();
    void stop(Duration down = {});  // as SIGTERM does
    void crash_in_next_sync(Duration down);
    void pause(Instant until);
    void resume();
    void repair();  // ends the pause, and what is wrong with the disk

    // Inputs, which wait while the process is paused and are lost while there is none.
    void peer_frame(std::string frame);
    void client_frame(std::string connection, bool single, std::string frame, const std::string& key = {});
    void peer_lost(NodeId peer);
    [[nodiscard]] bool take_turn();  // at once; returns whether the process has run, and still does

    [[nodiscard]] NodeId id() const { return id_; }
    [[nodiscard]] bool is_up() const { return node_ != nullptr; }
    [[nodiscard]] bool is_paused() const { return environment_.agenda.now() < paused_until_; }
    [[nodiscard]] bool is_upgraded() const { return reads_ == machine::level_newest; }
    [[nodiscard]] bool is_removed() const { return removed_; }
    [[nodiscard]] bool has_split_alarm() const;
    [[nodiscard]] bool is_damaged() const { return damaged_; }
    [[nodiscard]] bool has_joined() const { return has_joined_; }
    void damage() { damaged_ = true; }  // shows at the next start
    void undo_damage() { damaged_ = false; }
    void wipe_disk();  // of a witness that is down
    // Returns false if the node lacks the key. The node must find the damage soon, and then starts again.
    bool flip_bit_in_value(std::string_view key, std::uint64_t bit);
    [[nodiscard]] const node::Node* node() const { return node_.get(); }
    // Changes when the node gets another state machine, by a restart or a snapshot.
    [[nodiscard]] std::uint64_t machines() const { return lives_ + snapshots_loaded_; }
    [[nodiscard]] SimulatedDisk& disk() { return disk_; }
    [[nodiscard]] std::uint64_t lives() const { return lives_; }  // how often a process was started
    [[nodiscard]] Instant clock() const;
    [[nodiscard]] node::Config config() const;
    // When the node's own clock will have reached `local`.
    [[nodiscard]] Instant when(Instant local) const;

  private:
    void send(NodeId to, std::string frame, node::Lane lane) override;
    void connect(std::span<const Member> nodes) override;
    void send(const node::Route& route, std::string body) override;

    // Runs `input` on the node, now or when the pause is over, and sees to it that a turn follows.
    template <class Input>
    void give(Input input);
    void loaded(const wire::SnapshotManifest& manifest, Result<machine::Machine> machine);
    [[nodiscard]] node::Boot boot();
    void crash_in_this_sync(Duration down);
    void see_entries_without_room(const raft::Write& write);
    void turn();
    void check_flip_is_found() const;
    [[nodiscard]] Duration time_of_a_turn();
    void plan_turn(Instant due);
    void plan_deadline();

    NodeId id_;
    Environment environment_;
    ScarceMemory memory_{environment_.plan, environment_.agenda, id_};
    SimulatedDisk disk_;
    std::int64_t drift_ppm_ = 0;
    Duration clock_offset_{};
    Random random_;
    std::vector<NodeId> connected_;  // whom the process named; the network carries to nobody else
    std::unique_ptr<node::Node> node_;
    std::uint64_t lives_ = 0;
    std::uint64_t snapshots_loaded_ = 0;
    machine::Level reads_{};  // of its release
    bool damaged_ = false;
    bool was_wiped_ = false;
    struct Flip {
        std::string key, value;  // as it is after the flip
        Instant found_by;
    };
    std::optional<Flip> flip_;
    bool has_joined_;
    bool removed_ = false;                 // for good
    std::optional<Duration> crashes_for_;  // in the next sync
    std::optional<Duration> stops_for_;
    bool crashes_now_ = false;  // in the one under way
    std::uint64_t writes_without_room_ = 0;
    Instant paused_until_{};
    std::vector<std::function<void()>> waiting_;  // for the end of the pause
    Instant turn_due_ = never;
    std::uint64_t turn_ = 0;  // the turn that is planned; an older one is void
};

}  // namespace kvbus::sim
