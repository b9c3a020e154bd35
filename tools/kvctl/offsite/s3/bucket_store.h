// A folder in a bucket of S3, or of a compatible server.
#pragma once

#include "kvctl/offsite/store/store.h"

namespace kvbus::kvctl::offsite {

// `url` is described in settings.h. It sends nothing yet. Errors: invalid_argument.
[[nodiscard]] Result<std::unique_ptr<Store>> bucket_store(const std::string& url, IsCancelled is_cancelled);

}  // namespace kvbus::kvctl::offsite
