// The part that lock and elect share: waiting for the first place in a line, holding it, and leaving it. One
// thread.
#pragma once

#include <optional>
#include <string>

#include "kvctl/command.h"

namespace kvbus::kvctl {

struct PlaceFlags {
    std::string name;
    std::chrono::milliseconds ttl{};
    std::optional<std::chrono::milliseconds> timeout = {};  // none: waits for ever
};
// --ttl, of `standard` if not given, and --timeout.
void add_place_flags(CLI::App& app, PlaceFlags& flags, const char* standard);

struct PlaceMessages {
    std::string lost;
    std::string not_released;  // the reason follows it
};

// Holds the place while the command in `globals.run` runs; without one, until a signal.
[[nodiscard]] Finish hold_first_place(const Globals& globals, const PlaceFlags& flags,
                                      const std::string& value, const PlaceMessages& messages);

}  // namespace kvbus::kvctl
