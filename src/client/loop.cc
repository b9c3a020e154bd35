#include "client/loop.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <system_error>
#include <utility>

#include <pthread.h>

#include <kvbus/future.h>

#include "base/check.h"
#include "base/clock.h"
#include "client/links/links.h"
#include "client/send_interval.h"

namespace {
thread_local bool runs_a_loop = false;
}  // namespace

bool kvbus::is_client_thread() {
    return runs_a_loop;
}

namespace kvbus::client {
namespace {

// poll() does not count the time that the machine sleeps, in which a lease may end. Who keeps one alive looks
// at the clock this often.
constexpr Duration glance_interval = std::chrono::seconds{1};

// Deadlines within one millisecond share a wake-up.
Duration wait_time(Instant now, Instant deadline) {
    if (deadline <= now) return {};
    return std::chrono::ceil<std::chrono::milliseconds>(
        std::min<Duration>(deadline - now, std::chrono::minutes{1}));
}

}  // namespace

Result<std::unique_ptr<Loop>> Loop::start(SessionOptions options, Duration timeout, OwnKey key,
                                          const Hosting& hosting) {
    std::unique_ptr<Loop> loop(new Loop(std::move(options), timeout, !key.secret_key.empty()));
    auto links = hosting.dial ? make_pipe_links(loop->session_, hosting.dial, PipesFor::native_endpoints)
                              : make_zmq_links(loop->session_, timeout, std::move(key));
    if (!links.ok()) return links.error();
    loop->links_.push_back(std::move(*links));
    if (hosting.dial_etcd_url)
        loop->links_.push_back(make_pipe_links(loop->session_, hosting.dial_etcd_url, PipesFor::etcd_urls));
    if (!hosting.has_own_thread) return loop;
    loop->has_own_thread_ = true;
    try {
        loop->thread_ = std::thread([&loop = *loop] { loop.run(); });
    } catch (const std::system_error& error) {
        return Error{Code::io, std::string("cannot start the client's thread: ") + error.what()};
    }
    return loop;
}

Loop::Loop(SessionOptions options, Duration timeout, bool is_encrypted)
    : timeout_(timeout),
      waiting_max_(options.calls_max),
      mailbox_(SIZE_MAX),  // bounded by waiting_max_, and by what sends in the background
      is_encrypted_(is_encrypted),
      session_(std::move(options)) {}

Loop::~Loop() {
    KV_CHECK(!has_own_thread_ || !on_loop_thread(), "a client must not be destroyed in one of its callbacks");
    stopping_ = true;
    stop_.wake();
    if (thread_.joinable()) thread_.join();
    if (!has_own_thread_ && !links_.empty()) close();
}

Result<void> Loop::enqueue(const Operation& operation, Callback& done, const Route& route) {
    const Duration timeout = route.timeout.value_or(timeout_);
    if (on_loop_thread() && !route.identity) {
        session_.submit(now_, callbacks_.add(std::move(done)), operation, now_ + timeout, route.url);
        return {};
    }
    if (on_loop_thread()) {
        if (Result<void> valid = spare_.store(operation); !valid.ok()) return valid;
        spare_.identity = route.identity;
        spare_.stop = route.stop;
        session_.submit_stored(now_, callbacks_.add(std::move(done)), spare_,
                               std::min(now_ + timeout, route.deadline), route.url);
        spare_.clear();
        return {};
    }
    StoredOperation stored;
    if (Result<void> valid = stored.store(operation); !valid.ok()) return valid;
    stored.identity = route.identity;
    stored.stop = route.stop;
    if (!route.background && waiting_.fetch_add(1, std::memory_order_relaxed) >= waiting_max_) {
        waiting_.fetch_sub(1, std::memory_order_relaxed);
        return Error{Code::overloaded, "this client has " + std::to_string(waiting_max_) +
                                           " calls waiting to be taken up; wait for some to finish"};
    }
    Submission submission{std::move(stored), std::string(route.url), std::move(done),
                          std::min(monotonic_now() + timeout, route.deadline), route.background};
    KV_CHECK(mailbox_.push(std::move(submission)), "the mailbox holds all that is let in");
    return {};
}

void Loop::submit(const Operation& operation, Callback done, const Route& route) {
    if (Result<void> queued = enqueue(operation, done, route); !queued.ok())
        deliver(std::move(done), queued.error());
}

// --- the loop thread -------------------------------------------------------------------------------------

void Loop::run() {
    pthread_setname_np(pthread_self(), "kvbus-client");
    runs_a_loop = true;
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);  // signals are the program's business, on its own threads

    for (PollSet polled; !stopping_; polled.clear()) {
        polled.add(stop_.fd());
        poll_for(polled);
        polled.wait(wait_time(monotonic_now(), deadline()));
        receive(monotonic_now(), polled);
        send(now_);
    }
    close();
}

void Loop::close() {
    driver_ = std::this_thread::get_id();
    take_submissions();
    send(now_);  // a lock that was given up just now does not stay held until its lease ends
    session_.close();
    deliver_completions();
    session_.close();  // what callbacks started meanwhile
    deliver_completions();
}

void Loop::poll_for(PollSet& polled) {
    if (falls_back_) session_.fall_back_on_members();
    if (reads_locally_) session_.read_locally();
    polled.add(mailbox_.fd());
    for (const auto& links : links_)
        links->poll_for(polled);
}

Instant Loop::deadline() const {
    const Instant next_timer =
        timers_.deadline() == never ? never : std::min(timers_.deadline(), now_ + glance_interval);
    Instant first = std::min(session_.deadline(), next_timer);
    for (const auto& links : links_)
        first = std::min(first, links->deadline());
    return first;
}

void Loop::receive(Instant now, const PollSet& polled) {
    driver_.store(std::this_thread::get_id(), std::memory_order_relaxed);
    now_ = now;
    if (polled.is_ready(mailbox_.fd())) take_submissions();
    for (const auto& links : links_)
        links->receive(now, polled);
    if (cancelled_watches_ > 0) session_.note_cancelled_watches(cancelled_watches_.exchange(0));
    session_.tick(now);
    timers_.run(now);
    deliver_completions();
}

void Loop::take_submissions() {
    submissions_ = mailbox_.take_all(std::move(submissions_));
    const auto background = std::ranges::count(submissions_, true, &Submission::background);
    waiting_.fetch_sub(submissions_.size() - static_cast<std::size_t>(background), std::memory_order_relaxed);
    for (Submission& submission : submissions_) {
        const Token token = callbacks_.add(std::move(submission.done));
        session_.submit_stored(now_, token, submission.operation, submission.deadline, submission.url);
    }
    submissions_.clear();
}

// Once per turn: a callback that starts a call which fails at once must not keep the loop from its other
// work.
void Loop::deliver_completions() {
    completions_ = session_.take_completions(std::move(completions_));
    Revision highest = std::max(revision(), session_.endpoints().revision());
    for (const Completion& completion : completions_) {  // a follower may answer a write before it applies it
        if (const auto* outcome = std::get_if<machine::Outcome>(&completion.reply.body))
            highest = std::max(highest, outcome->revision);
    }
    revision_ = highest;
    const std::size_t per_send =
        callbacks_per_send(session_.calls_under_way() + completions_.size(), is_encrypted_);
    std::size_t delivered = 0;
    for (Completion& completion : completions_) {
        deliver(callbacks_.take(completion.token), std::move(completion.reply));
        if (++delivered % per_send == 0 && !stopping_) send(now_);
    }
    completions_.clear();
}

}  // namespace kvbus::client
