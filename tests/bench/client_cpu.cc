// The CPU time that the client library spends on a call from another thread, between the operation and its
// bytes in a frame: checking, storing and encoding. No sockets, threads or replies. Prints nanoseconds a
// call.
//
// With -DKVBUS_BEFORE_0_4 it compiles against the sources of release 0.3, for a comparison.
#include <cstdio>
#include <ctime>
#include <string>
#include <utility>

#include "base/check.h"
#include "client/stored_operation.h"

namespace kvbus::client {
namespace {

constexpr std::uint64_t calls = 500'000;
constexpr std::uint32_t timeout_ms = 900;

// The steps of Loop::enqueue(), Session::start() and Session::append_request().
void encode(const Operation& operation, std::uint64_t id, StoredOperation& slot, std::string& frame) {
    const ClientId client{0x1234'5678'9abc'def0};
    StoredOperation submitted;
#ifdef KVBUS_BEFORE_0_4
    KV_CHECK(validate(operation).ok());
    submitted.store(operation);
    const Operation taken = submitted.view();
    KV_CHECK(validate(taken).ok());
    slot.store(taken);
    wire::append_request(frame, slot.request(id, timeout_ms, {client, Sequence{id}, Sequence{id}}));
#else
    KV_CHECK(submitted.store(operation).ok());
    std::swap(slot, submitted);
    slot.append_to(frame, id, timeout_ms, {client, Sequence{id}, Sequence{id}});
#endif
    slot.clear();
}

void measure(const char* name, machine::Change change) {
    const Operation operation = machine::without_session(std::move(change));
    StoredOperation slot;
    std::string frame;
    const std::clock_t start = std::clock();
    for (std::uint64_t id = 1; id <= calls; ++id) {
        frame.clear();
        encode(operation, id, slot, frame);
    }
    const double seconds = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
    std::printf("%-10s %6.0f ns %5zu bytes\n", name, seconds * 1e9 / calls, frame.size());
}

}  // namespace
}  // namespace kvbus::client

int main() {
    using namespace kvbus;
    const std::string value(256, 'v');
    machine::Txn txn;
    for (const char* key : {"key/1", "key/2", "key/3", "key/4", "key/5", "key/6", "key/7", "key/8"})
        txn.success.emplace_back().body = machine::Put{key, value};
    client::measure("put", machine::Put{"key/1", value});
    client::measure("increment", machine::Increment{"key/1", 1});
    client::measure("txn_8_puts", txn);
}
