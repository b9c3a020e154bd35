// cost_workload put|get IN_FLIGHT, or cost_workload etcd put|get|txn|event: three nodes serve a fixed load.
// cost_test.py counts the instructions of measured_part(); the allocations are counted here.
#include "cost/workload.h"

#include <cstdio>

#include "base/log.h"

namespace kvbus::cost {
namespace {

std::uint64_t allocations = 0, measured_allocations = 0;

void serve_all(Cluster& cluster, const std::vector<std::string>& frames) {
    const node::Route client{Blob::copy_of("client")};
    for (const std::string& frame : frames)
        cluster.serve(client, frame);
}

std::uint64_t run_native_load(Cluster& cluster, bool is_put, std::uint64_t in_flight) {
    const auto frames = frames_of(is_put, warm_up + 1, warm_up + operations, in_flight);
    cluster.leader().reply_bytes = 0;
    measured_part([&] { serve_all(cluster, frames); });
    const std::uint64_t revision = cluster.leader().node->machine().revision().value;
    KV_CHECK(is_put ? revision == 1 + warm_up + operations
                    : cluster.leader().reply_bytes > value_bytes * operations,
             "not all operations were served");
    return operations;
}

}  // namespace

[[gnu::noinline]] void measured_part(const std::function<void()>& work) {
    const std::uint64_t before = allocations;
    work();
    measured_allocations += allocations - before;
}

std::vector<std::string> frames_of(bool is_put, std::uint64_t first, std::uint64_t last,
                                   std::uint64_t in_flight) {
    const std::string value(value_bytes, 'v');
    std::vector<std::string> frames;
    for (; first <= last; first += in_flight) {
        std::string& frame = frames.emplace_back();
        for (std::uint64_t id = first; id < first + in_flight; ++id) {
            const std::string key = key_of(id);
            wire::Request request{.id = id, .body = wire::RangeRequest{.query = {.key = key}}};
            if (is_put)
                request.body =
                    machine::Command{ClientId{99}, Sequence{id}, Sequence{first}, machine::Put{key, value}};
            wire::append_request(frame, request);
        }
    }
    return frames;
}

}  // namespace kvbus::cost

extern "C" {
void* __libc_malloc(std::size_t size);  // NOLINT: glibc's name
void* malloc(std::size_t size) noexcept {
    ++kvbus::cost::allocations;
    return __libc_malloc(size);
}
}

int main(int argc, char** argv) {
    using namespace kvbus::cost;
    KV_CHECK(argc == 3, "usage: cost_workload put|get IN_FLIGHT, or cost_workload etcd put|get|txn|event");
    kvbus::set_log_level(kvbus::LogLevel::error);
    const std::string_view kind = argv[1];
    Cluster cluster;
    serve_all(cluster, frames_of(true, 1, warm_up, 256));
    const std::uint64_t served = kind == "etcd"
                                     ? run_etcd_load(cluster, argv[2])
                                     : run_native_load(cluster, kind == "put", std::stoul(argv[2]));
    std::printf("%lu %lu\n", served, measured_allocations);
}
