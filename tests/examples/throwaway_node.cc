// A test that needs no running cluster. kvd must be in PATH, or be named by KVBUS_KVD.
#include <kvbus/testing.h>

#include "examples/example.h"

int main() {
    auto node = kvbus::TestNode::start();
    if (!node.ok()) return fail(node.error());
    kvbus::Client client({.endpoints = {node->endpoint()}});

    if (const auto put = client.put("key", "survives a crash"); !put.ok()) return fail(put.error());
    if (const auto restarted = node->restart(); !restarted.ok()) return fail(restarted.error());
    const auto got = client.get("key");
    if (!got.ok()) return fail(got.error());
    std::cout << got->kvs.at(0).value << "\n";
}
