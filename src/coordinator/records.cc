#include "coordinator/records.h"

#include <algorithm>

#include "base/wording.h"
#include "coordinator/record_encoding.h"
#include "wire/consumer_group_member_metadata_key.h"
#include "wire/consumer_group_metadata_key.h"
#include "wire/group_metadata_key.h"
#include "wire/legacy_offset_commit_key.h"
#include "wire/offset_commit_key.h"
#include "wire/share_state_key.h"

namespace mq::coordinator {
namespace {

constexpr int16_t kGroupVersion = 3;
constexpr int16_t kOffsetVersion = 4;
constexpr int16_t kExpiringOffsetVersion = 1;  // the only one with an expiry of its own

template <class M>
Buffer keyOf(const M& key) {
  return encodeWithPrefix(key, M::kRecordType, 0);
}

Buffer keyOf(const OffsetKey& key) {
  return keyOf(wire::OffsetCommitKey{.group = key.group, .topic = key.topic, .partition = key.partition});
}

Buffer groupKeyOf(std::string_view group) { return keyOf(wire::GroupMetadataKey{.group = std::string(group)}); }

using KeyKind = ConsumerKey::Kind;

// Kafka's record types, and mq's own for share states. Keys of one kind have the same fields in every protocol.
struct RecordType {
  int16_t number;
  GroupType type;
  KeyKind kind;
};
constexpr RecordType kRecordTypes[] = {
    {3, GroupType::consumer, KeyKind::group},
    {5, GroupType::consumer, KeyKind::member},
    {6, GroupType::consumer, KeyKind::targetEpoch},
    {7, GroupType::consumer, KeyKind::target},
    {8, GroupType::consumer, KeyKind::current},
    {16, GroupType::consumer, KeyKind::expression},
    {10, GroupType::share, KeyKind::member},
    {11, GroupType::share, KeyKind::group},
    {12, GroupType::share, KeyKind::targetEpoch},
    {13, GroupType::share, KeyKind::target},
    {14, GroupType::share, KeyKind::current},
    {17, GroupType::streams, KeyKind::group},
    {19, GroupType::streams, KeyKind::member},
    {20, GroupType::streams, KeyKind::targetEpoch},
    {21, GroupType::streams, KeyKind::target},
    {22, GroupType::streams, KeyKind::current},
    {23, GroupType::streams, KeyKind::topology},
    {wire::ShareStateKey::kRecordType, GroupType::share, KeyKind::shareState},
};

bool isOfWholeGroup(KeyKind kind) {
  return kind == KeyKind::group || kind == KeyKind::targetEpoch || kind == KeyKind::topology;
}

template <class Key>
Result<GroupRecordKey> readConsumerKey(ByteReader& reader, const RecordType& row) {
  auto read = wire::decode<Key>(reader, 0);
  if (!read) return read.failure();
  ConsumerKey key{.kind = row.kind, .group = std::move(read->groupId), .type = row.type};
  if constexpr (requires { read->memberId; }) key.member = std::move(read->memberId);
  if constexpr (requires { read->topicId; }) key.partition = {read->topicId, read->partition};
  return GroupRecordKey(std::move(key));
}

}  // namespace

Buffer writeKey(const ConsumerKey& key) {
  if (key.kind == KeyKind::shareState)
    return keyOf(wire::ShareStateKey{key.group, key.partition.topic, key.partition.partition});
  const auto* row = std::ranges::find_if(
      kRecordTypes, [&](const RecordType& known) { return known.type == key.type && known.kind == key.kind; });
  if (isOfWholeGroup(key.kind)) return encodeWithPrefix(wire::ConsumerGroupMetadataKey{key.group}, row->number, 0);
  return encodeWithPrefix(wire::ConsumerGroupMemberMetadataKey{key.group, key.member}, row->number, 0);
}

LogRecord offsetRecord(const OffsetKey& key, const wire::OffsetCommitValue& value) {
  int16_t version = value.expireTimestamp >= 0 ? kExpiringOffsetVersion : kOffsetVersion;
  return {keyOf(key), encodeWithPrefix(value, version, version)};
}

LogRecord offsetTombstone(const OffsetKey& key) { return {keyOf(key), std::nullopt}; }

LogRecord groupRecord(std::string_view group, const wire::GroupMetadataValue& value) {
  return {groupKeyOf(group), encodeWithPrefix(value, kGroupVersion, kGroupVersion)};
}

LogRecord groupTombstone(std::string_view group) { return {groupKeyOf(group), std::nullopt}; }

Result<GroupRecordKey> readGroupKey(Bytes key) {
  ByteReader reader(key);
  int16_t type = reader.int16();
  if (!reader.ok()) return failure(Error::invalidRecord, "the record key has only {}", counted(key.size(), "byte"));
  switch (type) {
    case wire::LegacyOffsetCommitKey::kRecordType:  // the same fields
    case wire::OffsetCommitKey::kRecordType: {
      auto read = wire::decode<wire::OffsetCommitKey>(reader, 0);
      if (!read) return read.failure();
      return GroupRecordKey(OffsetKey{std::move(read->group), std::move(read->topic), read->partition});
    }
    case wire::GroupMetadataKey::kRecordType: {
      auto read = wire::decode<wire::GroupMetadataKey>(reader, 0);
      if (!read) return read.failure();
      return GroupRecordKey(GroupKey{std::move(read->group)});
    }
    default: break;
  }
  const auto* row = std::ranges::find(kRecordTypes, type, &RecordType::number);
  if (row == std::end(kRecordTypes)) return GroupRecordKey();
  if (row->kind == KeyKind::shareState) return readConsumerKey<wire::ShareStateKey>(reader, *row);
  if (isOfWholeGroup(row->kind)) return readConsumerKey<wire::ConsumerGroupMetadataKey>(reader, *row);
  return readConsumerKey<wire::ConsumerGroupMemberMetadataKey>(reader, *row);
}

Result<wire::OffsetCommitValue> readOffset(Bytes value) { return readValue<wire::OffsetCommitValue>(value); }

CommittedOffset committedOffset(const wire::OffsetCommitValue& value) {
  return {.offset = Offset(value.offset),
          .leaderEpoch = LeaderEpoch(value.leaderEpoch),
          .committed = WallMs(value.commitTimestamp),
          .expires = WallMs(value.expireTimestamp),
          .metadata = value.metadata};
}

Result<wire::GroupMetadataValue> readGroup(Bytes value) { return readValue<wire::GroupMetadataValue>(value); }

}  // namespace mq::coordinator
