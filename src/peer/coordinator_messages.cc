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
  MQ_FIELDS(request, strict, leaderEpoch);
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

MQ_MEMBERS(coordinator::ShareState, generation, leaderEpoch, sequence, start, batchEpoch, finishedCount, runs, lineage)

void members(Fields& field, coordinator::ShareStateCall& call) {
  using Kind = coordinator::ShareStateCall::Kind;
  bool isStore = call.kind == Kind::store;
  field("isStore", isStore);
  if (field.isReading()) call.kind = isStore ? Kind::store : Kind::load;
  field("group", call.group);
  partitionFields(field, call.partition);
  field("state", call.state);
}

MQ_MEMBERS(coordinator::ShareStateResult, error, state)

}  // namespace mq::peer
