#include "etcd/native/native_streams.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "client/extensions.h"
#include "etcd/native/relayed_frames.h"
#include "etcd/services/services.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t unread_native_bytes_max = 1 << 20;
constexpr std::size_t host_streams_max = native_streams_max * 3 / 4;  // A quarter is kept for other hosts.
// Refusals are small, and larger replies are not worth decoding twice.
constexpr std::size_t inspected_bytes_max = 512 << 10;
// Without a quorum, requests about users wait. The status and the members must still be served behind them.
constexpr std::size_t undecided_bytes_max = 64 << 10;
// The node does not say when it has read a request.
constexpr Duration full_pipes_pause = std::chrono::milliseconds{1};

}  // namespace

class NativeStream final : public Handler {
  public:
    explicit NativeStream(Call& call)
        : call_(call), gateway_(call.gateway()), all_(gateway_.native_streams) {}
    ~NativeStream() override {
        if (root_pipe_) root_pipe_->close();
        if (!pipe_) return;
        pipe_->close();
        all_.streams_.remove(this);
        --gateway_.shared.native_streams;
    }

    void request(Message& message) override {
        if (!pipe_ && !connect()) return;
        const Options& options = gateway_.options;
        wire::Bearer caller = call_.caller().identity().bearer();
        caller.is_stream = false;  // A client whose token has ended logs in again.
        RelayedFrames relayed =
            relay_frame(static_cast<pb::NativeFrame&>(message).body(),
                        {.caller = caller,
                         .has_anonymous_discovery = options.has_anonymous_discovery,
                         .request_bytes_max = options.request_bytes_max,
                         .txn_parts_max = gateway_.shared.txn_parts_max,
                         .has_quota_for = [this](std::size_t bytes) { return gateway_.has_quota_for(bytes); },
                         .header = gateway_.cluster.header()});
        for (std::string& frame : relayed.frames)
            to_node(*pipe_, std::move(frame));
        if (!relayed.refusals.empty()) to_client(std::move(relayed.refusals));
        if (!relayed.administrative.empty()) administer(std::move(relayed.administrative));
    }

    [[nodiscard]] bool is_ready() const override {
        return undecided_bytes() < undecided_bytes_max && (!pipe_ || all_.has_capacity());
    }

    // Returns the bytes that the node has not read.
    std::size_t pass_replies() {
        std::size_t unread = 0;
        for (FramePipe* pipe : {pipe_.get(), root_pipe_.get()}) {
            if (pipe == nullptr) continue;
            const bool is_closed = pipe->state() == FramePipe::State::closed;
            while (std::optional<std::string> frame = pipe->replies.pop()) {
                if (!call_.caller().identity().token.empty() && frame->size() <= inspected_bytes_max)
                    notice_ended_token(*frame);
                to_client(std::move(*frame));
            }
            if (is_closed)
                call_.finish({GrpcCode::unavailable, "kvbus: the member has closed the connection"});
            unread += pipe->requests.bytes();
        }
        return unread;
    }

    void resume_reading() { call_.take_requests(); }

  private:
    // An empty frame tells the client that it is connected.
    bool connect() {
        const RelayDialer& dial = gateway_.node.relay_as_gateway;
        if (!dial)
            return refuse({GrpcCode::unimplemented, "a separate kvetcd does not carry the native protocol"});
        const auto of_host = std::ranges::count_if(all_.streams_, [&](const NativeStream* each) {
            return each->call_.caller().identity().host == call_.caller().identity().host;
        });
        if (gateway_.shared.native_streams >= native_streams_max ||
            std::cmp_greater_equal(of_host * gateway_.options.threads, host_streams_max)) {
            call_.refuse(Refusal::streams);
            return false;
        }
        pipe_ = dial(call_.log().connection().address(), all_.wake_);
        if (!pipe_) return refuse(errors::stopped);
        all_.streams_.push_back(this);
        ++gateway_.shared.native_streams;
        to_client({});
        return true;
    }

    bool refuse(const Status& why) {
        call_.finish(why);
        return false;
    }

    void to_node(FramePipe& pipe, std::string frame) {
        all_.unread_bytes_ += frame.size();
        pipe.requests.push(std::move(frame));
        pipe.requests.flush();
    }

