// Preloaded into every replica that has a data directory; see disk.rs.
//
// It counts syncs and the bytes written to regular files in the file PEERBENCH_COUNTERS. If
// PEERBENCH_SYNC_MICROSECONDS is set, every sync takes that long. Counting adds no system call,
// except at the first write to a descriptor.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

// Higher descriptors are classified at every write.
#define CACHED_DESCRIPTORS 1024

// The C library's function of this name.
#define REAL(name) ({                                   \
    static void *_Atomic function;                      \
    if (!function) function = dlsym(RTLD_NEXT, #name);  \
    (__typeof__(&name))function;                        \
})

enum kind { UNKNOWN, NO_FILE, BUFFERED_FILE, SYNCHRONOUS_FILE };

static struct { _Atomic uint64_t bytes, begun_syncs, syncs; } *counters;
static _Atomic enum kind kinds[CACHED_DESCRIPTORS];
static long sync_microseconds;

__attribute__((constructor)) static void start(void) {
    const char *latency = getenv("PEERBENCH_SYNC_MICROSECONDS");
    sync_microseconds = latency ? atol(latency) : 0;

    const char *path = getenv("PEERBENCH_COUNTERS");
    int fd = path ? open(path, O_RDWR) : -1;
    counters = mmap(NULL, sizeof *counters, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (counters == MAP_FAILED) {
        perror("cannot map PEERBENCH_COUNTERS");
        exit(1);
    }
    close(fd);
}

static enum kind classify(int fd) {
    struct stat status;
    if (fd == STDERR_FILENO || fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) return NO_FILE;
    return fcntl(fd, F_GETFL) & O_DSYNC ? SYNCHRONOUS_FILE : BUFFERED_FILE;
}

static enum kind kind_of(int fd) {
    if (fd >= CACHED_DESCRIPTORS) return classify(fd);
    if (kinds[fd] == UNKNOWN) kinds[fd] = classify(fd);
    return kinds[fd];
}

// `real` is null if the write itself has synced.
static int count_sync(int (*real)(int), int fd) {
    counters->begun_syncs++;
    if (sync_microseconds) {
        struct timespec rest = {sync_microseconds / 1000000, sync_microseconds % 1000000 * 1000};
        while (clock_nanosleep(CLOCK_MONOTONIC, 0, &rest, &rest) == EINTR) {}
    }

    int result = real ? real(fd) : 0;
    counters->syncs++;
    return result;
}

static ssize_t count_write(int fd, ssize_t written) {
    enum kind kind = written > 0 ? kind_of(fd) : NO_FILE;
    if (kind != NO_FILE) counters->bytes += written;
    if (kind == SYNCHRONOUS_FILE) count_sync(NULL, fd);
    return written;
}

int close(int fd) {
    if (fd >= 0 && fd < CACHED_DESCRIPTORS) kinds[fd] = UNKNOWN;
    return REAL(close)(fd);
}

int fsync(int fd) { return count_sync(REAL(fsync), fd); }

int fdatasync(int fd) { return count_sync(REAL(fdatasync), fd); }

ssize_t write(int fd, const void *bytes, size_t count) {
    return count_write(fd, REAL(write)(fd, bytes, count));
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
    return count_write(fd, REAL(writev)(fd, parts, count));
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t offset) {
    return count_write(fd, REAL(pwrite64)(fd, bytes, count, offset));
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t offset) {
    return count_write(fd, REAL(pwritev64)(fd, parts, count, offset));
}
