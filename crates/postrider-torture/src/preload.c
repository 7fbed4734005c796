/* Preloaded into the private PostgreSQL, so that only its clock steps and only its disk is full.
 * The driver changes the two numbers in the file that TORTURE_CONTROL names. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static volatile struct { int64_t clock_offset, is_disk_full; } unset, *control = &unset;

__attribute__((constructor)) static void map_control(void) {
    const char *path = getenv("TORTURE_CONTROL");
    int file = path ? open(path, O_RDONLY) : -1;
    void *mapped = mmap(NULL, sizeof unset, PROT_READ, MAP_SHARED, file, 0);
    if (mapped == MAP_FAILED) abort();
    control = mapped;
    close(file);
}

#define FIND_REAL(name) \
    static __typeof__(name) *real; \
    if (!real) real = dlsym(RTLD_NEXT, #name)

int gettimeofday(struct timeval *now, void *zone) {
    FIND_REAL(gettimeofday);
    int result = real(now, zone);
    now->tv_sec += control->clock_offset;
    return result;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    FIND_REAL(clock_gettime);
    int result = real(clock, now);
    if (clock == CLOCK_REALTIME) now->tv_sec += control->clock_offset;
    return result;
}

time_t time(time_t *copy) {
    FIND_REAL(time);
    time_t now = real(NULL) + control->clock_offset;
    if (copy) *copy = now;
    return now;
}

/* As on a real disk, existing blocks can still be overwritten. */
static int lacks_space(int file, off_t offset) {
    struct stat status;
    if (!control->is_disk_full || fstat(file, &status) || offset < status.st_size) return 0;
    errno = ENOSPC;
    return 1;
}

ssize_t pwrite(int file, const void *bytes, size_t length, off_t offset) {
    FIND_REAL(pwrite);
    return lacks_space(file, offset) ? -1 : real(file, bytes, length, offset);
}

ssize_t pwritev(int file, const struct iovec *parts, int count, off_t offset) {
    FIND_REAL(pwritev);
    return lacks_space(file, offset) ? -1 : real(file, parts, count, offset);
}

int posix_fallocate(int file, off_t offset, off_t length) {
    FIND_REAL(posix_fallocate);
    return lacks_space(file, offset) ? ENOSPC : real(file, offset, length);
}
