// Nodes of other clusters that greet this one, since they take it for a member of theirs: one of them has the
// wrong settings, or an address that was somebody else's. Owned by the loop thread.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <kvbus/types.h>

#include "base/time.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class Strangers {
  public:
    void greeted(Instant now, NodeId from, const wire::Greeting& greeting);
    void forget(NodeId node);
    [[nodiscard]] bool contains(NodeId node) const;

    // To be asked in each turn: whether names() says something else than before.
    [[nodiscard]] bool has_news(Instant now);
    [[nodiscard]] Instant deadline() const { return deadline_; }

    // Those that were heard lately: "n1 (tcp://10.0.0.1:4371), n2 (tcp://10.0.0.2:4371)"; empty for none.
    [[nodiscard]] std::string names() const;

  private:
    struct Stranger {
        NodeId id;
        std::string name;  // and where it is
        Instant heard;
    };
    std::vector<Stranger> heard_;
    bool has_news_ = false;
    Instant deadline_ = never;  // when the first of them was silent for long
};

}  // namespace kvbus::node
