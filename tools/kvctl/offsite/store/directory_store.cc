#include <algorithm>
#include <filesystem>
#include <utility>

#include <sys/stat.h>

#include "kvctl/input.h"
#include "kvctl/offsite/store/store.h"
#include "storage/data_dir.h"
#include "storage/durable_file.h"

namespace kvbus::kvctl::offsite {
namespace {

namespace fs = std::filesystem;

Error file_error(const std::string& doing, const fs::path& path, std::error_code error) {
    const bool is_denied =
        error == std::errc::permission_denied || error == std::errc::operation_not_permitted;
    return {is_denied ? Code::permission_denied : Code::io,
            "cannot " + doing + " " + path.native() + ": " + error.message()};
}

// Returns the device of the nearest directory that exists.
dev_t device_of(fs::path path) {
    struct stat status = {};
    while (stat(path.c_str(), &status) != 0 && path.has_relative_path())
        path = path.parent_path();
    return status.st_dev;
}

class DirectoryStore final : public Store {
  public:
    explicit DirectoryStore(fs::path root) : root_(std::move(root)) {}

    Result<void> put(const std::string& name, std::string_view bytes) override {
        const fs::path path = root_ / name;
        if (device_of(root_) != device_)
            return Error{Code::io, root_.native() +
                                       " is on another filesystem than at the start; mount its disk again, "
                                       "or restart the command"};
        if (const Result<void> made = storage::make_data_dir(path.parent_path()); !made) return made;
        const Result<void> written =
            storage::write_durable_file(path.parent_path(), path.filename().native(), bytes);
        std::error_code ignored;
        if (!written) fs::remove(path.native() + ".new", ignored);
        return written;
    }

    Result<std::string> get(const std::string& name) override {
        const fs::path path = root_ / name;
        std::error_code error;
        const std::uintmax_t size = fs::file_size(path, error);
        if (error == std::errc::no_such_file_or_directory)
            return Error{Code::name_not_found, "it is missing"};
        if (error) return file_error("read", path, error);
        if (size > object_bytes_max) return Error{Code::damaged, "it is larger than any object of kvbus"};
        Result<std::ifstream> in = open_input(path);
        return in ? read_to_end(*in, path) : in.error();
    }

    Result<void> remove(const std::string& name) override {
        std::error_code error;
        fs::remove(root_ / name, error);
        return error ? file_error("remove", root_ / name, error) : Result<void>{};
    }

    Result<void> list(const std::string& folder, const std::string& after, const Visit& visit) override {
        std::vector<std::pair<std::string, std::uint64_t>> found;
        std::error_code error, vanished;
        for (fs::directory_iterator file(root_ / folder, error), end; !error && file != end;
             file.increment(error)) {
            std::string name = file->path().filename();
            if (name <= after) continue;
            if (file->is_directory(vanished)) {
                found.emplace_back(name + '/', 0);
            } else if (const std::uintmax_t size = file->file_size(vanished); !vanished) {
                found.emplace_back(std::move(name), size);
            }
        }
        // As in a bucket, a folder comes into being with its first object.
        if (error && error != std::errc::no_such_file_or_directory)
            return file_error("list", root_ / folder, error);
        std::ranges::sort(found);
        for (const auto& [name, size] : found)
            if (!visit(name, size)) break;
        return {};
    }

  private:
    const fs::path root_;
    const dev_t device_ = device_of(root_);
};

}  // namespace

std::unique_ptr<Store> directory_store(std::string path) {
    return std::make_unique<DirectoryStore>(std::move(path));
}

}  // namespace kvbus::kvctl::offsite
