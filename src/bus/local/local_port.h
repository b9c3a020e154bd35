// The port for clients in this process, whose frames pass through memory.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/frame_pipe.h"
#include "bus/handler.h"

namespace kvbus::bus {

struct LoopStats;

// Any thread. It may outlive its port.
class LocalListener {
  public:
    // The node takes `key` for the caller's Route::key() without any proof. Null once the port has closed.
    // `address` appears in the list of clients. `reader` is woken for replies.
    [[nodiscard]] std::shared_ptr<FramePipe> connect(
        std::string_view key, std::string address = std::string(node::in_process_address),
        std::shared_ptr<Wake> reader = std::make_shared<Wake>());

  private:
    friend class LocalPort;
    struct Caller {
        std::string key;
        std::string address;
        std::shared_ptr<FramePipe> pipe;
    };

    std::shared_ptr<Wake> wake_ = std::make_shared<Wake>();
    std::mutex mutex_;
    std::vector<Caller> waiting_;
    bool is_closed_ = false;
};

// Loop thread.
class LocalPort final : public node::Replies {
  public:
    // Counts into `stats`.
    LocalPort(LoopStats& stats, std::uint64_t queue_bytes_max)
        : stats_(stats), queue_bytes_max_(queue_bytes_max) {}
    ~LocalPort() override { shut_down(); }

    [[nodiscard]] const std::shared_ptr<LocalListener>& listener() const { return listener_; }

    void limit_queue(std::uint64_t bytes) { queue_bytes_max_ = bytes; }

    void poll_for(PollSet& polled) const { polled.add(listener_->wake_->fd()); }
    [[nodiscard]] Instant deadline() const;
    void turn(Instant now, const PollSet& polled, Handler& handler);
    void flush();                     // Wakes the clients that have replies.
    void publish(Revision revision);  // See FramePipe::publish().
    void shut_down();

    void send(const node::Route& route, std::string body) override;
    [[nodiscard]] bool has_room(const node::Route& route, std::size_t bytes) const override;
    [[nodiscard]] bool pile_up() const override;
    [[nodiscard]] bool is_open(const node::Route& route) const override {
        return clients_.contains(route.connection);
    }
    [[nodiscard]] bool take_loss(const node::Route& route) override;
    [[nodiscard]] std::uint64_t buffered_bytes() const override;
    [[nodiscard]] std::vector<node::OpenConnection> connections() const override;
    [[nodiscard]] std::string address_of(std::uint32_t connection) const override;
    [[nodiscard]] bool close(std::uint32_t connection) override;

  private:
    struct Client {
        std::shared_ptr<FramePipe> pipe;
        node::Route route;
        std::string address;
        Instant began;
        std::uint64_t bytes_in = 0;
        bool has_lost_reply = false;
    };

    void accept(Instant now);

    LoopStats& stats_;
    std::uint64_t queue_bytes_max_;  // Bounds the unread replies.
    std::shared_ptr<LocalListener> listener_ = std::make_shared<LocalListener>();
    std::map<std::uint32_t, Client> clients_;  // Indexed by Route::connection.
};

}  // namespace kvbus::bus
