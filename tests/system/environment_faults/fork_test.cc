// A service that forks after it has made its client.
#include <chrono>
#include <optional>

#include <gmock/gmock.h>
#include <sys/wait.h>
#include <unistd.h>

#include <kvbus/lock.h>

#include "system/system_test.h"

namespace kvbus {
namespace {

class ForkTest : public SystemTest {};

TEST_F(ForkTest, TheChildIsToldAndTheParentKeepsItsLock) {
    constexpr std::chrono::seconds long_enough{30};
    harness::Cluster cluster(dir_, {.nodes = 1});
    cluster.start_all();
    const ClientOptions options{.endpoints = cluster.endpoints(), .timeout = long_enough};
    std::optional<Client> client(options);
    std::optional lock(Lock::acquire(*client, "job"));
    ASSERT_TRUE(lock->ok());
    std::optional<Watcher> watcher(std::in_place, *client, "k");

    const pid_t child = fork();
    ASSERT_GE(child, 0);
    if (child == 0) {
        alarm(long_enough.count());
        const auto names_the_fork = testing::HasSubstr("before fork()");
        EXPECT_THAT(client->put("k", "v").error().message, names_the_fork);
        EXPECT_THAT(watcher->next(long_enough).error().message, names_the_fork);
        EXPECT_THAT(Lock::acquire(*client, "other").error().message, names_the_fork);
        EXPECT_TRUE(lock->value().lost());
        watcher.reset();
        lock.reset();
        client.reset();
#if !defined(__SANITIZE_THREAD__) && !defined(__SANITIZE_ADDRESS__)  // they support no threads after a fork
        EXPECT_TRUE(Client(options).put("k", "v").ok());
#endif
        _exit(HasFailure() ? 1 : 0);
    }
    int status = -1;
    waitpid(child, &status, 0);
    EXPECT_EQ(status, 0);
    EXPECT_TRUE(lock->value().unlock().ok());
}

}  // namespace
}  // namespace kvbus
