// The hint for a user who has named a folder and forgotten --prefix. Any thread.
#pragma once

#include <string>

#include <kvbus/client.h>

namespace kvbus::kvctl {

// Call it when a command has found nothing for `key`. Warns if `key` is a folder that has keys.
void warn_if_folder(Client& client, const std::string& key);

}  // namespace kvbus::kvctl
