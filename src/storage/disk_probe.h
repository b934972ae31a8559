// A test of a disk that no cache can pass for it.
#pragma once
#include <fmt/format.h>

#include "runtime/file.h"
#include "runtime/shortage.h"

namespace mq::storage {

// Writes and syncs a byte; blocks. A full disk passes if it can sync.
inline void probeDirectory(FileSystem& files, const std::string& path) {
  FileRef file;
  try {
    file = files.open(fmt::format("{}/.probe", path), OpenMode::create);
    file->write(0, asBytes("\n"));
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason) || isShortage(reason)) throw;
  }
  file ? file->sync() : files.syncDirectory(path);
}

}  // namespace mq::storage
