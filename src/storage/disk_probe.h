// A test of a disk that no cache can pass for it.
#pragma once
#include <fmt/format.h>

#include "runtime/file.h"

namespace mq::storage {

// Writes and syncs a byte; blocks.
inline void probeDirectory(FileSystem& files, const std::string& path) try {
  const FileRef file = files.open(fmt::format("{}/.probe", path), OpenMode::create);
  try {
    file->write(0, asBytes("\n"));
  } catch (const kj::Exception& reason) {
    if (!isNoSpace(reason)) throw;  // the sync still tests a full disk
  }
  file->sync();
} catch (const kj::Exception& reason) {
  if (!isNoSpace(reason)) throw;  // a full disk has responded too
}

}  // namespace mq::storage
