#include "wire/unpacker.h"

#include <msgpack/null_visitor.hpp>
#include <msgpack/unpack.hpp>

#include "wire/cursor.h"

namespace kvbus::wire {

// msgpack::unpack() allocates for each count that is announced; a visitor does not.
struct Unpacker::Collector : msgpack::null_visitor {
    std::vector<Value>& values;
    std::size_t values_max;
    std::size_t count_max;  // A value takes at least one byte.
    int depth = 0;

    bool add(const Value& value) {
        if (values.size() == values_max) return false;
        values.push_back(value);
        return true;
    }
    bool open(Type type, std::uint64_t count) {
        return count < count_max && depth++ <= Cursor::depth_max && add({type, count});
    }

    bool visit_nil() { return add({}); }
    bool visit_float32(float /*number*/) { return add({}); }
    bool visit_float64(double /*number*/) { return add({}); }
    bool visit_ext(const char* /*data*/, std::uint32_t /*size*/) { return add({}); }
    bool visit_boolean(bool value) { return add({Type::boolean, value}); }
    bool visit_positive_integer(std::uint64_t number) { return add({Type::uint, number}); }
    // msgpack-c calls this for every signed format, whatever the value.
    bool visit_negative_integer(std::int64_t number) {
        return add({number < 0 ? Type::negative : Type::uint, static_cast<std::uint64_t>(number)});
    }
    bool visit_str(const char* data, std::uint32_t size) { return add({Type::bytes, size, data}); }
    bool visit_bin(const char* data, std::uint32_t size) { return add({Type::bytes, size, data}); }
    bool start_array(std::uint32_t count) { return open(Type::array, count); }
    bool start_map(std::uint32_t pairs) { return open(Type::map, std::uint64_t{2} * pairs); }
    bool end_array() { return depth-- > 0; }
    bool end_map() { return end_array(); }
};

Unpacker::Unpacker(std::string_view bytes, std::size_t values_max) {
    values_.reserve(16);  // Enough for a heartbeat, a vote or an acknowledgement.
    Collector collector{{}, values_, values_max, bytes.size()};
    std::size_t end = 0;
    if (msgpack::parse(bytes.data(), bytes.size(), end, collector)) rest_ = bytes.substr(end);
}

std::int64_t Unpacker::integer() {
    if (is_next(Type::negative)) return static_cast<std::int64_t>(take(Type::negative).number);
    const auto number = static_cast<std::int64_t>(uint());
    if (number < 0) fail();
    return ok_ ? number : 0;
}

std::string_view Unpacker::bytes() {
    const Value value = take(Type::bytes);
    return {value.data, value.number};
}

void Unpacker::skip() {
    for (std::uint64_t left = 1; left > 0; --left, ++next_) {
        if (remaining() == 0) return fail();
        if (is_next(Type::array) || is_next(Type::map)) left += values_[next_].number;
    }
}

void Unpacker::fail() {
    ok_ = false;
    next_ = values_.size();
}

Unpacker::Value Unpacker::take(Type type) {
    if (is_next(type)) return values_[next_++];
    fail();
    return {};
}

}  // namespace kvbus::wire
