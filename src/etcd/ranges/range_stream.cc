// One call of RangeStream. The next page is read when the client has taken the previous one, so the rest
// waits in the MVCC history. As in etcd, only the last message has the header, `more` and `count`.
#include "etcd/ranges/range_stream.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "etcd/ranges/range_reader.h"
#include "etcd/replies/stall_timer.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "machine/query/order.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t stream_page_bytes = 1 << 20;  // It also limits a message, unless one record is larger.
constexpr std::size_t stream_output_bytes = stream_unsent_max + stream_page_bytes;
constexpr std::size_t stream_claim_bytes = stream_page_bytes + stream_output_bytes;
constexpr std::size_t connection_range_streams_max = 256;

class RangeStream final : public Handler {
  public:
    RangeStream(Call& call, const std::string& key, const GetOptions& options)
        : call_(call),
          pager_(key, options,
                 {.keys = first_page_keys,
                  .bytes = stream_page_bytes,
                  .revision_min = call.gateway().shared.highest_revision_sent()}),
          claim_(call.gateway().shared.reply_budget),
          queue_(call.gateway().unstarted_streams),
          queued_(queue_.insert(queue_.end(), [this] { return try_start(); })) {}
    ~RangeStream() override {
        if (state_ == State::queued) queue_.erase(queued_);
    }

    void drained() override {
        stall_.note_progress();
        while (state_ == State::sending && !call_.is_congested()) {
            if (sent_ == page_.size() && !pager_.is_done()) return ask();
            send_some();
        }
        if (state_ == State::sent && !call_.is_congested()) call_.finish({});
    }

    void tick(Instant now) override {
        if (stall_.has_expired(now)) call_.finish(errors::timed_out);
    }

    [[nodiscard]] bool delay_stop() override { return state_ == State::sent; }

  private:
    enum class State : std::uint8_t {
        queued,   // It waits for memory.
        asking,   // A node reads the next page.
        sending,  // The client takes the page.
        sent,     // It keeps its memory while the connection is congested.
    };
    using Queue = decltype(Gateway::unstarted_streams);

    bool try_start() {
        if (!claim_.grow(stream_claim_bytes)) return false;
        state_ = State::sending;
        drained();
        return true;
    }

    void ask() {
        state_ = State::asking;
        call_.client().get_async(pager_.key(), pager_.options(),
                                 call_.on_result([this](Result<GetResult>& page) { take(page); }));
    }

    void take(Result<GetResult>& page) {
        if (!pager_.accept(page)) return ask();
        if (!page) return call_.fail(page.error());
        state_ = State::sending;
        page_ = std::move(page->kvs);
        sent_ = 0;
        std::size_t bytes = 0;
        for (const KeyValue& record : page_)
            bytes += client::memory_of(record);
        claim_.resize(std::max(bytes, stream_page_bytes) + stream_output_bytes);
        drained();
    }

    void send_some() {
        pb::RangeStreamReply message;
        pb::RangeReply& part = *message.mutable_range_response();
        for (std::size_t bytes = 0; sent_ < page_.size(); ++sent_) {
            bytes += client::memory_of(page_[sent_]);
            if (bytes > stream_page_bytes && !part.kvs().empty()) break;
            *part.add_kvs() = message_of(page_[sent_]);
        }
        if (sent_ < page_.size() || !pager_.is_done()) return call_.send(message);
        const RangeSummary& summary = pager_.summary();
        part.mutable_header()->set_revision(signed_of(summary.header.revision));
        call_.complete(*part.mutable_header());
        part.set_more(summary.more);
        part.set_count(static_cast<std::int64_t>(summary.count));
        call_.send(message);
        state_ = State::sent;
    }

    Call& call_;
    client::Pager pager_;
    ReplyBudget::Claim claim_;
    Queue& queue_;
    Queue::iterator queued_;
    StallTimer stall_;
    std::vector<KeyValue> page_;
    std::size_t sent_ = 0;  // This many records of the page are sent.
    State state_ = State::queued;
};

}  // namespace

std::size_t range_streams_per_connection(std::size_t reply_memory) {
    return std::clamp<std::size_t>(reply_memory / 2 / stream_claim_bytes, 1, connection_range_streams_max);
}

void range_stream(Call& call, pb::Range& request) {
    if (const auto error = validate(request)) return call.finish(*error);
    const GetOptions options = options_of(request);
    if (!machine::is_in_key_order(options) || machine::has_filter(options))
        return call.finish(
            {GrpcCode::unimplemented, "kvbus: RangeStream neither sorts nor filters by revision; use Range"});
    call.continue_with(std::make_unique<RangeStream>(call, request.key(), options));
}

}  // namespace kvbus::etcd
