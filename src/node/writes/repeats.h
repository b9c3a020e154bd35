// Which copies of forwarded writes a leader has decided on in its term. The bus may repeat a frame, and late:
// a leader that took up a copy which it had refused, or refused one that it had taken up, would make its
// first answer a lie. Owned by the loop thread.
//
// Always true: a copy is new once at most. One that comes so late that it is no longer known counts as seen,
// which is as if it had been lost on the way.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "base/ids.h"
#include "base/time.h"

namespace kvbus::node {

class Repeats {
  public:
    // `remembered`: longer than the bus delays any frame.
    explicit Repeats(Duration remembered) : remembered_(remembered) {}

    // Whether this copy was here before. `origin` names the process that sent it, which numbers its copies
    // from there on.
    [[nodiscard]] bool has_seen(Instant now, NodeId from, std::uint64_t origin, std::uint64_t copy);

    // What was sent to the leader of an earlier term is refused for that.
    void leads_anew() { senders_.clear(); }

  private:
    struct Sender {
        std::uint64_t next = 0;           // above all that were seen
        std::set<std::uint64_t> missing;  // below it: overtaken, or lost
        Instant heard;
    };
    [[nodiscard]] Sender& sender(Instant now, NodeId from, std::uint64_t origin);

    Duration remembered_;
    std::map<std::pair<NodeId, std::uint64_t>, Sender> senders_;
};

}  // namespace kvbus::node
