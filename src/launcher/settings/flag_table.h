// Each flag of etcd 3.5 and 3.6, and what kvbus-etcd does with it. `--help` prints this table, and a test
// compares deploy/KVBUS-ETCD.md with it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kvbus::launcher {

enum class Type : std::uint8_t { text, boolean, number, duration, size, milliseconds };

enum class Effect : std::uint8_t {
    mapped,
    none,     // The flag is ignored, and logged once.
    refused,  // The flag is an error, unless its value is harmless.
};

struct FlagGroup;

struct Flag {
    std::string_view name;
    Type type = Type::text;
    std::string_view default_text{};  // Empty if there is no default, or if the member's table has it.
    std::vector<std::string_view> harmless_values{};  // beside the empty one
    const FlagGroup* group = nullptr;                 // set by find_flag()
};

// Flags with one explanation.
struct FlagGroup {
    Effect effect;
    bool is_protective;  // The flags affect security or durability, and so are never ignored.
    std::vector<Flag> flags;
    std::string_view note;
    bool is_kvbus_only = false;  // etcd lacks these flags, so their variables begin with KVBUS_
};

[[nodiscard]] std::span<const FlagGroup> flag_groups();
[[nodiscard]] std::vector<std::string_view> flag_names();

// Takes each name with or without "experimental-".
[[nodiscard]] std::optional<Flag> find_flag(std::string_view name);

[[nodiscard]] std::string_view name_of(Effect effect);
[[nodiscard]] std::string flags_help();

}  // namespace kvbus::launcher
