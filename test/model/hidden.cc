#include "hidden.h"

namespace mq::model {
namespace {

uint8_t narrow(Offset offset) { return static_cast<uint8_t>(offset.value()); }

const Hiding& hidingAt(const State& state, Node node) { return hidingOf(state.brokers[node].view.hiding); }

uint8_t endOfEpoch(const Log& log, int epoch) {
  uint8_t end = log.start;
  while (end < log.end && log.records[end].epoch <= epoch) ++end;
  return end;
}

uint8_t endInLog(const Log& log, const metadata::HiddenEpoch& records) {
  const int epoch = records.epoch.value();
  const uint8_t end = endOfEpoch(log, epoch);
  const int found = end > log.start ? log.records[end - 1].epoch : log.deletedEpoch;
  return found == epoch ? std::min(narrow(records.to), end) : 0;
}

uint8_t sharedEnd(const Log& log, const Hiding& hiding) {
  uint8_t end = 0;
  if (!hiding.record) return end;
  for (const metadata::HiddenEpoch& records : hiding.record->epochs) end = std::max(end, endInLog(log, records));
  return end;
}

uint8_t cutEnd(const Log& log, const Hiding& hiding) {
  uint8_t highest = 0;
  for (const metadata::CutHidden& cut : hiding.cuts)
    if (const uint8_t end = endInLog(log, cut.records); end > narrow(cut.from)) highest = std::max(highest, end);
  return highest;
}

uint8_t epochEnd(const State& state, Node node) {
  const Hiding& hiding = hidingAt(state, node);
  const Log& log = state.disks[node].log;
  if (!hiding.record) return 0;
  if (options.hidesByOffset) return log.end;
  const uint8_t end = endOfEpoch(log, state.brokers[node].view.hidingEpoch);
  const std::vector<metadata::HiddenEpoch>& epochs = hiding.record->epochs;
  if (log.lastEpoch() == 0 || epochs.empty() || epochs.back().to < hiding.record->start) return end;
  return std::min(end, std::max(log.start, sharedEnd(log, hiding)));
}

}  // namespace

uint8_t committedEnd(const State& state, Node node) {
  if (state.brokers[node].view.hiding == 0) return 0;
  const Hiding& hiding = hidingAt(state, node);
  const uint8_t start = hiding.record ? narrow(hiding.record->start) : 0;
  return std::max(std::min(start, epochEnd(state, node)), cutEnd(state.disks[node].log, hiding));
}

uint8_t deletedEnd(const State& state, Node node) {
  const Log& log = state.disks[node].log;
  return std::max(sharedEnd(log, hidingAt(state, node)), cutEnd(log, hidingAt(state, node)));
}

uint8_t visibleStart(const State& state, Node node) {
  const Log& log = state.disks[node].log;
  const uint8_t known = std::max(committedEnd(state, node), state.brokers[node].leadersHiddenEnd);
  return std::max(log.start, std::min(known, log.highWatermark));
}

uint8_t removalGoal(const State& state, Node leader) {
  const Hiding& hiding = hidingAt(state, leader);
  const Log& log = state.disks[leader].log;
  const uint8_t ordered = hiding.record ? std::min(narrow(hiding.record->removeBelow), epochEnd(state, leader)) : 0;
  return std::min(std::max(ordered, cutEnd(log, hiding)), log.highWatermark);
}

Request hidingProposal(const State& state, Node leader, uint8_t to) {
  const Log& log = state.disks[leader].log;
  Request request{.kind = Request::Kind::hide,
                  .node = leader,
                  .number = to,
                  .flag = state.brokers[leader].lacksPartitionEpoch,
                  .trim = {.from = visibleStart(state, leader), .epochEnd = epochEnd(state, leader)}};
  size_t count = 0;
  for (uint8_t start = log.start; to > 0 && start < log.end;) {  // epochsBelow()
    const uint8_t epoch = log.records[start].epoch, end = endOfEpoch(log, epoch);
    if (start < to || end == log.end) request.trim.epochs.at(count++) = {.to = std::min(to, end), .epoch = epoch};
    start = end;
  }
  return request;
}

bool mustCorrectHidden(const State& state, Node leader) {
  const View& view = state.brokers[leader].view;
  const metadata::HiddenRef& record = hidingAt(state, leader).record;
  return record && view.hidingEpoch < view.epoch && epochEnd(state, leader) < narrow(record->start);
}

}  // namespace mq::model
