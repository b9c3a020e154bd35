// The keys with their MVCC history, the leases and the users of one moment, readable in the order of their
// revisions while commands continue. It has pointers to the records, not copies. Owned by the machine's
// thread.
//
// The view is collected from an image (image.h), so no other image may run until collect() returns true.
// Invariant: records are read only while is_readable().
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "machine/image.h"

namespace kvbus::machine {

struct Key;
struct Value;

class StateView final : private ImageSink {
    struct Entry {
        Revision revision;
        const Key* key;
        const Value* value;
    };
    using Run = std::vector<Entry>;

  public:
    // The machine must outlive the view, and keep its state. `id` is unique among the machine's views.
    StateView(Machine& machine, std::uint64_t id);
    StateView(const StateView&) = delete;
    StateView& operator=(const StateView&) = delete;
    ~StateView() override;

    // Returns true once the view is complete. `parts` is as in Machine::continue_image().
    bool collect(std::size_t parts);
    [[nodiscard]] bool is_complete() const { return is_complete_; }
    // False once the records that the machine has released for the view have taken too much memory.
    [[nodiscard]] bool is_readable() const;

    [[nodiscard]] const ImageHeader& header() const { return header_; }
    [[nodiscard]] const AuthState& users() const { return users_; }
    using Leases = std::map<LeaseId, std::chrono::milliseconds>;  // The values are the granted TTLs.
    [[nodiscard]] const Leases& leases() const { return leases_; }
    [[nodiscard]] Leases& leases() { return leases_; }
    [[nodiscard]] const std::map<std::string, ClusterTime, std::less<>>& deadlines() const {
        return deadlines_;
    }

    // All cursors of a view give the same records in the same order. Some may be compacted.
    class Cursor {
      public:
        explicit Cursor(const StateView& view);
        [[nodiscard]] std::optional<Record> next();

      private:
        struct Rest {
            Run::const_iterator next, end;
            bool operator<(const Rest& other) const { return next->revision > other.next->revision; }
        };
        std::vector<Rest> bases_;  // A heap with the lowest revision at its top.
        std::deque<Entry>::const_iterator change_, changes_end_;
    };

  private:
    void base(const Record& record) override;
    void change(const Record& record) override;
    void lease(LeaseId lease, std::chrono::milliseconds ttl, ClusterTime, CredentialId, bool) override {
        leases_[lease] = ttl;
    }
    void auth(const AuthState& state, std::vector<TokenUse>) override { users_ = state; }
    void deadline(std::string_view key, ClusterTime deadline) override { deadlines_.emplace(key, deadline); }
    void migration(const Migration&) override {}
    void privacy(const Privacy&) override {}
    void session(const ImageSession&) override {}
    void outcome(Sequence, const Outcome&) override {}

    [[nodiscard]] static Entry entry_of(const Record& record);
    void sort_last_run();

    Machine& machine_;
    std::uint64_t id_;
    bool is_complete_ = false;
    ImageHeader header_;
    std::vector<Run> bases_;     // Each run is sorted by itself, which keeps the steps short.
    std::deque<Entry> changes_;  // No change is older than a base.
    AuthState users_;
    Leases leases_;
    std::map<std::string, ClusterTime, std::less<>> deadlines_;
};

}  // namespace kvbus::machine
