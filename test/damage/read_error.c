// A library for LD_PRELOAD that makes marked files and folders unreadable, like bad sectors.
// They can still be opened, renamed and removed. Reads fail with EIO, and mapped pages raise SIGBUS.
//
// faults.py sets the marks. They belong to the inode, so a replacement is readable. The mark of a
// file is its modification time, so writing the file anew cures it, as it does on a real disk.
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

// The C library's function of that name.
#define REAL(name)                     \
  ({                                   \
    static void* _Atomic found;        \
    if (found == NULL) {               \
      found = dlsym(RTLD_NEXT, #name); \
    }                                  \
    (__typeof__(&name))found;          \
  })

static bool IsMarked(int fd) {
  struct stat found;
  if (fd < 0 || fstat(fd, &found) != 0) {
    return false;
  }
  return S_ISDIR(found.st_mode) ? (found.st_mode & ALLPERMS) == MARK_OF_FOLDER
                                : found.st_mtime == MARK_OF_FILE;
}

static ssize_t Fail(void) {
  errno = EIO;
  return -1;
}

ssize_t read(int fd, void* to, size_t size) {
  return IsMarked(fd) ? Fail() : REAL(read)(fd, to, size);
}

ssize_t readv(int fd, const struct iovec* to, int count) {
  return IsMarked(fd) ? Fail() : REAL(readv)(fd, to, count);
}

ssize_t pread(int fd, void* to, size_t size, off_t at) {
  return IsMarked(fd) ? Fail() : REAL(pread)(fd, to, size, at);
}

ssize_t sendfile(int to, int fd, off_t* at, size_t size) {
  return IsMarked(fd) ? Fail() : REAL(sendfile)(to, fd, at, size);
}

ssize_t copy_file_range(int fd, off_t* at, int to, off_t* to_at, size_t size, unsigned flags) {
  return IsMarked(fd) ? Fail() : REAL(copy_file_range)(fd, at, to, to_at, size, flags);
}

struct dirent* readdir(DIR* folder) {
  if (IsMarked(dirfd(folder))) {
    errno = EIO;
    return NULL;
  }
  return REAL(readdir)(folder);
}

// The kernel treats a page beyond the end of a file like one that the disk cannot deliver.
void* mmap(void* address, size_t size, int protection, int flags, int fd, off_t at) {
  if (!IsMarked(fd)) {
    return REAL(mmap)(address, size, protection, flags, fd, at);
  }
  const int empty = memfd_create("unreadable", MFD_CLOEXEC);
  void* const pages = REAL(mmap)(address, size, protection, flags, empty, 0);
  close(empty);
  return pages;
}

static ssize_t ReadStream(void* stream, char* to, size_t size) {
  return read(fileno(stream), to, size);
}

static int CloseStream(void* stream) {
  return fclose(stream);
}

// The streams of the C library do not call the read() above by themselves.
static FILE* WrapIfMarked(FILE* stream, const char* mode) {
  if (stream == NULL || mode[0] != 'r' || !IsMarked(fileno(stream))) {
    return stream;
  }
  FILE* const wrapped =
      fopencookie(stream, mode, (cookie_io_functions_t){.read = ReadStream, .close = CloseStream});
  if (wrapped != NULL) {
    wrapped->_fileno = fileno(stream);
  }
  return wrapped;
}

FILE* fopen(const char* path, const char* mode) {
  return WrapIfMarked(REAL(fopen)(path, mode), mode);
}

FILE* fdopen(int fd, const char* mode) {
  return WrapIfMarked(REAL(fdopen)(fd, mode), mode);
}

// The server gives its children an environment of their own, which would lack this library.
int posix_spawnp(pid_t* child, const char* program, const posix_spawn_file_actions_t* actions,
                 const posix_spawnattr_t* attributes, char* const words[],
                 char* const variables[]) {
  size_t count = 0;
  while (variables[count] != NULL) {
    ++count;
  }
  char preload[PATH_MAX];
  snprintf(preload, sizeof preload, "LD_PRELOAD=%s", getenv("LD_PRELOAD"));
  char* extended[count + 2];
  extended[0] = preload;
  memcpy(extended + 1, variables, (count + 1) * sizeof *variables);
  return REAL(posix_spawnp)(child, program, actions, attributes, words, extended);
}

_Static_assert(sizeof(off_t) == sizeof(off64_t), "each of these pairs must be one function");
__typeof__(pread64) pread64 __attribute__((alias("pread")));
__typeof__(sendfile64) sendfile64 __attribute__((alias("sendfile")));
__typeof__(mmap64) mmap64 __attribute__((alias("mmap")));
__typeof__(fopen64) fopen64 __attribute__((alias("fopen")));

struct dirent64* readdir64(DIR* folder) {
  return (struct dirent64*)readdir(folder);
}
