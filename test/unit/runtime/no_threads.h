// NoThreads: while it exists, pthread_create() fails with EAGAIN, as it does at a limit of tasks.
#pragma once
#include <pthread.h>

#include <kj/common.h>

namespace mq {

class NoThreads {
 public:
  NoThreads() {
    ::pthread_getattr_default_np(&former_);
    pthread_attr_t huge;
    ::pthread_attr_init(&huge);
    ::pthread_attr_setstacksize(&huge, size_t{1} << 60U);  // more than the address space
    ::pthread_setattr_default_np(&huge);
    ::pthread_attr_destroy(&huge);
  }
  KJ_DISALLOW_COPY(NoThreads);
  ~NoThreads() {
    ::pthread_setattr_default_np(&former_);
    ::pthread_attr_destroy(&former_);
  }

 private:
  pthread_attr_t former_{};
};

}  // namespace mq
