#include "client/paging/page_reads.h"

#include <memory>
#include <utility>

#include "client/client_impl.h"
#include "client/operations.h"

namespace kvbus::client {

void read_page(Client& client, std::string_view key, const GetOptions& options, wire::RangePaging paging,
               Client::OnGet done, const ReadTarget& target) {
    wire::RangeRequest request{.query = query_of(key, options), .serializable = options.serializable};
    if (paging.bytes_max != 0 || paging.hold != 0)
        request.paging = std::make_shared<const wire::RangePaging>(std::move(paging));
    Client::Impl::of(client).submit(std::move(request), std::move(done), {target.url, target.timeout});
}

void read_events(Client& client, const wire::WatchRequest& request, OnWatchAnswer done) {
    Client::Impl::of(client).submit(request, std::move(done));
}

}  // namespace kvbus::client
