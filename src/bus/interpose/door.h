// Keeps some of the process's descriptors for the node itself, whoever connects: without one the log cannot
// go on, and the process ends.
//
// libzmq takes connections until no descriptor is left, and then tries again without a pause. There is no way
// to have it stop for a while, so door.cc takes the place of the system's accept4(), which libzmq calls: near
// the end it hands out nothing more, and shuts the door. Those who knock then wait in the kernel, and are let
// in when others have gone.
#pragma once

#include <memory>

namespace kvbus::bus {

class Door {
  public:
    // `listener` is a listening descriptor, and `kept` are the descriptors that it leaves to others.
    // It paces the hang-ups of clients (hang_ups.h).
    Door(int listener, int kept, bool is_for_clients);
    ~Door();
    Door(const Door&) = delete;
    Door& operator=(const Door&) = delete;

    // Now and then: opens it again when there is room. Says in the log what happens to it.
    void look_after();

    // False leaves new connections to another listener on the same port. Existing ones go on.
    void set_accepting(bool accepts);

    struct State;

  private:
    std::shared_ptr<State> state_;
    bool is_told_ = false;
};

}  // namespace kvbus::bus
