// The vocabulary with which schema/ defines each message and record exactly once. Pure.
//
// A definition is a function that hands each field, with its name, to a visitor:
//
//     void fields(auto& io, Of<machine::Increment> auto& increment) {
//         io("key", increment.key, key_size);  // a name, a value, and perhaps a rule (rules.h)
//         io.optional();
//         io("delta", increment.delta);
//     }
//
// The visitors are Writer and Sizer (writer.h), Reader (reader.h), Checker (rules.h), kvctl's printers and
// the test of PROTOCOL.md. A Reader visits a value that it may change. All others visit a const one.
//
// The type of a value decides its form. Numbers, ids, enumerations and durations are integers, strings are
// bytes, and a struct is an array of its own fields.
#pragma once

#include <array>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "wire/limits.h"

namespace kvbus::wire {

// One of these types, const or not.
template <class T, class... Types>
concept Of = (std::same_as<std::remove_const_t<T>, Types> || ...);

// The calls that a definition may make between its fields. A visitor hides those that concern it.
struct Visitor {
    // The fields after this call may be missing. They then keep their defaults.
    static void optional() {}
    // Whether a group of fields follows that is written only when it is needed.
    static bool rare(bool is_needed) { return is_needed; }
    // No field of this array, or of one inside it, is skipped or defaulted.
    static void exactly() {}
    // A rule over several fields. The complaint is a text, or a function that makes the Error.
    static void require(bool /*holds*/, auto /*complaint*/) {}
};

template <class T>
concept HasFields = requires(Visitor& io, T& value) {
    fields(io, value);
};

// --- forms that a type alone does not decide ---------------------------------------------------------------

constexpr std::size_t unlimited = std::numeric_limits<std::size_t>::max();

template <class String>
struct Text {
    String& value;
    std::size_t written_max;
    [[nodiscard]] std::size_t size() const { return value.size(); }
};
// A msgpack str. The writer cuts it to `written_max` bytes.
template <class String>
Text<String> text(String& value, std::size_t written_max = unlimited) {
    return {value, written_max};
}

enum class Excess : std::uint8_t { refused, skipped };
template <class Items>
struct List {
    Items& items;
    std::size_t count_max;
    Excess excess;
};
template <class Items>
List<Items> list(Items& items, std::size_t count_max = unlimited, Excess excess = Excess::refused) {
    return {items, count_max, excess};
}

// A list inside a transaction or its answer. Depth and number are bounded over all such lists together.
template <class Items>
struct Parts : List<Items> {};
template <class Items>
Parts<Items> parts(Items& items) {
    return {list(items)};
}

// Flags as the bits of one number, the lowest first. A null pointer is a bit that must not be set.
template <class Bool, std::size_t count>
struct Options {
    std::array<Bool*, count> flags;
    [[nodiscard]] std::uint64_t bits() const {
        std::uint64_t bits = 0;
#pragma GCC unroll 8
        for (std::size_t bit = 0; bit < count; ++bit)
            if (flags[bit] != nullptr && *flags[bit]) bits |= 1U << bit;
        return bits;
    }
};
template <class Bool, class... Others>
Options<Bool, 1 + sizeof...(Others)> options(Bool* first, Others*... others) {
    return {{first, others...}};
}

// A duration that always takes nine bytes, so that it can be overwritten in place.
struct FixedWidth {
    std::chrono::nanoseconds value;
};

// A list whose items are encoded already.
struct EncodedList {
    std::size_t count;
    std::string_view bytes;
};

// --- where reading differs from writing --------------------------------------------------------------------

// Sets a member that does not travel itself, when the value is being read.
template <class Member, class Value>
void derive(Member& member, Value&& value) {
    if constexpr (!std::is_const_v<Member>) member = std::forward<Value>(value);
}

// The content of an optional or a pointer. It is made first when the value is being read.
const auto& content(const auto& holder) {
    return *holder;
}
template <class T>
T& content(std::optional<T>& holder) {
    return holder.emplace();
}
template <class T>
T& content(std::shared_ptr<const T>& holder) {
    auto made = std::make_shared<T>();
    T& value = *made;
    holder = std::move(made);
    return value;
}

// The same for one alternative of a variant.
template <class T, class Variant>
auto& alternative(Variant& variant) {
    if constexpr (!std::is_const_v<Variant>) variant.template emplace<T>();
    return std::get<T>(variant);
}

// --- variants ----------------------------------------------------------------------------------------------

// The number that stands for an alternative on the wire. It is never used again for another one.
struct Kind {
    std::uint64_t number = 0;  // 0: the alternative holds a further variant, whose alternatives have numbers
    std::string_view name{};
};
template <class T>
inline constexpr auto kind_of = nullptr;  // each alternative has its own, beside its fields

template <class... Types>
constexpr std::array<Kind, sizeof...(Types)> kinds_in(const std::variant<Types...>& /*variant*/) {
    return {kind_of<Types>...};
}

template <class... Types>
std::uint64_t kind_number(const std::variant<Types...>& variant) {
    static constexpr std::array numbers{kind_of<Types>.number...};
    return numbers[variant.index()];
}

// Calls `use` with a null pointer to the type that has this number. False when no type has it.
template <class... Types>
bool with_kind(const std::variant<Types...>* /*types*/, std::uint64_t number, const auto& use) {
    return number != 0 &&
           ((kind_of<Types>.number == number && (use(static_cast<Types*>(nullptr)), true)) || ...);
}

// Makes the alternative that has this number, when the variant is being read. False when none has it.
template <class Variant>
bool choose(Variant& variant, std::uint64_t number) {
    if constexpr (std::is_const_v<Variant>) return true;
    return with_kind(&variant, number, [&]<class T>(T*) { alternative<T>(variant); });
}

// Not std::visit(), which is slow to compile for so many visitors.
void chosen_fields(auto& io, auto& variant) {
    [&]<class... Types>(const std::variant<Types...>&) {
        (void)((std::holds_alternative<Types>(variant) &&
                (fields(io, *std::get_if<Types>(&variant)), true)) ||
               ...);
    }(variant);
}

// The number of the variant's alternative, as a field.
void kind_field(auto& io, auto& variant, const auto& complaint) {
    std::uint64_t number = kind_number(variant);
    io("kind", number);
    io.require(choose(variant, number), complaint);
}

}  // namespace kvbus::wire
