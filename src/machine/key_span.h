// A range of keys as requests give it: [key, range_end); the key alone when range_end is empty; every key
// from `key` on when it is "\0". A view: the bytes are the caller's.
#pragma once

#include <string>
#include <string_view>

namespace kvbus::machine {

struct KeySpan {
    static constexpr std::string_view open_end{"\0", 1};

    std::string_view key;
    std::string_view range_end;

    [[nodiscard]] bool is_point() const { return range_end.empty(); }
    [[nodiscard]] bool is_open_ended() const { return range_end == open_end; }
    // All keys that begin with `key`, as prefix_end() says it; not those of 0xff bytes only.
    [[nodiscard]] bool is_prefix() const {
        const auto last = key.find_last_not_of('\xff');
        return last != std::string_view::npos && range_end.size() == last + 1 &&
               range_end.substr(0, last) == key.substr(0, last) &&
               static_cast<unsigned char>(range_end[last]) == static_cast<unsigned char>(key[last]) + 1;
    }
    [[nodiscard]] bool contains(std::string_view other) const {
        if (is_point()) return other == key;
        return other >= key && (is_open_ended() || other < range_end);
    }
    [[nodiscard]] bool is_empty() const { return !contains(key); }
    [[nodiscard]] bool overlaps(KeySpan other) const {
        const std::string_view later = key < other.key ? other.key : key;
        return contains(later) && other.contains(later);
    }
    // Neither is a single key.
    [[nodiscard]] bool includes(KeySpan other) const {
        return key <= other.key &&
               (is_open_ended() || (!other.is_open_ended() && other.range_end <= range_end));
    }
};

struct OwnedSpan {
    std::string key;
    std::string range_end;

    [[nodiscard]] static OwnedSpan of(KeySpan span) {
        return {std::string(span.key), std::string(span.range_end)};
    }
    [[nodiscard]] static OwnedSpan of_prefix(std::string_view prefix) {
        std::string end(prefix.substr(0, prefix.find_last_not_of('\xff') + 1));
        if (end.empty())  // no key is beyond all with this prefix
            return {std::string(prefix.empty() ? KeySpan::open_end : prefix), std::string(KeySpan::open_end)};
        ++end.back();
        return {std::string(prefix), end};
    }
    [[nodiscard]] KeySpan view() const { return {key, range_end}; }
};

}  // namespace kvbus::machine
