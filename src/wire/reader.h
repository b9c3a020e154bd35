// The visitor that reads a definition (schema.h) from bytes that anyone may have sent. Pure.
//
// Releases can mix because a missing optional field keeps its default, and unknown trailing fields are
// skipped. The first error stops the reader, so a caller checks ok() only once, at the end.
#pragma once

#include <algorithm>
#include <utility>

#include <kvbus/types.h>

#include "base/blob.h"
#include "wire/cursor.h"
#include "wire/rules.h"
#include "wire/unpacker.h"

namespace kvbus::wire {

// Each level of a transaction nests a list and its items. The frame and the records of answers add the rest.
static_assert(2 * limits::txn_depth_max + 8 <= Cursor::depth_max, "a refused request can still be skipped");

// Source is Cursor for data that is read once for each operation, and Unpacker for all other data.
template <class Source>
class Reader : public Checker {
  public:
    // `subject` names the whole in errors: "request". Views that are read point into `bytes`.
    Reader(const char* subject, std::string_view bytes) : subject_(subject), source_(bytes) {}
    Reader(const char* subject, Source source) : subject_(subject), source_(std::move(source)) {}

    [[nodiscard]] std::string_view rest() const { return source_.rest(); }

    void optional() { array_.has_defaults = !array_.is_exact; }
    void exactly() { array_.is_exact = true; }
    [[nodiscard]] bool rare(bool /*is_needed*/) const { return array_.position < array_.count; }

    [[nodiscard]] bool is_at_array() const { return array_.position < array_.count && source_.is_at_array(); }

    void operator()(const char* name, auto&& value, const auto&... rule) {
        if (++array_.position > array_.count) {
            if (!array_.has_defaults) refuse_field(name);
            return;
        }
        read(name, value);
        if (!source_.ok()) return refuse_field(name);
        (Checker::operator()(name, value, rule), ...);
    }

    // One array, with the fields that `visit` hands to its argument.
    void array(const auto& visit) {
        const Array outer = array_;
        array_ = {.count = source_.array(), .is_exact = outer.is_exact, .depth = outer.depth + 1};
        if (!source_.ok()) refuse_field("array");
        begin_array();
        visit(*this);
        if (array_.position < array_.count) skip(array_.count - array_.position);
        array_ = outer;
    }

  private:
    struct Array {
        std::size_t count = 0;
        std::size_t position = 0;  // Counts the fields visited so far.
        bool is_exact = false;
        bool has_defaults = false;
        int depth = 0;
    };

    template <class T>
    void read(const char* name, T& value) {
        if constexpr (Of<T, bool>) {
            value = source_.boolean();
        } else if constexpr (std::unsigned_integral<T>) {
            const std::uint64_t number = source_.uint();
            value = static_cast<T>(number);
            if (value != number) source_.fail();
        } else if constexpr (Of<T, std::int64_t>) {
            value = source_.integer();
        } else if constexpr (Of<T, Code>) {  // A code of a later release is an error still.
            const std::uint64_t number = source_.uint();
            value = number <= static_cast<std::uint64_t>(Code::still_needed) ? static_cast<Code>(number)
                                                                             : Code::internal;
        } else if constexpr (std::is_enum_v<T>) {  // The field's rule refuses an unknown number.
            value = static_cast<T>(std::min<std::uint64_t>(source_.uint(), 0xff));
        } else if constexpr (Of<T, std::string, std::string_view>) {
            value = source_.bytes();
        } else if constexpr (HasFields<T>) {
            array([&](auto& io) { fields(io, value); });
        } else if constexpr (requires { value.items; }) {
            read_list(name, value);
        } else {
            read_form(value);
        }
    }

    template <class Tag>
    void read_form(Strong<Tag>& id) {
        id.value = source_.uint();
    }
    template <class Unit>
    void read_form(std::chrono::duration<std::int64_t, Unit>& time) {
        time = std::chrono::duration<std::int64_t, Unit>{source_.integer()};
    }
    void read_form(FixedWidth& time) { read_form(time.value); }
    void read_form(Blob& blob) { blob = Blob::copy_of(source_.bytes()); }
    void read_form(Text<std::string> text) { text.value = source_.bytes(); }
    template <std::size_t count>
    void read_form(const Options<bool, count>& options) {
        const std::uint64_t bits = source_.uint();
        std::uint64_t known = 0;
        for (std::size_t bit = 0; bit < count; ++bit) {
            if (options.flags[bit] == nullptr) continue;
            *options.flags[bit] = (bits >> bit & 1) != 0;
            known |= 1U << bit;
        }
        require((bits & ~known) == 0, [=] {
            return Error{Code::unsupported, "options: " + std::to_string(bits) +
                                                ", this member knows the bits of " + std::to_string(known)};
        });
    }

    // The count is untrusted, so the reservation is capped.
    template <class Items>
    void read_list(const char* name, const List<Items>& list) {
        const std::size_t count = source_.array();
        if (count > list.count_max && list.excess == Excess::refused)
            refuse([&] {
                return broken_rule(name, std::to_string(count),
                                   "be at most " + std::to_string(list.count_max));
            });
        if (ok()) list.items.reserve(std::min({count, source_.remaining() / 4, std::size_t{16'384}}));
        each_item(name, std::min(count, list.count_max), [&](std::size_t) {
            read(name, list.items.emplace_back());
            if (!source_.ok()) refuse_field(name);
        });
        if (count > list.count_max) skip(count - list.count_max);
    }
    template <class Items>
    void read_list(const char* name, const Parts<Items>& list) {
        const std::size_t count = source_.array();
        if (ok()) list.items.reserve(std::min({count, source_.remaining() / 4, std::size_t{16}}));
        each_part(name, count, [&](std::size_t) { read(name, list.items.emplace_back()); });
    }

    [[gnu::noinline]] void skip(std::size_t values) {
        if (array_.is_exact) refuse("array: more fields than this member knows");
        for (; values > 0 && ok() && source_.ok(); --values)
            source_.skip();
        require(source_.ok(), [&] {
            return Error{Code::malformed, std::string(subject_) + ": not msgpack after its last known field"};
        });
    }

    [[gnu::cold, gnu::noinline]] void refuse_field(const char* name) {
        refuse([&] {
            if (array_.depth > 1)
                return Error{Code::malformed, std::string(name) + ": missing or of the wrong type"};
            if (array_.position == 0)
                return Error{Code::malformed, std::string(subject_) + ": not a msgpack array"};
            return Error{Code::malformed, std::string(subject_) + ": field " +
                                              std::to_string(array_.position) + ", " + name +
                                              ", is missing or of the wrong type"};
        });
    }

    const char* subject_;
    Source source_;
    Array array_;
};

// The number at this index of an array that begins with numbers, or 0. It lets a caller choose the Source.
[[nodiscard]] inline std::uint64_t peek_number(std::string_view bytes, std::size_t index) {
    Cursor cursor(bytes);
    for (cursor.array(); index > 0; --index)
        cursor.uint();
    return cursor.uint();
}

}  // namespace kvbus::wire
