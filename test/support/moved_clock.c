// A preloaded library that adds the seconds in the file $MOVED_CLOCK to the wall clock and the monotonic clocks.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>

static int (*realClock)(clockid_t, struct timespec*);
static const volatile int64_t* seconds;

__attribute__((constructor)) static void mapSeconds(void) {
  const char* path = getenv("MOVED_CLOCK");
  if (path == NULL) abort();
  seconds = mmap(NULL, sizeof *seconds, PROT_READ, MAP_SHARED, open(path, O_RDONLY | O_CLOEXEC), 0);
  realClock = dlsym(RTLD_NEXT, "clock_gettime");
}

int clock_gettime(clockid_t clock, struct timespec* time) {
  if (realClock == NULL) mapSeconds();
  const int result = realClock(clock, time);
  if (clock != CLOCK_PROCESS_CPUTIME_ID && clock != CLOCK_THREAD_CPUTIME_ID) time->tv_sec += *seconds;
  return result;
}
