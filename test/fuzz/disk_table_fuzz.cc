// The file `disks`. A table that is accepted names a known disk for each replica, counts them right, and is read back
// as it was written. The input is read as it is, and with a right checksum in place of each line "crc".
#include "base/check.h"
#include "fuzz.h"
#include "storage/disks/table.h"
#include "storage/text_lines.h"

namespace mq::fuzz {
namespace {

using storage::DiskTable;

bool readsAs(std::string_view text, const DiskTable& table) {
  const Result<DiskTable> read = DiskTable::decode(text);
  return read && read->disks() == table.disks() && read->replicas() == table.replicas();
}

void checkTable(std::string_view text) {
  const Result<DiskTable> table = DiskTable::decode(text);
  if (!table) return;
  size_t replicas = 0;
  for (const auto& [id, disk] : table->disks()) replicas += table->countOn(id);
  MQ_CHECK(replicas == table->replicas().size(), replicas);

  DiskTable changed = *table;
  const std::string whole = changed.beginWrite().text;
  MQ_CHECK(readsAs(whole, *table));
  if (replicas == 0) return;
  changed.setReplica(table->replicas().begin()->first, {});
  const DiskTable::Write change = changed.beginWrite();
  if (change.position == 0) return;
  MQ_CHECK(readsAs(whole + change.text, changed));
  MQ_CHECK(readsAs(whole + change.text.substr(0, text.size() % change.text.size()), *table));  // a torn write
}

}  // namespace

void fuzzOne(Bytes input) {
  std::string_view rest = asText(input);
  checkTable(rest);
  std::string sealed, block;
  while (const auto line = storage::takeLine(rest)) {
    if (line->starts_with("crc")) {
      sealed.append(block).append(storage::crcLine(block));
      block.clear();
    } else {
      block.append(*line) += '\n';
    }
  }
  checkTable(sealed);
}

std::vector<Buffer> fuzzSeeds() {
  const Uuid first = Uuid::fromHalves(1, 1), second = Uuid::fromHalves(2, 2), topic = Uuid::fromHalves(3, 3);
  DiskTable table;
  table.setDisk(first, {"/mnt/a", storage::DiskRecord::mountPoint});
  table.setDisk(second, {"/mnt/with space", storage::DiskRecord::wasAway});
  table.setReplica({topic, 0}, {.disk = first});
  table.setReplica({topic, 1}, {.disk = first, .target = second, .spare = second});
  const std::string whole = table.beginWrite().text;
  table.setReplica({topic, 0}, {});
  table.setReplica({topic, 1}, {.disk = second, .spare = first});
  const std::string changed = whole + table.beginWrite().text;
  return {Buffer(whole.begin(), whole.end()), Buffer(changed.begin(), changed.end())};
}

}  // namespace mq::fuzz
