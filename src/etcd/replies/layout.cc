#include "etcd/replies/layout.h"

#include <array>
#include <cstdint>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>

#include "base/check.h"
#include "etcd/http/framing.h"
#include "etcd/services/translation.h"
#include "wire/big_endian.h"

namespace kvbus::etcd {
namespace {

using google::protobuf::io::CodedOutputStream;

// Every field of a record, and every list, has a number below 16, so its tag takes one byte.
std::size_t number_field_bytes(std::uint64_t number) {
    return number == 0 ? 0 : 1 + CodedOutputStream::VarintSize64(number);
}

std::size_t string_field_bytes(std::size_t size) {
    return number_field_bytes(size) + size;
}

std::string field_head(int field, std::size_t size) {
    constexpr int length_delimited = 2;
    std::array<std::uint8_t, 11> bytes{static_cast<std::uint8_t>(field << 3 | length_delimited)};
    return {bytes.data(), CodedOutputStream::WriteVarint64ToArray(size, bytes.data() + 1)};
}

void append_number_field(std::string& out, int field, std::uint64_t number) {
    if (number == 0) return;
    std::array<std::uint8_t, 11> bytes{static_cast<std::uint8_t>(field << 3)};
    const std::uint8_t* end = CodedOutputStream::WriteVarint64ToArray(number, bytes.data() + 1);
    out.append(reinterpret_cast<const char*>(bytes.data()), static_cast<std::size_t>(end - bytes.data()));
}

void append_string_field(std::string& out, int field, std::string_view content) {
    if (!content.empty()) out.append(field_head(field, content.size())).append(content);
}

std::size_t record_bytes(const KeyValue& record, std::size_t value_bytes) {
    return string_field_bytes(record.key.size()) + string_field_bytes(value_bytes) +
           number_field_bytes(record.create_revision.value) + number_field_bytes(record.mod_revision.value) +
           number_field_bytes(record.version) + number_field_bytes(record.lease.value);
}

// A message of libprotobuf would cost a copy of the value, and several allocations.
void append_record(std::string& out, int field, const KeyValue& record) {
    using Fields = pb::KeyValue;
    out += field_head(field, record_bytes(record, record.value.size()));
    append_string_field(out, Fields::kKeyFieldNumber, record.key);
    append_number_field(out, Fields::kCreateRevisionFieldNumber, record.create_revision.value);
    append_number_field(out, Fields::kModRevisionFieldNumber, record.mod_revision.value);
    append_number_field(out, Fields::kVersionFieldNumber, record.version);
    append_string_field(out, Fields::kValueFieldNumber, record.value);
    append_number_field(out, Fields::kLeaseFieldNumber, record.lease.value);
}

void append(Layout& layout, std::string_view text) {
    layout.texts.back() += text;
    layout.bytes += text.size();
}

void append(Layout& layout, const Layout& more) {
    layout.texts.back() += more.texts.front();
    layout.texts.insert(layout.texts.end(), more.texts.begin() + 1, more.texts.end());
    layout.bytes += more.bytes;
}

class LayoutBuilder {
  public:
    LayoutBuilder(std::span<const Gap> gaps, bool is_grpc) : gaps_(gaps), is_grpc_(is_grpc) {}

    Layout of(const Message& message) {
        if (const auto* txn = dynamic_cast<const pb::TxnReply*>(&message)) return of_txn(*txn);
        if (gaps_.empty() || gaps_.front().owner != &message) return with_field(message, 0, {});
        const Gap gap = gaps_.front();
        gaps_ = gaps_.subspan(1);
        return with_field(message, gap.elements > 0 ? gap.field : 0, {{"", ""}, gap.bytes});
    }

