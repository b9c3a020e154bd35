// How kvd ends. deploy/systemd/ relies on these: a restart does not cure 3, 4 and 128.
#pragma once

#include <kvbus/error.h>

namespace kvbus::kvd {

constexpr int exit_ok = 0;
constexpr int exit_error = 1;  // a port in use, a failed disk, no space: a restart may help
constexpr int exit_configuration =
    3;  // a setting is wrong, or the data directory belongs to another node or cluster
constexpr int exit_damaged = 4;      // the stored log fails verification
constexpr int exit_arguments = 128;  // unknown or malformed flags
constexpr int exit_removed = 4;      // only with --socket-dir: the node was removed from its cluster

[[nodiscard]] constexpr int exit_status_of(Code code) {
    switch (code) {
        case Code::invalid_argument:
        case Code::wrong_cluster:
        case Code::member_not_found:  // it was removed while it joined
            return exit_configuration;
        case Code::damaged:
            return exit_damaged;
        default:
            return exit_error;
    }
}

}  // namespace kvbus::kvd
