// Preloaded into a server, this makes each flush of its write-ahead log take at least FLUSH_NS, as on a cloud's volume.
// It takes 300 ms while the server's directory has the file slow-disk.
#define _GNU_SOURCE
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int msync(void *address, size_t length, int flags) {
	struct timespec earliest;
	clock_gettime(CLOCK_MONOTONIC, &earliest);
	long nanoseconds = earliest.tv_nsec + (access("slow-disk", F_OK) == 0 ? 300000000 : FLUSH_NS);
	earliest.tv_sec += nanoseconds / 1000000000;
	earliest.tv_nsec = nanoseconds % 1000000000;

	int result = syscall(SYS_msync, address, length, flags);
	if (result == 0 && (flags & MS_SYNC)) {
		clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &earliest, NULL);
	}
	return result;
}
