// A shortage: the process or the system had no file descriptor or no kernel memory left to open a file.
//
// The file was not touched, so the disk is still trusted and the same call may succeed later. The exception has type
// OVERLOADED, so isNoSpace() is true for it as well. Unlike a full disk, a shortage never comes from a write or a sync.
#pragma once
#include <kj/exception.h>

namespace mq {

bool isShortage(const kj::Exception& exception);

}  // namespace mq
