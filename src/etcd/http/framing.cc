#include "etcd/http/framing.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "base/check.h"
#include "wire/big_endian.h"

namespace kvbus::etcd {
namespace {

Status larger_than(std::size_t bytes, std::size_t bytes_max) {
    return {GrpcCode::resource_exhausted, "grpc: received message larger than max (" + std::to_string(bytes) +
                                              " vs. " + std::to_string(bytes_max) + ")"};
}

}  // namespace

void MessageReader::append(std::string_view piece) {
    if (error_) return;
    bytes_.append(piece);
    if (end_ == 0) find_end();
}

void MessageReader::pop() {
    KV_CHECK(end_ > 0, "no message is complete");
    bytes_.drop(end_);
    end_ = 0;
    scan_ = {};
    find_end();
}

std::optional<std::string_view> MessageReader::front() const {
    if (end_ == 0) return std::nullopt;
    return bytes_.view().substr(0, end_).substr(is_grpc_ ? grpc_prefix_bytes : 0);
}

std::size_t MessageReader::first_bytes_max(std::size_t small_bytes) const {
    if (end_ > 0) return end_;
    if (is_grpc_ && bytes_.size() >= grpc_prefix_bytes)
        return grpc_prefix_bytes + wire::load_big_endian<std::uint32_t>(bytes_.view().data() + 1);
    return bytes_.size() <= small_bytes ? bytes_.size() : bytes_max_;
}

void MessageReader::find_end() {
    if (is_grpc_) {
        find_grpc_end();
    } else {
        find_json_end();
    }
    if (error_) bytes_.drop(bytes_.size());
}

void MessageReader::find_grpc_end() {
    if (bytes_.size() < grpc_prefix_bytes) return;
    const std::size_t length = wire::load_big_endian<std::uint32_t>(bytes_.view().data() + 1);
    if (bytes_.view().front() != 0) {
        error_ = {GrpcCode::unimplemented, "grpc: messages cannot be compressed here"};
    } else if (length > bytes_max_) {
        error_ = larger_than(length, bytes_max_);
    } else if (bytes_.size() >= grpc_prefix_bytes + length) {
        end_ = grpc_prefix_bytes + length;
    }
}

// Scans only for the end of the object, which libprotobuf then parses.
void MessageReader::find_json_end() {
    if (scan_.position == 0) bytes_.drop(std::min(bytes_.size(), bytes_.view().find_first_not_of(" \t\r\n")));
    const std::string_view text = bytes_.view().substr(0, bytes_max_);
    if (!text.empty() && text.front() != '{') {
        error_ = {GrpcCode::invalid_argument, R"(the body is no JSON object, such as {"key":"Zm9v"})"};
        return;
    }
    while (scan_.position < text.size() && end_ == 0) {
        const char letter = text[scan_.position++];
        if (scan_.is_in_string) {
            scan_.is_in_string = scan_.is_escaped || letter != '"';
            scan_.is_escaped = !scan_.is_escaped && letter == '\\';
        } else if (letter == '"') {
            scan_.is_in_string = true;
        } else if (letter == '{') {
            ++scan_.depth;
        } else if (letter == '}' && --scan_.depth == 0) {
            end_ = scan_.position;
        }
    }
    if (end_ == 0 && bytes_.size() > bytes_max_) error_ = larger_than(bytes_.size(), bytes_max_);
}

}  // namespace kvbus::etcd
