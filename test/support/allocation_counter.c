// A preloaded library that counts the allocations of all threads in the file $ALLOCATION_COUNT.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

static _Atomic uint64_t* count;

__attribute__((constructor)) static void mapCount(void) {
  const char* path = getenv("ALLOCATION_COUNT");
  if (path == NULL) abort();
  void* mapped = mmap(NULL, sizeof *count, PROT_READ | PROT_WRITE, MAP_SHARED, open(path, O_RDWR | O_CLOEXEC), 0);
  if (mapped == MAP_FAILED) abort();
  count = mapped;
}

#define COUNT_AND_FORWARD(name, ...)                \
  static __typeof__(name)* next;                    \
  if (next == NULL) next = dlsym(RTLD_NEXT, #name); \
  if (count != NULL) ++*count;                      \
  return next(__VA_ARGS__)

void* malloc(size_t size) { COUNT_AND_FORWARD(malloc, size); }
void* calloc(size_t items, size_t size) { COUNT_AND_FORWARD(calloc, items, size); }
void* realloc(void* block, size_t size) { COUNT_AND_FORWARD(realloc, block, size); }
void* aligned_alloc(size_t alignment, size_t size) { COUNT_AND_FORWARD(aligned_alloc, alignment, size); }
