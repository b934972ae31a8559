// Limits a command's wait for the KDC. MIT's library takes no timeout, and a call cannot be cancelled.
#pragma once
#include <chrono>
#include <future>
#include <thread>

#include "cli/client/security_errors.h"

namespace mq::cli {

// `call` must own what it uses: after the timeout, its thread goes on until the library gives up.
template <class Call>
auto waitForKdc(std::chrono::milliseconds timeout, Call call) {
  std::packaged_task<decltype(call())()> task(std::move(call));
  auto result = task.get_future();
  std::thread thread(std::move(task));
  if (result.wait_for(timeout) == std::future_status::timeout) {
    thread.detach();
    failSecurity(exitDenied, "no Kerberos ticket within {} ms; check that the KDC of krb5.conf and DNS respond",
                 timeout.count());
  }
  thread.join();
  return result.get();
}

}  // namespace mq::cli
