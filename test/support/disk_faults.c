// Preloaded by disks.py: fails, delays or hangs the calls on the files of one disk.
// The disk N is the path $DISK_PREFIX followed by N. The file $DISK_FAULTS has a Fault for each disk.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

enum { kDisksMax = 64 };
enum { kSync = 1, kWrite = 2, kOther = 4 };

typedef struct {
  int failing, hanging;  // sets of the three kinds of calls
  int syncMicroseconds;
  int microsecondsPerMegabyte;  // that a sync takes for what was written since the last one
  int microsecondsPerReadKilobyte;
  int foreignMegabytes;  // that statvfs shows as free besides the real ones, as under a quota
} Fault;

static const volatile Fault* faults;
static const char* prefix;
static pthread_mutex_t syncing[kDisksMax];  // a slow disk makes one sync at a time
static _Atomic long unsyncedBytes[kDisksMax];

__attribute__((constructor)) static void mapFaults(void) {
  prefix = getenv("DISK_PREFIX");
  const char* const path = getenv("DISK_FAULTS");
  if (prefix == NULL || path == NULL) abort();
  const int file = open(path, O_RDONLY);
  faults = mmap(NULL, kDisksMax * sizeof(Fault), PROT_READ, MAP_SHARED, file, 0);
  if (faults == MAP_FAILED) abort();
  close(file);
}

static int diskOfPath(const char* path) {
  return faults != NULL && strncmp(path, prefix, strlen(prefix)) == 0 ? (int)strtol(path + strlen(prefix), NULL, 10)
                                                                      : -1;
}

static int diskOfFile(int file) {
  char link[40], path[PATH_MAX];
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  const ssize_t size = readlink(link, path, sizeof path - 1);
  path[size < 0 ? 0 : size] = '\0';
  return diskOfPath(path);
}

static int fails(int disk, int kind) {
  if (disk < 0) return 0;
  const volatile Fault* fault = &faults[disk];
  while (fault->hanging & kind) usleep(20000);
  if (kind == kSync) {
    pthread_mutex_lock(&syncing[disk]);
    const long bytes = unsyncedBytes[disk];
    unsyncedBytes[disk] -= bytes;
    const long delay = fault->syncMicroseconds + bytes * fault->microsecondsPerMegabyte / 1000000;
    if (delay > 0) usleep(delay);
    pthread_mutex_unlock(&syncing[disk]);
  }
  if (!(fault->failing & kind)) return 0;
  errno = EIO;
  return 1;
}

#define FORWARD(name, diskOfCall, kind, ...)                                      \
  static __typeof__(name)* _Atomic real;                                          \
  if (real == NULL) real = dlsym(RTLD_NEXT, #name);                               \
  const int disk = (diskOfCall);                                                  \
  const ssize_t result = fails(disk, kind) ? -1 : real(__VA_ARGS__);              \
  if ((kind) == kWrite && disk >= 0 && result > 0) unsyncedBytes[disk] += result; \
  return result

int fsync(int file) { FORWARD(fsync, diskOfFile(file), kSync, file); }
int fdatasync(int file) { FORWARD(fdatasync, diskOfFile(file), kSync, file); }

ssize_t pwrite64(int file, const void* bytes, size_t size, off64_t at) {
  FORWARD(pwrite64, diskOfFile(file), kWrite, file, bytes, size, at);
}
ssize_t pwritev64(int file, const struct iovec* parts, int count, off64_t at) {
  FORWARD(pwritev64, diskOfFile(file), kWrite, file, parts, count, at);
}
int ftruncate64(int file, off64_t size) { FORWARD(ftruncate64, diskOfFile(file), kWrite, file, size); }
int fallocate64(int file, int mode, off64_t at, off64_t size) {
  FORWARD(fallocate64, diskOfFile(file), kWrite, file, mode, at, size);
}
int mkdir(const char* path, mode_t mode) { FORWARD(mkdir, diskOfPath(path), kWrite, path, mode); }
int rename(const char* from, const char* to) { FORWARD(rename, diskOfPath(from), kWrite, from, to); }
int unlink(const char* path) { FORWARD(unlink, diskOfPath(path), kWrite, path); }

ssize_t pread64(int file, void* bytes, size_t size, off64_t at) {
  const int slow = diskOfFile(file);
  if (slow >= 0 && faults[slow].microsecondsPerReadKilobyte > 0) {
    pthread_mutex_lock(&syncing[slow]);
    usleep(size / 1000 * faults[slow].microsecondsPerReadKilobyte);
    pthread_mutex_unlock(&syncing[slow]);
  }
  FORWARD(pread64, diskOfFile(file), kOther, file, bytes, size, at);
}
ssize_t preadv64v2(int file, const struct iovec* parts, int count, off64_t at, int flags) {
  FORWARD(preadv64v2, diskOfFile(file), kOther, file, parts, count, at, flags);
}
ssize_t sendfile64(int to, int file, off64_t* at, size_t size) {
  FORWARD(sendfile64, diskOfFile(file), kOther, to, file, at, size);
}
int stat64(const char* path, struct stat64* status) { FORWARD(stat64, diskOfPath(path), kOther, path, status); }
int lstat64(const char* path, struct stat64* status) { FORWARD(lstat64, diskOfPath(path), kOther, path, status); }
static int realSpace(const char* path, struct statvfs64* status) {
  FORWARD(statvfs64, diskOfPath(path), kOther, path, status);
}
int statvfs64(const char* path, struct statvfs64* status) {
  const int result = realSpace(path, status), disk = diskOfPath(path);
  if (result != 0 || disk < 0) return result;
  const long blocks = faults[disk].foreignMegabytes * (1000000 / status->f_frsize);
  status->f_blocks += blocks;
  status->f_bfree += blocks;
  status->f_bavail += blocks;
  return 0;
}

int open64(const char* path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  const mode_t mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
  va_end(rest);
  FORWARD(open64, diskOfPath(path), kOther, path, flags, mode);
}
