// The flags and the decoded output of get, history and diff. One thread.
#pragma once

#include <set>

#include "kvctl/command.h"
#include "kvctl/output.h"
#include "kvctl/values/decoder.h"

namespace kvbus::kvctl::values {

struct ValueFlags {
    bool decodes = false, shows_secrets = false;
    std::string schemas;

    // The other two flags imply --decode.
    [[nodiscard]] bool any() const { return decodes || shows_secrets || !schemas.empty(); }
};
void add_value_flags(CLI::App& app, ValueFlags& flags);
void add_schemas_flag(CLI::App& app, std::string& path);

// Fails if --schemas is given and cannot be read.
[[nodiscard]] Result<Decoder> decoder_for(const std::string& schemas);

// Prints decoded values, and warns once about each reason for which they are not fully decoded.
class ValuePrinter {
  public:
    // Fails if the flags do not fit the output format. `has_json` says whether the command can print decoded
    // JSON.
    [[nodiscard]] static Result<ValuePrinter> make(const ValueFlags& flags, const PrintOptions& print,
                                                   bool has_json = false);

    // Without the flags, only Kubernetes' values are decoded, and only at a terminal, since programs may read
    // a pipe.
    [[nodiscard]] bool may_decode() const {
        return flags_.any() || (is_terminal_ && !print_.chosen && !print_.hex);
    }
    [[nodiscard]] bool should_decode(const KeyValue* record);

    [[nodiscard]] std::string record(const KeyValue& kv);
    // Returns indented lines. A missing side is null. Without the flags, the lines are a summary.
    [[nodiscard]] std::string change(const KeyValue* before, const KeyValue* after);

  private:
    ValuePrinter(ValueFlags flags, const PrintOptions& print, Decoder decoder)
        : flags_(std::move(flags)), print_(print), decoder_(std::move(decoder)) {}

    [[nodiscard]] Decoded decode(const KeyValue& kv);
    void warn_once(const std::string& warning);

    ValueFlags flags_;
    PrintOptions print_;
    Decoder decoder_;
    bool is_terminal_ = terminal_columns() > 0;
    std::set<std::string> warnings_;
};

}  // namespace kvbus::kvctl::values
