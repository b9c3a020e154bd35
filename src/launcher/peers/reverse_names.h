// The names of a numeric address. It waits for the name service. Any thread.
#pragma once

#include <functional>
#include <string>

namespace kvbus::launcher {

// libc reports only one line of the hosts file, or one PTR record. This tries all of both, as etcd does.
[[nodiscard]] bool has_reverse_name(const std::string& address,
                                    const std::function<bool(const std::string&)>& fits);

}  // namespace kvbus::launcher
