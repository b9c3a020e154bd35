#include "kvctl/etcd_port/etcd_port.h"

#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <sstream>
#include <thread>
#include <utility>

#include <sys/mman.h>

#include "base/clock.h"
#include "base/secrets.h"
#include "bolt/etcd/protobuf.h"
#include "kvctl/text_forms.h"
#include "net/dial.h"

namespace kvbus::kvctl {
namespace {

constexpr std::chrono::seconds server_silence_max{20};

// A write to a closed socket must not end the process, and other signals are for the main thread.
void block_all_signals() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
}

template <class Work>
auto without_signals(Work work) {
    return std::async(std::launch::async,
                      [&] {
                          block_all_signals();
                          return work();
                      })
        .get();
}

std::string protobuf_field(std::uint64_t number, std::string_view bytes) {
    std::string field;
    bolt::append_bytes_field(field, number, bytes);
    return field;
}

Result<std::string> next_field(grpc::Connection& connection, grpc::CallId call, std::size_t number,
                               Instant deadline) {
    const auto message = connection.next(call, deadline);
    if (!message) return message.error();
    if (!*message) return Error{Code::connection, "connection lost"};
    const auto fields = bolt::fields_in(**message);
    if (!fields) return Error{Code::connection, "its answer is malformed"};
    return std::string(fields->bytes.at(number));
}

FramePipe::Failure failure_of(const Error& error) {
    const std::string reason = printable(error.message);
    if (error.code == Code::unsupported)
        return {
            "it is etcd or its proxy, a separate kvetcd, or kvbus before 0.22; use etcdctl, or a native "
            "endpoint",
            true};
    if (error.code == Code::permission_denied)
        return {reason + "; log in with --user, or use a certificate that names a user", true};
    return {reason, error.code == Code::unauthenticated || error.code == Code::invalid_argument};
}

// Returns why the stream has ended.
Error carry_frames(grpc::Connection& connection, grpc::CallId stream, FramePipe& pipe) {
    for (PollSet polled; pipe.state() != FramePipe::State::closed;) {
        if (const auto request = connection.has_unsent(stream) ? std::nullopt : pipe.requests.pop())
            connection.send(stream, protobuf_field(1, *request));
        Result<std::string> reply = next_field(connection, stream, 1, at_once);
        if (reply) {
            pipe.replies.push(std::move(*reply));
            pipe.replies.flush();
        } else if (reply.error().code != Code::timeout) {
            return reply.error();
        } else if (connection.has_unsent(stream) || pipe.requests.empty()) {
            polled.clear();
            connection.poll_for(polled);
            pipe.requests.poll_for(polled);
            polled.wait(std::chrono::hours{1});
            pipe.requests.clear_wake(polled);
        }
    }
    return {Code::closed, "closed"};
}

Error run_stream(EtcdPort& port, const std::string& url, const std::string& token, Duration timeout,
                 FramePipe& pipe) {
    Result<grpc::Connection> connection = port.connect(url, timeout);
    if (!connection) return connection.error();
    connection->limit_silence(server_silence_max);
    const grpc::CallId stream = connection->start_stream("/kvbus.Native/Connect", token);
    connection->send(stream, "");
    const Result<std::string> accepted = next_field(*connection, stream, 1, monotonic_now() + timeout);
    if (!accepted && accepted.error().code == Code::connection && url.starts_with("http://"))
        return {Code::connection,
                accepted.error().message + "; a port with TLS takes https://, and a native one tcp://"};
    if (!accepted) return accepted.error();
    pipe.accept();
    return carry_frames(*connection, stream, pipe);
}

Result<std::string> authenticate_at(EtcdPort& port, const std::string& url, const std::string& request,
                                    Duration timeout) {
    Result<grpc::Connection> connection = port.connect(url, timeout);
    if (!connection) return connection.error();
    const grpc::CallId call = connection->start("Auth/Authenticate", request, "", /*needs_leader=*/false);
    Result<std::string> token = next_field(*connection, call, 2, monotonic_now() + timeout);
    if (!token && token.error().message.ends_with("authentication is not enabled"))
        return "none-" + to_hex(secret_random(8));
    return token;
}

}  // namespace

Result<grpc::Connection> EtcdPort::connect(const std::string& url, Duration timeout) {
    const std::optional<EtcdUrl> parsed = etcd_url_of(url);
    if (!parsed) return Error{Code::invalid_argument, "it is no client URL, such as https://127.0.0.1:2379"};
    if (!parsed->has_tls) return grpc::Connection::open(*parsed, nullptr, monotonic_now() + timeout);
    std::call_once(is_read_, [&] { tls_ = grpc::make_tls_context(files_); });
    if (!*tls_) return tls_->error();
    return grpc::Connection::open(*parsed, **tls_, monotonic_now() + timeout);
}

