#include "cli/client/offset_range.h"

#include <algorithm>
#include <set>

#include "base/escape.h"
#include "cli/client/failover.h"
#include "cli/client/topic_layout.h"
#include "cli/output.h"
#include "wire/list_offsets_request.h"
#include "wire/list_offsets_response.h"

namespace mq::cli {
namespace {

std::optional<OffsetPoint> parsePoint(std::string_view text, int64_t nowMs) {
  using Kind = OffsetPoint::Kind;
  int64_t value = 0;
  if (text == "start" || text == "beginning" || text == "earliest") return OffsetPoint{Kind::start, 0};
  if (text == "end" || text == "latest") return OffsetPoint{Kind::end, 0};
  if (text == "stored") return OffsetPoint{Kind::stored, 0};
  if (text.starts_with('@')) {
    const std::optional<int64_t> time = parseTimeMs(text.substr(1), nowMs);
    if (!time) return std::nullopt;
    // Before 1970 there is nothing, and to a broker -1 and -2 mean the end and the start.
    return OffsetPoint{Kind::time, std::max<int64_t>(*time, 0)};
  }
  if (text.starts_with("s@") || text.starts_with("e@")) {
    if (!wholeNumber(text.substr(2), &value) || value < 0) return std::nullopt;
    return OffsetPoint{Kind::time, value};
  }
  bool signedNumber = text.size() > 1 && (text[0] == '-' || text[0] == '+');
  if (!wholeNumber(text.substr(signedNumber ? 1 : 0), &value) || value < 0) return std::nullopt;
  if (!signedNumber) return OffsetPoint{Kind::absolute, value};
  return OffsetPoint{text[0] == '-' ? Kind::fromEnd : Kind::fromStart, value};
}

Result<OffsetRange> parseRange(std::string_view text, int64_t nowMs, OffsetPoint otherwise) {
  auto refuse = [&](std::string_view part) {
    return failure(Error::invalidRequest,
                   "invalid offset {}: use earliest, latest, N, -N (before the end), +N (after the start), @TIME (such "
                   "as @-1h or @2024-05-01), or a range FROM:TO",
                   quoteShort(part));
  };
  OffsetRange range{.from = otherwise};
  // kcat's pair: s@FROM e@TO, where e@ alone is an upper bound.
  if (text.starts_with("e@")) {
    auto to = parsePoint(text, nowMs);
    if (!to) return refuse(text);
    range.to = *to;
    return range;
  }
  if (auto whole = parsePoint(text, nowMs)) {  // also a time with colons in it
    range.from = *whole;
    return range;
  }
  // The longest time wins: split at the colon that leaves the longest valid left side.
  for (size_t at = text.rfind(':'); at != std::string_view::npos;
       at = at == 0 ? std::string_view::npos : text.rfind(':', at - 1)) {
    std::string_view left = text.substr(0, at), right = text.substr(at + 1);
    auto from = left.empty() ? std::optional(otherwise) : parsePoint(left, nowMs);
    if (!from) continue;
    range.from = *from;
    if (!right.empty()) {
      // @A:B is short for @A:@B.
      auto to = parsePoint(right, nowMs);
      if (!to && left.starts_with('@')) to = parsePoint(std::string("@") + std::string(right), nowMs);
      if (!to) continue;
      range.to = *to;
    }
    return range;
  }
  return refuse(text);
}

}  // namespace

Result<OffsetRange> parseOffsetRange(std::string_view text, int64_t nowMs, OffsetsOf whose) {
  using Kind = OffsetPoint::Kind;
  bool isGroup = whose == OffsetsOf::group;
  auto range = parseRange(text, nowMs, OffsetPoint{isGroup ? Kind::stored : Kind::start, 0});
  if (!range) return range;
  if (range->to && range->to->kind == Kind::stored)
    return Failure(Error::invalidRequest, "'stored' can only be the start of a range");
  if (!isGroup && range->from.kind == Kind::stored)
    return Failure(Error::invalidRequest, "'stored' needs a consumer group");
  return range;
}

std::vector<int32_t> partitionsOf(Client& client, const std::string& topic) {
  std::vector<std::string> names = {topic};
  auto metadata = client.metadata(&names);
  Error error = metadata.topics.empty() ? Error::unknownTopicOrPartition : metadata.topics[0].errorCode;
  if (error == Error::unknownTopicOrPartition) failUnknownTopic(client, topic);
  refusePartitionAsTopic(client, topic, error);
  if (error != Error::none) fail(exitCodeOf(error), "topic '{}': {}", topic, describeError(error, std::nullopt));
  std::vector<int32_t> partitions;
  for (const auto& partition : metadata.topics[0].partitions) partitions.push_back(partition.partitionIndex);
  std::sort(partitions.begin(), partitions.end());
  return partitions;
}

std::map<int32_t, int64_t> listOffsetsOnce(Client& client, const std::string& topic,
                                           const std::vector<int32_t>& partitions, int64_t timestamp, Read read) {
  std::vector<std::string> names = {topic};
  auto metadata = client.metadata(&names);
  const std::set<int32_t> wanted(partitions.begin(), partitions.end());
  std::map<int32_t, std::vector<int32_t>> byLeader;
  for (const auto& found : metadata.topics.empty() ? std::vector<wire::MetadataResponse::MetadataResponsePartition>()
                                                   : metadata.topics[0].partitions) {
    if (!wanted.contains(found.partitionIndex)) continue;
    if (found.leaderId < 0)
      failOrRetry(fmt::format("{}-{} has no leader", topic, found.partitionIndex), Error::leaderNotAvailable);
    byLeader[found.leaderId].push_back(found.partitionIndex);
  }
  std::map<int32_t, int64_t> offsets;
  client.forEach(byLeader, [&](const auto& led) {
    const auto& [leader, indexes] = led;
    wire::ListOffsetsRequest request;
    request.replicaId = -1;
    request.isolationLevel = read == Read::committed ? 1 : 0;
    request.topics.emplace_back();
    request.topics[0].name = topic;
    for (int32_t index : indexes) {
      request.topics[0].partitions.emplace_back();
      request.topics[0].partitions.back().partitionIndex = index;
      request.topics[0].partitions.back().timestamp = timestamp;
    }
    request.timeoutMs = 10'000;
    auto response = client.call(request, leader);
    for (const auto& found : response.topics.empty()
                                 ? std::vector<wire::ListOffsetsResponse::ListOffsetsPartitionResponse>()
                                 : response.topics[0].partitions) {
      if (found.errorCode != Error::none)
        failOrRetry(fmt::format("{}-{} on {}", topic, found.partitionIndex, client.where()), found.errorCode);
      offsets[found.partitionIndex] = found.offset;
    }
  });
  for (int32_t index : partitions) {
    if (!offsets.contains(index)) fail(exitNotFound, "topic '{}' has no partition {}", topic, index);
  }
  return offsets;
}

std::map<int32_t, int64_t> listOffsets(Client& client, const std::string& topic, const std::vector<int32_t>& partitions,
                                       int64_t timestamp, Read read) {
  return retryDuringFailover(client, [&] { return listOffsetsOnce(client, topic, partitions, timestamp, read); });
}

OffsetPoint pointOf(const std::string& text, std::string_view where) {
  auto range = parseOffsetRange(text, wallClockMs());
  if (!range || range->to)
    fail(exitUsage, "{}: {}", where, range ? "expected one offset, not a range" : range.failure().message);
  return range->from;
}

OffsetPoint groupPointOf(const std::string& text, std::string_view where) {
  constexpr std::string_view kStored = "stored";
  if (!text.starts_with(kStored)) return pointOf(text, where);
  const std::string_view shift = std::string_view(text).substr(kStored.size());
  int64_t distance = 0;
  if (!shift.empty() &&
      !((shift[0] == '+' || shift[0] == '-') && wholeNumber(shift.substr(1), &distance) && distance >= 0))
    fail(exitUsage, "{}: invalid offset {}: use stored+N or stored-N", where, quoteShort(text));
  return {OffsetPoint::Kind::stored, shift.starts_with('-') ? -distance : distance};
}

admin::LogRanges logRanges(Client& client, const std::string& topic, const std::vector<int32_t>& partitions,
                           const OffsetPoint& point, Read read) {
  auto starts = listOffsets(client, topic, partitions, -2, Read::uncommitted);
  auto ends = listOffsets(client, topic, partitions, -1, read);
  auto times = point.kind == OffsetPoint::Kind::time ? listOffsets(client, topic, partitions, point.value, read) : ends;
  admin::LogRanges ranges;
  for (const int32_t index : partitions)
    ranges[{topic, index}] = admin::LogRange{starts[index], ends[index], times[index]};
  return ranges;
}

namespace {

bool dependsOnLogEnd(const OffsetPoint& point) {
  using Kind = OffsetPoint::Kind;
  return point.kind == Kind::end || point.kind == Kind::fromEnd || point.kind == Kind::time;
}

// A new leader serves records before it can tell the end. The start then stands in for the end, so that a group commits
// no offset that may lie beyond it.
admin::LogRanges rangesWithOptionalEnds(Client& client, const std::string& topic,
                                        const std::vector<int32_t>& partitions, Read read) {
  const auto starts = listOffsets(client, topic, partitions, -2, Read::uncommitted);
  std::map<int32_t, int64_t> ends;
  try {
    ends = listOffsetsOnce(client, topic, partitions, -1, read);
  } catch (const TransientError&) {
    ends = starts;
  }
  admin::LogRanges ranges;
  for (const int32_t index : partitions)
    ranges[{topic, index}] = admin::LogRange{starts.at(index), ends[index], ends[index]};
  return ranges;
}

}  // namespace

std::map<int32_t, PartitionBounds> resolveBounds(Client& client, const std::string& topic,
                                                 const std::vector<int32_t>& partitions, const OffsetRange& range,
                                                 bool untilEnd, Read read) {
  using Kind = OffsetPoint::Kind;
  const bool needsEnds = untilEnd || dependsOnLogEnd(range.from) || (range.to && dependsOnLogEnd(*range.to));
  const admin::LogRanges logs = needsEnds ? logRanges(client, topic, partitions, range.from, read)
                                          : rangesWithOptionalEnds(client, topic, partitions, read);
  std::map<int32_t, int64_t> endTimes;
  if (range.to && range.to->kind == OffsetPoint::Kind::time)
    endTimes = listOffsets(client, topic, partitions, range.to->value, read);
  std::map<int32_t, PartitionBounds> bounds;
  for (const auto& [name, log] : logs) {
    PartitionBounds& row = bounds[name.partition];
    // What retention has taken cannot be read; begin with what there is.
    row.from = std::max(admin::offsetAt(range.from, *log), log->start);
    if (range.to) row.to = admin::offsetAt(*range.to, {log->start, log->end, endTimes[name.partition]});
    if (untilEnd) row.to = std::min(row.to.value_or(log->end), log->end);
    row.logEnd = log->end;
    if (range.from.kind == Kind::absolute && range.from.value < log->start) row.deletedFrom = range.from.value;
    // An end that is deleted shows that the range was meant to begin before the start.
    if (range.from.kind == Kind::start && range.to && range.to->kind == Kind::absolute && range.to->value <= log->start)
      row.deletedFrom = 0;
    if (row.to && row.deletedFrom >= row.to) row.deletedFrom.reset();
  }
  return bounds;
}

}  // namespace mq::cli
