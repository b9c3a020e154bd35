#include <algorithm>
#include <limits>

#include "wire/client_frames.h"
#include "wire/prefetch.h"
#include "wire/reader.h"
#include "wire/schema/admin_requests.h"
#include "wire/writer.h"

namespace kvbus::wire {
namespace {

std::optional<Error> excess_of(const Request& request, std::size_t bytes, std::size_t setting) {
    const auto* command = std::get_if<machine::Command>(&request.body);
    const std::size_t value_bytes = command != nullptr ? machine::longest_value_bytes(command->operation) : 0;
    if (value_bytes > setting) return beyond_setting("value", value_bytes, setting);
    const std::size_t bytes_max = setting + limits::request_margin;
    if (bytes > bytes_max) return beyond_setting("request", bytes, bytes_max);
    return std::nullopt;
}

// The fields behind the head and, in a write, behind the session.
void own_fields(auto& io, Of<RequestBody> auto& body) {
    auto* command = std::get_if<machine::Command>(&body);
    command != nullptr ? chosen_fields(io, command->operation) : chosen_fields(io, body);
}

const std::vector<Kind>& request_kinds() {
    static const std::vector<Kind> all = [] {
        std::vector<Kind> kinds;
        std::ranges::copy(kinds_in(machine::Change{}), std::back_inserter(kinds));
        std::ranges::copy(kinds_in(RequestBody{}), std::back_inserter(kinds));
        return kinds;
    }();
    return all;
}

Error unknown_request_type(std::uint64_t type) {
    static const std::string known = listed(request_kinds(), " and ");
    return {Code::unsupported, "type: " + std::to_string(type) + ", this member knows " + known};
}

// Leaves the id and the type in `bad` as soon as they are known, so that a refusal can be addressed.
void read_request(Reader<Cursor>& io, Request& request, BadRequest& bad) {
    RequestHead head;
    head_fields(io, head, [&] {
        if (io.ok()) bad.id = request.id = head.id;
        io.require(head.version == protocol_version, [&] {
            return Error{Code::unsupported, "version: " + std::to_string(head.version) +
                                                ", this member speaks version " +
                                                std::to_string(protocol_version)};
        });
        io.require(choose(std::get<machine::Command>(request.body).operation, head.type) ||
                       choose(request.body, head.type),
                   [&] { return unknown_request_type(head.type); });
        if (io.ok()) bad.type = static_cast<RequestType>(head.type);
    });
    if (!io.ok()) return;
    request.timeout_ms = static_cast<std::uint32_t>(
        std::min<std::uint64_t>(head.timeout_ms, std::numeric_limits<std::uint32_t>::max()));
    if (auto* command = std::get_if<machine::Command>(&request.body)) session_fields(io, *command);
    own_fields(io, request.body);
}

// The bytes behind the first array; none when that is no msgpack.
std::string_view after_one_array(std::string_view bytes) {
    Cursor cursor(bytes);
    for (std::size_t left = cursor.array(); left > 0 && cursor.ok(); --left)
        cursor.skip();
    return cursor.rest();
}

}  // namespace

std::string_view name_of(RequestType type) {
    const auto found = std::ranges::find(request_kinds(), static_cast<std::uint64_t>(type), &Kind::number);
    return found == request_kinds().end() ? "" : found->name;
}

RequestType type_of(const RequestBody& body) {
    const auto* command = std::get_if<machine::Command>(&body);
    return static_cast<RequestType>(command != nullptr ? kind_number(command->operation) : kind_number(body));
}

Result<void> check(const RequestBody& body) {
    Checker checker;
    own_fields(checker, body);
    if (!checker.ok()) return checker.take_error();
    return {};
}

void EncodedRequest::assign(const RequestBody& body) {
    type_ = type_of(body);
    is_write_ = std::holds_alternative<machine::Command>(body);
    FieldCounter counter;
    own_fields(counter, body);
    field_count_ = counter.count;
    fields_.clear();
    fields_.reserve(array_bytes_max([&](auto& io) { own_fields(io, body); }));
    Packer packer(fields_);
    Writer writer(packer);
    own_fields(writer, body);
}

void EncodedRequest::clear() {
    constexpr std::size_t kept_bytes_max = 4 << 10;
    fields_.clear();
    if (fields_.capacity() > kept_bytes_max) fields_.shrink_to_fit();
}

void EncodedRequest::append_to(std::string& out, std::uint64_t id, std::uint32_t timeout_ms,
                               const WriteSession& session) const {
    const RequestHead head{.type = static_cast<std::uint64_t>(type_), .id = id, .timeout_ms = timeout_ms};
    const auto first_fields = [&](auto& io) {
        head_fields(io, head, [] {});
        if (is_write_) session_fields(io, session);
    };
    Packer packer(out);
    Writer(packer).array(first_fields, field_count_);
    out.append(fields_);
}

void append_request(std::string& out, const Request& request) {
    EncodedRequest encoded;
    encoded.assign(request.body);
    WriteSession session;
    if (const auto* command = std::get_if<machine::Command>(&request.body))
        session = {command->client, command->sequence, command->first_unanswered};
    encoded.append_to(out, request.id, request.timeout_ms, session);
}

std::variant<Request, BadRequest> RequestReader::next() {
    const std::string_view bytes = rest_;
    std::variant<Request, BadRequest> result;  // filled in place: a request is large to move
    BadRequest bad;
    Reader<Cursor> reader("request", bytes);
    reader.limit_txn_parts(txn_parts_max_);
    reader.array([&](auto& io) { read_request(io, std::get<Request>(result), bad); });
    rest_ = reader.ok() ? reader.rest() : after_one_array(bytes);
    const std::size_t size = bytes.size() - rest_.size();
    prefetch_ahead(rest_, size);
    reader.require(size <= limits::request_bytes_max,
                   [=] { return too_large("request", size, limits::request_bytes_max); });
    if (!reader.ok()) {
        bad.error = reader.take_error();
        result = std::move(bad);
    } else if (size > bytes_max_) {
        if (auto excess = excess_of(std::get<Request>(result), size, bytes_max_)) {
            bad.error = std::move(*excess);
            result = std::move(bad);
        }
    }
    return result;
}

}  // namespace kvbus::wire
