#include "client/loop.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <system_error>
#include <utility>

#include <poll.h>
#include <pthread.h>

#include <kvbus/future.h>

#include "base/check.h"
#include "base/clock.h"
#include "client/send_interval.h"
#include "wire/tcp_url.h"

namespace {
thread_local bool runs_a_loop = false;
}  // namespace

bool kvbus::is_client_thread() {
    return runs_a_loop;
}

namespace kvbus::client {
namespace {

constexpr int frames_per_turn_max = 256;  // of one connection: the others and sending get their turn too
// Of those frames. Decoded replies wait for their callbacks, and should stay in the processor's cache:
// otherwise a client gets slower just when it has fallen behind.
constexpr std::size_t bytes_per_turn_max = 128 << 10;
constexpr std::size_t fixed_fds = 3;
constexpr std::size_t fds_per_link = 2;

// libzmq connects again by itself, but not to what has once spoken something else.
constexpr Duration renewal_interval = std::chrono::seconds{5};
constexpr Duration knock_interval = std::chrono::seconds{1};  // after a refusal: the key may have been added
constexpr Duration other_key_pause = std::chrono::milliseconds{50};
constexpr Duration look_up_interval = std::chrono::seconds{1};

// poll() does not count the time that the machine sleeps, in which a lease may end. Who keeps one alive looks
// at the clock this often.
constexpr Duration glance_interval = std::chrono::seconds{1};

int poll_timeout(Instant now, Instant deadline) {
    if (deadline == never) return -1;
    if (deadline <= now) return 0;
    const std::int64_t milliseconds = to_milliseconds(deadline - now) + 1;  // rounded up: never early
    return static_cast<int>(std::min<std::int64_t>(milliseconds, 60'000));
}

// A client of distant nodes has a longer timeout, of ten round trips or more. Handshakes take up to seven.
LinkTimeouts link_timeouts_for(Duration timeout) {
    constexpr Duration handshake_max = std::chrono::seconds{12};
    const Duration handshake = std::clamp(timeout * 3 / 5, LinkTimeouts{}.handshake, handshake_max);
    return {.connect = handshake / 2, .handshake = handshake};
}

}  // namespace

Result<std::unique_ptr<Loop>> Loop::start(SessionOptions options, Duration timeout, OwnKey key) {
    Result<zmq::Context> context = zmq::make_context();
    if (!context.ok()) return context.error();
    std::unique_ptr<Loop> loop(new Loop(std::move(options), timeout, std::move(*context), std::move(key)));
    try {
        loop->thread_ = std::thread([&loop = *loop] { loop.run(); });
    } catch (const std::system_error& error) {
        return Error{Code::io, std::string("cannot start the client's thread: ") + error.what()};
    }
    return loop;
}

Loop::Loop(SessionOptions options, Duration timeout, zmq::Context context, OwnKey key)
    : timeout_(timeout),
      waiting_max_(options.calls_max),
      mailbox_(SIZE_MAX),  // bounded by waiting_max_, and by what sends in the background
      context_(std::move(context)),
      key_(std::move(key)),
      session_(std::move(options)) {}

Loop::~Loop() {
    KV_CHECK(!on_loop_thread(), "a client must not be destroyed in one of its callbacks");
    stopping_ = true;
    stop_.wake();
    if (thread_.joinable()) thread_.join();
    links_.clear();  // sockets before their context
}

Result<void> Loop::enqueue(const Operation& operation, Callback& done, const Route& route) {
    const Duration timeout = route.timeout.value_or(timeout_);
    if (on_loop_thread() && !route.identity) {
        session_.submit(now_, callbacks_.add(std::move(done)), operation, now_ + timeout, route.url);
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
                          monotonic_now() + timeout, route.background};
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

    now_ = monotonic_now();
    while (!stopping_) {
        keep_connections();
        wait();
        if (cancelled_watches_ > 0) session_.note_cancelled_watches(cancelled_watches_.exchange(0));
        session_.tick(now_);
        timers_.run(now_);
        deliver_completions();
        send();
    }
    take_submissions();
    send();  // a lock that was given up just now does not stay held until its lease ends
    session_.close();
    deliver_completions();
    session_.close();  // what callbacks started meanwhile
    deliver_completions();
}

// Waits until something comes in or is due, and takes it in.
void Loop::wait() {
    fds_.assign({{stop_.fd(), POLLIN, 0}, {mailbox_.fd(), POLLIN, 0}, {resolver_.fd(), POLLIN, 0}});
    bool pending = false;
    for (Link& link : links_) {
        fds_.push_back({link.connection ? link.connection->socket().fd() : -1, POLLIN, 0});
        fds_.push_back({link.connection ? link.connection->socket().events_fd() : -1, POLLIN, 0});
        pending |= link.frames_pending || link.events_pending;
    }
    const Instant now = monotonic_now();
    Instant deadline = std::min({session_.deadline(), timers_.deadline(), next_try()});
    if (timers_.deadline() != never) deadline = std::min(deadline, now + glance_interval);
    (void)poll(fds_.data(), fds_.size(), pending ? 0 : poll_timeout(now, deadline));
    now_ = monotonic_now();

    if (fds_[1].revents != 0) take_submissions();
    for (std::size_t i = 0; i < links_.size(); ++i) {
        Link& link = links_[i];
        if (!link.connection) continue;
        const EndpointId endpoint{i + 1};
        const bool news = link.events_pending || fds_[fixed_fds + i * fds_per_link + 1].revents != 0;
        // Frames first: what came before the connection was lost is still an answer.
        if (news || link.frames_pending || fds_[fixed_fds + i * fds_per_link].revents != 0)
            receive(endpoint, link, news ? SIZE_MAX : bytes_per_turn_max);
        if (news) take_events(endpoint, link);
    }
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

void Loop::receive(EndpointId endpoint, Link& link, std::size_t bytes_max) {
    std::size_t bytes = 0;
    for (int count = 0; count < frames_per_turn_max && bytes < bytes_max; ++count) {
        const auto frame = link.connection->socket().receive();
        if (!frame) {
            link.frames_pending = false;
            return;
        }
        bytes += frame->bytes.size();
        session_.received(now_, endpoint, frame->bytes);
    }
    link.frames_pending = true;
}

void Loop::take_events(EndpointId endpoint, Link& link) {
    link.events_pending = false;
    while (const std::optional<LinkEvent> event = link.connection->next_event()) {
        if (event->up) {
            link.keys_failed = 0;
            session_.connected(now_, endpoint);
        } else if (event->is_refused) {
            link.next_try = now_ + knock_interval;
            session_.refused_by(endpoint, event->reason);
        } else if (event->is_handshake_failed) {
            handshake_failed(endpoint, link, event->reason);
        } else {
            if (session_.endpoints().is_connected(endpoint)) link.next_try = now_ + renewal_interval;
            session_.disconnected(endpoint, event->reason);
        }
    }
}

// During a rotation the node may have any of the cluster's keys. Calls fail only when all were tried.
void Loop::handshake_failed(EndpointId endpoint, Link& link, std::string_view reason) {
    if (link.cluster_key == cluster_key_for(link)) {
        ++link.handshakes_failed;
        ++link.keys_failed;
    }
    if (link.cluster_key != cluster_key_for(link))
        link.next_try = std::min(link.next_try, now_ + other_key_pause);
    if (link.keys_failed < session_.cluster_keys().size()) return;
    link.keys_failed = 0;
    session_.disconnected(endpoint, reason);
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
        callbacks_per_send(session_.calls_under_way() + completions_.size(), !key_.secret_key.empty());
    std::size_t delivered = 0;
    for (Completion& completion : completions_) {
        deliver(callbacks_.take(completion.token), std::move(completion.reply));
        if (++delivered % per_send == 0 && !stopping_) send();
    }
    completions_.clear();
}

void Loop::keep_connections() {
    if (falls_back_) session_.fall_back_on_members();
    if (reads_locally_) session_.read_locally();
    links_.resize(std::max(links_.size(), session_.endpoints().count()));
    take_addresses();
    for (std::size_t i = 0; i < links_.size(); ++i) {
        const EndpointId endpoint{i + 1};
        Link& link = links_[i];
        if (!session_.endpoints().wanted(endpoint)) {
            link.close();
            continue;
        }
        if (may_have_moved(i) && link.next_look_up <= now_) look_up(i);
        if (!is_down(i) || link.next_try > now_) continue;
        link.next_try = now_ + std::max(renewal_interval, link_timeouts_for(timeout_).handshake);
        if (!link.address.empty()) open(i);
    }
}

bool Loop::may_have_moved(std::size_t link) const {
    return is_down(link) || session_.endpoints().has_other_node(EndpointId{link + 1});
}

bool Loop::is_down(std::size_t link) const {
    const EndpointId endpoint{link + 1};
    return session_.endpoints().wanted(endpoint) && !session_.endpoints().is_connected(endpoint);
}

Instant Loop::next_try() const {
    Instant first = never;
    for (std::size_t i = 0; i < links_.size(); ++i) {
        if (is_down(i)) first = std::min(first, links_[i].next_try);
        if (may_have_moved(i)) first = std::min(first, links_[i].next_look_up);
    }
    return first;
}

// libzmq is given addresses only: it would look a name up on the thread that all connections share.
void Loop::look_up(std::size_t link) {
    const std::string& text = session_.endpoints().url(EndpointId{link + 1});
    const auto url = wire::tcp_url_of(text);
    if (url && !is_address(url->host)) {
        links_[link].next_look_up = now_ + (is_down(link) ? look_up_interval : renewal_interval);
        resolver_.look_up(url->host, url->port, now_);
    } else {
        links_[link].next_look_up = never;
        links_[link].address = text;
    }
}

void Loop::take_addresses() {
    for (const LookUp& found : resolver_.take()) {
        for (std::size_t i = 0; i < links_.size(); ++i) {
            const EndpointId endpoint{i + 1};
            const auto url = wire::tcp_url_of(session_.endpoints().url(endpoint));
            if (!url || url->host != found.host || url->port != found.port || !may_have_moved(i)) continue;
            if (found.address.empty()) {
                if (is_down(i)) session_.disconnected(endpoint, "host name not found: " + found.failure);
                continue;
            }
            const std::string address = text_of(
                wire::TcpUrl{found.address, found.port, found.address.find(':') != found.address.npos});
            if (std::exchange(links_[i].address, address) == address) continue;
            session_.moved(endpoint);
            links_[i].next_try = now_;
        }
    }
}

std::string Loop::cluster_key_for(const Link& link) const {
    const std::vector<std::string>& keys = session_.cluster_keys();
    return keys.empty() ? "" : keys[link.handshakes_failed % keys.size()];
}

void Loop::open(std::size_t link) {
    links_[link].cluster_key = cluster_key_for(links_[link]);
    Result<Connection> connection = Connection::open(context_, links_[link].address, key_,
                                                     links_[link].cluster_key, link_timeouts_for(timeout_));
    if (connection.ok()) {
        links_[link].connection.emplace(std::move(*connection));
        links_[link].events_pending = true;
    } else {
        session_.disconnected(EndpointId{link + 1}, connection.error().message);
    }
}

void Loop::send() {
    for (std::size_t i = 0; i < links_.size(); ++i) {
        Link& link = links_[i];
        const EndpointId endpoint{i + 1};
        if (!link.connection || !session_.has_frame(now_, endpoint)) continue;
        zmq::Socket& socket = link.connection->socket();
        while (socket.writable()) {
            const std::string_view frame = session_.next_frame(now_, endpoint);
            if (frame.empty()) break;
            (void)socket.send_copy(frame);  // a failure shows as a lost connection
        }
        link.frames_pending |= socket.may_have_input();
    }
}

}  // namespace kvbus::client
