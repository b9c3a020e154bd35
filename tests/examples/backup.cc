// Saves a backup of the cluster while it goes on serving.
#include <filesystem>

#include <unistd.h>

#include <kvbus/backup.h>

#include "examples/example.h"

int main(int argc, char** argv) {
    kvbus::Client client(options_from(argc, argv));
    const std::string path =
        std::filesystem::temp_directory_path() / ("example-" + std::to_string(getpid()) + ".kvb");

    auto backup = kvbus::save_backup(client, path);
    if (!backup.ok()) return fail(backup.error());
    std::cout << backup->keys << " keys at revision " << backup->revision.value << "\n";

    std::filesystem::remove(path);
}
