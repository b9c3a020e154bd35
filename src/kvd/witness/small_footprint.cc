#include "kvd/witness/small_footprint.h"

#include <cstdint>
#include <span>

#include <link.h>
#include <malloc.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace kvbus::kvd {
namespace {

int unmap_read_only_pages(dl_phdr_info* object, std::size_t /*size*/, void* /*data*/) {
    const auto page = static_cast<std::uintptr_t>(sysconf(_SC_PAGESIZE));
    for (const ElfW(Phdr) & segment : std::span(object->dlpi_phdr, object->dlpi_phnum)) {
        if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0) continue;
        const std::uintptr_t start = object->dlpi_addr + segment.p_vaddr;
        const std::uintptr_t first = (start + page - 1) / page * page,
                             end = (start + segment.p_filesz) / page * page;
        if (first < end) syscall(SYS_madvise, first, end - first, MADV_DONTNEED);
    }
    return 0;
}

}  // namespace

void shrink_footprint() {
    prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
    malloc_trim(0);
    dl_iterate_phdr(unmap_read_only_pages, nullptr);
}

}  // namespace kvbus::kvd
