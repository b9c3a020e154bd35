// Keeps connections from using up the file descriptors that the log needs.
//
// libzmq accepts until no descriptor is left, then spins, and has no option to pause. accept_limiter.cc
// therefore overrides accept4(), and blocks the port near the limit. Clients get in once others have left.
#pragma once

#include <memory>

namespace kvbus::bus {

class AcceptLimiter {
  public:
    // `kept` descriptors stay free for other uses. The disconnects of clients are paced (hang_ups.h).
    AcceptLimiter(int listener, int kept, bool is_for_clients);
    ~AcceptLimiter();
    AcceptLimiter(const AcceptLimiter&) = delete;
    AcceptLimiter& operator=(const AcceptLimiter&) = delete;

    // Call it periodically. Unblocks the port once descriptors are free, and logs both changes.
    void look_after();

    // False leaves new connections to another listener on the same port. Existing ones go on.
    void set_accepting(bool accepts);

    struct State;

  private:
    std::shared_ptr<State> state_;
    bool has_warned_ = false;
};

}  // namespace kvbus::bus
