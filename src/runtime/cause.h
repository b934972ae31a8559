// Cause: why an operation failed, for code that decides by it. It travels with the exception, so no code reads a
// message.
#pragma once
#include <kj/exception.h>

#include <cstdint>
#include <string>

namespace mq {

enum class Cause : uint8_t {
  other,
  noSpace,            // of a disk or a quota
  failedSync,         // whatever the error: the kernel may have dropped the pages
  damaged,            // stored bytes fail their check, or the disk cannot read them
  shortage,           // see shortage.h
  fileTooLarge,       // for the file system or for the process's limit
  invalidArgument,    // which is how a file system refuses direct I/O
  connectionRefused,  // the host is there, and nobody listens
  foreignDirectory,   // a new log has found the directory of another topic under its name
  nodeIdInUse,        // a peer has a connection from another process with this node's id
};

kj::Exception withCause(kj::Exception exception, Cause cause);
Cause causeOf(const kj::Exception& exception);

// "cannot OPERATION SUBJECT: REASON", with the cause that the error number stands for.
kj::Exception systemError(kj::Exception::Type type, const char* operation, const std::string& subject, int errorNumber);
Cause causeOf(const char* operation, int errorNumber);

}  // namespace mq
