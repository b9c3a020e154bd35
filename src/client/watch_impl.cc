#include "client/watch_impl.h"

#include <utility>

#include "wire/watch_limit.h"

namespace kvbus {
namespace {

// The session goes from node to node meanwhile. The end of it is only for what was cancelled: that is not
// asked for again.
constexpr Duration request_timeout = std::chrono::minutes{1};

}  // namespace

Watch::Impl::Impl(std::shared_ptr<client::LoopGate> gate, std::string_view key, const WatchOptions& options,
                  Pace pace, OnWatch tell)
    : gate_(std::move(gate)),
      entered_(gate_->watches().try_take()),
      pace_(pace),
      may_be_held_(!options.progress),
      place_(key, options),
      tell_(std::move(tell)) {}

Watch::Impl::~Impl() {
    if (entered_) gate_->watches().give_back();
}

void Watch::Impl::start() {
    if (!place_.has_revision()) revision_wait_ = revision_known_.emplace().get_future();
    if (entered_) return next();
    fail(Error{Code::overloaded, "this client has " + std::to_string(gate_->watches_max()) +
                                     " watches; destroy some, or use another client"});
}

bool Watch::Impl::await_revision(Duration timeout) {
    return !revision_wait_.valid() || revision_wait_.wait_for(timeout) == std::future_status::ready;
}

void Watch::Impl::end_wait() {
    if (auto known = std::exchange(revision_known_, std::nullopt)) known->set_value();
}

void Watch::Impl::fail(const Error& error) {
    end_wait();
    tell_(error);
}

void Watch::Impl::next() {
    if (tell_.cancelled()) return;
    client::Callback done =
        client::OnWatchAnswer([self = shared_from_this()](Result<client::WatchAnswer> answer) {
            self->answered(std::move(answer));
        });
    wire::WatchRequest request = place_.request();
    request.no_wait = !place_.has_begun();  // only a watch that has begun may resume at a compacted cursor
    request.may_be_held = may_be_held_ && request.from && !request.no_wait;
    is_asking_ = request.may_be_held;
    const Result<void> sent = (place_.has_begun() ? later_gate_ : gate_)
                                  ->enqueue(request, done, {.timeout = request_timeout, .background = true});
    if (!sent.ok()) fail(sent.error());
}

void Watch::Impl::next_and_go_on() {
    pace_ = Pace::automatic;
    next();
}

void Watch::Impl::cancel() {
    tell_.cancel();
    if (is_asking_.exchange(false)) gate_->note_cancelled_watch();
}

void Watch::Impl::answered(Result<client::WatchAnswer> answer) {
    is_asking_ = false;
    if (!answer.ok()) {
        if (client::is_final(answer.error().code) || wire::is_watch_limit(answer.error()))
            return fail(answer.error());
        return next();
    }
    std::optional<WatchBatch> batch = place_.advance(answer->header, std::move(answer->reply));
    end_wait();
    const bool goes_on = !batch || pace_ == Pace::automatic;  // once told, another thread may change the pace
    if (batch) tell_(std::move(*batch));
    if (goes_on) next();
}

// --- the handle ------------------------------------------------------------------------------------------

Watch::Watch(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
Watch::Watch(Watch&&) noexcept = default;

Watch& Watch::operator=(Watch&& other) noexcept {
    if (impl_ && impl_ != other.impl_) impl_->cancel();
    impl_ = std::move(other.impl_);
    return *this;
}

Watch::~Watch() {
    if (impl_) impl_->cancel();
}

}  // namespace kvbus
