// Remembers what a node has made durable, so that a test can take away the rest as a power cut does
// (system/powercut/disk.h reads it). Loaded before all other libraries of a node, it takes the place of some
// system calls. fsync() does not really sync: what a killed process wrote stays in the kernel.
//
//   POWERCUT_DISK    a directory that stands for the node's disk; what lies below it is remembered
//   POWERCUT_MEMORY  where to: another directory, on the same filesystem
//   POWERCUT_AFTER   optional: the process group is killed when it begins its Nth sync or change of names
//
// In there:
//   sizes   a line "INODE SIZE" for each sync of a file. What lies before SIZE is durable, unless it is
//           overwritten; of files up to 4 KiB the content is kept in a file INODE.
//   INODE.undo  what pwrite() overwrote in a larger file since its last sync: each time a line "OFFSET SIZE",
//           and the old bytes. A write to a file with O_DSYNC is a write, and then a sync.
//   names   what the disk holds, again after each change, each time up to a line "."; a line "synced PATH"
//           tells of which directory that is durable, and of "" when a file was synced
//   steps   one byte for each sync or change of names that has begun
//   gone/   the files that lost their names, by INODE
//
// All of it is written by single system calls and in this order, so that a kill at any moment leaves nothing
// that counts as durable before it is.
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <random>
#include <string>
#include <system_error>

#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

namespace {

namespace fs = std::filesystem;

constexpr off_t kept_whole_max = 4096;

template <class Function>
Function* real(const char* name) {
    return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

std::string variable(const char* name) {
    const char* const value = std::getenv(name);
    return value != nullptr ? value : "";
}

// One disk, and what is remembered of it. Any thread.
class Memory {
  public:
    Memory() : disk_(variable("POWERCUT_DISK")), dir_(variable("POWERCUT_MEMORY")) {}

    void synced(int fd) {
        struct stat file {};
        const std::string path = path_of(fd);
        if (!path.starts_with(disk_) || fstat(fd, &file) != 0) return;
        count_step();
        if (S_ISREG(file.st_mode)) take_time();
        const std::lock_guard lock(mutex_);
        if (S_ISREG(file.st_mode)) {
            if (file.st_size <= kept_whole_max) keep_content(fd, file);
            add("sizes", std::to_string(file.st_ino) + " " + std::to_string(file.st_size) + "\n");
            real<int(const char*)>("unlink")((dir_ + "/" + undo_name(file)).c_str());
        }
        note_names();
        add("names", "synced " + (S_ISDIR(file.st_mode) ? path.substr(disk_.size()) + "/" : "") + "\n");
    }

    void will_write(int fd, std::size_t size, off_t offset) const {
        struct stat file {};
        if (!path_of(fd).starts_with(disk_) || fstat(fd, &file) != 0 || file.st_size <= kept_whole_max)
            return;
        const std::string old = content_of(fd, size, offset);
        if (!old.empty())
            add(undo_name(file).c_str(),
                std::to_string(offset) + " " + std::to_string(old.size()) + "\n" + old);
    }

    // Of a change of names; the file that stands at `path` loses this one.
    template <class Change>
    int change(const char* path, Change change) {
        const std::lock_guard lock(mutex_);
        std::error_code unknown;
        if (!fs::canonical(fs::absolute(path).parent_path(), unknown).native().starts_with(disk_))
            return change();
        note_names();
        count_step();
        struct stat file {};
        if (lstat(path, &file) == 0 && S_ISREG(file.st_mode)) {
            const std::string grave = dir_ + "/gone/" + std::to_string(file.st_ino);
            static_cast<void>(link(path, grave.c_str()));
        }
        const int result = change();
        const int error = errno;
        note_names();
        errno = error;
        return result;
    }

  private:
    static std::string path_of(int fd) {
        std::string path(4096, '\0');
        const std::string link = "/proc/self/fd/" + std::to_string(fd);
        const ssize_t size = readlink(link.c_str(), path.data(), path.size());
        path.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
        return path;
    }

    // The file also counts the steps of child processes.
    void count_step() const {
        add("steps", ".");
        if (last_step_ != 0 && fs::file_size(dir_ + "/steps") >= last_step_) kill(0, SIGKILL);
    }

    // As a disk does, so that power cuts find writes that are not synced.
    static void take_time() {
        thread_local std::minstd_rand random{std::random_device{}()};
        poll(nullptr, 0, static_cast<int>(random() % 4));
    }

    static std::string undo_name(const struct stat& file) { return std::to_string(file.st_ino) + ".undo"; }

    static std::string content_of(int fd, std::size_t size, off_t offset) {
        std::string content(size, '\0');
        const std::string readable = "/proc/self/fd/" + std::to_string(fd);
        const int in = open(readable.c_str(), O_RDONLY | O_CLOEXEC);
        const ssize_t got = pread(in, content.data(), content.size(), offset);
        close(in);
        content.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
        return content;
    }

    void keep_content(int fd, const struct stat& file) const {
        const std::string content = content_of(fd, static_cast<std::size_t>(file.st_size), 0);
        if (std::ssize(content) == file.st_size) write_file(std::to_string(file.st_ino), content, O_TRUNC);
    }

    void note_names() {
        std::string names;
        std::error_code error;
        fs::recursive_directory_iterator entry(disk_, error);
        for (; !error && entry != fs::recursive_directory_iterator{}; entry.increment(error)) {
            struct stat file {};
            const std::string& path = entry->path().native();
            if (lstat(path.c_str(), &file) != 0 || S_ISSOCK(file.st_mode)) continue;
            const std::string name = path.substr(disk_.size());
            names += std::to_string(file.st_ino);
            if (S_ISLNK(file.st_mode)) {
                std::error_code gone;
                names += " l " + name + " " + fs::read_symlink(path, gone).native() + "\n";
            } else {
                names += (S_ISDIR(file.st_mode) ? " d " : " f ") + name + "\n";
            }
        }
        if (names == names_) return;
        add("names", names + ".\n");
        names_ = std::move(names);
    }

    void add(const char* name, const std::string& text) const { write_file(name, text, O_APPEND); }
    void write_file(const std::string& name, const std::string& content, int how) const {
        const std::string path = dir_ + "/" + name;
        const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | how, 0600);
        if (fd < 0 || write(fd, content.data(), content.size()) != static_cast<ssize_t>(content.size()))
            std::abort();
        close(fd);
    }

    std::string disk_;
    std::string dir_;
    std::uintmax_t last_step_ = std::strtoull(variable("POWERCUT_AFTER").c_str(), nullptr, 10);
    std::mutex mutex_;
    std::string names_;
};

// Never destroyed: threads may sync while the process ends.
Memory& memory() {
    static Memory& memory = *new Memory;
    return memory;
}

}  // namespace

