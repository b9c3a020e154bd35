#include "bolt/mapped_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/descriptor.h"

namespace kvbus::bolt {

// Without O_NONBLOCK, a FIFO would wait for a writer.
MappedFile::MappedFile(const std::string& path)
    : MappedFile(Descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)).fd()) {}

MappedFile::MappedFile(int fd) {
    struct stat file {};
    if (fstat(fd, &file) == 0 && S_ISREG(file.st_mode)) {
        const auto size = static_cast<std::size_t>(file.st_size);
        const void* first = mmap(nullptr, size, PROT_READ, MAP_PRIVATE, fd, 0);
        if (first != MAP_FAILED) bytes_ = {static_cast<const char*>(first), size};
    }
}

MappedFile::~MappedFile() {
    if (!bytes_.empty()) munmap(const_cast<char*>(bytes_.data()), bytes_.size());
}

}  // namespace kvbus::bolt
