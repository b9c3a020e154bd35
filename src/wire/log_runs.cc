#include "wire/log_runs.h"

#include "wire/stored_record.h"

namespace kvbus::wire {

void encode_log_runs(std::string& out, const std::vector<LogRun>& runs) {
    write_stored(out, [&](auto& io) { fields(io, runs); });
}

Result<std::vector<LogRun>> decode_log_runs(std::string_view bytes) {
    std::vector<LogRun> runs;
    const auto read = read_stored<Cursor>("list of the log's runs", bytes,
                                          [&](auto& io, std::uint64_t) { fields(io, runs); });
    if (!read.ok()) return read.error();
    return runs;
}

}  // namespace kvbus::wire
