// The file that kvbus-etcd keeps at member/snap/db while it runs, since scripts look for one there. Pure.
//
// The placeholder is a valid bbolt file, which `etcdutl defrag` accepts. Its records are malformed on
// purpose, so that neither etcd nor kvbus takes a copy of it for an empty store.
#pragma once

#include <string>
#include <string_view>

namespace kvbus::bolt {

constexpr std::string_view placeholder_explanation =
    "the file member/snap/db of kvbus-etcd is a placeholder without data unless the member has stopped "
    "cleanly or has no leader. Start the member, which needs no quorum, stop it, and copy the file again";

[[nodiscard]] std::string placeholder_file();
[[nodiscard]] bool is_placeholder(std::string_view file);

}  // namespace kvbus::bolt
