// The value of a setting. A user's text is parsed once, and is kept only to be shown. Pure.
#pragma once

#include <variant>

#include "config/etcd_urls.h"
#include "config/setting_values.h"

namespace kvbus::setting {

template <class T, auto parse>
class Typed {
  public:
    Typed() = default;  // not set
    Typed(const std::string& text) : value_(parse(text)), text_(text) {}
    Typed(const char* text) : Typed(std::string(text)) {}
    Typed(T value, std::string shown) : value_(std::move(value)), text_(std::move(shown)) {}

    [[nodiscard]] const std::string& text() const { return text_; }
    [[nodiscard]] bool empty() const { return text_.empty(); }
    [[nodiscard]] bool is_malformed() const { return value_ && !value_->ok(); }
    [[nodiscard]] const std::string& error() const { return value_->error().message; }
    // T{} if the setting is not set, or malformed.
    [[nodiscard]] T operator*() const { return value_or({}); }
    [[nodiscard]] T value_or(const T& fallback) const { return value_ && *value_ ? **value_ : fallback; }
    // True if the setting is not set.
    [[nodiscard]] bool is_within(T low, T high) const {
        return !is_malformed() && value_or(low) >= low && value_or(low) <= high;
    }

  private:
    std::optional<Result<T>> value_;
    std::string text_;
};

using Switch = Typed<bool, parse_switch>;
using Number = Typed<std::uint64_t, parse_number>;
using Size = Typed<std::uint64_t, parse_bytes>;
using Time = Typed<Duration, parse_duration>;
using List = Typed<std::vector<std::string>, parse_list>;
using Urls = Typed<std::vector<EtcdUrl>, parse_server_urls>;
using Members = Typed<std::vector<Member>, parse_named_urls>;
using TlsVersion = Typed<int, parse_tls_version>;
using Level = Typed<LogLevel, parse_level_name>;
using Format = Typed<LogFormat, parse_format_name>;

// A row of a table of settings names its field of `Flags`, and so its type.
template <class Flags>
using Field = std::variant<std::string Flags::*, Switch Flags::*, Number Flags::*, Size Flags::*,
                           Time Flags::*, List Flags::*, Urls Flags::*, Members Flags::*, TlsVersion Flags::*,
                           Level Flags::*, Format Flags::*>;

}  // namespace kvbus::setting
