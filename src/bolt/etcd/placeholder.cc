#include "bolt/etcd/placeholder.h"

#include "bolt/reader.h"
#include "bolt/writer.h"

namespace kvbus::bolt {

constexpr std::string_view placeholder_key = "kvbus";

std::string placeholder_file() {
    const auto record = [](std::size_t) {
        return Item{std::string(placeholder_key), std::string(placeholder_explanation)};
    };
    // `etcdutl snapshot restore` stops at a member id that is no number, and prints it.
    const auto member = [](std::size_t) { return Item{std::string(placeholder_explanation), "{}"}; };
    Writer writer(
        {Bucket{"key", 1, record}, Bucket{"members", 1, member}, Bucket{"members_removed"}, Bucket{"meta"}});
    return writer.next(writer.bytes_left());
}

bool is_placeholder(std::string_view file) {
    const Result<Reader> reader = Reader::open(file);
    if (!reader) return false;
    std::string_view first_key;
    (void)reader->for_each_in("key", [&](std::string_view key, std::string_view) -> Result<void> {
        first_key = key;
        return Error{Code::closed};
    });
    return first_key == placeholder_key;
}

}  // namespace kvbus::bolt
