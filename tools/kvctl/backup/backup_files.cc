#include "kvctl/backup/backup_files.h"

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <thread>

#include <malloc.h>
#include <sys/mman.h>
#include <unistd.h>

#include "client/extensions.h"
#include "client/part_file.h"
#include "compression/chunks.h"
#include "kvctl/exit_status.h"
#include "kvctl/interruption.h"
#include "kvctl/output.h"
#include "kvctl/progress.h"
#include "storage/read_ahead.h"
#include "wire/image_verifier.h"

namespace kvbus::kvctl {

namespace {

Error no_standard_output() {
    return {Code::invalid_argument,
            "a backup is verified as a file, and cannot go to standard output; save it to a file and pipe "
            "that, or write ./- for a file of this name"};
}

// Most of the time of a large load goes into page faults. A member gets huge pages by starting again with a
// variable of glibc (kvd/huge_pages.h); kvctl instead marks as much of its heap as the state will take.
void use_huge_pages(std::uint64_t state_bytes) {
    constexpr std::uint64_t state_bytes_min = 64 << 20;
    if (state_bytes < state_bytes_min) return;
    // The block must come from the heap, and stay there when it is freed.
    mallopt(M_MMAP_MAX, 0);
    mallopt(M_TRIM_THRESHOLD, -1);
    const auto page_bytes = static_cast<std::size_t>(getpagesize());
    void* const block = std::aligned_alloc(page_bytes, state_bytes / page_bytes * page_bytes);
    if (block != nullptr) madvise(block, state_bytes / page_bytes * page_bytes, MADV_HUGEPAGE);
    std::free(block);
}

constexpr std::size_t chunks_ahead_max = 4;
using NextChunk = Result<std::optional<wire::SnapshotChunk>>;  // Nothing after the last chunk.

NextChunk next_plain_chunk(wire::BackupReader& reader) {
    NextChunk chunk = reader.next();
    if (!chunk || !*chunk) return chunk;
    Result<wire::SnapshotChunk> plain = decompressed(std::move(**chunk));
    if (!plain) return plain.error();
    return std::optional(std::move(*plain));
}

// `Image` is wire::ImageReader or wire::ImageVerifier.
template <class Image>
auto read_image(wire::BackupReader& reader, const wire::SnapshotManifest& manifest)
    -> decltype(std::declval<Image>().finish()) {
    if (const Result<void> known = wire::check_level(manifest); !known) write_warning(known.error().message);
    Progress progress("MiB verified", wire::backup_bytes(reader.encoded_head(), manifest) >> 20);
    Image image(machine::Limits{}, manifest);
    storage::ReadAhead<NextChunk> ahead(chunks_ahead_max);
    const std::jthread reading([&] {
        for (bool has_more = true; has_more;) {
            NextChunk chunk = next_plain_chunk(reader);
            has_more = chunk && *chunk;
            if (!ahead.push(std::move(chunk))) return;
        }
    });
    for (std::uint64_t bytes = 0;;) {
        const NextChunk chunk = ahead.pop();
        if (!chunk) return chunk.error();
        if (!*chunk) return image.finish();
        if (auto added = image.add((*chunk)->name, (*chunk)->bytes); !added.ok()) {
            ahead.close();
            return added.error();
        }
        bytes += (*chunk)->bytes.size();
        progress.at(bytes >> 20);
    }
}

}  // namespace

Result<BackupInfo> download_backup(const Globals& globals, const std::string& file, bool overwrite,
                                   bool may_be_stale) {
    if (file == "-") return no_standard_output();
    if (const auto connected = await_connection(globals); !connected.ok()) return connected.error();
    const Interruption interruption;
    std::optional<Progress> progress;
    const auto show_progress = [&](std::uint64_t bytes, std::uint64_t total) {
        if (!progress) progress.emplace("MiB saved", total >> 20);
        progress->at(bytes >> 20);
    };
    return client::save_backup(
        connect(globals), file, may_be_stale ? client::Staleness::as_last_resort : client::Staleness::never,
        {.progress = show_progress,
         .notice = [](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); },
         .cancelled = [&] { return interruption.signal() != 0; },
         .overwrite = overwrite});
}

Result<LoadedBackup> load_backup(std::istream& in) {
    wire::BackupReader reader(in);
    auto head = reader.head();
    if (!head.ok()) return head.error();
    use_huge_pages(head->manifest.bytes);
    auto machine = read_image<wire::ImageReader>(reader, head->manifest);
    if (!machine.ok()) return machine.error();
    return LoadedBackup{std::move(*head), std::move(*machine)};
}

Result<VerifiedBackup> verify_backup(std::istream& in) {
    wire::BackupReader reader(in);
    auto head = reader.head();
    if (!head.ok()) return head.error();
    const Result<void> verified = read_image<wire::ImageVerifier>(reader, head->manifest);
    if (!verified.ok()) return verified.error();
    return VerifiedBackup{std::move(*head), reader.offset()};
}

Result<void> write_backup(const std::string& path, bool overwrite, const wire::BackupHead& head,
                          const storage::ImageSource& image) {
    if (path == "-") return no_standard_output();
    auto file = client::PartFile::open(path, overwrite);
    if (!file) return file.error();
    if (Result<void> emptied = file->truncate(0); !emptied) return emptied;
    Progress progress("MiB written", wire::info_of(head).bytes >> 20);
    std::uint64_t size = 0;
    const Result<void> written = storage::stream_backup(head, image, [&](std::string_view bytes) {
        size += bytes.size();
        progress.at(size >> 20);
        return file->append(bytes);
    });
    return written ? file->finish() : written;
}

Finish fail_on(const std::string& file, const Error& error) {
    const bool is_bad = error.code == Code::damaged || error.code == Code::unsupported;
    return fail(is_bad ? exit_input : exit_status_of(error.code), file + ": " + error.message);
}

Finish fail_to_write(const std::string& file, bool overwrite, const Error& error) {
    if (error.code != Code::invalid_argument) return fail(error);
    std::error_code ignored;
    const bool is_in_the_way = !overwrite && std::filesystem::is_regular_file(file, ignored);
    return fail(exit_input, "FILE: " + error.message + (is_in_the_way ? ", or say --overwrite" : ""));
}

Finish done_with(const Globals& globals, const std::string& sentence, const BackupInfo& info) {
    if (globals.print.format == Format::simple) return {exit_ok, sentence + "\n", {}};
    return {exit_ok, make_printer(globals.print)->backup(info), {}};
}

}  // namespace kvbus::kvctl
