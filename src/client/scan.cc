// A range in parts.
#include <string>

#include <kvbus/client.h>

#include "client/paging/pager.h"

namespace kvbus {

Result<Header> Client::scan(std::string_view key, const GetOptions& options,
                            const std::function<bool(std::vector<KeyValue>&)>& visit) {
    if (options.sort_order != SortOrder::none)
        return Error{Code::invalid_argument,
                     "sort_order: must be none, a scan goes by the order of the keys"};
    if (options.count_only)
        return Error{Code::invalid_argument, "count_only: not in a scan; get() counts without reading"};

    client::Pager pager(std::string(key), options);
    for (;;) {
        Result<std::vector<KeyValue>> part = pager.next(*this);
        if (!part) return part.error();
        if (part->empty() || !visit(*part)) return pager.summary().header;
    }
}

}  // namespace kvbus
