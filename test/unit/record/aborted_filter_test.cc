#include "record/aborted_filter.h"

#include <doctest/doctest.h>

#include "record/builder.h"

using namespace mq;
using namespace mq::record;

namespace {

// Two records, or none in a control batch.
Buffer batchOfProducer(int64_t producer, int64_t offset, bool isTransactional = true, bool isControl = false) {
  BatchBuilder builder({.baseOffset = Offset(offset),
                        .producerId = ProducerId(producer),
                        .producerEpoch = 0,
                        .isTransactional = isTransactional,
                        .isControl = isControl});
  for (int i = 0; i < 2 && !isControl; ++i) builder.add({.value = asBytes("v")});
  if (isControl) builder.setLastOffset(Offset(offset));
  Workspace workspace;
  return builder.build(workspace);
}

Buffer markerOfProducer(int64_t producer, int64_t offset, ControlType type) {
  return endTxnMarker(type, ProducerId(producer), 0, 0, WallMs(1), Offset(offset));
}

// One letter for each batch: A is aborted.
std::string abortedAmong(AbortedFilter filter, const std::vector<Buffer>& batches) {
  std::string letters;
  for (const Buffer& batch : batches) letters += filter.isAborted(BatchView(batch)).value() ? 'A' : '-';
  return letters;
}

}  // namespace

TEST_CASE(
    "aborted filter: a producer's transactional batches are aborted from the first offset up to the abort marker") {
  AbortedFilter filter;
  filter.add(ProducerId(7), Offset(13));
  filter.add(ProducerId(7), Offset(3));
  CHECK(abortedAmong(filter, {batchOfProducer(7, 0), markerOfProducer(7, 2, ControlType::commit), batchOfProducer(7, 3),
                              batchOfProducer(8, 5), batchOfProducer(7, 7, false),
                              markerOfProducer(7, 9, ControlType::abort), batchOfProducer(7, 10),
                              markerOfProducer(7, 12, ControlType::commit), batchOfProducer(7, 13)}) == "--A-----A");
}

TEST_CASE("aborted filter: no other marker ends an aborted transaction") {
  AbortedFilter filter;
  filter.add(ProducerId(7), Offset(0));
  for (const Buffer& marker : {markerOfProducer(7, 2, ControlType::commit), markerOfProducer(8, 2, ControlType::abort),
                               batchOfProducer(7, 2, true, true)})
    CHECK(abortedAmong(filter, {batchOfProducer(7, 0), marker, batchOfProducer(7, 3)}) == "A-A");
}

TEST_CASE("aborted filter: a marker that cannot be read is an error") {
  BatchBuilder builder({.producerId = ProducerId(7), .producerEpoch = 0, .isTransactional = true, .isControl = true});
  builder.add({.key = asBytes("k")});
  Workspace workspace;
  const Buffer marker = builder.build(workspace);
  AbortedFilter filter;
  filter.add(ProducerId(7), Offset(0));
  CHECK(filter.isAborted(BatchView(marker)).errorCode() == Error::corruptMessage);
}
