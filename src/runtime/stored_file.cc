#include "runtime/stored_file.h"

#include "runtime/cause.h"
#include "runtime/tasks.h"

namespace mq {

std::optional<std::string> readStoredFile(FileSystem& files, Logger& log, const std::string& path) {
  if (!files.exists(path)) return std::nullopt;
  try {
    return files.readFile(path, 1_GiB);
  } catch (const kj::Exception& reason) {
    if (causeOf(reason) != Cause::damaged) throw;
    log.error("checkpoint-damaged", "{}", describe(reason));
    return std::string(1, '\0');
  }
}

}  // namespace mq
