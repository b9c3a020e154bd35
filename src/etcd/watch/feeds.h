// A *feed* is one watch at a node, whose batches go to any number of the API's watches. Each of those begins
// with a feed of its own, so that a node checks its permission. Once that feed has caught up, its subscribers
// move to an equal feed of the same credential, if there is one. Owned by the loop thread.
//
// Invariant: a subscriber gets each event from its start on, in order. After a move, events may be repeated.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <kvbus/watch.h>

#include "etcd/services/translation.h"

namespace kvbus::etcd {

struct FeedBatch : WatchBatch {
    [[nodiscard]] const std::vector<EncodedEvent>& encoded_events() const {
        return encoded ? *encoded : encoded.emplace(encode_events(events));
    }
    mutable std::optional<std::vector<EncodedEvent>> encoded{};
};

class Feed;

struct Subscriber {
    std::function<void(const Result<FeedBatch>&)> use;
    std::function<void()> restart{};  // Called when a feed fails to which the subscriber has moved.
    std::shared_ptr<Feed> feed{};
    bool has_moved = false;
};

struct Feeds {
    using Key = std::tuple<std::string, std::string, std::string, unsigned>;  // credential, range, options
    std::map<Key, Feed*> open;  // Further subscribers may join these feeds.
};

// The subscribers own their feed.
class Feed : public std::enable_shared_from_this<Feed> {
  public:
    // Without a key it delivers one batch, and shares nothing.
    Feed(Feeds& feeds, std::optional<Feeds::Key> key) : feeds_(feeds), key_(std::move(key)) {}
    ~Feed() { close(); }
    Feed(const Feed&) = delete;
    Feed& operator=(const Feed&) = delete;

    void add(const std::shared_ptr<Subscriber>& subscriber);
    // `continue_upstream` is called after the first batch, if the feed is still needed.
    void run(Watch upstream, std::function<void(Watch&)> continue_upstream);
    void deliver(const Result<FeedBatch>& batch);

  private:
    void fail(const Error& error);
    void share(bool has_caught_up);
    void remove_expired();
    void close();

    Feeds& feeds_;
    std::optional<Feeds::Key> key_;  // Moved into `feeds_` when the feed opens.
    std::optional<std::map<Feeds::Key, Feed*>::iterator> open_;
    Watch upstream_;
    std::function<void(Watch&)> continue_upstream_;
    std::vector<std::weak_ptr<Subscriber>> subscribers_;
    Revision next_;
    bool is_within_revision_ = false;
};

}  // namespace kvbus::etcd
