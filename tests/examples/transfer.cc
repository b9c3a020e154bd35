// Moves money between two accounts, whatever other programs do to them at the same time.
#include <kvbus/transaction.h>

#include "examples/example.h"

int main(int argc, char** argv) {
    kvbus::Client client(options_from(argc, argv));
    if (const auto put = client.put("alice", "100"); !put.ok()) return fail(put.error());

    auto moved = kvbus::transact(client, [](kvbus::Transaction& accounts) -> kvbus::Result<void> {
        const int from = std::stoi(accounts.get("alice").value_or("0"));
        const int to = std::stoi(accounts.get("bob").value_or("0"));
        if (from < 30) return kvbus::Error{kvbus::Code::compare_failed, "alice has too little"};
        accounts.put("alice", std::to_string(from - 30));
        accounts.put("bob", std::to_string(to + 30));
        return {};
    });
    if (!moved.ok()) return fail(moved.error());

    const auto bob = client.get("bob");
    if (!bob.ok()) return fail(bob.error());
    std::cout << "bob has " << bob->kvs.at(0).value << "\n";
}
