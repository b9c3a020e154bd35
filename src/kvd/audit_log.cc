#include "kvd/audit_log.h"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "base/log.h"
#include "base/write_within.h"

namespace kvbus::kvd {

namespace {

int open_to_append(const std::string& path) {
    return ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0600);
}

// JSON allows U+0080 to U+009F as they are, but a terminal may act on them.
std::string with_c1_escaped(std::string json) {
    for (auto at = json.find('\xc2'); at != json.npos; at = json.find('\xc2', at + 1))
        if (const unsigned next = static_cast<unsigned char>(json[at + 1]); next < 0xa0)
            json.replace(at, 2, fmt::format("\\u{:04x}", next));
    return json;
}

}  // namespace

std::string audit_line(const node::AuditRecord& record, std::string_view node,
                       std::chrono::system_clock::time_point time) {
    const auto milliseconds =
        std::chrono::floor<std::chrono::milliseconds>(time.time_since_epoch()).count() % 1000;
    nlohmann::ordered_json line{
        {"time", fmt::format("{:%FT%T}.{:03}Z", fmt::gmtime(std::chrono::system_clock::to_time_t(time)),
                             milliseconds)},
        {"node", node},
        {"user", record.user},
        {"address", record.host},
        {"action", record.action},
        {"target", record.target},
        {"result", name_of(record.result)}};
    if (record.port != 0) line["port"] = record.port;
    if (!record.certificate.empty()) line["certificate"] = record.certificate;
    if (record.left_out > 0) line["left_out"] = record.left_out;
    return with_c1_escaped(line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

Result<std::unique_ptr<AuditLog>> AuditLog::open(const std::string& path, const std::string& node) {
    auto log = std::make_unique<AuditLog>();
    log->node_ = node;
    if (path.empty()) return log;
    Result<Descriptor> file = open_file(path);
    if (!file) return file.error();
    log->path_ = path;
    log->fd_ = file->release();  // The writer needs the descriptor for as long as the process lasts.
    const auto lost_line = [node](std::uint64_t lost) {
        const node::AuditRecord gap{
            .action = "audit", .target = "lines were lost", .result = Code::io, .left_out = lost};
        return audit_line(gap, node, std::chrono::system_clock::now()) + "\n";
    };
    log->file_ = std::make_unique<LogWriter>(log->fd_, LogWriter::Options{.lost_line = lost_line});
    return log;
}

Result<Descriptor> AuditLog::open_file(const std::string& path) {
    if (path.empty()) return Descriptor();
    Descriptor file(open_to_append(path));
    if (!file)
        return Error{Code::invalid_argument, "--audit-file: " + system_failure("open " + path).message +
                                                 "; name a file in a directory that kvd may write"};
    return file;
}

AuditLog::~AuditLog() {
    if (file_) file_->finish(last_words_max);
}

void AuditLog::reopen() {
    if (!file_) return;
    const Descriptor file(open_to_append(path_));
    if (!file || dup3(file.fd(), fd_, O_CLOEXEC) < 0)
        log_error("audit lines still go to the former file: " + system_failure("open " + path_).message);
}

void AuditLog::write(const node::AuditRecord& record) {
    const std::string line = audit_line(record, node_, std::chrono::system_clock::now());
    if (file_) return file_->write(line + "\n");
    log_info("audit " + line);
}

}  // namespace kvbus::kvd
