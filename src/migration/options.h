// The command line of kvbus-migrate.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <kvbus/client.h>

#include "base/time.h"
#include "config/etcd_urls.h"
#include "grpc/transport.h"

namespace kvbus::migration {

enum class Mode : std::uint8_t { follow, dry_run, cutover, open_without_etcd };

struct Options {
    std::string text_to_print{};  // --help and --version set only this field.
    Mode mode = Mode::follow;
    std::vector<EtcdUrl> from{};
    grpc::TlsContext tls{};
    std::string user{};
    std::string password{};
    ClientOptions to{};
    std::string stop_command{};
    Duration timeout{};
    std::set<std::string> assumed_stopped{};  // Names or hexadecimal ids of etcd's members.
    std::vector<EtcdUrl> skipped_urls{};
    bool allows_fewer_voters = false;
};

// Also reads the files that the flags name. Errors: invalid_argument.
[[nodiscard]] Result<Options> parse_options(const std::vector<std::string>& words);

}  // namespace kvbus::migration
