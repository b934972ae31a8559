#include "peer/coordinator_messages.h"

namespace mq::peer {
namespace {

void topicFields(Fields& field, TopicId& topic) {
  auto high = loadBigEndian<uint64_t>(topic.bytes.data()), low = loadBigEndian<uint64_t>(topic.bytes.data() + 8);
  field("topicHigh", high);
  field("topicLow", low);
  if (field.isReading()) topic = Uuid::fromHalves(high, low);
}

void partitionFields(Fields& field, TopicIdPartition& id) {
  topicFields(field, id.topic);
  field("partition", id.partition, {.min = 0});
}

}  // namespace

void members(Fields& field, coordinator::MarkerRequest& request) {
  partitionFields(field, request.partition);
  field("producer", request.marker.producer.id);
  field("producerEpoch", request.marker.producer.epoch);
  field("coordinatorEpoch", request.marker.coordinatorEpoch, {.min = 0});
  field("commits", request.marker.commits);
  field("strict", request.strict);
  field("leaderEpoch", request.leaderEpoch);
}

void members(Fields& field, coordinator::LettersRequest& request) {
  partitionFields(field, request.partition);
  field("batch", request.batch);
}

void members(Fields& field, coordinator::EntryRequest& request) {
  field("transactionalId", request.transactionalId);
  field("producer", request.producer.id);
  field("producerEpoch", request.producer.epoch);
  field("topic", request.partition.topic);
  field("partition", request.partition.partition, {.min = 0});
  field("adds", request.adds);
  topicFields(field, request.topicId);
}

void members(Fields& field, coordinator::GroupOffsetsRequest& request) {
  field("group", request.group);
  topicFields(field, request.topic);
}

void members(Fields& field, coordinator::ShareState& state) {
  field("generation", state.generation);
  field("leaderEpoch", state.leaderEpoch);
  field("sequence", state.sequence);
  field("start", state.start);
  field("batchEpoch", state.batchEpoch);
  field("finishedCount", state.finishedCount);
  field("runs", state.runs);
  field("lineage", state.lineage);
}

void members(Fields& field, coordinator::ShareStateCall& call) {
  using Kind = coordinator::ShareStateCall::Kind;
  bool isStore = call.kind == Kind::store;
  field("isStore", isStore);
  if (field.isReading()) call.kind = isStore ? Kind::store : Kind::load;
  field("group", call.group);
  partitionFields(field, call.partition);
  field("state", call.state);
}

void members(Fields& field, coordinator::ShareStateResult& result) {
  field("error", result.error);
  field("state", result.state);
}

}  // namespace mq::peer
