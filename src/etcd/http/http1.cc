// HTTP/1.1 and 1.0 (RFC 9112), one request after the other. Boost.Beast parses the requests.
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>

#include "base/text.h"
#include "etcd/http/serial_protocol.h"

namespace kvbus::etcd {
namespace {

namespace beast = boost::beast::http;

constexpr std::size_t head_bytes_max = 16 << 10;
constexpr std::string_view line_end = "\r\n";

std::string_view view_of(boost::beast::string_view text) {
    return {text.data(), text.size()};
}

class Http1 final : public SerialProtocol {
  public:
    explicit Http1(Host host) : SerialProtocol(std::move(host)) {}
    ~Http1() override { release_receiver(); }

    void produce(std::string& out, std::size_t bytes) override {
        advance();
        move_output(out, bytes);
        if (!output_.empty()) return;
        notify_if_drained();
        advance();
    }

    void shut_down() override {
        is_stopping_ = true;
        if (stage_ == Stage::request_line) stage_ = Stage::over;
    }

    [[nodiscard]] std::unique_ptr<Protocol> take_successor() override {
        if (stage_ != Stage::upgrade || !output_.empty()) return nullptr;
        std::unique_ptr<Protocol> websocket = make_websocket(host_, std::move(*upgrade_));
        websocket->consume(input_.view());
        return websocket;
    }
    [[nodiscard]] bool is_over() const override { return stage_ == Stage::over && output_.empty(); }

  private:
    enum class Stage : std::uint8_t { request_line, fields, body, response, upgrade, over };

    struct Request {
        std::string unparsed_head;
        std::size_t head_bytes = 0;
        std::size_t body_bytes = 0;  // It counts the parsed bytes, including chunk headers.
        std::size_t chunk_left = 0;  // The response's current chunk lacks this many bytes.
        bool is_version_1_0 = false;
        bool is_last = false;
        bool is_head_only = false;
        bool is_response_begun = false;
        bool is_answered = false;
    };

    // --- the request ---

    void advance() override {
        while (step()) {
        }
    }

    bool step() {
        if (stage_ == Stage::over) {
            input_.drop(input_.size());
            return false;
        }
        if (stage_ == Stage::upgrade) return false;
        if (stage_ == Stage::body) return pass_body();
        if (stage_ == Stage::response) return await_response();
        if (stage_ == Stage::request_line && output_.size() >= stream_unsent_max) return false;
        const std::size_t remaining = head_bytes_max - request_.head_bytes;
        const std::size_t end = input_.view().substr(0, remaining).find('\n');
        if (end == std::string_view::npos) {
            if (input_.size() >= remaining) refuse(431, "the head of the request has more than 16 KiB");
            return false;
        }
        std::string line(input_.view().substr(0, end));
        input_.drop(end + 1);
        request_.head_bytes += end + 1;
        if (line.ends_with('\r')) line.pop_back();
        take_line(line);
        return true;
    }

    // Beast accepts only CRLF. RFC 9112 also permits LF in the head, which hand-written health checks send.
    void take_line(std::string_view line) {
        if (stage_ == Stage::request_line) {
            if (line.empty()) return;
            parser_.emplace().body_limit(UINT64_MAX);  // The receiver enforces its own limit.
            parser_->header_limit(2 * head_bytes_max);
        }
        std::string& unparsed = request_.unparsed_head.append(line).append("\r\n");
        boost::beast::error_code error;
        unparsed.erase(0, parser_->put(boost::asio::buffer(unparsed), error));
        if (error && error != beast::error::need_more)
            return refuse(400, stage_ == Stage::fields
                                   ? error.message()
                                   : "this is no HTTP request; for TLS, the server needs an https:// URL");
        stage_ = Stage::fields;
        if (parser_->is_header_done()) begin_body();
    }

    void begin_body() {
        const auto& message = parser_->get();
        RequestHead head;
        head.add_field(":method", view_of(message.method_string()));
        head.add_field(":path", view_of(message.target()));
        for (const auto& field : message) {
            if (field.name() == beast::field::transfer_encoding &&
                !boost::beast::iequals(field.value(), "chunked"))
                return refuse(501, "Transfer-Encoding can only be chunked");
            head.add_field(lower_case(view_of(field.name_string())), view_of(field.value()));
        }
        request_.is_version_1_0 = message.version() == 10;
        request_.is_last = request_.is_version_1_0 || !parser_->keep_alive();
        request_.is_head_only = message.method() == beast::verb::head;
        if (head.is_grpc) return refuse(505, "gRPC needs HTTP/2");
        if (boost::beast::iequals(message[beast::field::upgrade], "websocket") && head.is_get &&
            head.target.starts_with("/v3"))
            return begin_upgrade(std::move(head));
        if (boost::beast::iequals(message[beast::field::expect], "100-continue"))
            output_.append("HTTP/1.1 100 Continue\r\n\r\n");
        stage_ = Stage::body;
        receiver_ = host_.route(std::move(head), *this);
    }

