// A whole response to a GET. Plain data.
#pragma once

#include <string>

#include "etcd/http/http.h"

namespace kvbus::etcd {

struct Page {
    int status = 200;
    Content content = Content::text;
    std::string body;
};

}  // namespace kvbus::etcd
