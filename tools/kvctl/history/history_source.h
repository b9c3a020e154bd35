// A cluster's history: the MVCC history through a client, and older changes from the members' disks. One
// thread.
//
// Each revision is read from any member that has it, so one member's gap shows only if all members share it.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kvctl/command.h"
#include "kvctl/key_range.h"
#include "wire/history/disk_history.h"

namespace kvbus::kvctl {

// Changes in the order of their revisions, a part at a time, until it returns false.
using VisitChanges = std::function<bool(std::vector<WatchEvent>& changes)>;

// Revisions whose changes no member that has answered has on disk.
struct HistoryGap {
    Revision first, last;
    std::string silent_members{};  // Why other members could not be asked.
    bool is_withheld = false;      // The members have them, but not for this user.

    [[nodiscard]] std::string text() const;
    [[nodiscard]] Error error() const;  // Has the code `compacted`.
};
// Returns an error to end the read, or false to end it without one.
using OnGap = std::function<Result<bool>(const HistoryGap&)>;

// Each revision from `first` on can be read.
struct HistoryReach {
    Revision first;
    std::chrono::milliseconds age{};
};

class HistorySource {
  public:
    // Both outlive it.
    HistorySource(const Globals& globals, Client& client) : globals_(globals), client_(client) {}

    [[nodiscard]] Client& client() { return client_; }
    [[nodiscard]] const Globals& globals() const { return globals_; }

    // Returns whether the read has reached `request.last`. Without `on_gap`, a gap is an error.
    [[nodiscard]] Result<bool> read_disks(wire::DiskHistoryRequest request, const VisitChanges& visit,
                                          const OnGap& on_gap = {});
    // The best of the members that answer; none: they record no history on disk.
    [[nodiscard]] std::optional<HistoryReach> reach_on_disk();

    // All tell of the reads so far. Changes are unrecorded because of disk-history-skip, or of an erasure.
    [[nodiscard]] bool is_unrecorded(std::string_view key) const;
    [[nodiscard]] bool is_wholly_unrecorded(const KeyRange& range) const;
    [[nodiscard]] std::optional<std::string> unrecorded_warning(const KeyRange& range) const;
    // The same for only those unrecorded keys and prefixes that matter to the caller.
    [[nodiscard]] std::optional<std::string> unrecorded_warning(
        const KeyRange& range, const std::function<bool(const std::string&)>& matters) const;
    // The wanted state of this key is known, although some of its changes may be unrecorded.
    void note_proven(const std::string& key) { proven_keys_.insert(key); }

    // Called with the number of revisions that were read, and their total.
    std::function<void(std::uint64_t, std::uint64_t)> progress = [](auto...) {};

  private:
    [[nodiscard]] Result<void> find_members();
    [[nodiscard]] bool find_late_endpoints();  // Returns whether it has looked for any.
    // Returns the reply of a member that has the request's position, or the gap.
    [[nodiscard]] Result<std::variant<wire::DiskHistoryReply, HistoryGap>> ask_any(
        const wire::DiskHistoryRequest& request);

    const Globals& globals_;
    Client& client_;
    bool knows_members_ = false;
    ClusterId cluster_;
    std::vector<std::string> endpoints_;       // The member that has answered last is first.
    std::vector<std::string> silent_members_;  // Members that are not asked again.
    std::vector<Member> members_without_endpoint_;
    std::set<std::string> unrecorded_prefixes_;
    std::set<machine::ErasedKeys> erased_;
    std::set<std::string, std::less<>> proven_keys_;
};

// The given endpoints, and then those of the other members. Another cluster may answer at an advertised URL,
// as at localhost, so compare each reply's header with that of the list.
[[nodiscard]] std::vector<std::string> endpoints_of_all(const Globals& globals, const MemberList& list);
[[nodiscard]] Error another_cluster();
[[nodiscard]] std::string text_of(const machine::ErasedKeys& keys);

}  // namespace kvbus::kvctl
