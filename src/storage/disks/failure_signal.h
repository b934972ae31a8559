// FailureSignal: ends the waits for a disk when it fails, because the jobs of a hung disk never end.
#pragma once
#include <string>

#include <kj/async.h>

namespace mq::storage {

class FailureSignal {
 public:
  FailureSignal() : FailureSignal(kj::newPromiseAndFulfiller<void>()) {}

  void raise(const std::string& reason) {
    raise_->reject(kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::str(reason.c_str())));
  }
  // The result of the work. After raise(), the work is cancelled and the promise rejects.
  template <class T>
  kj::Promise<T> unlessRaised(kj::Promise<T> work) {
    return work.exclusiveJoin(raised_.addBranch().then([]() -> kj::Promise<T> { return kj::NEVER_DONE; }));
  }

 private:
  explicit FailureSignal(kj::PromiseFulfillerPair<void> pair)
      : raise_(kj::mv(pair.fulfiller)), raised_(pair.promise.fork()) {}

  kj::Own<kj::PromiseFulfiller<void>> raise_;
  kj::ForkedPromise<void> raised_;
};

}  // namespace mq::storage
