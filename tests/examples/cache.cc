// Reads settings from a local cache, which follows their changes.
#include <kvbus/cache.h>

#include "examples/example.h"

int main(int argc, char** argv) {
    kvbus::Client client(options_from(argc, argv));
    if (const auto put = client.put("config/colour", "red"); !put.ok()) return fail(put.error());

    auto config = kvbus::Cache::open(client, "config/");
    if (!config.ok()) return fail(config.error());
    if (const auto colour = config->get("config/colour")) std::cout << colour->value << "\n";

    const auto put = client.put("config/colour", "green");
    if (!put.ok()) return fail(put.error());
    const auto seen = config->wait_for(put->revision, std::chrono::seconds{30});
    if (!seen.ok()) return fail(seen.error());
    for (const kvbus::KeyValue& kv : config->list().kvs)
        std::cout << kv.value << "\n";
}
