// The visitors that write a definition (schema.h) as msgpack, count its fields and bound its size. Pure.
#pragma once

#include <algorithm>

#include <kvbus/types.h>

#include "raft/membership.h"
#include "wire/pack.h"
#include "wire/schema.h"

namespace kvbus::wire {

struct FieldCounter : Visitor {
    std::size_t count = 0;
    void operator()(const char* /*name*/, const auto&... /*value_and_rule*/) { ++count; }
};

// Takes a Packer's place, and adds up the longest form of each value.
struct SizeBound {
    static constexpr std::size_t number_bytes = 9, length_bytes = 5;
    std::size_t total = 0;

    void boolean(bool /*value*/) { ++total; }
    void uint(std::uint64_t /*number*/) { total += number_bytes; }
    void integer(std::int64_t /*number*/) { total += number_bytes; }
    void bytes(std::string_view content) { total += length_bytes + content.size(); }
    void text(std::string_view content) { bytes(content); }
    void array(std::size_t count) { total += count <= 0xffff ? 3 : length_bytes; }
};

template <class Output>
class BasicWriter : public Visitor {
  public:
    explicit BasicWriter(Output& output) : output_(output) {}

    void operator()(const char* /*name*/, const auto& value, const auto&... /*rule*/) { write(value); }

    // The fields that `visit` hands to its argument, as one array. The caller appends `further` more.
    void array(const auto& visit, std::size_t further = 0) {
        FieldCounter counter;
        visit(counter);
        output_.array(counter.count + further);
        visit(*this);
    }

    template <class T>
    void write(const T& value) {
        if constexpr (Of<T, bool>) {
            output_.boolean(value);
        } else if constexpr (std::unsigned_integral<T> || std::is_enum_v<T>) {
            output_.uint(static_cast<std::uint64_t>(value));
        } else if constexpr (Of<T, std::int64_t>) {
            output_.integer(value);
        } else if constexpr (Of<T, std::string, std::string_view>) {
            output_.bytes(value);
        } else if constexpr (HasFields<T>) {
            array([&](auto& io) { fields(io, value); });
        } else {
            write_form(value);
        }
    }

  private:
    template <class Tag>
    void write_form(Strong<Tag> id) {
        output_.uint(id.value);
    }
    template <class Unit>
    void write_form(std::chrono::duration<std::int64_t, Unit> time) {
        output_.integer(time.count());
    }
    void write_form(FixedWidth time) { output_.int64(time.value.count()); }
    void write_form(const Blob& blob) { output_.bytes(blob.view()); }
    template <class String>
    void write_form(Text<String> text) {
        output_.text(std::string_view(text.value).substr(0, text.written_max));
    }
    template <class Bool, std::size_t count>
    void write_form(const Options<Bool, count>& options) {
        output_.uint(options.bits());
    }
    template <class Items>
    void write_form(const List<Items>& list) {
        output_.array(list.items.size());
        for (const auto& item : list.items)
            write(item);
    }
    void write_form(const EncodedList& list) {
        output_.array(list.count);
        if constexpr (Of<Output, SizeBound>) {
            output_.total += list.bytes.size();
        } else {
            output_.buffer().append(list.bytes);
        }
    }
    void write_form(const raft::Membership& membership) {
        if constexpr (Of<Output, SizeBound>) {
            output_.total += SizeBound::length_bytes + raft::encoded_size(membership);
        } else {
            output_.bytes_header(raft::encoded_size(membership));
            raft::encode_to(output_.buffer(), membership);
        }
    }

    Output& output_;
};
using Writer = BasicWriter<Packer>;
using Sizer = BasicWriter<SizeBound>;

// Appends the fields that `visit` hands to its argument, as one array.
void append_array(std::string& out, const auto& visit) {
    Packer packer(out);
    Writer(packer).array(visit);
}

// Returns an upper bound on what append_array() appends.
[[nodiscard]] std::size_t array_bytes_max(const auto& visit) {
    SizeBound bound;
    Sizer(bound).array(visit);
    return bound.total;
}

// As append_array(), with one allocation at most.
void append_large_array(std::string& out, const auto& visit) {
    const std::size_t needed = out.size() + array_bytes_max(visit);
    if (out.capacity() < needed) out.reserve(std::max(needed, 2 * out.capacity()));
    append_array(out, visit);
}

}  // namespace kvbus::wire
