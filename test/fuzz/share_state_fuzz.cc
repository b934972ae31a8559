// The stored runs of a share partition, and acknowledgements for them. What loads can be used and stored again.
#include "base/check.h"
#include "fuzz.h"
#include "share/lineage.h"
#include "share/record_states.h"

namespace mq::fuzz {

void fuzzOne(Bytes input) {
  using namespace share;
  const Lineage lineage = decodeLineage(asText(input)), kept = decodeLineage(encodeLineage(lineage));
  MQ_CHECK(lineage.empty() || (kept.front() == lineage.front() && kept.back() == lineage.back() && kept.size() < 40));

  ByteReader reader(input);
  const Offset start(reader.int64() & INT64_MAX);
  const size_t runBytes = static_cast<uint8_t>(reader.int8());
  Result<RecordStates> states = RecordStates::load({.start = start, .runs = std::string(reader.text(runBytes))}, {});
  if (!states) return;
  const Rules rules{.hasDeadLetters = true};
  Acquisition acquisition(*states, rules, {.recordsMax = 100, .isExact = true});
  acquisition.take({Offset(0), Offset(INT64_MAX)}, LeaderEpoch(0));
  acquisition.commit(1, {});

  std::vector<Acknowledgement> list;
  while (!reader.atEnd()) {
    const int64_t first = reader.int64(), last = reader.int64();
    const Bytes types = reader.bytes(static_cast<uint8_t>(reader.int8()));
    if (!addAcknowledgements(list, first, last, std::vector<int8_t>(types.begin(), types.end()), true)) break;
  }
  const coordinator::ShareState before = states->toStore();
  if (!states->acknowledge(1, list, rules, {})) MQ_CHECK(states->toStore() == before);
  const Result<RecordStates> again = RecordStates::load(states->toStore(), {});
  MQ_CHECK(again && again->start() == states->start() && again->end() == states->end());
  MQ_CHECK(again->unfinished() == states->unfinished());
}

std::vector<Buffer> fuzzSeeds() {
  Buffer seed;
  ByteWriter writer(seed);
  writer.int64(10);
  writer.bytes(Buffer{6, 10, 5, 4, 0, 2, 6});  // five available records, two finished ones and a rejected one
  writer.int64(10);
  writer.int64(14);
  writer.bytes(Buffer{5, 0, 1, 2, 3, 4});
  return {seed};
}

}  // namespace mq::fuzz
