// Feeds arbitrary text to the readers of JSON: kvetcd's gateway, and `kvctl import`. Whatever is accepted
// must survive a round trip, and every error of the gateway must be valid JSON.
#include <cstdint>
#include <sstream>
#include <string>

#include <nlohmann/json.hpp>

#include "base/check.h"
#include "etcd/etcd.pb.h"
#include "etcd/http/framing.h"
#include "etcd/rpc/codec.h"
#include "kvctl/key_lines.h"
#include "kvctl/text/json_records.h"

namespace kvbus {
namespace {

template <class Request>
void parse_request(std::string_view text) {
    Request request, again;
    if (const auto error = etcd::parse_json(text, request)) {
        KV_CHECK(nlohmann::json::accept(etcd::json_of(*error)));
        return;
    }
    KV_CHECK(!etcd::parse_binary(etcd::grpc_frame_of(request).substr(etcd::grpc_prefix_bytes), again));
    KV_CHECK(etcd::json_of(again) == etcd::json_of(request));
}

void read_request_body(std::string_view text) {
    etcd::MessageReader messages(/*is_grpc=*/false, 1 << 10);
    messages.append(text);
    while (const auto message = messages.front()) {
        parse_request<etcd::pb::Txn>(*message);
        parse_request<etcd::pb::WatchRequest>(*message);
        messages.pop();
    }
}

void read_import_file(std::string_view text) {
    std::istringstream in{std::string(text)};
    kvctl::JsonRecords records(in);
    for (auto record = records.next(); record.ok() && *record; record = records.next()) {
        const auto key = kvctl::parse_key_line(**record);
        if (!key.ok()) continue;
        for (const bool as_text : {false, true}) {
            const auto again =
                kvctl::parse_key_line(kvctl::key_line({.key = key->key, .value = key->value}, as_text));
            KV_CHECK(again.ok() && again->key == key->key && again->value == key->value);
        }
    }
}

}  // namespace
}  // namespace kvbus

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const google::protobuf::LogSilencer quiet;
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    kvbus::read_request_body(text);
    kvbus::read_import_file(text);
    return 0;
}
