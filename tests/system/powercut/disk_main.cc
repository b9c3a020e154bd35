// powercut_disk DIR: the emulated disk of disk.h, for tests in Python. It prints the variables for the
// process under test in one line, and then answers each command with a line: "sync", and "cut SEED".
#include <iostream>
#include <string>

#include "system/powercut/disk.h"

int main(int argc, char** argv) {
    if (argc != 2) return 2;
    kvbus::powercut::Disk disk(argv[1], /*is_strict=*/false);
    for (const std::string& variable : disk.environment())
        std::cout << variable << ' ';
    std::cout << '\n';
    for (std::string command; std::cin >> command; std::cout << "done\n") {
        std::uint64_t seed = 0;
        if (command == "cut" && std::cin >> seed) {
            kvbus::Random random{seed};
            disk.cut(random);
        } else {
            disk.remember_all();
        }
    }
}
