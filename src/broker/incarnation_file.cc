#include "broker/incarnation_file.h"

#include <string_view>

#include "runtime/stored_file.h"

namespace mq::broker {
namespace {

constexpr std::string_view kStoppedWord = "stopped ", kRunningWord = "running ";
constexpr size_t kIncarnationCharacters = 22;

std::string incarnationPath(const std::string& dataDirectory) { return dataDirectory + "/broker-incarnation"; }

}  // namespace

Uuid readStoppedIncarnation(FileSystem& files, Logger& log, const std::string& dataDirectory) {
  const std::string line = readStoredFile(files, log, incarnationPath(dataDirectory))
                               .value_or("")
                               .substr(0, kStoppedWord.size() + kIncarnationCharacters);
  return line.starts_with(kStoppedWord) ? Uuid::parse(line.substr(kStoppedWord.size())).value_or(Uuid()) : Uuid();
}

void writeIncarnation(FileSystem& files, const std::string& dataDirectory, const Uuid& incarnation, bool isStopped) {
  const std::string line = fmt::format("{}{}\n", isStopped ? kStoppedWord : kRunningWord, incarnation);
  try {
    const FileRef file = files.open(incarnationPath(dataDirectory), OpenMode::create);
    file->write(0, asBytes(line));
    file->sync();
  } catch (const kj::Exception& error) {
    if (!isNoSpace(error)) throw;  // without the proof, the next start compares logs
  }
}

}  // namespace mq::broker
