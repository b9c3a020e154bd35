#include "etcd/rpc/codec.h"

#include <algorithm>
#include <cstdint>
#include <typeinfo>
#include <utility>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/message.h>
#include <google/protobuf/util/json_util.h>

#include "base/escaping.h"
#include "etcd/etcd.pb.h"
#include "etcd/http/framing.h"
#include "etcd/limits/request_shape.h"
#include "etcd/rpc/errors.h"
#include "wire/big_endian.h"

namespace kvbus::etcd {
namespace {

namespace protobuf = google::protobuf;

constexpr std::size_t error_text_max = 1000;  // An error may quote its request.
constexpr int printed_txn_depth_max = 30;     // libprotobuf prints at most 64 nested messages.

std::string number_of(GrpcCode code) {
    return std::to_string(static_cast<int>(code));
}

// libprotobuf refuses a string that is not UTF-8, and JSON would take a field of bytes for base64.
template <class Request>
std::optional<Status> parse_with_password(std::string_view bytes, Request& request) {
    pb::BinaryPassword split;
    if (!split.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return errors::malformed;
    std::string password = std::exchange(*split.mutable_password(), {});
    if (!request.ParseFromString(split.SerializeAsString())) return errors::malformed;
    request.set_password(std::move(password));
    return std::nullopt;
}

int depth_of(const pb::TxnReply& txn) {
    int inner = 0;
    for (const pb::OperationReply& each : txn.responses())
        if (each.has_response_txn()) inner = std::max(inner, depth_of(each.response_txn()));
    return inner + 1;
}

std::string json_of_deep(const pb::TxnReply& txn) {
    std::string text = R"({"header":)" + json_of(txn.header());
    if (txn.succeeded()) text += R"(,"succeeded":true)";
    text += R"(,"responses":[)";
    for (const pb::OperationReply& each : txn.responses()) {
        text += each.has_response_txn() ? R"({"response_txn":)" + json_of(each.response_txn()) + "}"
                                        : json_of(each);
        text += ',';
    }
    text.back() = ']';
    return text + '}';
}

}  // namespace

std::optional<Status> parse_binary(std::string_view bytes, Message& message, std::size_t txn_parts_max) {
    if (auto refusal = check_binary_shape(bytes, message, txn_parts_max)) return refusal;
    if (typeid(message) == typeid(pb::User))
        return parse_with_password(bytes, static_cast<pb::User&>(message));
    if (typeid(message) == typeid(pb::PasswordChange))
        return parse_with_password(bytes, static_cast<pb::PasswordChange&>(message));
    protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                      static_cast<int>(bytes.size()));
    in.SetRecursionLimit(message_depth_max);
    if (message.MergeFromCodedStream(&in) && in.ConsumedEntireMessage()) return std::nullopt;
    return errors::malformed;
}

// libprotobuf can only ignore unknown fields together with unknown enum values, and a misspelt "GREATER"
// would then mean "EQUAL". That option is therefore used only for a message that has an unknown field.
std::optional<Status> parse_json(std::string_view text, Message& message, std::size_t txn_parts_max) {
    if (auto refusal = check_json_shape(text, message, txn_parts_max)) return refusal;
    protobuf::util::JsonParseOptions options;
    options.case_insensitive_enum_parsing = true;
    const auto parse = [&] {
        return protobuf::util::JsonStringToMessage({text.data(), text.size()}, &message, options);
    };
    auto parsed = parse();
    if (!parsed.ok() && parsed.message().ends_with("Cannot find field.")) {
        options.ignore_unknown_fields = true;
        parsed = parse();
    }
    if (parsed.ok()) return std::nullopt;
    return Status{GrpcCode::invalid_argument,
                  "the JSON is not this method's request (keys and values are in base64): " +
                      parsed.message().as_string()};
}

std::string grpc_frame_of(const Message& message, std::size_t more_bytes) {
    const std::size_t size = message.ByteSizeLong();
    std::string frame(grpc_prefix_bytes + size, '\0');
    wire::store_big_endian(frame.data() + 1, static_cast<std::uint32_t>(size + more_bytes));
    message.SerializeWithCachedSizesToArray(
        reinterpret_cast<std::uint8_t*>(frame.data() + grpc_prefix_bytes));
    return frame;
}

std::string json_of(const Message& message) {
    const auto* txn = dynamic_cast<const pb::TxnReply*>(&message);
    if (txn != nullptr && depth_of(*txn) > printed_txn_depth_max) return json_of_deep(*txn);
    protobuf::util::JsonPrintOptions options;
    options.preserve_proto_field_names = true;
    std::string text;
    const auto printed = protobuf::util::MessageToJsonString(message, &text, options);
    return printed.ok() ? text : json_of(Status{GrpcCode::internal, printed.message().as_string()});
}

std::string json_of(const Status& error) {
    const std::string text = json_string(error.text.substr(0, error_text_max));
    return R"({"error":)" + text + R"(,"message":)" + text + R"(,"code":)" + number_of(error.code) + "}";
}

std::string json_in_stream_of(const Status& error) {
    return R"({"error":{"grpc_code":)" + number_of(error.code) + R"(,"http_code":)" +
           std::to_string(forms_of(error.code).http_status) + R"(,"message":)" +
           json_string(error.text.substr(0, error_text_max)) + "}}\n";
}

}  // namespace kvbus::etcd
