#include "etcd/replies/large_reply.h"

#include <array>
#include <iterator>
#include <string>
#include <utility>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/message.h>

#include "etcd/http/framing.h"
#include "wire/big_endian.h"

namespace kvbus::etcd {
namespace {

std::string varint_of(std::size_t number) {
    std::array<std::uint8_t, 10> bytes{};  // Each byte holds 7 of the 64 bits.
    return {bytes.data(),
            google::protobuf::io::CodedOutputStream::WriteVarint64ToArray(number, bytes.data())};
}

std::string json_name_of(const Message& message, int field) {
    return '"' + message.GetDescriptor()->FindFieldByNumber(field)->name() + "\":";
}

Status reply_exceeds(std::size_t bytes, const std::string& limit) {
    return {GrpcCode::resource_exhausted, "kvbus: the reply needs more than " + std::to_string(bytes >> 20) +
                                              " MiB (" + limit +
                                              "); ask for fewer keys at once, or use RangeStream"};
}

}  // namespace

std::optional<Status> LargeReply::refusal_of(std::size_t bytes) const {
    if (size_ + bytes > large_reply_bytes_max)
        return reply_exceeds(large_reply_bytes_max, "the limit of a gRPC message");
    if (claim_.bytes() + bytes > claim_.bytes_max())
        return reply_exceeds(claim_.bytes_max(), "max-reply-memory");
    return std::nullopt;
}

std::optional<Status> LargeReply::reserve(std::size_t bytes) {
    if (auto refusal = refusal_of(bytes)) return refusal;
    if (!claim_.grow(bytes)) return budget_exhausted;
    return std::nullopt;
}

std::optional<Status> LargeReply::add_piece(std::size_t bytes) {
    if (auto refusal = reserve(bytes)) return refusal;
    pieces_.emplace_back(claim_.spares(), bytes);
    size_ += bytes;
    return std::nullopt;
}

std::optional<Status> LargeReply::add_text(std::string_view text) {
    if (auto refusal = add_piece(text.size())) return refusal;
    text.copy(pieces_.back().data(), text.size());
    return std::nullopt;
}

std::optional<Status> LargeReply::add_message(const Message& message) {
    if (!is_grpc_) return add_text(json_of(message));
    if (auto refusal = add_piece(message.ByteSizeLong())) return refusal;
    message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(pieces_.back().data()));
    return std::nullopt;
}

// In protobuf, concatenated messages are one message whose repeated fields are joined.
std::optional<Status> LargeReply::add_elements(Mark list, const Message& part) {
    if (is_grpc_) return add_message(part);
    const std::string text = json_of(part);
    const std::size_t bracket = text.find('[');
    if (bracket == std::string::npos) return std::nullopt;
    begin_element(list);
    return add_text(std::string_view(text).substr(0, text.rfind(']')).substr(bracket + 1));
}

void LargeReply::insert(Mark at, std::string_view bytes) {
    pieces_.emplace(std::prev(pieces_.end(), static_cast<std::ptrdiff_t>(pieces_.size() - at.pieces)),
                    claim_.spares(), bytes);
    size_ += bytes.size();
    claim_.resize(claim_.bytes() + bytes.size());
}

void LargeReply::begin_element(Mark list) {
    if (!is_grpc_ && size_ > list.bytes) insert(mark(), ",");
}

void LargeReply::end_element(Mark element, int field) {
    constexpr std::size_t length_delimited = 2;
    if (is_grpc_)
        insert(element, varint_of(static_cast<std::size_t>(field) << 3 | length_delimited) +
                            varint_of(size_ - element.bytes));
}

void LargeReply::end_list(Mark list, const Message& rest, int field) {
    if (is_grpc_) return insert(list, rest.SerializeAsString());
    std::string text = json_of(rest);
    if (size_ == list.bytes) return insert(list, text);
    text.back() = ',';
    insert(list, text + json_name_of(rest, field) + '[');
    insert(mark(), "]}");
}

void LargeReply::wrap(Mark inner, const Message& outer, int field) {
    if (is_grpc_) return end_element(inner, field);
    insert(inner, '{' + json_name_of(outer, field));
    insert(mark(), "}");
}

void LargeReply::frame() {
    if (!is_grpc_) return;
    std::string prefix(grpc_prefix_bytes, '\0');
    wire::store_big_endian(prefix.data() + 1, static_cast<std::uint32_t>(size_));
    insert({}, prefix);
}

std::string_view LargeReply::take(std::size_t bytes_max) {
    while (!pieces_.empty() && taken_ == pieces_.front().size()) {
        pieces_.pop_front();
        size_ -= std::exchange(taken_, 0);
        claim_.resize(size_);
    }
    if (pieces_.empty()) return {};
    const auto bytes =
        std::string_view(pieces_.front().data(), pieces_.front().size()).substr(taken_, bytes_max);
    taken_ += bytes.size();
    return bytes;
}

}  // namespace kvbus::etcd
