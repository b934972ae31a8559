#include "peer/replication_messages.h"

#include <capnp/any.h>
#include <kj/debug.h>

#include <algorithm>

namespace mq::peer {
namespace {

constexpr unsigned kItemsMax = 1 << 20;  // of one list

template <class Builder>
void writeId(Builder into, const TopicIdPartition& id) {
  into.setTopicHigh(loadBigEndian<uint64_t>(id.topic.bytes.data()));
  into.setTopicLow(loadBigEndian<uint64_t>(id.topic.bytes.data() + 8));
  into.setPartition(id.partition);
}
template <class Reader>
TopicIdPartition readId(Reader from) {
  KJ_REQUIRE(from.getPartition() >= 0, "the message has an invalid partition number", from.getPartition());
  return {.topic = Uuid::fromHalves(from.getTopicHigh(), from.getTopicLow()), .partition = from.getPartition()};
}

Offset offsetAtLeast(int64_t least, int64_t value) {
  KJ_REQUIRE(value >= least, "the message has an invalid offset", value);
  return Offset(value);
}
LeaderEpoch epochOf(int32_t value) {
  KJ_REQUIRE(value >= -1, "the message has an invalid leader epoch", value);
  return LeaderEpoch(value);
}

template <class List>
unsigned checkedSize(const List& list) {
  KJ_REQUIRE(list.size() <= kItemsMax, "a list in the message has too many items", list.size());
  return static_cast<unsigned>(list.size());
}

}  // namespace

void write(schema::FollowRequest::Builder into, const replica::FollowRequest& request) {
  auto places = into.initPlaces(checkedSize(request.places));
  for (unsigned i = 0; i < places.size(); ++i) {
    const replica::FollowPlace& place = request.places[i];
    writeId(places[i], place.id);
    places[i].setLeaderEpoch(place.leaderEpoch.value());
    places[i].setFrom(place.from.value());
    places[i].setLastEpoch(place.lastEpoch.value());
    places[i].setDurable(place.durable.value());
    places[i].setLogStart(place.logStart.value());
    places[i].setCompacted(place.compacted.value());
    places[i].setIsRecalled(place.isRecalled);
    places[i].setHasConsumers(place.hasConsumers);
    places[i].setHiddenVersion(place.hiddenVersion);
  }
  auto dropped = into.initDropped(checkedSize(request.dropped));
  for (unsigned i = 0; i < dropped.size(); ++i) writeId(dropped[i], request.dropped[i]);
  into.setBytesMax(request.bytesMax);
  into.setIsRotated(true);
  into.setIdleAtMostUs(static_cast<uint64_t>(std::max<int64_t>(0, request.idleAtMost / 1us)));
  into.setAtMostUs(static_cast<uint64_t>(std::max<int64_t>(0, request.atMost / 1us)));
}

replica::FollowRequest read(schema::FollowRequest::Reader request) {
  replica::FollowRequest result;
  result.places.reserve(checkedSize(request.getPlaces()));
  for (auto place : request.getPlaces()) {
    result.places.push_back({.id = readId(place),
                             .leaderEpoch = epochOf(place.getLeaderEpoch()),
                             .from = offsetAtLeast(0, place.getFrom()),
                             .lastEpoch = epochOf(place.getLastEpoch()),
                             .durable = offsetAtLeast(0, place.getDurable()),
                             .logStart = offsetAtLeast(0, place.getLogStart()),
                             .compacted = offsetAtLeast(0, place.getCompacted()),
                             .isRecalled = place.getIsRecalled(),
                             .hasConsumers = place.getHasConsumers(),
                             .hiddenVersion = place.getHiddenVersion()});
  }
  result.dropped.reserve(checkedSize(request.getDropped()));
  for (auto dropped : request.getDropped()) result.dropped.push_back(readId(dropped));
  result.bytesMax = std::min(request.getBytesMax(), kFollowBytesMax);
  result.idleAtMost = std::chrono::microseconds(std::min<uint64_t>(request.getIdleAtMostUs(), kFollowMax / 1us));
  result.atMost = std::chrono::microseconds(std::min<uint64_t>(request.getAtMostUs(), kFollowMax / 1us));
  return result;
}

MutableBytes initBatches(schema::Followed::Builder into, uint32_t length) {
  constexpr uint32_t kDataBytesMax = (1u << 29) - 1;  // of Cap'n Proto's type Data
  if (length <= kDataBytesMax) return MutableBytes(into.initBytes(length).begin(), length);
  into.setWideLength(length);
  auto words = into.initWideBytes(length / 8 + 1);
  return MutableBytes(const_cast<uint8_t*>(capnp::AnyList::Reader(words.asReader()).getRawBytes().begin()), length);
}

void write(schema::Followed::Builder into, const replica::Followed& followed) {
  writeId(into, followed.id);
  into.setError(static_cast<int16_t>(followed.error));
  into.setLeaderEpoch(followed.leaderEpoch.value());
  into.setHighWatermark(followed.highWatermark.value());
  into.setLogStart(followed.logStart.value());
  into.setCompactedEverywhere(followed.compactedEverywhere.value());
  into.setCompactedEnd(followed.compacted.end.value());
  into.setTombstonesFrom(followed.compacted.tombstonesFrom.value());
  into.setLongKeptFirst(followed.compacted.longKept.first.value());
  into.setLongKeptEnd(followed.compacted.longKept.end.value());
  into.setSegmentBase(followed.segmentBase.value());
  into.setHiddenEnd(followed.hiddenEnd.value());
  into.setHiddenVersion(followed.hiddenVersion);
  into.setDivergingEpoch(followed.diverging.epoch.value());
  into.setDivergingEnd(followed.diverging.end.value());
}

std::vector<replica::Followed> read(schema::FollowResponse::Reader response) {
  std::vector<replica::Followed> result;
  result.reserve(checkedSize(response.getPartitions()));
  for (auto from : response.getPartitions()) {
    kj::ArrayPtr<const kj::byte> bytes = from.getBytes();
    if (from.hasWideBytes()) {
      bytes = capnp::AnyList::Reader(from.getWideBytes()).getRawBytes();
      KJ_REQUIRE(from.getWideLength() <= bytes.size(), "a batch is shorter than its stated length");
      bytes = bytes.slice(0, from.getWideLength());
    }
    replica::Followed& followed = result.emplace_back();
    followed.id = readId(from);
    // One that a newer node has is an error all the same.
    followed.error = isKnownError(from.getError()) ? static_cast<Error>(from.getError()) : Error::unknownServerError;
    followed.leaderEpoch = epochOf(from.getLeaderEpoch());
    followed.highWatermark = offsetAtLeast(-1, from.getHighWatermark());
    followed.logStart = offsetAtLeast(-1, from.getLogStart());
    followed.compactedEverywhere = offsetAtLeast(0, from.getCompactedEverywhere());
    followed.compacted = {offsetAtLeast(0, from.getCompactedEnd()),
                          offsetAtLeast(0, from.getTombstonesFrom()),
                          {offsetAtLeast(0, from.getLongKeptFirst()), offsetAtLeast(0, from.getLongKeptEnd())}};
    followed.segmentBase = offsetAtLeast(-1, from.getSegmentBase());
    followed.hiddenEnd = offsetAtLeast(0, from.getHiddenEnd());
    followed.hiddenVersion = from.getHiddenVersion();
    followed.diverging = {epochOf(from.getDivergingEpoch()), offsetAtLeast(-1, from.getDivergingEnd())};
    // Const is only the reader's view of the memory: a message that was received lies in an array of its own.
    followed.bytes = {const_cast<uint8_t*>(bytes.begin()), bytes.size()};
  }
  return result;
}

void write(capnp::List<schema::DurableReport>::Builder into, const std::vector<replica::DurableReport>& reports) {
  for (unsigned i = 0; i < into.size(); ++i) {
    writeId(into[i], reports[i].id);
    into[i].setLeaderEpoch(reports[i].leaderEpoch.value());
    into[i].setDurable(reports[i].durable.value());
    into[i].setLogStart(reports[i].logStart.value());
    into[i].setCompacted(reports[i].compacted.value());
    into[i].setHiddenVersion(reports[i].hiddenVersion);
    into[i].setEvictBelow(reports[i].evictBelow.value());
  }
}

std::vector<replica::DurableReport> read(capnp::List<schema::DurableReport>::Reader reports) {
  std::vector<replica::DurableReport> result;
  result.reserve(checkedSize(reports));
  for (auto report : reports) {
    result.push_back({.id = readId(report),
                      .leaderEpoch = epochOf(report.getLeaderEpoch()),
                      .durable = offsetAtLeast(-1, report.getDurable()),
                      .logStart = offsetAtLeast(0, report.getLogStart()),
                      .compacted = offsetAtLeast(0, report.getCompacted()),
                      .hiddenVersion = report.getHiddenVersion(),
                      .evictBelow = offsetAtLeast(0, report.getEvictBelow())});
  }
  return result;
}

void write(schema::CopyRequest::Builder into, const replica::CopyRequest& request) {
  writeId(into, request.id);
  into.setFrom(request.from.value());
  into.setIncludesUncommitted(request.includesUncommitted);
}

replica::CopyRequest read(schema::CopyRequest::Reader request) {
  return {readId(request), offsetAtLeast(0, request.getFrom()), request.getIncludesUncommitted()};
}

}  // namespace mq::peer
