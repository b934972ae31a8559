#include "share/lineage.h"

#include <bit>

#include "base/bytes.h"

namespace mq::share {

std::string encodeLineage(const Lineage& lineage) {
  constexpr size_t kNewestKept = 8;
  Buffer bytes;
  ByteWriter writer(bytes);
  for (size_t age = 0; age < lineage.size(); ++age) {
    if (age >= kNewestKept && !std::has_single_bit(age) && age + 1 < lineage.size()) continue;
    writer.varint(lineage[age].epoch.value());
    writer.varlong(lineage[age].end.value());
  }
  return std::string(asText(bytes));
}

Lineage decodeLineage(std::string_view stored) {
  Lineage lineage;
  for (ByteReader reader(asBytes(stored)); !reader.atEnd();) {
    const LeaderEpoch epoch(reader.varint());
    const Offset end(reader.varlong());
    if (!reader.ok() || epoch.value() < 0 || end.value() < 0) break;
    lineage.push_back({epoch, end});
  }
  return lineage;
}

}  // namespace mq::share