  private:
    Layout of_txn(const pb::TxnReply& txn) {
        constexpr int field = pb::TxnReply::kResponsesFieldNumber;
        Layout responses;
        for (const pb::OperationReply& each : txn.responses()) {
            if (!is_grpc_ && responses.bytes > 0) append(responses, ",");
            const int kind = each.body_case();
            const Message& body =
                each.GetReflection()->GetMessage(each, each.GetDescriptor()->FindFieldByNumber(kind));
            append(responses,
                   element(field, with_field(pb::OperationReply(), kind, element(kind, of(body)))));
        }
        pb::TxnReply rest;
        *rest.mutable_header() = txn.header();
        rest.set_succeeded(txn.succeeded());
        return with_field(rest, txn.responses().empty() ? 0 : field, responses);
    }

    [[nodiscard]] Layout element(int field, const Layout& message) const {
        Layout layout;
        if (is_grpc_) append(layout, field_head(field, message.bytes));
        append(layout, message);
        return layout;
    }

    // Adds a field to the message, unless its number is 0. In protobuf, the order of fields is free.
    [[nodiscard]] Layout with_field(const Message& rest, int field, const Layout& elements) const {
        std::string before = is_grpc_ ? rest.SerializeAsString() : json_of(rest), after;
        if (!is_grpc_ && field != 0) {
            const auto& described = *rest.GetDescriptor()->FindFieldByNumber(field);
            before.pop_back();
            if (before != "{") before += ",";
            before += "\"" + described.name() + "\":";
            if (described.is_repeated()) before += "[";
            after = described.is_repeated() ? "]}" : "}";
        }
        Layout layout;
        append(layout, before);
        append(layout, elements);
        append(layout, after);
        return layout;
    }

    std::span<const Gap> gaps_;  // Gaps that are not placed yet.
    bool is_grpc_;
};

}  // namespace

Layout lay_out(const Message& reply, std::span<const Gap> gaps, bool is_grpc) {
    Layout layout = LayoutBuilder(gaps, is_grpc).of(reply);
    if (!is_grpc) return layout;
    std::string prefix(grpc_prefix_bytes, '\0');
    wire::store_big_endian(prefix.data() + 1, static_cast<std::uint32_t>(layout.bytes));
    layout.texts.front().insert(0, prefix);
    layout.bytes += prefix.size();
    return layout;
}

std::size_t grpc_bytes_of(const KeyValue& record, std::size_t value_bytes) {
    return string_field_bytes(record_bytes(record, value_bytes));
}

std::string encode_elements(std::span<KeyValue> records, int field, bool is_grpc) {
    std::size_t bytes = 0;
    for (const KeyValue& record : records)
        bytes += grpc_bytes_of(record, record.value.size());
    std::string text;
    text.reserve(bytes);
    for (KeyValue& record : records) {
        if (is_grpc) {
            append_record(text, field, record);
        } else {
            text += ',' + json_of(message_of(record));
        }
    }
    return text;
}

std::string encode_event(const WatchEvent& event) {
    // etcd's deletions have only the key and the revision.
    const KeyValue deleted =
        event.is_put ? KeyValue{} : KeyValue{.key = event.kv.key, .mod_revision = event.kv.mod_revision};
    const KeyValue& record = event.is_put ? event.kv : deleted;
    const std::uint64_t type = event.is_put ? pb::Event::PUT : pb::Event::DELETE;
    std::size_t bytes = number_field_bytes(type) + grpc_bytes_of(record, record.value.size());
    if (event.previous) bytes += grpc_bytes_of(*event.previous, event.previous->value.size());

    std::string text;
    text.reserve(string_field_bytes(bytes));
    text += field_head(pb::WatchReply::kEventsFieldNumber, bytes);
    append_number_field(text, pb::Event::kTypeFieldNumber, type);
    append_record(text, pb::Event::kKvFieldNumber, record);
    if (event.previous) append_record(text, pb::Event::kPrevKvFieldNumber, *event.previous);
    KV_CHECK(text.size() == string_field_bytes(bytes), "an event has another size than it announces");
    return text;
}

}  // namespace kvbus::etcd
