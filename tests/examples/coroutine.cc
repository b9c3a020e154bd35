// Counts a visit in a coroutine, and then reads the count through a future.
#include <kvbus/async.h>

#include "examples/example.h"

kvbus::Task<kvbus::Result<std::int64_t>> visit(kvbus::AsyncClient& async) {
    auto first = async.increment("visits");  // both calls are in flight together
    auto second = async.put("last-visitor", "me");
    const auto visits = co_await first;
    if (const auto put = co_await second; !put.ok()) co_return put.error();
    if (!visits.ok()) co_return visits.error();
    co_return visits->value;
}

int main(int argc, char** argv) {
    kvbus::Client client(options_from(argc, argv));
    kvbus::AsyncClient async(client);

    const auto visits = visit(async).run();
    if (!visits.ok()) return fail(visits.error());
    const auto last = async.get("last-visitor").get();
    if (!last.ok()) return fail(last.error());
    std::cout << "visit " << *visits << " by " << last->kvs.at(0).value << "\n";
}
