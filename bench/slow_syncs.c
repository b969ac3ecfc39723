// A library for LD_PRELOAD. While the file SLOW_SYNCS exists, each sync waits a microsecond for each byte of that file.
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int sync_slowly(long call, int fd) {
  const char* path = getenv("SLOW_SYNCS");
  struct stat file;
  if (path != NULL && stat(path, &file) == 0) {
    usleep((useconds_t)file.st_size);
  }
  return (int)syscall(call, fd);
}

int fsync(int fd) {
  return sync_slowly(SYS_fsync, fd);
}

int fdatasync(int fd) {
  return sync_slowly(SYS_fdatasync, fd);
}

int syncfs(int fd) {
  return sync_slowly(SYS_syncfs, fd);
}
