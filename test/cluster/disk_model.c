// Preloaded by disk_limits_test.py: makes the files below $MODEL_PATH behave like those of another kind of disk.
//
//   MODEL_BYTES, MODEL_OPERATIONS  caps per second. Direct writes, write-back, syncs and blocking reads share one
//   queue. MODEL_FILE_SYSTEM              the type that statfs() reports MODEL_FULL                     while this file
//   exists, writes to segments fail with ENOSPC
//
// Write-back and syncs do not reach the real disk, so that its other users do not disturb the model.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(name)*)dlsym(RTLD_NEXT, #name))

enum { kFileSlots = 1 << 16 };
static const long kSecond = 1000000000, kLatency = 1000000, kSavedUpMax = 20000000;  // nanoseconds

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long bytesUsedUntil, operationsUsedUntil;
static long dirtyBytes[kFileSlots];  // by inode

static const char* setting(const char* name) {
  const char* const value = getenv(name);
  if (value == NULL) abort();
  return value;
}

static long larger(long a, long b) { return a > b ? a : b; }

static bool isModelled(int file, const char* suffix) {
  char link[40], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  const ssize_t size = readlink(link, path, sizeof path - 1);
  const char* const prefix = setting("MODEL_PATH");
  return size > 0 && strncmp(path, prefix, strlen(prefix)) == 0 && strcmp(path + size - strlen(suffix), suffix) == 0;
}

// Returns when the operation completes.
static struct timespec enqueue(long bytes) {
  struct timespec clock;
  clock_gettime(CLOCK_MONOTONIC, &clock);
  const long now = clock.tv_sec * kSecond + clock.tv_nsec;
  pthread_mutex_lock(&mutex);
  bytesUsedUntil =
      larger(bytesUsedUntil, now - kSavedUpMax) + bytes * kSecond / strtol(setting("MODEL_BYTES"), NULL, 10);
  operationsUsedUntil =
      larger(operationsUsedUntil, now - kSavedUpMax) + kSecond / strtol(setting("MODEL_OPERATIONS"), NULL, 10);
  const long due = larger(now, larger(bytesUsedUntil, operationsUsedUntil)) + kLatency;
  pthread_mutex_unlock(&mutex);
  return (struct timespec){due / kSecond, due % kSecond};
}

static void waitUntil(struct timespec due) {
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &due, NULL) == EINTR) continue;
}

// Adds to the dirty bytes of the file, or takes from them. Returns how many it has taken.
static long changeDirty(int file, long bytes) {
  struct stat status;
  if (fstat(file, &status) != 0) abort();
  long* const dirty = &dirtyBytes[status.st_ino % kFileSlots];
  pthread_mutex_lock(&mutex);
  const long before = *dirty;
  *dirty = larger(before + bytes, 0);
  const long taken = before - *dirty;
  pthread_mutex_unlock(&mutex);
  return taken;
}

ssize_t pwritev64(int file, const struct iovec* parts, int count, off64_t at) {
  if (!isModelled(file, "")) return REAL(pwritev64)(file, parts, count, at);
  if (isModelled(file, ".log") && access(setting("MODEL_FULL"), F_OK) == 0) {
    errno = ENOSPC;
    return -1;
  }
  long bytes = 0;
  for (int part = 0; part < count; ++part) bytes += (long)parts[part].iov_len;
  struct timespec due = {0, 0};
  if (fcntl(file, F_GETFL) & O_DIRECT) {
    due = enqueue(bytes);
  } else {
    changeDirty(file, bytes);
  }
  const ssize_t written = REAL(pwritev64)(file, parts, count, at);
  waitUntil(due);
  return written;
}

int sync_file_range(int file, off64_t at, off64_t size, unsigned flags) {
  if (!isModelled(file, "")) return REAL(sync_file_range)(file, at, size, flags);
  const long bytes = flags & SYNC_FILE_RANGE_WAIT_AFTER ? changeDirty(file, -size) : 0;
  if (bytes > 0) waitUntil(enqueue(bytes));
  return 0;
}

int fdatasync(int file) {
  if (!isModelled(file, "")) return REAL(fdatasync)(file);
  waitUntil(enqueue(changeDirty(file, -LONG_MAX)));
  return 0;
}

int fsync(int file) { return isModelled(file, "") ? fdatasync(file) : REAL(fsync)(file); }

// As if nothing were in the page cache. Event loops read with preadv2().
ssize_t pread64(int file, void* bytes, size_t size, off64_t at) {
  const ssize_t got = REAL(pread64)(file, bytes, size, at);
  if (got > 0 && isModelled(file, ".log")) waitUntil(enqueue(got));
  return got;
}

int statfs64(const char* path, struct statfs64* status) {
  const int result = REAL(statfs64)(path, status);
  status->f_type = strtol(setting("MODEL_FILE_SYSTEM"), NULL, 10);
  return result;
}
