// kvlab: the sandbox. Serves one page on this machine, which shows the simulator or a live cluster.
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <sstream>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include "base/own_program.h"
#include "base/version.h"
#include "http/same_origin.h"
#include "http/server.h"
#include "kvlab/lab.h"

namespace kvbus::lab {
namespace {

constexpr int exit_failure = 1;
constexpr int exit_usage = 128;  // as kvctl and kvsim

struct Flags {
    std::string listen = "127.0.0.1:4379";
    std::string replay_file;
    LabOptions lab;
};

[[noreturn]] void give_up(int status, const std::string& why) {
    std::cerr << "kvlab: " << why << "\n";
    std::_Exit(status);
}

std::vector<std::string> endpoints_in(std::string list) {
    const char* usual = std::getenv("KVCTL_ENDPOINTS");
    if (list.empty()) list = usual != nullptr && *usual != '\0' ? usual : "127.0.0.1:4370";
    std::vector<std::string> endpoints;
    std::istringstream words(list);
    for (std::string word; std::getline(words, word, ',');) {
        endpoints.push_back(word.find("://") == std::string::npos ? "tcp://" + word : word);
        if (!wire::tcp_url_of(endpoints.back()))
            give_up(exit_usage, "--live: '" + word + "' is not HOST:PORT");
    }
    return endpoints;
}

Flags parse_flags(int argc, char** argv) {
    Flags flags;
    std::string endpoints;
    CLI::App app{"Watch Raft at work, and break it: serves one page on this machine.", "kvlab"};
    app.set_version_flag("--version", "kvlab " KVBUS_VERSION);
    app.add_option("--listen", flags.listen, "A loopback address; port 0 takes a free one")
        ->type_name("IP:PORT")
        ->capture_default_str();
    auto* lesson = app.add_option("--lesson", flags.lab.lesson, "Begin with this lesson; 0 is free play")
                       ->type_name("N")
                       ->check(CLI::Range(0, 8));
    auto* replay =
        app.add_option("--replay", flags.replay_file, "Begin with this story, or a plan that kvsim printed")
            ->type_name("FILE")
            ->check(CLI::ExistingFile)
            ->excludes(lesson);
    app.add_option("--mutant", flags.lab.mutant, "Play that with this bug")->type_name("NAME")->needs(replay);
    const auto* live =
        app.add_option("--live", endpoints, "Show a running cluster: that of $KVCTL_ENDPOINTS, or of kvd dev")
            ->type_name("[HOST:PORT,...]")
            ->expected(0, 1)
            ->excludes(lesson, replay);
    try {
        app.parse(argc, argv);
    } catch (const CLI::Success& request) {
        std::exit(app.exit(request));
    } catch (const CLI::ParseError& error) {
        give_up(exit_usage, std::string{error.what()} + "; see kvlab --help");
    }
    if (live->count() > 0) flags.lab.live = endpoints_in(endpoints);
    return flags;
}

wire::TcpUrl address_in(const std::string& listen) {
    const bool takes_any_port = listen.ends_with(":0");
    auto address = wire::tcp_url_of("tcp://" + listen + (takes_any_port ? "1" : ""));
    if (!address || !http::is_loopback_address(*address))
        give_up(exit_usage,
                "--listen: '" + listen +
                    "' is no loopback address like 127.0.0.1:4379; reach kvlab from elsewhere with ssh -L");
    if (takes_any_port) address->port = 0;
    if (address->host == "localhost") address->host = "127.0.0.1";
    return *address;
}

std::filesystem::path find_simulator() {
    auto simulator = own_program().replace_filename("kvsim");
    if (access(simulator.c_str(), X_OK) != 0)
        give_up(exit_failure, simulator.string() + " is missing; kvlab needs the simulator beside it");
    return simulator;
}

std::string text_of_file(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    if (!file) give_up(exit_failure, "cannot read " + path);
    std::string text((4 << 20) + 1, '\0');  // One byte above kvsim's limit makes kvsim report the excess.
    file.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(file.gcount()));
    return text;
}

[[noreturn]] void serve(Flags flags) {
    sigset_t endings;
    sigemptyset(&endings);
    sigaddset(&endings, SIGINT);
    sigaddset(&endings, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &endings, nullptr);

    const wire::TcpUrl address = address_in(flags.listen);
    flags.lab.simulator = find_simulator();
    if (!flags.replay_file.empty()) flags.lab.replay = text_of_file(flags.replay_file);
    Lab lab(flags.lab);
    if (flags.lab.replay) {
        if (const auto run = lab.replay(); !run.ok())
            give_up(exit_failure, flags.replay_file + ": " + run.error().message);
    }
    auto listener = http::Listener::open(address, "--listen");
    if (!listener.ok())
        give_up(exit_failure, listener.error().message + "; --listen 127.0.0.1:0 takes a free port");
    const http::Server server(std::move(*listener),
                              {.answer = [&lab](const Request& request) { return lab.answer(request); },
                               .transfer_time_max = std::chrono::minutes{2},
                               .body_bytes_max = body_bytes_max,
                               .headers = http::same_origin_headers});
    std::cout << fmt::format("The sandbox is at http://{}:{}/\nCtrl-C ends it.",
                             address.ipv6 ? "[" + address.host + "]" : address.host, server.port())
              << std::endl;

    int ending = 0;
    sigwait(&endings, &ending);
    std::_Exit(0);  // Running simulators are killed when this process exits.
}

}  // namespace
}  // namespace kvbus::lab

int main(int argc, char** argv) {
    kvbus::lab::serve(kvbus::lab::parse_flags(argc, argv));
}
