// Reads one page of a range or of a watch, with the fields of the protocol that Client does not offer.
// Threads and callbacks are as in <kvbus/client.h>.
#pragma once

#include <string_view>

#include <kvbus/client.h>

#include "client/callbacks.h"
#include "client/extensions.h"
#include "wire/client_frames.h"

namespace kvbus::client {

void read_page(Client& client, std::string_view key, const GetOptions& options, wire::RangePaging paging,
               Client::OnGet done, const ReadTarget& target = {});
void read_events(Client& client, const wire::WatchRequest& request, OnWatchAnswer done);

}  // namespace kvbus::client
