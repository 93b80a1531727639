/* Preloaded into every program of an operator. While /dev/shm/faults/UID.hung exists, that user's
 * syncs do not return. While /dev/shm/faults/UID.ahead exists, that user's wall clock is ahead. */

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SECONDS_AHEAD 45

static int has_fault(const char *kind) {
    char path[64];
    snprintf(path, sizeof path, "/dev/shm/faults/%u.%s", getuid(), kind);

    /* The caller may be about to read the error of an earlier call. */
    int earlier_error = errno;
    int exists = access(path, F_OK) == 0;
    errno = earlier_error;
    return exists;
}

static int sync_when_repaired(long call, int file) {
    while (has_fault("hung")) {
        usleep(100000);
    }
    return syscall(call, file);
}

int fsync(int file) {
    return sync_when_repaired(SYS_fsync, file);
}

int fdatasync(int file) {
    return sync_when_repaired(SYS_fdatasync, file);
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    static int (*read_clock)(clockid_t, struct timespec *);
    if (!read_clock) {
        read_clock = dlsym(RTLD_NEXT, "clock_gettime");
    }

    int result = read_clock(clock, now);
    if (result == 0 && clock == CLOCK_REALTIME && has_fault("ahead")) {
        now->tv_sec += SECONDS_AHEAD;
    }
    return result;
}
