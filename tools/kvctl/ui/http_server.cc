#include "kvctl/ui/http_server.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <future>
#include <list>
#include <string>
#include <variant>
#include <vector>

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <poll.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/secrets.h"
#include "kvctl/interruption.h"
#include "net/descriptor.h"

namespace kvbus::kvctl {
namespace {

namespace beast = boost::beast::http;

constexpr Duration transfer_time_max = std::chrono::seconds{20};
constexpr Duration eviction_age = std::chrono::milliseconds{500};
// It also limits a chunk header or trailer. A browser sends the cookies of all other servers on this host.
constexpr std::uint32_t ui_head_bytes_max = 64 << 10;

using RequestParser = beast::request_parser<beast::string_body>;

// Beast counts a head anew after each part of it, and asserts if it resumes within an empty chunked body.
bool can_parse(const RequestParser& parser, std::string_view input) {
    constexpr std::string_view last_chunk = "0\r\n\r\n";
    if (!parser.is_header_done()) return input.find("\r\n\r\n") != std::string_view::npos;
    const bool may_be_empty = parser.chunked() && parser.get().body().empty() && input.starts_with('0');
    return input.size() >= (may_be_empty ? last_chunk.size() : 1);
}

// One connection and its thread.
class Exchange {
  public:
    Exchange(Descriptor socket, const http::ServerOptions& options, const std::string& token)
        : socket_(std::move(socket)), options_(options), token_(token) {}
    ~Exchange() { shutdown(socket_.fd(), SHUT_RDWR); }  // This unblocks the thread.

    [[nodiscard]] bool is_done() const { return thread_.wait_for(Duration{}) == std::future_status::ready; }
    // Returns true if no request is in progress and none will begin, so that the object can be destroyed.
    [[nodiscard]] bool try_evict() {
        return monotonic_now() - accepted_ >= eviction_age && !is_claimed_.exchange(true);
    }

  private:
    void run() {
        respond();
        // Closing with unread input would reset the connection, and the client could lose the response.
        shutdown(socket_.fd(), SHUT_WR);
        for (std::string unread; receive(unread);)
            unread.clear();
    }

    void respond() {
        const std::variant<std::monostate, http::Request, http::Response> read = read_request();
        if (std::holds_alternative<std::monostate>(read) || is_claimed_.exchange(true)) return;
        const auto* request = std::get_if<http::Request>(&read);
        const http::Response response =
            request != nullptr ? options_.answer(*request) : std::get<http::Response>(read);
        std::string bytes = "HTTP/1.1 " + std::to_string(response.status) +
                            " \r\nConnection: close\r\nContent-Type: " + response.type +
                            "\r\nContent-Length: " + std::to_string(response.body.size()) + "\r\n";
        for (const auto& [name, value] : options_.headers)
            bytes.append(name).append(": ").append(value).append("\r\n");
        write_bytes(bytes.append("\r\n").append(
            request != nullptr && request->method == "HEAD" ? "" : response.body));
        is_claimed_ = false;
    }

    bool is_ready_for(short events, Instant deadline) const {
        pollfd polled{socket_.fd(), events, 0};
        while (monotonic_now() < deadline)
            if (poll(&polled, 1, static_cast<int>(between_looks.count())) > 0) return true;
        return false;
    }

    // Fills `input` up to the header limit. Returns false after a disconnect or a timeout.
    bool receive(std::string& input) const {
        if (!is_ready_for(POLLIN, accepted_ + transfer_time_max)) return false;
        std::array<char, ui_head_bytes_max> buffer;
        const ssize_t size = recv(socket_.fd(), buffer.data(), buffer.size() - input.size(), 0);
        if (size > 0) input.append(buffer.data(), size);
        return size > 0;
    }

    bool has_wrong_token(const std::string& body) const {
        return body.size() >= token_.size() && !is_same_secret(body.substr(0, token_.size()), token_);
    }

    // Returns the request, an error response, or nothing after a timeout.
    std::variant<std::monostate, http::Request, http::Response> read_request() const {
        RequestParser parser;
        parser.header_limit(ui_head_bytes_max);
        parser.body_limit(options_.body_bytes_max);
        auto& message = parser.get();
        for (std::string input; !parser.is_done() && !has_wrong_token(message.body());) {
            boost::beast::error_code error = beast::error::need_more;
            if (can_parse(parser, input)) input.erase(0, parser.put(boost::asio::buffer(input), error));
            if (!error) continue;
            if (error == beast::error::body_limit) return http::Request{.is_too_large = true};
            if (error != beast::error::need_more)
                return http::Response{400, "the request is not valid HTTP\n"};
            if (input.size() == ui_head_bytes_max)
                return http::Response{
                    431, "the request's headers exceed 64 KiB; clear the browser's cookies for 127.0.0.1\n"};
            if (!receive(input)) return {};
        }
        const std::string target(message.target());
        return http::Request{std::string(message.method_string()),   target.substr(0, target.find('?')),
                             std::string(message["Host"]),           std::string(message["Origin"]),
                             std::string(message["Sec-Fetch-Site"]), std::move(message.body())};
    }

    void write_bytes(std::string_view bytes) const {
        for (const Instant deadline = monotonic_now() + transfer_time_max;
             !bytes.empty() && is_ready_for(POLLOUT, deadline);) {
            const ssize_t size = send(socket_.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
            if (size < 0) return;
            bytes.remove_prefix(size);
        }
    }

    Descriptor socket_;
    const http::ServerOptions& options_;
    const std::string& token_;
    Instant accepted_ = monotonic_now();
    std::atomic<bool> is_claimed_ = false;  // by the thread while it answers, or by an eviction
    std::future<void> thread_ = std::async(std::launch::async, [this] { run(); });
};

}  // namespace

void serve_http(const http::Listener& listener, const http::ServerOptions& options, const std::string& token,
                const std::function<bool()>& is_over) {
    std::list<Exchange> exchanges;  // the oldest first
    std::vector<pollfd> ports;
    for (const int fd : listener.fds())
        ports.push_back({fd, POLLIN, 0});
    while (!is_over()) {
        exchanges.remove_if([](const Exchange& each) { return each.is_done(); });
        if (exchanges.size() >= options.connections_max) {
            const auto evicted = std::ranges::find_if(exchanges, &Exchange::try_evict);
            if (evicted != exchanges.end()) exchanges.erase(evicted);
        }
        const bool can_accept = exchanges.size() < options.connections_max;
        if (poll(ports.data(), can_accept ? ports.size() : 0, static_cast<int>(between_looks.count())) <= 0)
            continue;
        for (const pollfd& port : ports) {
            Descriptor socket(accept4(port.fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
            if (socket) exchanges.emplace_back(std::move(socket), options, token);
        }
    }
}

}  // namespace kvbus::kvctl
