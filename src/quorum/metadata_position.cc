#include "quorum/metadata_position.h"

#include <fmt/format.h>

#include <sstream>

#include "base/crc32c.h"
#include "runtime/stored_file.h"

namespace mq::quorum {
namespace {

std::string positionPath(const std::string& dataDirectory) { return dataDirectory + "/metadata-position"; }

std::string positionLine(const MetadataPosition& at) {
  const std::string numbers =
      fmt::format("{:019} {:019} {:019} {:019}", at.term, at.index, at.nextProducerId, at.brokerEpoch);
  return fmt::format("{} {:08x}\n", numbers, crc32c(asBytes(numbers)));
}

}  // namespace

MetadataPosition metadataPositionOf(const metadata::Image& image, NodeId broker) {
  const metadata::Broker* registered = image.broker(broker);
  return {image.epoch(), image.offset(), image.nextProducerId(), registered != nullptr ? registered->epoch : 0};
}

Lineage lineageOf(const MetadataPosition& present, const MetadataPosition& seen, std::optional<int64_t> termThere) {
  if (raft::generationOf(present.term) > raft::generationOf(seen.term)) return Lineage::rebuilt;
  const bool isBehind = present.term < seen.term || present.index < seen.index ||
                        present.nextProducerId < seen.nextProducerId ||
                        (present.brokerEpoch > 0 && present.brokerEpoch < seen.brokerEpoch);
  return isBehind || termThere.value_or(seen.term) != seen.term ? Lineage::rolledBack : Lineage::continued;
}

std::optional<MetadataPosition> readMetadataPosition(FileSystem& files, Logger& log, const std::string& dataDirectory) {
  MetadataPosition at;
  const std::string line =
      readStoredFile(files, log, positionPath(dataDirectory)).value_or("").substr(0, positionLine(at).size());
  std::istringstream(line) >> at.term >> at.index >> at.nextProducerId >> at.brokerEpoch;
  return positionLine(at) == line ? std::optional(at) : std::nullopt;
}

void removeMetadataPosition(FileSystem& files, const std::string& dataDirectory) {
  files.remove(positionPath(dataDirectory));
  files.syncDirectory(dataDirectory);
}

void writeMetadataPosition(FileSystem& files, const std::string& dataDirectory, const MetadataPosition& position,
                           bool mayBeNew) {
  const FileRef file = files.open(positionPath(dataDirectory), OpenMode::create);
  file->write(0, asBytes(positionLine(position)));
  file->sync();
  if (mayBeNew) files.syncDirectory(dataDirectory);
}

}  // namespace mq::quorum
