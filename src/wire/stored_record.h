// What all records on disk have in common: one msgpack array, of which the first element is the version of
// the format. They grow by appended elements; a new version means that an older program must not read them.
#pragma once

#include "wire/reader.h"
#include "wire/schema/records.h"
#include "wire/writer.h"

namespace kvbus::wire {

constexpr std::uint64_t stored_record_version = 1;  // of most; one that has more says so

// Replaces `out` by a record with the fields that `visit` hands to its argument.
void write_stored(std::string& out, const auto& visit, std::uint64_t version = stored_record_version) {
    out.clear();
    append_array(out, [&](auto& io) {
        io("version", version);
        visit(io);
    });
}

// `visit` gets the reader and the record's version. Errors: damaged, unsupported.
template <class Source = Unpacker>
Result<void> read_stored(const char* name, std::string_view bytes, const auto& visit,
                         std::uint64_t newest_version = stored_record_version) {
    Reader<Source> reader(name, bytes);
    std::uint64_t version = 0;
    reader.array([&](auto& io) {
        io("version", version);
        visit(io, version);
    });
    if (version > newest_version) {
        return Error{Code::unsupported, std::string("the ") + name +
                                            " was stored by a newer version of kvbus (format " +
                                            std::to_string(version) + "); start that version"};
    }
    if (reader.ok() && version != 0 && reader.rest().empty()) return {};
    return Error{Code::damaged, std::string("the ") + name + " cannot be read"};
}

template <class Record>
Result<Record> decode_stored(const char* name, std::string_view bytes) {
    Record record;
    const auto read = read_stored(name, bytes, [&](auto& io, std::uint64_t) { fields(io, record); });
    if (!read.ok()) return read.error();
    return record;
}

}  // namespace kvbus::wire