    void begin_upgrade(RequestHead head) {
        const auto field = [&](beast::field name) { return std::string(view_of(parser_->get()[name])); };
        if (field(beast::field::sec_websocket_version) != "13" ||
            field(beast::field::sec_websocket_key).empty())
            return refuse(400, "a WebSocket needs Sec-WebSocket-Key, and Sec-WebSocket-Version 13");
        upgrade_ = std::make_unique<WebSocketRequest>(
            WebSocketRequest{std::move(head), field(beast::field::sec_websocket_key),
                             field(beast::field::sec_websocket_protocol)});
        stage_ = Stage::upgrade;
    }

    // When Beast resumes within the last chunk, it asserts that it has five bytes. It has them after another
    // chunk, whose CRLF it counts, but not always in a body without data.
    [[nodiscard]] bool is_within_empty_chunked_body() const {
        constexpr std::string_view shortest = "0\r\n\r\n";
        return parser_->chunked() && request_.body_bytes == 0 && input_.view().starts_with('0') &&
               input_.size() < shortest.size();
    }

    bool pass_body() {
        if (parser_->is_done()) {
            stage_ = Stage::response;
            if (receiver_) receiver_->end_of_body();
            return true;
        }
        const bool has_receiver = receiver_ && !request_.is_answered;
        if (input_.empty() || (has_receiver && !receiver_->wants_more())) return false;
        if (is_within_empty_chunked_body()) return false;
        std::array<char, head_bytes_max> piece;  // Its size also limits chunk headers and trailers.
        const std::string_view input = input_.view().substr(0, piece.size());
        auto& body = parser_->get().body() = {piece.data(), piece.size()};
        boost::beast::error_code error;
        const std::size_t parsed = parser_->put(boost::asio::buffer(input.data(), input.size()), error);
        input_.drop(parsed);
        request_.body_bytes += parsed;
        if (has_receiver && body.size < piece.size())
            receiver_->receive({piece.data(), piece.size() - body.size});
        if (error == beast::error::need_more && input.size() == piece.size())
            refuse(431, "a chunk's header or the trailers have more than 16 KiB");
        if (error && error != beast::error::need_more) refuse(400, error.message());
        return !error;
    }

    bool await_response() {
        if (!request_.is_answered) return false;
        stage_ = is_last() ? Stage::over : Stage::request_line;
        release_receiver();
        request_ = {};
        return true;
    }

    // Closes the connection, because the start of the next request is unknown.
    void refuse(int status, const std::string& why) {
        request_.is_last = true;
        release_receiver();
        if (!request_.is_response_begun) respond(status, Content::text, why + "\n");
        stage_ = Stage::over;
    }

    [[nodiscard]] bool is_last() const { return request_.is_last || is_stopping_; }

    // --- the response ---

    void write_head(int status, Content content, const std::string& length_field) {
        request_.is_response_begun = true;
        output_.append(response_head_of(status, content) + length_field +
                       (is_last() ? "Connection: close\r\n\r\n" : "\r\n"));
    }

    void respond(int status, Content content, std::string_view body) override {
        write_head(status, content, "Content-Length: " + std::to_string(body.size()) + "\r\n");
        if (!request_.is_head_only) output_.append(body);
        request_.is_answered = true;
        host_.wake();
    }

    void begin(Content content) override {
        write_head(200, content, request_.is_version_1_0 ? "" : "Transfer-Encoding: chunked\r\n");
        host_.wake();
    }

    // Some clients take each chunk for one message.
    void write(std::string_view piece) override {
        if (request_.is_version_1_0 || piece.empty()) {
            output_.append(piece);
        } else {
            if (request_.chunk_left == 0) join_writes(piece.size());
            output_.append(piece, line_end.size());
            request_.chunk_left -= piece.size();
            if (request_.chunk_left == 0) output_.append(line_end);
        }
        host_.wake();  // The host counts the unsent bytes now.
    }

    void join_writes(std::size_t bytes) override {
        if (request_.is_version_1_0 || bytes == 0) return;
        std::array<char, 16> digits{};
        output_.append({digits.data(), std::to_chars(digits.begin(), digits.end(), bytes, 16).ptr});
        output_.append(line_end);
        request_.chunk_left = bytes;
    }

    // The connection closes without the last chunk.
    void abort() override {
        request_.is_last = request_.is_answered = true;
        host_.wake();
    }

    void end(const Status& /*status*/) override {
        if (!request_.is_version_1_0) output_.append("0\r\n\r\n");
        request_.is_answered = true;
        host_.wake();
    }

    Stage stage_ = Stage::request_line;
    Request request_;
    std::optional<beast::request_parser<beast::buffer_body>> parser_;
    std::unique_ptr<WebSocketRequest> upgrade_;  // It is set in Stage::upgrade.
    bool is_stopping_ = false;
};

}  // namespace

std::unique_ptr<Protocol> make_http1(Host host) {
    return std::make_unique<Http1>(std::move(host));
}

}  // namespace kvbus::etcd
