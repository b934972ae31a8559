#include "runtime/cause.h"

#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

namespace mq {
namespace {

// A kj::Exception has no field for it, so the cause is the line of a context that has this address as its file.
constexpr char kCauseContext[] = "cause";

}  // namespace

kj::Exception withCause(kj::Exception exception, Cause cause) {
  if (cause != Cause::other) exception.wrapContext(kCauseContext, static_cast<int>(cause), kj::String());
  return exception;
}

Cause causeOf(const kj::Exception& exception) {
  const kj::Exception::Context* context = nullptr;
  KJ_IF_MAYBE (first, exception.getContext()) context = first;
  while (context != nullptr && context->file != kCauseContext) {
    const kj::Exception::Context* outer = std::exchange(context, nullptr);
    KJ_IF_MAYBE (next, outer->next) context = next->get();
  }
  return context != nullptr ? static_cast<Cause>(context->line) : Cause::other;
}

Cause causeOf(const char* operation, int errorNumber) {
  const std::string_view name(operation);
  if (errorNumber == EMFILE || errorNumber == ENFILE) return Cause::shortage;
  if (name == "sync" || name == "sync directory") return Cause::failedSync;
  if (name == "read" && (errorNumber == EIO || errorNumber == EBADMSG || errorNumber == EUCLEAN)) return Cause::damaged;
  switch (errorNumber) {
    case ENOSPC:
    case EDQUOT: return Cause::noSpace;
    case ENOMEM: return name == "open" || name == "list" ? Cause::shortage : Cause::other;  // else data may be lost
    case EFBIG: return Cause::fileTooLarge;
    case EINVAL: return Cause::invalidArgument;
    case ECONNREFUSED: return Cause::connectionRefused;
    default: return Cause::other;
  }
}

kj::Exception systemError(kj::Exception::Type type, const char* operation, const std::string& subject,
                          int errorNumber) {
  kj::String text = kj::str("cannot ", operation, " ", subject.c_str(), ": ", strerror(errorNumber));
  return withCause(kj::Exception(type, __FILE__, __LINE__, kj::mv(text)), causeOf(operation, errorNumber));
}

}  // namespace mq
