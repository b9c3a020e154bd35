// Election/Observe, which streams each leader and each value that the leader proclaims.
#include <algorithm>
#include <map>

#include "client/paging/pager.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "etcd/watch/relayed_watch.h"
#include "machine/line.h"

namespace kvbus::etcd {
namespace {

class Observer final : public Handler {
  public:
    explicit Observer(Call& call) : call_(call) {}

    void request(Message& message) override {
        line_ = machine::range_of_line(static_cast<pb::Campaign&>(message).name());
        load();
    }

    // A slow client gets only the latest leader.
    void drained() override { send_leader(); }

  private:
    void load() {
        watch_.stop();
        call_.client().get_async(
            line_.key, {.range_end = line_.range_end}, call_.on_result([this](Result<GetResult>& line) {
                // A stream that has begun outlasts an outage, as its watch would.
                if (!line && revision_ && category_of(line.error().code) == Category::unavailable)
                    return load();
                if (!line) return call_.fail(line.error());
                candidates_.clear();
                for (const KeyValue& kv : line->kvs)
                    candidates_[kv.key] = kv;
                revision_ = line->header.revision;
                next_ = Revision{revision_.value + 1};
                send_leader();
                watch_.start(
                    call_, line_.key, {.range_end = line_.range_end, .revision = next_}, {},
                    [this](const Result<FeedBatch>& batch) { changed(batch); }, [this] { load(); });
            }));
    }

    void changed(const Result<FeedBatch>& batch) {
        if (!batch && batch.error().code == Code::compacted) return load();
        if (!batch) return call_.fail(batch.error());
        for (const WatchEvent& event : batch->events) {
            if (event.kv.mod_revision < next_) continue;  // A shared feed has repeated the event.
            if (event.kv.mod_revision != revision_) send_leader();
            revision_ = event.kv.mod_revision;
            if (event.is_put) candidates_[event.kv.key] = event.kv;
            if (!event.is_put) candidates_.erase(event.kv.key);
        }
        next_ = std::max(next_, batch->next);
        if (!batch->fragment) send_leader();
    }

    void send_leader() {
        const KeyValue* leader = nullptr;
        std::size_t bytes = 0;
        for (const auto& [key, kv] : candidates_) {
            bytes += key.size() + client::memory_of(kv);
            if (leader == nullptr || kv.create_revision < leader->create_revision) leader = &kv;
        }
        // The leader is also in `last_sent_`, and may be in a reply that the client has not read.
        call_.note_kept_size(bytes + 2 * client::memory_of(leader != nullptr ? *leader : last_sent_));
        if (leader == nullptr || *leader == last_sent_ || call_.output().is_congested()) return;
        KeyValue copy = last_sent_ = *leader;
        auto reply = reply_at<pb::LeaderReply>(revision_);
        *reply.mutable_kv() = message_of(copy);
        call_.send(reply);
    }

    Call& call_;
    machine::LineRange line_;
    std::map<std::string, KeyValue> candidates_;
    Revision revision_;
    Revision next_;  // `candidates_` reflects all events before this revision.
    KeyValue last_sent_;
    RelayedWatch watch_;
};

}  // namespace

std::unique_ptr<Handler> open_observe(Call& call) {
    return std::make_unique<Observer>(call);
}

}  // namespace kvbus::etcd
