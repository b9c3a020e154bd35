// Threads that call a cluster without a pause.
//
// Their clients differ, so that every way through a cluster is under load: one that follows the leader; one
// that gives up after 150 ms and so leaves many writes unknown; and one for each node that stays there, so
// that followers forward its writes and ask the leader for its reads. The threads share these clients, so
// that each session has several writes in flight.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <kvbus/client.h>

namespace kvbus::harness {

struct NamedClient {
    NamedClient(std::string called, ClientOptions options)
        : name(std::move(called)), client(std::move(options)) {}

    std::string name;
    Client client;
};

class ClientThreads {
  public:
    explicit ClientThreads(const std::vector<std::string>& endpoints) {
        constexpr std::chrono::milliseconds steady{5000}, hasty{150};
        clients_.emplace_back("follows", ClientOptions{.endpoints = endpoints, .timeout = steady});
        clients_.emplace_back("hasty", ClientOptions{.endpoints = endpoints, .timeout = hasty});
        for (const std::string& endpoint : endpoints)
            clients_.emplace_back(
                "stays-" + std::to_string(clients_.size() - 1),
                ClientOptions{.endpoints = {endpoint}, .timeout = steady, .stay_on_endpoints = true});
    }

    [[nodiscard]] NamedClient& client_of(std::uint32_t thread) { return clients_[thread % clients_.size()]; }

    // Repeats `call` on a new thread, which pauses briefly whenever that returns false.
    void repeat(std::function<bool()> call) {
        threads_.emplace_back([this, call = std::move(call)](const std::stop_token& stop) {
            while (!stop.stop_requested()) {
                if (call()) continue;
                std::unique_lock lock(mutex_);
                stopped_.wait_for(lock, stop, std::chrono::milliseconds{10}, [] { return false; });
            }
        });
    }

    // Returns when the last call has returned.
    void stop() {
        for (std::jthread& thread : threads_)
            thread.request_stop();
        threads_.clear();
    }

  private:
    std::deque<NamedClient> clients_;
    std::mutex mutex_;
    std::condition_variable_any stopped_;
    std::vector<std::jthread> threads_;
};

}  // namespace kvbus::harness