    // When its login has ended, the client connects again and gets a new one.
    void notice_ended_token(std::string_view frame) {
        for (wire::ReplyReader reader(frame); !reader.done();) {
            const Result<wire::Reply> reply = reader.next();
            if (!reply) return;
            const Error* error = std::get_if<Error>(&reply->body);
            if (error != nullptr && error->code == Code::unauthenticated)
                return call_.finish(errors::invalid_token);
        }
    }

    // A client that has lost replies connects again, and repeats its requests.
    void to_client(std::string frame) {
        if (call_.output().has_too_much_unread()) return call_.refuse(Refusal::reply_memory);
        pb::NativeFrame reply;
        reply.set_body(std::move(frame));
        call_.send(reply);
    }

    [[nodiscard]] std::size_t undecided_bytes() const {
        std::size_t bytes = 0;
        for (const auto* requests : {&undecided_, &next_undecided_})
            for (const AdministrativeRequest& each : *requests)
                bytes += each.as_caller.size() + each.as_root.size();
        return bytes;
    }

    void administer(std::vector<AdministrativeRequest> requests) {
        std::ranges::move(requests, std::back_inserter(next_undecided_));
        if (undecided_.empty()) ask_whether_auth_is_off();
        call_.note_kept_size(undecided_bytes());
    }

    void ask_whether_auth_is_off() {
        undecided_ = std::exchange(next_undecided_, {});
        if (!gateway_.root) return decide(false);
        client::auth_async(gateway_.client, {}, call_.on_result([this](const Result<AuthResult>& auth) {
            decide(auth ? Result<bool>(!auth->state.is_enabled) : auth.error());
            if (!next_undecided_.empty()) ask_whether_auth_is_off();
            call_.note_kept_size(undecided_bytes());
            call_.take_requests();
        }));
    }

    void decide(const Result<bool>& acts_as_root) {
        for (AdministrativeRequest& each : std::exchange(undecided_, {})) {
            if (!acts_as_root) {
                std::string refusal;
                wire::append_error_reply(refusal, each.head, Code::unavailable, acts_as_root.error().message);
                to_client(std::move(refusal));
            } else if (*acts_as_root) {
                if (!root_pipe_)
                    root_pipe_ = gateway_.node.relay_as_root(call_.log().connection().address(), all_.wake_);
                if (root_pipe_) to_node(*root_pipe_, std::move(each.as_root));
            } else {
                to_node(*pipe_, std::move(each.as_caller));
            }
        }
    }

    Call& call_;
    Gateway& gateway_;
    NativeStreams& all_;
    std::shared_ptr<FramePipe> pipe_;               // Null until the first message, when the caller is known.
    std::shared_ptr<FramePipe> root_pipe_;          // Carries administration while authentication is off.
    std::vector<AdministrativeRequest> undecided_;  // Waiting to learn whether authentication is off.
    std::vector<AdministrativeRequest> next_undecided_;  // Arrived after the read for undecided_ began.
};

std::unique_ptr<Handler> open_native(Call& call) {
    return std::make_unique<NativeStream>(call);
}

bool NativeStreams::has_capacity() const {
    return unread_bytes_ < unread_native_bytes_max;
}

void NativeStreams::poll_for(PollSet& polled) const {
    if (!streams_.empty()) polled.add(wake_->fd());
}

Instant NativeStreams::deadline(const std::function<Instant()>& now) const {
    return has_capacity() ? never : now() + full_pipes_pause;
}

void NativeStreams::turn(const PollSet& polled) {
    const bool is_woken = polled.is_ready(wake_->fd()), was_full = !has_capacity();
    if (!is_woken && !was_full) return;
    if (is_woken) wake_->clear();
    unread_bytes_ = 0;
    for (NativeStream* stream : streams_)
        unread_bytes_ += stream->pass_replies();
    // The streams take turns.
    for (std::size_t left = was_full ? streams_.size() : 0; left > 0 && has_capacity(); --left) {
        streams_.splice(streams_.end(), streams_, streams_.begin());
        streams_.back()->resume_reading();
    }
}

}  // namespace kvbus::etcd
