// HTTP/1.1 and 1.0 (RFC 9112), one request after the other.
#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <optional>
#include <utility>

#include "etcd/byte_queue.h"
#include "etcd/http.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t head_bytes_max = 16 << 10;
constexpr std::size_t read_ahead_max = 64 << 10;

std::string lower_case(std::string_view text) {
    std::string lower(text);
    for (char& letter : lower)
        letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    return lower;
}

std::string_view without_blanks(std::string_view text) {
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
    return text.substr(0, text.find_last_not_of(" \t") + 1);
}

std::optional<std::uint64_t> number_in(std::string_view text, int base) {
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
    return error == std::errc{} && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

class Http1 final : public Protocol, Responder {
  public:
    explicit Http1(Host host) : host_(std::move(host)) {}
    ~Http1() override { release_receiver(); }

    void consume(std::string_view bytes) override {
        input_.append(bytes);
        advance();
    }

    void produce(std::string& out, std::size_t bytes) override {
        advance();
        const std::string_view piece = output_.view().substr(0, bytes);
        out.append(piece);
        output_.drop(piece.size());
        if (!output_.empty()) return;
        if (std::exchange(is_drain_awaited_, false) && request_.receiver) request_.receiver->drained();
        advance();
    }

    void shut_down() override {
        is_stopping_ = true;
        if (stage_ == Stage::request_line) stage_ = Stage::over;
    }

    [[nodiscard]] bool wants_input() const override { return input_.size() < read_ahead_max; }
    [[nodiscard]] bool is_over() const override { return stage_ == Stage::over && output_.empty(); }

  private:
    enum class Stage : std::uint8_t {
        request_line,
        fields,
        body,
        chunk_size,
        chunk_end,
        trailers,
        response,
        over
    };

    struct Request {
        RequestHead head;
        std::size_t head_bytes = 0;
        std::optional<std::uint64_t> length;
        std::uint64_t left = 0;  // of the body, or of its chunk
        bool is_chunked = false;
        bool is_version_1_0 = false;
        bool is_last = false;
        bool awaits_continue = false;
        bool is_head_only = false;
        bool is_response_begun = false;
        bool is_answered = false;
        std::shared_ptr<Receiver> receiver;
    };

    // --- the request ---

    void advance() {
        while (step()) {
        }
    }

    bool step() {
        if (stage_ == Stage::over) {
            input_.drop(input_.size());
            return false;
        }
        if (stage_ == Stage::body) return pass_body();
        if (stage_ == Stage::response) return await_response();
        if (stage_ == Stage::request_line && output_.size() >= stream_unsent_max) return false;
        const std::size_t room = head_bytes_max - request_.head_bytes;
        const std::size_t end = input_.view().substr(0, room).find('\n');
        if (end == std::string_view::npos) {
            if (input_.size() >= room) refuse(431, "the head of the request has more than 16 KiB");
            return false;
        }
        std::string line(input_.view().substr(0, end));
        input_.drop(end + 1);
        request_.head_bytes += end + 1;
        if (line.ends_with('\r')) line.pop_back();
        take_line(line);
        return true;
    }

    void take_line(std::string_view line) {
        if (stage_ == Stage::request_line) {
            if (!line.empty()) take_request_line(line);
        } else if (stage_ == Stage::fields) {
            line.empty() ? begin_body() : take_field(line);
        } else if (stage_ == Stage::chunk_size) {
            take_chunk_size(line);
        } else if (stage_ == Stage::chunk_end) {
            stage_ = Stage::chunk_size;
            if (!line.empty()) refuse(400, "a chunk is longer than it says");
        } else if (line.empty()) {
            end_body();
        }
    }

    void take_request_line(std::string_view line) {
        const std::size_t first = line.find(' '), last = line.rfind(' ');
        const std::string_view version = line.substr(last + 1);
        if (first == last || (version != "HTTP/1.1" && version != "HTTP/1.0"))
            return refuse(400, "this is no HTTP request; for TLS, the server needs an https:// URL");
        request_.head.add_field(":method", line.substr(0, first));
        request_.head.add_field(":path", line.substr(first + 1, last - first - 1));
        request_.is_version_1_0 = request_.is_last = version == "HTTP/1.0";
        request_.is_head_only = request_.head.method == "HEAD";
        stage_ = Stage::fields;
    }

    void take_field(std::string_view line) {
        const std::size_t colon = line.find(':');
        if (colon == 0 || colon == line.npos || line.find_first_of(" \t") < colon)
            return refuse(400, "a line of the request's head is no field");
        const std::string name = lower_case(line.substr(0, colon));
        const std::string_view value = without_blanks(line.substr(colon + 1));
        if (name == "content-length") {
            const auto length = number_in(value, 10);
            if (!length || request_.length) return refuse(400, "Content-Length is not one number");
            request_.length = length;
        } else if (name == "transfer-encoding") {
            if (lower_case(value) != "chunked") return refuse(501, "Transfer-Encoding can only be chunked");
            request_.is_chunked = true;
        } else if (name == "connection") {
            request_.is_last = request_.is_last || lower_case(value).find("close") != std::string::npos;
        } else if (name == "expect") {
            request_.awaits_continue = lower_case(value) == "100-continue";
        } else {
            request_.head.add_field(name, value);
        }
    }

    // A proxy before this server might choose the other of the two lengths, and see other requests.
    void begin_body() {
        if (request_.is_chunked && request_.length)
            return refuse(400, "the request has both Content-Length and Transfer-Encoding");
        if (request_.head.is_grpc) return refuse(505, "gRPC needs HTTP/2");
        if (request_.awaits_continue) output_.append("HTTP/1.1 100 Continue\r\n\r\n");
        request_.left = request_.length.value_or(0);
        stage_ = request_.is_chunked ? Stage::chunk_size : Stage::body;
        request_.receiver = host_.route(std::move(request_.head), *this);
    }

    void take_chunk_size(std::string_view line) {
        const auto size = number_in(without_blanks(line.substr(0, line.find(';'))), 16);
        if (!size) return refuse(400, "a chunk does not begin with its size");
        request_.left = *size;
        request_.head_bytes = 0;
        stage_ = *size == 0 ? Stage::trailers : Stage::body;
    }

    bool pass_body() {
        if (request_.left == 0) {
            stage_ = Stage::chunk_end;
            if (!request_.is_chunked) end_body();
            return true;
        }
        const bool is_heard = request_.receiver && !request_.is_answered;
        if (input_.empty() || (is_heard && !request_.receiver->wants_more())) return false;
        const std::string_view piece = input_.view().substr(0, request_.left);
        if (is_heard) request_.receiver->receive(piece);
        request_.left -= piece.size();
        input_.drop(piece.size());
        return true;
    }

    void end_body() {
        stage_ = Stage::response;
        if (request_.receiver) request_.receiver->end_of_body();
    }

    bool await_response() {
        if (!request_.is_answered) return false;
        stage_ = is_last() ? Stage::over : Stage::request_line;
        release_receiver();
        request_ = {};
        return true;
    }

    // Where the next request begins is unknown from here on.
    void refuse(int status, const std::string& why) {
        request_.is_last = true;
        release_receiver();
        if (!request_.is_response_begun) respond(status, Content::text, why + "\n");
        stage_ = Stage::over;
    }

    void release_receiver() {
        if (const auto receiver = std::exchange(request_.receiver, nullptr)) receiver->detach();
    }

    [[nodiscard]] bool is_last() const { return request_.is_last || is_stopping_; }

    // --- the response ---

    void write_head(int status, Content content, const std::string& length_field) {
        request_.is_response_begun = true;
        output_.append("HTTP/1.1 " + std::to_string(status) + (status == 200 ? " OK" : " Error") +
                       "\r\nContent-Type: ");
        output_.append(content_type_of(content));
        output_.append("\r\n" + length_field + (is_last() ? "Connection: close\r\n\r\n" : "\r\n"));
        host_.wake();
    }

    void respond(int status, Content content, std::string_view body) override {
        write_head(status, content, "Content-Length: " + std::to_string(body.size()) + "\r\n");
        if (!request_.is_head_only) output_.append(body);
        request_.is_answered = true;
    }

    void begin(Content content) override {
        write_head(200, content, request_.is_version_1_0 ? "" : "Transfer-Encoding: chunked\r\n");
    }

    // Some clients take each chunk for one message.
    void write(std::string_view piece) override {
        host_.wake();
        if (request_.is_version_1_0 || piece.empty()) return output_.append(piece);
        std::array<char, 16> size{};
        output_.append({size.data(), std::to_chars(size.begin(), size.end(), piece.size(), 16).ptr});
        for (const std::string_view part : {std::string_view("\r\n"), piece, std::string_view("\r\n")})
            output_.append(part);
    }

    void end(const Status& /*status*/) override {
        if (!request_.is_version_1_0) output_.append("0\r\n\r\n");
        request_.is_answered = true;
        host_.wake();
    }

    bool is_congested() override {
        if (output_.size() < stream_unsent_max) return false;
        return is_drain_awaited_ = true;
    }
    [[nodiscard]] std::size_t unsent_on_connection() const override { return output_.size(); }
    void read_on() override { host_.wake(); }

    Host host_;
    ByteQueue input_;
    ByteQueue output_;
    Stage stage_ = Stage::request_line;
    Request request_;
    bool is_drain_awaited_ = false;
    bool is_stopping_ = false;
};

}  // namespace

std::unique_ptr<Protocol> make_http1(Host host) {
    return std::make_unique<Http1>(std::move(host));
}

}  // namespace kvbus::etcd
