#include "quorum/commit_memory_file.h"

#include <algorithm>

#include "base/crc32c.h"
#include "runtime/stored_file.h"

namespace mq::quorum {

CommitMemoryFile::CommitMemoryFile(FileSystem& files, const std::string& directory) {
  try {
    file_ = files.open(directory + "/committed", OpenMode::create);
  } catch (const kj::Exception& error) {
    if (!isNoSpace(error)) throw;
  }
}

raft::CommitMemory CommitMemoryFile::read(FileSystem& files, Logger& log) const {
  if (!file_) return {};
  const std::string text = readStoredFile(files, log, file_->path()).value_or("");
  const Bytes bytes = asBytes(text);
  ByteReader in(bytes);
  const uint32_t checksum = in.uint32();
  raft::CommitMemory memory;
  memory.committed.index = in.int64();
  memory.committed.term = in.int64();
  for (int32_t count = in.int32(); count > 0 && in.ok(); --count) {
    raft::Acknowledged& voter = memory.voters.emplace_back();
    voter.replica.id = NodeId(in.int32());
    std::ranges::copy(in.bytes(voter.replica.directory.bytes.size()), voter.replica.directory.bytes.begin());
    voter.index = in.int64();
  }
  if (!in.ok() || crc32c(bytes.subspan(sizeof checksum, in.position() - sizeof checksum)) != checksum) return {};
  return memory;
}

void CommitMemoryFile::write(const raft::CommitMemory& memory) {
  if (!file_) return;
  Buffer body, bytes;
  ByteWriter out(body);
  out.int64(memory.committed.index);
  out.int64(memory.committed.term);
  out.int32(static_cast<int32_t>(memory.voters.size()));
  for (const raft::Acknowledged& voter : memory.voters) {
    out.int32(voter.replica.id.value());
    out.bytes(voter.replica.directory.bytes);
    out.int64(voter.index);
  }
  ByteWriter whole(bytes);
  whole.uint32(crc32c(body));
  whole.bytes(body);
  try {
    file_->write(0, Bytes(bytes));
  } catch (const kj::Exception& error) {
    if (!isNoSpace(error)) throw;
  }
}

void CommitMemoryFile::sync() {
  if (file_) file_->sync();
}

}  // namespace mq::quorum
