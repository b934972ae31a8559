/* A segment store that keeps each object as a file in one directory. `mq help plugin` is the guide.
 *
 *   remote.log.storage.url = "my-plugin:///var/lib/objects"
 *
 * A file's name is the key with '+' for '/'. Temporary files begin with '.', which no key does.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier): for asprintf and mkostemp */
#endif
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <mq/plugin.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Reports errno. */
static mq_status failed(mq_call* call, const char* action) {
  char message[200];
  (void)snprintf(message, sizeof message, "%s: %s", action, strerror(errno));
  return call->fail(call, MQ_TRY_AGAIN, message);
}

static void replace(char* text, char from, char to) {
  for (; *text != '\0'; ++text)
    if (*text == from) *text = to;
}

/* The caller frees the path. Null: out of memory. */
static char* path_of(const char* directory, const char* key) {
  char* path = NULL;
  if (asprintf(&path, "%s/%s", directory, key) < 0) return NULL;
  replace(path + strlen(directory) + 1, '/', '+');
  return path;
}

static int sync_directory(const char* directory) {
  const int descriptor = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return -1;
  const int result = fsync(descriptor);
  close(descriptor);
  return result;
}

static mq_status open_store(void* state, mq_call* call, const char* url, void** store) {
  (void)state;
  const char* directory = strstr(url, "://") + 3;
  if (*directory != '/') return call->fail(call, MQ_REFUSED, "the URL needs an absolute path after ://");
  *store = strdup(directory);
  return *store != NULL ? MQ_OK : failed(call, "opening the store");
}

static mq_status write_object(mq_call* call, int file, uint64_t size, mq_read_fn read_object, void* context) {
  char buffer[65536];
  for (uint64_t offset = 0; offset < size;) {
    if (call->remaining_ms(call) == 0) return call->fail(call, MQ_TRY_AGAIN, "the deadline has passed");
    const size_t length = size - offset < sizeof buffer ? (size_t)(size - offset) : sizeof buffer;
    const mq_status status = read_object(context, offset, buffer, length);
    if (status != MQ_OK) return status;
    const ssize_t written = write(file, buffer, length);
    if (written < 0) return failed(call, "writing");
    offset += (uint64_t)written;
  }
  return fsync(file) == 0 ? MQ_OK : failed(call, "syncing");
}

/* The object gets its name only when it is whole and durable. */
static mq_status put(void* store, mq_call* call, const char* key, uint64_t size, mq_read_fn read_object,
                     void* context) {
  char* path = path_of(store, key);
  char* temporary = path_of(store, ".put-XXXXXX");
  const int file = path != NULL && temporary != NULL ? mkostemp(temporary, O_CLOEXEC) : -1;
  mq_status status = MQ_OK;
  if (file < 0) {
    status = failed(call, "creating a file");
  } else {
    status = write_object(call, file, size, read_object, context);
    close(file);
    if (status == MQ_OK && (rename(temporary, path) != 0 || sync_directory(store) != 0))
      status = failed(call, "renaming");
    if (status != MQ_OK) unlink(temporary);
  }
  free(temporary);
  free(path);
  return status;
}

static mq_status get(void* store, mq_call* call, const char* key, uint64_t offset, void* buffer, size_t length,
                     size_t* copied, uint64_t* object_size) {
  char* path = path_of(store, key);
  const int file = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
  free(path);
  if (file < 0) return errno == ENOENT ? MQ_NOT_FOUND : failed(call, "opening");
  struct stat info = {0};
  const ssize_t count = fstat(file, &info) == 0 ? pread(file, buffer, length, (off_t)offset) : -1;
  const mq_status status = count < 0 ? failed(call, "reading") : MQ_OK;
  close(file);
  *copied = (size_t)count;
  *object_size = (uint64_t)info.st_size;
  return status;
}

static mq_status remove_object(void* store, mq_call* call, const char* key) {
  char* path = path_of(store, key);
  const mq_status status = path != NULL && (unlink(path) == 0 || errno == ENOENT) ? MQ_OK : failed(call, "removing");
  free(path);
  return status;
}

static mq_status report_file(mq_call* call, DIR* directory, const char* name, const char* prefix, mq_found_fn found,
                             void* context) {
  char key[256];
  (void)snprintf(key, sizeof key, "%s", name);
  replace(key, '+', '/');
  if (*key == '.' || strncmp(key, prefix, strlen(prefix)) != 0) return MQ_OK;
  struct stat info;
  /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dirfd() of an open directory does not fail */
  if (fstatat(dirfd(directory), name, &info, 0) != 0) return errno == ENOENT ? MQ_OK : failed(call, "listing");
  return found(context, key, (uint64_t)info.st_size, (int64_t)info.st_mtime * 1000);
}

static mq_status list(void* store, mq_call* call, const char* prefix, mq_found_fn found, void* context) {
  DIR* directory = opendir(store);
  if (directory == NULL) return failed(call, "listing");
  mq_status status = MQ_OK;
  while (status == MQ_OK) {
    errno = 0;
    const struct dirent* entry = readdir(directory);
    if (entry == NULL && errno == 0) break;
    status =
        entry != NULL ? report_file(call, directory, entry->d_name, prefix, found, context) : failed(call, "listing");
  }
  closedir(directory);
  return status;
}

static const char* const schemes[] = {"my-plugin", NULL};

static const mq_segment_store segment_store = {
    .size = sizeof segment_store,
    .schemes = schemes,
    .open = open_store,
    .close = free,
    .put = put,
    .get = get,
    .remove = remove_object,
    .list = list,
};

static const mq_plugin plugin = {
    .size = sizeof plugin,
    .name = "my-plugin",
    .version = "0.1.0",
    .description = "Keeps segments as files in one directory",
    .segment_store = &segment_store,
};
MQ_PLUGIN(plugin);
