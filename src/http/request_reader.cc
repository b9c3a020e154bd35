#include "http/request_reader.h"

#include <algorithm>

#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>

#include "base/text.h"

namespace kvbus::http {

namespace beast = boost::beast::http;

namespace {

// A malformed escape stays as it is.
std::string percent_decoded(std::string text) {
    for (std::size_t at = 0; (at = text.find('%', at)) != std::string::npos && at + 2 < text.size(); ++at)
        if (const auto byte = parse_whole<std::uint8_t>(text.substr(at + 1, 2), 16))
            text.replace(at, 3, 1, static_cast<char>(*byte));
    return text;
}

}  // namespace

struct RequestReader::Parser : beast::request_parser<beast::buffer_body> {};

RequestReader::RequestReader(const ServerOptions& options)
    : options_(options), parser_(std::make_unique<Parser>()) {
    // This class enforces the limits.
    parser_->header_limit(UINT32_MAX);
    parser_->body_limit(UINT64_MAX);
}

RequestReader::~RequestReader() = default;

std::size_t RequestReader::free_bytes() const {
    const auto& [method, path, query, host, origin, fetch_site, body, is_too_large] = request_;
    std::size_t held = 0;
    for (const std::string* text : {&input_, &method, &path, &query, &host, &origin, &fetch_site})
        held += text->size();
    return options_.head_bytes_max - held;
}

std::optional<RequestReader::Outcome> RequestReader::take(std::string_view bytes) {
    input_.append(bytes);
    if (!parse_head() || !parse_body()) return Response{400, "the request is not valid HTTP\n"};
    input_.shrink_to_fit();
    if (parser_->is_header_done()) {
        request_.is_too_large = parser_->content_length().value_or(body_bytes_) > options_.body_bytes_max;
        const bool is_rest_unwanted = request_.is_too_large || !options_.keeps_body(request_.body);
        if (parser_->is_done() || is_rest_unwanted) return std::move(request_);
    }
    if (free_bytes() > 0) return std::nullopt;
    return Response{431, "the request's headers exceed " + std::to_string(options_.head_bytes_max >> 10) +
                             " KiB; clear the browser's cookies for this host\n"};
}

// Beast gets the head only once it is complete, since parsed fields take many times the memory of their text.
bool RequestReader::parse_head() {
    if (parser_->is_header_done()) return true;
    input_.erase(0, input_.find_first_not_of("\r\n"));  // RFC 9112, 2.2: empty lines may precede a request.
    const std::size_t last_line_end = std::min(input_.find("\n\r\n"), input_.find("\n\n"));
    if (last_line_end == std::string::npos) return true;
    const std::size_t head_bytes = input_.find('\n', last_line_end + 1) + 1;
    std::string head;
    for (const char letter : std::string_view(input_).substr(0, head_bytes)) {
        if (letter == '\n' && !head.ends_with('\r')) head += '\r';  // Beast accepts only CRLF.
        head += letter;
    }
    input_.erase(0, head_bytes);
    boost::beast::error_code error;
    parser_->put(boost::asio::buffer(head), error);
    if (error) return false;

    const beast::request_header<> fields = std::move(parser_->get().base());
    const std::string target(fields.target());
    const std::size_t mark = target.find('?');
    request_ = {.method = std::string(fields.method_string()),
                .path = percent_decoded(target.substr(0, mark)),
                .query = mark == std::string::npos ? "" : percent_decoded(target.substr(mark + 1)),
                .host = std::string(fields["Host"]),
                .origin = std::string(fields["Origin"]),
                .fetch_site = std::string(fields["Sec-Fetch-Site"])};
    return true;
}

bool RequestReader::parse_body() {
    constexpr std::string_view last_chunk = "0\r\n\r\n";
    std::string piece(input_.size(), '\0');
    boost::beast::error_code error;
    while (parser_->is_header_done() && !parser_->is_done() && !input_.empty() && !error) {
        // Beast asserts if it resumes within a chunked body without data.
        const bool may_be_empty = parser_->chunked() && body_bytes_ == 0 && input_.starts_with('0');
        if (may_be_empty && input_.size() < last_chunk.size()) break;
        const auto& unused = parser_->get().body() = {piece.data(), piece.size()};
        input_.erase(0, parser_->put(boost::asio::buffer(input_), error));
        const std::size_t piece_bytes = piece.size() - unused.size;
        body_bytes_ += piece_bytes;
        if (options_.keeps_body(request_.body)) request_.body.append(piece, 0, piece_bytes);
    }
    return !error || error == beast::error::need_more;
}

}  // namespace kvbus::http
