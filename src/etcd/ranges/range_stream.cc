// One call of RangeStream. The next page is read when the client has taken the previous one, so the rest of
// the range waits in the nodes' history. As in etcd, only the last message has the header, `more` and
// `count`.
#include <algorithm>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "etcd/ranges/pager.h"
#include "etcd/replies/stall_timer.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "machine/query/order.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t stream_page_bytes = 1 << 20;  // also of a message, unless one record is larger
constexpr std::size_t stream_output_bytes = stream_unsent_max + stream_page_bytes;

class RangeStream final : public Handler {
  public:
    RangeStream(Call& call, const std::string& key, const GetOptions& options)
        : call_(call),
          pager_(key, options, stream_page_bytes, call.gateway().told),
          claim_(call.gateway().reply_budget) {}

    void request(Message& /*message*/) override {}

    void drained() override {
        if (claim_.bytes() == 0 && !claim_.grow(stream_page_bytes + stream_output_bytes)) return;
        stall_.note_progress();
        while (!is_asking_ && !call_.is_congested())
            sent_ < page_.size() || pager_.is_done() ? send_some() : ask();
    }

    void tick(Instant now) override {
        if (claim_.bytes() == 0) now > start_by_ ? call_.finish(budget_is_taken) : drained();
        if (stall_.has_run_out(now)) call_.finish(errors::timed_out);
    }

  private:
    void ask() {
        is_asking_ = true;
        call_.client().get_async(pager_.key(), pager_.options(),
                                 call_.on_result([this](Result<GetResult>& page) { take(page); }));
    }

    void take(Result<GetResult>& page) {
        const Pager::Verdict verdict = pager_.judge(page);
        if (verdict == Pager::Verdict::fail) return call_.fail(page.error());
        if (verdict == Pager::Verdict::ask_again) return ask();
        is_asking_ = false;
        page_ = std::move(page->kvs);
        sent_ = 0;
        std::size_t bytes = 0;
        for (const KeyValue& record : page_)
            bytes += memory_of(record);
        claim_.resize(std::max(bytes, stream_page_bytes) + stream_output_bytes);
        drained();
    }

    void send_some() {
        pb::RangeStreamReply message;
        pb::RangeReply& part = *message.mutable_range_response();
        for (std::size_t bytes = 0; sent_ < page_.size(); ++sent_) {
            bytes += memory_of(page_[sent_]);
            if (bytes > stream_page_bytes && !part.kvs().empty()) break;
            *part.add_kvs() = message_of(page_[sent_]);
        }
        if (sent_ < page_.size() || !pager_.is_done()) return call_.send(message);
        const RangeSummary& summary = pager_.summary();
        part.mutable_header()->set_revision(signed_of(summary.revision));
        call_.complete(*part.mutable_header());
        part.set_more(summary.more);
        part.set_count(static_cast<std::int64_t>(summary.count));
        call_.answer(message);
    }

    Call& call_;
    Pager pager_;
    ReplyBudget::Claim claim_;  // empty until the stream may start
    Instant start_by_ = monotonic_now() + budget_wait_max;
    StallTimer stall_;
    std::vector<KeyValue> page_;
    std::size_t sent_ = 0;  // records of the page
    bool is_asking_ = false;
};

}  // namespace

void range_stream(Call& call, pb::Range& request) {
    if (const auto flaw = flaw_of(request)) return call.finish(*flaw);
    const GetOptions options = options_of(request);
    if (!machine::is_in_key_order(options) || machine::has_filter(options))
        return call.finish(
            {GrpcCode::unimplemented, "kvbus: RangeStream neither sorts nor filters by revision; use Range"});
    call.continue_with(std::make_unique<RangeStream>(call, request.key(), options)).drained();
}

}  // namespace kvbus::etcd
