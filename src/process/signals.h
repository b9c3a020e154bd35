// Delivers signals through a signalfd. Create it before any thread starts, so that all threads block them.
#pragma once

#include <csignal>
#include <initializer_list>

#include <sys/signalfd.h>
#include <unistd.h>

#include "base/descriptor.h"

namespace kvbus {

// The kvbus-etcd of release 0.19 starts its children with SIGTERM ignored, and stops them by SIGINT in the
// right order, because systemd sends SIGTERM to all processes of a unit at once.
[[nodiscard]] inline bool is_ignored_sigterm(int number) {
    struct sigaction action {};
    return number == SIGTERM && sigaction(number, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

class Signals {
  public:
    Signals(std::initializer_list<int> numbers) {
        sigset_t handled;
        sigemptyset(&handled);
        for (const int number : numbers)
            if (!is_ignored_sigterm(number)) sigaddset(&handled, number);
        sigprocmask(SIG_BLOCK, &handled, nullptr);
        pending_ = Descriptor(signalfd(-1, &handled, SFD_NONBLOCK | SFD_CLOEXEC));
    }

    [[nodiscard]] int fd() const { return pending_.fd(); }
    [[nodiscard]] bool take() const {  // Returns whether a signal was pending.
        signalfd_siginfo signal{};
        return read(fd(), &signal, sizeof signal) > 0;
    }

  private:
    Descriptor pending_;
};

// While this thread blocks on other machines and has nothing to save, SIGTERM and SIGINT end the process with
// status 0. It takes a handler, since PID 1 gets no signal without one. Both are blocked before and after.
class ExitOnSignal {
  public:
    ExitOnSignal() {
        sigemptyset(&ending_);
        for (const int number : {SIGTERM, SIGINT}) {
            if (is_ignored_sigterm(number)) continue;
            sigaddset(&ending_, number);
            std::signal(number, [](int) { _exit(0); });
        }
        pthread_sigmask(SIG_UNBLOCK, &ending_, nullptr);
    }
    ~ExitOnSignal() { pthread_sigmask(SIG_BLOCK, &ending_, nullptr); }
    ExitOnSignal(const ExitOnSignal&) = delete;
    ExitOnSignal& operator=(const ExitOnSignal&) = delete;

  private:
    sigset_t ending_{};
};

}  // namespace kvbus