Result<std::string> EtcdPort::log_in(const std::vector<std::string>& urls, const std::string& user,
                                     const std::string& password, Duration timeout) {
    const std::string request = protobuf_field(1, user) + protobuf_field(2, password);
    std::string reasons;
    for (const std::string& url : urls) {
        Result<std::string> token =
            without_signals([&] { return authenticate_at(*this, url, request, timeout); });
        if (token) {
            const std::lock_guard lock(mutex_);
            logins_[*token] = {request, *token};
            return token;
        }
        const FramePipe::Failure failure = failure_of(token.error());
        if (failure.is_refusal) return Error{token.error().code, url + ": " + failure.reason};
        reasons.append(reasons.empty() ? "" : ", ").append(url).append(" (" + failure.reason + ")");
    }
    return Error{Code::connection, "cannot log in at any of " + reasons};
}

std::string EtcdPort::current_token(const std::string& first) {
    const std::lock_guard lock(mutex_);
    return logins_.contains(first) ? logins_[first].token : first;
}

Result<void> EtcdPort::renew_token(const std::string& first, const std::string& url, Duration timeout) {
    std::unique_lock lock(mutex_);
    if (!logins_.contains(first))
        return Error{Code::unauthenticated, "the login has ended; log in again with --user"};
    const std::string request = logins_[first].request;
    lock.unlock();
    const Result<std::string> token = authenticate_at(*this, url, request, timeout);
    lock.lock();
    if (!token && token.error().code == Code::unauthenticated) logins_.erase(first);
    if (!token) return token.error();
    logins_[first].request = request;
    logins_[first].token = *token;
    return {};
}

std::string EtcdPort::share_login(const std::string& first) {
    const std::lock_guard lock(mutex_);
    const auto login = logins_.find(first);
    if (login == logins_.end()) return "";
    Descriptor& shared = login->second.shared;
    if (!shared) {
        shared = Descriptor(memfd_create("login", MFD_CLOEXEC));
        const std::string content = first + login->second.request;
        if (!shared || write(shared.fd(), content.data(), content.size()) != std::ssize(content)) return "";
    }
    // In a PID namespace, /proc may know this process under another number than getpid() gives.
    std::error_code unknown;
    return std::filesystem::canonical("/proc/self", unknown) / "fd" / std::to_string(shared.fd());
}

// The parent may have ended, and the path may be another process's by now.
void EtcdPort::adopt_login(const std::string& first, const std::string& path) {
    std::error_code unknown;
    if (!std::filesystem::read_symlink(path, unknown).native().starts_with("/memfd:login")) return;
    const std::string content = (std::ostringstream() << std::ifstream(path).rdbuf()).str();
    const std::lock_guard lock(mutex_);
    if (content.starts_with(first)) logins_[first] = {content.substr(first.size()), first};
}

// The threads are detached, since a name server that hangs must not delay the exit.
client::PipeDialer dialer_of(std::shared_ptr<EtcdPort> port, std::string token, Duration timeout) {
    return [port = std::move(port), token = std::move(token), timeout](const std::string& url) {
        auto pipe = std::make_shared<FramePipe>();
        std::thread([=] {
            block_all_signals();
            Error end = run_stream(*port, url, port->current_token(token), timeout, *pipe);
            if (end.message.ends_with("invalid auth token")) {
                const Result<void> renewed = port->renew_token(token, url, timeout);
                end = renewed ? Error{Code::connection, "the login had to be renewed"} : renewed.error();
            }
            pipe->fail(failure_of(end));
        }).detach();
        return pipe;
    };
}

bool may_listen(const std::string& address, Duration timeout) {
    const Instant deadline = monotonic_now() + timeout;
    const Result<Dialed> dialed = dial(wire::tcp_url_of("tcp://" + address).value(), deadline);
    return dialed && (dialed->socket || monotonic_now() >= deadline);
}

std::optional<std::string> scheme_at(const std::string& address, Duration timeout) {
    constexpr char zeromq_signature = '\xff';
    const Instant deadline = monotonic_now() + timeout;
    const std::optional<EtcdUrl> url = etcd_url_of("http://" + address);
    if (!url) return std::nullopt;
    Result<grpc::Transport> transport = grpc::Transport::open(*url, nullptr, deadline);
    if (!transport || !without_signals([&] { return transport->write("GET /version HTTP/1.0\r\n\r\n"); }))
        return std::nullopt;
    for (std::array<char, 16> bytes{}; monotonic_now() < deadline && transport->wait(false, deadline);) {
        const Result<std::size_t> size = transport->read(bytes);
        if (size && *size == 0) continue;
        const std::string_view answer(bytes.data(), size ? *size : 0);
        if (answer.starts_with(zeromq_signature)) return "tcp://";
        return answer.find(" 200") != answer.npos ? "http://" : "https://";
    }
    return std::nullopt;
}

}  // namespace kvbus::kvctl
