// Named clusters, in the file contexts.json beside the default key file.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "base/descriptor.h"

namespace kvbus::kvctl {

// Each field stands for the global flag of its name; empty: it is not given.
struct Context {
    std::string endpoints;
    std::string keys;
    std::string user;
    std::string cacert{};
    std::string cert{};
    std::string key{};
    bool skips_verification = false;  // --insecure-skip-tls-verify

    [[nodiscard]] bool has_tls() const { return skips_verification || !(cacert + cert + key).empty(); }

    friend bool operator==(const Context&, const Context&) = default;
};

struct Contexts {
    std::string current;  // empty: none
    std::map<std::string, Context> named;

    // Errors: invalid_argument, which lists the known names.
    [[nodiscard]] Result<Context> find(const std::string& name) const;
    friend bool operator==(const Contexts&, const Contexts&) = default;
};

// Pure. Errors: invalid_argument.
[[nodiscard]] Result<Contexts> parse_contexts(std::string_view bytes);
[[nodiscard]] std::string text_of(const Contexts& contexts);

// A missing file means no contexts. Errors name the file.
[[nodiscard]] Result<Contexts> read_contexts();
// Other processes wait to change the file while the result lives.
[[nodiscard]] Descriptor lock_contexts();
[[nodiscard]] Result<void> write_contexts(const Contexts& contexts);

}  // namespace kvbus::kvctl
