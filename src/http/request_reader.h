// Parses one HTTP/1 request with Boost.Beast. It accepts what hand-written health checks send: HTTP/1.0, no
// Host header, and lines that end with LF alone. Pure.
//
// Invariant: except for the body that it keeps, it holds at most ServerOptions::head_bytes_max of a request.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "http/server.h"

namespace kvbus::http {

class RequestReader {
  public:
    using Outcome = std::variant<Request, Response>;  // A response refuses the request.

    explicit RequestReader(const ServerOptions& options);
    ~RequestReader();

    [[nodiscard]] std::size_t free_bytes() const;  // The most that take() accepts.
    // Returns nothing while the request is incomplete. There is no further call after an outcome.
    [[nodiscard]] std::optional<Outcome> take(std::string_view bytes);

  private:
    struct Parser;

    // These return false if the input is not valid.
    [[nodiscard]] bool parse_head();
    [[nodiscard]] bool parse_body();

    const ServerOptions& options_;
    std::unique_ptr<Parser> parser_;
    std::string input_;  // not parsed yet
    Request request_;
    std::size_t body_bytes_ = 0;  // including those that were not kept
};

}  // namespace kvbus::http