extern "C" {

int fsync(int fd) {
    memory().synced(fd);
    return 0;
}
int fdatasync(int fd) {
    memory().synced(fd);
    return 0;
}
ssize_t pwrite(int fd, const void* bytes, size_t size, off_t offset) {
    memory().will_write(fd, size, offset);
    const ssize_t written = real<ssize_t(int, const void*, size_t, off_t)>("pwrite")(fd, bytes, size, offset);
    if (written > 0 && (fcntl(fd, F_GETFL) & O_DSYNC) != 0) memory().synced(fd);
    return written;
}
int unlink(const char* path) noexcept {
    return memory().change(path, [&] { return real<int(const char*)>("unlink")(path); });
}
int remove(const char* path) noexcept {
    return memory().change(path, [&] { return real<int(const char*)>("remove")(path); });
}
int rename(const char* from, const char* to) noexcept {
    return memory().change(to, [&] { return real<int(const char*, const char*)>("rename")(from, to); });
}

int renameat2(int from_dir, const char* from, int to_dir, const char* to, unsigned flags) noexcept {
    return memory().change(to, [&] {
        return real<int(int, const char*, int, const char*, unsigned)>("renameat2")(from_dir, from, to_dir,
                                                                                    to, flags);
    });
}
int unlinkat(int dir, const char* name, int flags) noexcept {
    const bool is_relative = dir != AT_FDCWD && *name != '/';
    const std::string path = (is_relative ? "/proc/self/fd/" + std::to_string(dir) + "/" : "") + name;
    return memory().change(path.c_str(),
                           [&] { return real<int(int, const char*, int)>("unlinkat")(dir, name, flags); });
}

}  // extern "C"
