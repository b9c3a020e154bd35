#include "etcd/replies/sending.h"

#include <utility>

#include "etcd/replies/stall_timer.h"

namespace kvbus::etcd {
namespace {

class ReplySender final : public Handler {
  public:
    ReplySender(Call& call, std::shared_ptr<LargeReply> reply) : call_(call), reply_(std::move(reply)) {}

    void drained() override {
        stall_.note_progress();
        while (!call_.is_congested()) {
            const std::string_view bytes = reply_->take(call_.output_piece_bytes());
            if (bytes.empty()) return call_.finish({});
            call_.send_encoded(bytes);
        }
    }

    void tick(Instant now) override {
        if (stall_.has_expired(now)) call_.finish(errors::timed_out);
    }

    [[nodiscard]] bool delay_stop() override { return true; }

  private:
    Call& call_;
    std::shared_ptr<LargeReply> reply_;
    StallTimer stall_;
};

}  // namespace

void answer_large(Call& call, std::shared_ptr<LargeReply> whole) {
    whole->frame();
    call.note_reply_size(whole->size());
    call.continue_with(std::make_unique<ReplySender>(call, std::move(whole))).drained();
}

}  // namespace kvbus::etcd
