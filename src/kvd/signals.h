// Signals as something to poll. Made before any thread starts, so that all of them leave the signals to it.
#pragma once

#include <csignal>
#include <initializer_list>

#include <sys/signalfd.h>
#include <unistd.h>

namespace kvbus::kvd {

class Signals {
  public:
    Signals(std::initializer_list<int> numbers) {
        sigset_t handled;
        sigemptyset(&handled);
        for (const int number : numbers)
            sigaddset(&handled, number);
        sigprocmask(SIG_BLOCK, &handled, nullptr);
        fd_ = signalfd(-1, &handled, SFD_NONBLOCK | SFD_CLOEXEC);
    }
    ~Signals() { close(fd_); }
    Signals(const Signals&) = delete;
    Signals& operator=(const Signals&) = delete;

    [[nodiscard]] int fd() const { return fd_; }
    [[nodiscard]] bool take() const {  // whether one had come
        signalfd_siginfo signal{};
        return read(fd_, &signal, sizeof signal) > 0;
    }

  private:
    int fd_ = -1;
};

}  // namespace kvbus::kvd
