#include "runtime/cause.h"

#include <doctest/doctest.h>

#include <cerrno>
#include <cstring>

#include "runtime/coro.h"
#include "runtime/file.h"
#include "runtime/shard.h"
#include "runtime/shortage.h"
#include "runtime/socket.h"

namespace mq {
namespace {

TEST_CASE("Cause: a passed deadline is neither a full disk nor a shortage") {
  const kj::Exception full = ioError("write", "f", EDQUOT), scarce = ioError("open", "f", EMFILE);
  CHECK((isNoSpace(full) && !isShortage(full)));
  CHECK((isNoSpace(scarce) && isShortage(scarce)));
  CHECK_FALSE(isNoSpace(deadlinePassed()));
  CHECK(isShortage(ioError("open", "f", ENOMEM)));
  CHECK_FALSE(isNoSpace(ioError("sync", "f", ENOMEM)));
}

TEST_CASE("Cause: a sync that finds no space has failed, so that no caller waits for space and tries it again") {
  for (const char* operation : {"sync", "sync directory"})
    for (const int error : {ENOSPC, EDQUOT}) CHECK_FALSE(isNoSpace(ioError(operation, "f", error)));
}

TEST_CASE("Cause: the error number decides, and the text does not") {
  constexpr auto kType = kj::Exception::Type::DISCONNECTED;
  const kj::Exception refused = systemError(kType, "connect to", "host:1", ECONNREFUSED);
  CHECK(isRefused(refused));
  CHECK_FALSE(isRefused(kj::Exception(kType, __FILE__, __LINE__, kj::str(refused.getDescription()))));
  CHECK(isDirectIoRefused(ioError("write", "f", EINVAL)));
  CHECK_FALSE(isDirectIoRefused(kj::Exception(kType, __FILE__, __LINE__, kj::str(strerror(EINVAL)))));
}

TEST_CASE("Cause: it survives a copy, a throw and further context") {
  const kj::Exception full = ioError("write", "f", ENOSPC);
  try {
    kj::throwFatalException(kj::cp(full));
  } catch (...) {
    kj::Exception caught = caughtException();
    caught.wrapContext(__FILE__, __LINE__, kj::str("while testing"));
    CHECK(isNoSpace(kj::cp(caught)));
  }
}

}  // namespace
}  // namespace mq
