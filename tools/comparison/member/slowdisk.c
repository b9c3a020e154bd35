// A disk in memory that is as slow as a cheap cloud volume: one file for a loop device, served by one thread.
//   slowdisk MOUNTPOINT FLUSH_MS MB_PER_SECOND
// SIGUSR1 makes the next flush stall. SIGUSR2 lifts the limit on the rate, or restores it.
#define FUSE_USE_VERSION 31
#include <fuse.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const off_t disk_bytes = 2LL << 30;
enum { stall_seconds = 3, bytes_per_sleep_min = 1 << 16 };

static char* disk;
static int flush_ms, bytes_per_us;
static volatile sig_atomic_t must_stall, is_unlimited;

static void toggle_limit(int number) {
    is_unlimited = !is_unlimited;
}

static void request_stall(int number) {
    must_stall = 1;
}

static size_t within_disk(size_t size, off_t at) {
    return at >= disk_bytes ? 0 : at + size > disk_bytes ? disk_bytes - at : size;
}

static int get_attributes(const char* path, struct stat* attributes, struct fuse_file_info* file) {
    const mode_t mode = path[1] ? S_IFREG | 0600 : S_IFDIR | 0700;
    *attributes = (struct stat){.st_mode = mode, .st_nlink = 1, .st_size = disk_bytes};
    return 0;
}

static int open_uncached(const char* path, struct fuse_file_info* file) {
    file->direct_io = 1;
    return 0;
}

static int read_disk(const char* path, char* to, size_t size, off_t at, struct fuse_file_info* file) {
    size = within_disk(size, at);
    memcpy(to, disk + at, size);
    return size;
}

static int write_disk(const char* path, const char* from, size_t size, off_t at,
                      struct fuse_file_info* file) {
    static size_t bytes_since_sleep;
    size = within_disk(size, at);
    memcpy(disk + at, from, size);
    if (!is_unlimited && (bytes_since_sleep += size) >= bytes_per_sleep_min) {
        usleep(bytes_since_sleep / bytes_per_us);
        bytes_since_sleep = 0;
    }
    return size;
}

static int flush(const char* path, int data_only, struct fuse_file_info* file) {
    if (must_stall) {
        must_stall = 0;
        sleep(stall_seconds);
    }
    usleep(1000 * flush_ms);
    return 0;
}

int main(int argc, char** argv) {
    if (argc != 4 || !(disk = calloc(disk_bytes, 1))) return 2;
    flush_ms = atoi(argv[2]);
    bytes_per_us = atoi(argv[3]);
    signal(SIGUSR1, request_stall);
    signal(SIGUSR2, toggle_limit);
    const struct fuse_operations operations = {.getattr = get_attributes,
                                               .open = open_uncached,
                                               .read = read_disk,
                                               .write = write_disk,
                                               .fsync = flush};
    char* arguments[] = {argv[0], "-f", "-s", argv[1]};
    return fuse_main(4, arguments, &operations, NULL);
}
