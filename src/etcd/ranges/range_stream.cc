// One call of RangeStream, which needs no sizes: each page is a message. As in etcd, only the last message
// has the header, `more` and `count`. Kubernetes stops reading at the message that fills its limit, so that
// message is the last.
#include <utility>
#include <vector>

#include "etcd/ranges/revision_pin.h"
#include "etcd/replies/pacer.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "machine/range_order.h"

namespace kvbus::etcd {
namespace {

// A node of release 0.23 may send a longer page, which is then split. A single record may be larger.
constexpr std::size_t stream_message_bytes = 1 << 20;

class RangeStream final : public Handler {
  public:
    RangeStream(Call& call, const std::string& key, const GetOptions& options)
        : call_(call),
          pages_({key, options, {.revision_min = call.gateway().shared.highest_revision_sent()}}, false),
          pin_(call, {key, options.range_end}, options.revision),
          pacer_(call),
          limit_(options.limit),
          revision_(options.revision) {}

    void drained() override {
        const std::size_t bytes = pacer_.begin_page(record_bytes_);
        if (bytes != 0) pin_.read(pages_.request(), bytes, [this](Result<GetResult>& page) { take(page); });
    }

    void tick(Instant now) override {
        if (pacer_.is_stalled(now) && !pacer_.awaits_client()) return end(errors::timed_out);
        if (pacer_.take_renewal(now)) pin_.renew();
        drained();
    }

    void abandoned() override { pin_.end(); }
    [[nodiscard]] bool delay_stop() override { return true; }

  private:
    [[nodiscard]] bool is_complete() const { return pages_.is_done() || pages_.has_reached_limit(); }

    void take(Result<GetResult>& page) {
        record_bytes_ = page && !page->kvs.empty() ? client::memory_of(page->kvs.front()) : 0;
        if (!pacer_.end_page(record_bytes_) || !pages_.accept(page)) return drained();
        if (!page) return end(status_of(page.error()));
        if (!revision_) revision_ = page->header.revision;
        pin_.narrow(revision_, revision_);
        if (!page->kvs.empty()) pin_.skip_to(page->kvs.back().key);
        // The connection's other reads need not wait for this stream's reader.
        call_.note_kept_size(0);
        pacer_.note_output();
        send(page->kvs);
        if (is_complete()) return end({});
        drained();
    }

    void send(std::vector<KeyValue>& records) {
        pb::RangeStreamReply message;
        std::size_t bytes = 0;
        for (KeyValue& record : records) {
            if (bytes > 0 && bytes + client::memory_of(record) > stream_message_bytes) {
                call_.send(std::exchange(message, {}));
                bytes = 0;
            }
            bytes += client::memory_of(record);
            *message.mutable_range_response()->add_kvs() = message_of(record);
        }
        if (is_complete()) {
            pb::RangeReply& last = *message.mutable_range_response();
            last.mutable_header()->set_revision(signed_of(pages_.summary().header.revision));
            call_.output().complete(*last.mutable_header());
            last.set_more(pages_.is_done() ? pages_.summary().more : pages_.summary().count > limit_);
            last.set_count(static_cast<std::int64_t>(pages_.summary().count));
        }
        call_.send(message);
    }

    void end(const Status& status) {
        pin_.end();
        call_.finish(status);
    }

    Call& call_;
    KeyOrderPages pages_;
    RevisionPin pin_;
    Pacer pacer_;
    std::uint64_t limit_;
    Revision revision_;
    std::size_t record_bytes_ = 0;  // Size of a recent record.
};

}  // namespace

void range_stream(Call& call, pb::Range& request) {
    if (const auto error = validate(request)) return call.finish(*error);
    const GetOptions options = options_of(request);
    if (!machine::is_in_key_order(options) || machine::has_filter(options))
        return call.finish(
            {GrpcCode::unimplemented, "kvbus: RangeStream neither sorts nor filters by revision; use Range"});
    call.continue_with(std::make_unique<RangeStream>(call, request.key(), options)).drained();
}

}  // namespace kvbus::etcd
