#include "client/key_files.h"

#include <fstream>
#include <thread>

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

namespace kvbus::client {
namespace {

TEST(KeyFiles, ANamedPipeGivesTheLastKeyThatWasWrittenToIt) {
    const std::string path = testing::TempDir() + "kvbus-key-" + std::to_string(getpid());
    ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
    const wire::KeyFile first = make_cluster_keys({"n1"}, {}).root;
    const wire::KeyFile second = make_key_file("second", first);
    const std::jthread writer([&] { std::ofstream(path) << wire::text_of(first); });
    EXPECT_EQ(*read_key_file(path), first);
    EXPECT_EQ(*read_key_file(path), first) << "without a writer";

    std::fstream next_writer(path);
    const std::ifstream keeps_the_bytes(path);
    next_writer << wire::text_of(second);
    next_writer.close();
    EXPECT_EQ(*read_key_file(path), second);
    unlink(path.c_str());
}

}  // namespace
}  // namespace kvbus::client
