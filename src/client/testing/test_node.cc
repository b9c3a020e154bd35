#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <thread>
#include <utility>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <kvbus/client.h>
#include <kvbus/testing.h>

#include "base/clock.h"
#include "base/random.h"
#include "client/testing/node_process.h"

namespace kvbus {
namespace {

constexpr int port_attempts = 5;

// Another process may take the port before the node binds it.
std::string free_endpoint() {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind(fd, any, size) == 0) getsockname(fd, any, &size);
    close(fd);
    return "tcp://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
}

}  // namespace

struct TestNode::State {
    TestNodeOptions options;
    std::string directory;
    std::string name = "test-" + std::to_string(random_seed());
    std::string endpoint{};
    std::string peer_endpoint{};
    std::optional<client::NodeProcess> process{};

    ~State() {
        process.reset();
        std::error_code ignored;
        std::filesystem::remove_all(directory, ignored);
    }

    [[nodiscard]] std::string log() const {
        std::ostringstream text;
        text << std::ifstream(directory + "/log").rdbuf();
        return text.str();
    }

    [[nodiscard]] Error why_it_ended() const {
        std::string text = log();
        if (text.empty())
            return {Code::io, "cannot run " + options.program +
                                  "; install kvbus's server, or name its kvd in KVBUS_KVD"};
        text.pop_back();
        text.erase(0, text.rfind('\n') + 1);
        return {text.find("another process uses") != text.npos ? Code::in_use : Code::io,
                "the test node has ended: " + text};
    }

    // The name distinguishes this node from another one that has taken its port.
    Result<void> run() {
        std::vector<std::string> words{options.program, "--name=" + name, "--data-dir=" + directory + "/data",
                                       "--listen-client=" + endpoint, "--listen-peer=" + peer_endpoint};
        words.insert(words.end(), options.flags.begin(), options.flags.end());
        process.emplace(std::move(words), directory + "/log");
        for (const Instant deadline = monotonic_now() + options.timeout; monotonic_now() < deadline;) {
            if (process->has_ended()) return why_it_ended();
            Client client({.endpoints = {endpoint}, .timeout = std::chrono::seconds{1}});
            const Result<EndpointStatus> status = client.status(endpoint);
            if (status && status->name == name && status->header.leader &&
                client.get("-", {.count_only = true}))
                return {};
            std::this_thread::sleep_for(std::chrono::milliseconds{10});
        }
        return Error{Code::timeout, "the test node did not serve within TestNodeOptions::timeout"};
    }
};

TestNode::TestNode(std::unique_ptr<State> state) : state_(std::move(state)) {}
TestNode::TestNode(TestNode&&) noexcept = default;
TestNode& TestNode::operator=(TestNode&&) noexcept = default;
TestNode::~TestNode() = default;

Result<TestNode> TestNode::start(TestNodeOptions options) {
    const auto variable = [](const char* name, const char* otherwise) -> std::string {
        const char* value = std::getenv(name);
        return value != nullptr && *value != '\0' ? value : otherwise;
    };
    if (options.program.empty()) options.program = variable("KVBUS_KVD", "kvd");
    for (int attempt = 1;; ++attempt) {
        std::string directory = variable("TMPDIR", "/tmp") + "/kvbus-test-node.XXXXXX";
        if (mkdtemp(directory.data()) == nullptr)
            return Error{Code::io,
                         "cannot create " + directory + ": " + std::strerror(errno) + "; set TMPDIR"};
        std::unique_ptr<State> state(new State{options, directory});
        state->endpoint = free_endpoint();
        do {
            state->peer_endpoint = free_endpoint();
        } while (state->peer_endpoint == state->endpoint && !state->endpoint.ends_with(":0"));
        const Result<void> running = state->run();
        if (running) return TestNode(std::move(state));
        if (running.error().code != Code::in_use || attempt == port_attempts) return running.error();
    }
}

const std::string& TestNode::endpoint() const {
    return state_->endpoint;
}

std::string TestNode::log() const {
    return state_->log();
}

void TestNode::kill() {
    state_->process.reset();
}

Result<void> TestNode::restart() {
    return state_->run();
}

}  // namespace kvbus
