#include "kvctl/ui/http_server.h"

#include <array>
#include <atomic>
#include <future>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <poll.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "kvctl/interruption.h"
#include "net/descriptor.h"

namespace kvbus::kvctl {
namespace {

namespace beast = boost::beast::http;

constexpr Duration transfer_time_max = std::chrono::seconds{20};

class Exchange {
  public:
    Exchange(Descriptor socket, const http::ServerOptions& options, const std::atomic<bool>& is_stopping)
        : socket_(std::move(socket)), options_(options), is_stopping_(is_stopping) {}

    void run() {
        const std::optional<http::Request> request = read_request();
        if (!request) return;
        const http::Response response = options_.answer(*request);
        std::string bytes = "HTTP/1.1 " + std::to_string(response.status) +
                            " \r\nConnection: close\r\nContent-Type: " + response.type +
                            "\r\nContent-Length: " + std::to_string(response.body.size()) + "\r\n";
        for (const auto& [name, value] : options_.headers)
            bytes.append(name).append(": ").append(value).append("\r\n");
        write_bytes(bytes.append("\r\n").append(request->method == "HEAD" ? "" : response.body));
    }

  private:
    bool is_ready_for(short events, Instant deadline) const {
        pollfd polled{socket_.fd(), events, 0};
        while (!is_stopping_ && monotonic_now() < deadline)
            if (poll(&polled, 1, static_cast<int>(between_looks.count())) > 0) return true;
        return false;
    }

    // None: it is no HTTP, or has not come in time.
    std::optional<http::Request> read_request() const {
        beast::request_parser<beast::string_body> parser;
        parser.body_limit(options_.body_bytes_max);
        std::string input;
        for (const Instant deadline = monotonic_now() + transfer_time_max; !parser.is_done();) {
            boost::beast::error_code error = beast::error::need_more;
            if (!input.empty()) input.erase(0, parser.put(boost::asio::buffer(input), error));
            if (error == beast::error::body_limit) return http::Request{.is_too_large = true};
            if (error && error != beast::error::need_more) return std::nullopt;
            if (!error) continue;
            std::array<char, 64 << 10> buffer;
            const ssize_t size =
                is_ready_for(POLLIN, deadline) ? recv(socket_.fd(), buffer.data(), buffer.size(), 0) : 0;
            if (size <= 0) return std::nullopt;
            input.append(buffer.data(), size);
        }
        auto& message = parser.get();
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
    const std::atomic<bool>& is_stopping_;
};

}  // namespace

void serve_http(const http::Listener& listener, const http::ServerOptions& options,
                const std::function<bool()>& is_over) {
    std::atomic<bool> is_stopping = false;
    std::list<std::future<void>> exchanges;
    std::vector<pollfd> ports;
    for (const int fd : listener.fds())
        ports.push_back({fd, POLLIN, 0});
    while (!is_over()) {
        exchanges.remove_if([](const std::future<void>& each) {
            return each.wait_for(Duration{}) == std::future_status::ready;
        });
        const bool has_room = exchanges.size() < options.connections_max;
        if (poll(ports.data(), has_room ? ports.size() : 0, static_cast<int>(between_looks.count())) <= 0)
            continue;
        for (const pollfd& port : ports) {
            Descriptor socket(accept4(port.fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
            if (socket)
                exchanges.push_back(std::async(std::launch::async, &Exchange::run,
                                               Exchange(std::move(socket), options, is_stopping)));
        }
    }
    is_stopping = true;
}

}  // namespace kvbus::kvctl
