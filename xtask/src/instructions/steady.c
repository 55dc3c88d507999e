// Preloaded into the example `counted`, so that its work depends neither on the load of the
// machine nor on its disk: time on the main thread advances only when it is read, and syncs return
// at once.

#define _GNU_SOURCE
#include <stdint.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// Other threads have the real clocks, by which no deadline of the main thread must pass.
#define SECONDS_AHEAD 86400

static __thread int is_main_thread;
static struct timespec wall_start, monotonic_start;
static uint64_t nanoseconds, step;

__attribute__((constructor)) static void start(void) {
    clock_gettime(CLOCK_REALTIME, &wall_start);
    clock_gettime(CLOCK_MONOTONIC, &monotonic_start);
    // With a divisor of a millisecond, the same call could meet every tick, and seem slow.
    step = atol(getenv("NANOSECONDS_PER_READING") ?: "4973");
    is_main_thread = 1;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    if (!is_main_thread) return syscall(SYS_clock_gettime, clock, now);

    nanoseconds += step;
    time_t first = clock == CLOCK_REALTIME ? wall_start.tv_sec : monotonic_start.tv_sec;
    now->tv_sec = first + SECONDS_AHEAD + nanoseconds / 1000000000;
    now->tv_nsec = nanoseconds % 1000000000;
    return 0;
}

int fsync(int fd) { return 0; }

int fdatasync(int fd) { return 0; }
