// Links through pipes in memory.
#include <algorithm>
#include <utility>
#include <vector>

#include "client/links/etcd_endpoints.h"
#include "client/links/links.h"

namespace kvbus::client {
namespace {

constexpr Duration redial_pause = std::chrono::milliseconds{100};
constexpr Duration refusal_pause = std::chrono::seconds{1};
// Further calls wait in the session, which does not repeat what it has not sent.
constexpr std::size_t unread_request_bytes_max = 2 << 20;
// More unread requests would delay the write that wakes the node, and make the node seem busy.
constexpr std::size_t unannounced_bytes_max = 16 << 10;
constexpr Duration full_pipe_pause = std::chrono::microseconds{500};

class PipeLinks final : public Driven {
  public:
    PipeLinks(Session& session, PipeDialer dial, PipesFor kind)
        : session_(session), dial_(std::move(dial)), kind_(kind) {}
    ~PipeLinks() override {
        for (Link& link : links_)
            link.close();
    }

    void poll_for(PollSet& polled) override {
        links_.resize(std::max(links_.size(), session_.endpoints().count()));
        for (std::size_t i = 0; i < links_.size(); ++i) {
            const EndpointId endpoint{i + 1};
            Link& link = links_[i];
            const bool is_ours =
                is_etcd_endpoint(session_.endpoints().url(endpoint)) == (kind_ == PipesFor::etcd_urls);
            if (!is_ours || !session_.endpoints().wanted(endpoint)) {
                link.close();
            } else if (!link.pipe && (link.due == never || link.due <= now_)) {
                link.pipe = dial_(session_.endpoints().url(endpoint));
                link.due = link.pipe ? never : now_ + redial_pause;
                if (!link.pipe) session_.close();
            }
            if (link.pipe) link.pipe->replies.poll_for(polled);
        }
    }

    [[nodiscard]] Instant deadline() const override {
        Instant first = never;
        for (const Link& link : links_)
            first = std::min(first, link.pipe && !link.pipe->replies.empty() ? at_once : link.due);
        return first;
    }

    void receive(Instant now, const PollSet& polled) override {
        now_ = now;
        for (std::size_t i = 0; i < links_.size(); ++i) {
            if (!links_[i].pipe) continue;
            links_[i].pipe->replies.clear_wake(polled);
            receive_from(EndpointId{i + 1}, links_[i]);
        }
    }

    void send(Instant now) override {
        for (std::size_t i = 0; i < links_.size(); ++i)
            if (links_[i].pipe) send_to(now, EndpointId{i + 1}, links_[i]);
    }

    [[nodiscard]] std::size_t unread_bytes() const override {
        std::size_t bytes = 0;
        for (const Link& link : links_)
            bytes += link.pipe ? link.pipe->requests.bytes() : 0;
        return bytes;
    }

  private:
    struct Link {
        std::shared_ptr<FramePipe> pipe;
        bool is_connected = false;
        Instant due = never;  // the time to dial again, or to retry a full pipe

        void close() {
            if (pipe) pipe->close();
            *this = {};
        }
    };

    // After each event a watch asks for the next one. The node could only park that request, so it is not
    // woken for it: whatever brings the awaited revision wakes the node, which then reads the pipe too.
    void send_to(Instant now, EndpointId endpoint, Link& link) {
        FrameQueue& requests = link.pipe->requests;
        bool has_work = false;
        link.due = now + full_pipe_pause;
        while (requests.bytes() < unread_request_bytes_max) {
            const std::string_view frame = session_.next_frame(now, endpoint);
            if (frame.empty()) {
                link.due = never;
                break;
            }
            requests.push(std::string(frame));
            has_work = has_work || !link.pipe->is_server_before(session_.revision_awaited_by_frame());
        }
        if (has_work || requests.bytes() > unannounced_bytes_max) requests.flush();
    }

    // A reply that was sent before the pipe closed still counts.
    void receive_from(EndpointId endpoint, Link& link) {
        const FramePipe::State state = link.pipe->state();
        if (state == FramePipe::State::open && !std::exchange(link.is_connected, true))
            session_.connected(now_, endpoint);
        const bool is_closed = state == FramePipe::State::closed;
        for (std::size_t bytes = 0; is_closed || bytes < bytes_per_turn_max;) {
            const std::optional<std::string> frame = link.pipe->replies.pop();
            if (!frame) break;
            bytes += frame->size();
            session_.received(now_, endpoint, *frame);
        }
        if (!is_closed) return;
        const FramePipe::Failure failure = link.pipe->failure().value_or(
            FramePipe::Failure{link.is_connected ? "connection lost" : "connection refused, or no answer"});
        if (failure.is_refusal) {
            session_.refused_by(endpoint, failure.reason);
        } else {
            session_.disconnected(endpoint, failure.reason);
        }
        link = {.due = now_ + (failure.is_refusal ? refusal_pause : redial_pause)};
    }

    Session& session_;
    PipeDialer dial_;
    PipesFor kind_;
    Instant now_{};
    std::vector<Link> links_;  // by endpoint
};

}  // namespace

std::unique_ptr<Driven> make_pipe_links(Session& session, PipeDialer dial, PipesFor kind) {
    return std::make_unique<PipeLinks>(session, std::move(dial), kind);
}

}  // namespace kvbus::client
