#include "kvctl/text/json_outline.h"

#include <algorithm>
#include <set>
#include <vector>

#include <nlohmann/json.hpp>

namespace kvbus::kvctl {
namespace {

// The library names these methods. Each returns whether to go on.
class OutlineReader {
  public:
    using Json = nlohmann::json;

    static bool null() { return true; }
    static bool boolean(bool) { return true; }
    static bool number_integer(Json::number_integer_t) { return true; }
    static bool number_unsigned(Json::number_unsigned_t) { return true; }
    static bool number_float(Json::number_float_t, const std::string&) { return true; }
    static bool string(const std::string&) { return true; }
    static bool binary(const Json::binary_t&) { return true; }
    static bool parse_error(std::size_t, const std::string&, const Json::exception&) { return false; }

    bool start_object(std::size_t) {
        names_.emplace_back();
        outline.depth = std::max(outline.depth, names_.size());
        return true;
    }
    bool end_object() {
        names_.pop_back();
        return true;
    }
    bool start_array(std::size_t size) { return start_object(size); }
    bool end_array() { return end_object(); }
    bool key(const std::string& name) {
        if (!names_.back().insert(name).second) outline.repeated = name;
        return true;
    }

    JsonOutline outline;

  private:
    std::vector<std::set<std::string>> names_;  // of the open objects and arrays
};

}  // namespace

JsonOutline outline_of(std::string_view json) {
    OutlineReader reader;
    nlohmann::json::sax_parse(json, &reader, nlohmann::json::input_format_t::json, true, true);
    return reader.outline;
}

}  // namespace kvbus::kvctl
