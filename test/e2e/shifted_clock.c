// Preloaded into a node: at each reading, its wall clock is ahead by as many days as the file $SHIFTED_CLOCK has bytes, and
// the time since the boot by as many as $PASSED_DAYS has. The monotonic clock stays, as on a machine that was suspended.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

static time_t shift(const char* variable) {
  const char* path = getenv(variable);
  struct stat file;
  return path != NULL && stat(path, &file) == 0 ? file.st_size * 86400 : 0;
}

static int (*real_clock_gettime)(clockid_t, struct timespec*);

// Other libraries read the clock before a constructor of this one would run.
int clock_gettime(clockid_t clock, struct timespec* now) {
  if (real_clock_gettime == NULL) {
    real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
  }
  const int result = real_clock_gettime(clock, now);
  if (result == 0 && clock == CLOCK_REALTIME) {
    now->tv_sec += shift("SHIFTED_CLOCK");
  } else if (result == 0 && clock == CLOCK_BOOTTIME) {
    now->tv_sec += shift("PASSED_DAYS");
  }
  return result;
}
