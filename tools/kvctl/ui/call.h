// One call of the page's API: its arguments, and what all calls share. Keys and values travel in base64, and
// lease ids in hexadecimal. Each call has a thread of its own.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "kvctl/command.h"
#include "kvctl/json_object.h"
#include "kvctl/key_range.h"
#include "kvctl/values/decoder.h"

namespace kvbus::kvctl {

struct UiCall {
    const Globals& globals;  // A call must not use globals.session.
    Client& client;
    bool is_read_only;
    const values::Decoder& decoder;
    std::map<std::string, std::string, std::less<>> texts{};      // decoded
    std::map<std::string, std::uint64_t, std::less<>> numbers{};  // and booleans

    // A missing argument is empty, or 0.
    [[nodiscard]] std::string bytes(std::string_view name) const {
        const auto found = texts.find(name);
        return found == texts.end() ? "" : found->second;
    }
    [[nodiscard]] std::uint64_t number(std::string_view name) const {
        const auto found = numbers.find(name);
        return found == numbers.end() ? 0 : found->second;
    }
    [[nodiscard]] Revision revision(std::string_view name = "revision") const {
        return Revision{number(name)};
    }
};

// Fields that are 0 or empty are left out.
using UiReply = Result<JsonObject>;

// key_calls.cc
[[nodiscard]] UiReply ui_state(const UiCall& call);
[[nodiscard]] UiReply ui_list(const UiCall& call);
[[nodiscard]] UiReply ui_sizes(const UiCall& call);
[[nodiscard]] UiReply ui_search(const UiCall& call);
[[nodiscard]] UiReply ui_get(const UiCall& call);
[[nodiscard]] UiReply ui_save(const UiCall& call);
[[nodiscard]] UiReply ui_delete(const UiCall& call);
[[nodiscard]] bool contains_ignoring_case(std::string_view key, std::string_view text);

// folder_calls.cc
[[nodiscard]] UiReply ui_export(const UiCall& call);
[[nodiscard]] UiReply ui_plan_deletion(const UiCall& call);
[[nodiscard]] UiReply ui_delete_folder(const UiCall& call);

// value_calls.cc
[[nodiscard]] UiReply ui_decode(const UiCall& call);
[[nodiscard]] UiReply ui_diff(const UiCall& call);

// history_calls.cc
[[nodiscard]] UiReply ui_time(const UiCall& call);
[[nodiscard]] UiReply ui_history(const UiCall& call);
// Returns the readable parts of a folder. Without any, it returns the whole, so that the node's error shows.
[[nodiscard]] Result<std::vector<KeyRange>> parts_of(const UiCall& call);

// kubernetes_calls.cc
[[nodiscard]] UiReply ui_changes(const UiCall& call);
[[nodiscard]] UiReply ui_search_bounds(const UiCall& call);
[[nodiscard]] UiReply ui_reach(const UiCall& call);

// revert_calls.cc
[[nodiscard]] UiReply ui_plan(const UiCall& call);
[[nodiscard]] UiReply ui_revert(const UiCall& call);

// cluster_calls.cc
[[nodiscard]] UiReply ui_leases(const UiCall& call);
[[nodiscard]] UiReply ui_locks(const UiCall& call);
[[nodiscard]] UiReply ui_members(const UiCall& call);
[[nodiscard]] UiReply ui_load(const UiCall& call);

}  // namespace kvbus::kvctl
