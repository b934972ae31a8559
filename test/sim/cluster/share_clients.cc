#include "share_clients.h"

#include "answers.h"
#include "wire/alter_share_group_offsets_request.h"
#include "wire/alter_share_group_offsets_response.h"
#include "wire/delete_groups_request.h"
#include "wire/delete_groups_response.h"
#include "wire/describe_share_group_offsets_request.h"
#include "wire/describe_share_group_offsets_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/incremental_alter_configs_request.h"
#include "wire/incremental_alter_configs_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"
#include "wire/share_acknowledge_request.h"
#include "wire/share_acknowledge_response.h"
#include "wire/share_fetch_response.h"

namespace mq::sim {
namespace {

constexpr Duration kShareResponseWithin = 20s;

Route toShareCoordinator() { return {.to = Route::To::groupCoordinator, .key = kShareGroup}; }

void forEachRecord(Bytes bytes, const std::function<void(const record::RecordView&)>& visit) {
  record::Workspace workspace;
  while (!bytes.empty()) {
    const record::NextBatch next = record::nextBatch(bytes);
    if (next.kind != record::NextBatch::Kind::whole || !record::BatchView(next.batch).crcOk())
      violated("share-right: a response has a damaged batch");
    auto records = record::openRecords(record::BatchView(next.batch), workspace);
    for (record::RecordView record; records->next(record);) visit(record);
    bytes = bytes.subspan(next.sizeBytes);
  }
}

template <class Request>
void addAcks(Request& request, const TopicId& topic, const std::vector<ShareAck>& acks) {
  request.topics = {{.topicId = topic}};
  auto& partitions = request.topics[0].partitions;
  for (const ShareAck& ack : acks) {
    if (partitions.empty() || partitions.back().partitionIndex != ack.partition) partitions.push_back({ack.partition});
    partitions.back().acknowledgementBatches.push_back({ack.first, ack.last, std::vector(ack.typeCount, ack.type)});
  }
}

}  // namespace

std::string ShareReply::text() const {
  std::vector<std::string> words;
  const auto label = [](int32_t partition) { return partition == 0 ? "" : fmt::format("p{}:", partition); };
  if (error != Error::none) words.emplace_back(kafkaName(error));
  for (const auto& [partition, code] : acknowledged) words.push_back(fmt::format("{}ack:{}", label(partition), code));
  for (const auto& [partition, code] : failed) words.push_back(fmt::format("{}fetch:{}", label(partition), code));
  for (auto at = jobs.begin(); at != jobs.end();) {
    const auto& [first, job] = *at;
    int64_t last = first.second;
    while (++at != jobs.end() && at->first == JobId(first.first, last + 1) && at->second.deliveries == job.deliveries &&
           at->second.value.has_value() == job.value.has_value())
      ++last;
    words.push_back(fmt::format("{}{}{}x{}{}", label(first.first), first.second,
                                last > first.second ? fmt::format("-{}", last) : "", job.deliveries,
                                job.value ? "" : "?"));
  }
  return fmt::format("{}", fmt::join(words, " "));
}

ShareSession::ShareSession(Shard& shard, Address broker, TopicId topic, std::string member)
    : next{.groupId = kShareGroup, .memberId = std::move(member), .maxWaitMs = 300, .minBytes = 1, .maxRecords = 500},
      connection_(shard, std::move(broker)),
      topic_(topic) {}

void ShareSession::disconnect() {
  connection_.close("the consumer leaves");
  next.shareSessionEpoch = 0;
}

Co<ShareReply> ShareSession::fetch(std::vector<ShareAck> acks) {
  wire::ShareFetchRequest request = next;
  addAcks(request, topic_, acks);
  if (next.shareSessionEpoch == 0)
    for (const int32_t partition : partitions) request.topics[0].partitions.push_back({partition});
  const auto answer = co_await connection_.call(std::move(request), version, kShareResponseWithin);
  ShareReply reply{answer.message.errorCode};
  if (reply.error == Error::none) ++next.shareSessionEpoch;
  for (const auto& topic : answer.message.responses) {
    for (const auto& data : topic.partitions) {
      const int32_t partition = data.partitionIndex;
      if (std::ranges::count(acks, partition, &ShareAck::partition) > 0)
        reply.acknowledged[partition] = data.acknowledgeErrorCode;
      if (data.errorCode != Error::none) reply.failed[partition] = data.errorCode;
      for (const auto& endpoint : answer.message.nodeEndpoints)
        if (endpoint.nodeId == data.currentLeader.leaderId) reply.leader = endpoint.nodeId;
      for (const auto& range : data.acquiredRecords)
        for (int64_t at = range.firstOffset; at <= range.lastOffset; ++at)
          reply.jobs[{partition, at}] = {range.deliveryCount};
      forEachRecord(data.records, [&](const record::RecordView& record) {
        const auto job = reply.jobs.find({partition, record.offset.value()});
        if (job != reply.jobs.end()) job->second.value = asText(record.value.value_or(Bytes()));
      });
    }
  }
  co_return reply;
}

Co<ShareReply> ShareSession::acknowledge(std::vector<ShareAck> acks) {
  wire::ShareAcknowledgeRequest request{next.groupId, next.memberId, next.shareSessionEpoch, next.isRenewAck};
  addAcks(request, topic_, acks);
  const auto answer = co_await connection_.call(std::move(request), version, kShareResponseWithin);
  ShareReply reply{answer.message.errorCode};
  if (reply.error == Error::none) ++next.shareSessionEpoch;
  for (const auto& topic : answer.message.responses)
    for (const auto& data : topic.partitions) reply.acknowledged[data.partitionIndex] = data.errorCode;
  co_return reply;
}

Co<void> ShareAdmin::configure(std::string name, std::string value) {
  const wire::IncrementalAlterConfigsRequest request{{{32, kShareGroup, {{name, 0, value}}}}};
  co_await untilDone(shard_, name.c_str(), [&] {
    return client.call(request, 1, kPatience).then([](auto&& answer) {
      return answer.message.responses.at(0).errorCode;
    });
  });
  co_await shard_.after(1s);  // all brokers hear of it
}

Co<void> ShareAdmin::reset(std::string topic, int32_t partitions, int64_t start) {
  wire::AlterShareGroupOffsetsRequest request{kShareGroup, {{topic}}};
  for (int32_t partition = 0; partition < partitions; ++partition)
    request.topics[0].partitions.push_back({partition, start});
  co_await untilDone(shard_, "AlterShareGroupOffsets", [&] {
    return client.call(request, 0, kPatience, toShareCoordinator()).then([](auto&& answer) {
      const auto& message = answer.message;
      return message.errorCode != Error::none ? message.errorCode : message.responses.at(0).partitions.at(0).errorCode;
    });
  });
}

Co<void> ShareAdmin::deleteGroup() {
  return untilDone(shard_, "DeleteGroups", [this] {
    return client.call(wire::DeleteGroupsRequest{{kShareGroup}}, 2, kPatience, toShareCoordinator())
        .then([](auto&& answer) { return answer.message.results.at(0).errorCode; });
  });
}

Co<std::optional<std::vector<int64_t>>> ShareAdmin::starts() {
  wire::DescribeShareGroupOffsetsRequest request{{{kShareGroup, std::nullopt}}};
  const auto answer = co_await client.call(std::move(request), 0, kPatience, toShareCoordinator());
  for (const auto& topic : answer.message.groups.at(0).topics) {
    if (topic.topicName != kJobTopic) continue;
    std::vector<int64_t> starts(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      if (partition.errorCode != Error::none) co_return std::nullopt;
      starts.at(partition.partitionIndex) = partition.startOffset;
    }
    co_return starts;
  }
  client.forget(toShareCoordinator());
  co_return std::nullopt;
}

Co<std::optional<int64_t>> ShareAdmin::tryProduce(int32_t partition, Buffer batch,
                                                  std::optional<std::string> transaction) {
  const int16_t version = transaction ? 12 : 9;
  wire::ProduceRequest request{.transactionalId = std::move(transaction), .acks = -1, .timeoutMs = 5000};
  request.topicData = {{.name = kJobTopic, .partitionData = {{.index = partition, .records = wire::Blob(batch)}}}};
  const auto answer = co_await client.call(std::move(request), version, kPatience);
  const auto& result = answer.message.responses.at(0).partitionResponses.at(0);
  co_return result.errorCode == Error::none ? std::optional(result.baseOffset) : std::nullopt;
}

Co<std::map<JobId, std::string>> ShareAdmin::letters() {
  std::map<JobId, std::string> letters;
  wire::FetchRequest request{.topics = {{.topic = kLetterTopic, .partitions = {{.partitionMaxBytes = 1 << 20}}}}};
  int64_t& from = request.topics[0].partitions[0].fetchOffset;
  const auto add = [&](const record::RecordView& letter) {
    JobId id;
    for (const record::HeaderView header : letter.headers) {
      const std::string value(asText(*header.value));
      if (header.key == "__dlq.errors.partition") id.first = std::stoi(value);
      if (header.key == "__dlq.errors.offset") id.second = std::stoll(value);
      if (header.key == "__dlq.errors.topic" && value != kJobTopic)
        violated("share-letter: a letter is about {}", value);
    }
    letters[id] = letter.value ? asText(*letter.value) : "null";
    from = letter.offset.value() + 1;
  };
  for (int64_t end = 1; from < end;) {
    co_await untilDone(shard_, "Fetch of dead letters", [&] {
      return client.call(request, 12, kPatience).then([&](auto&& answer) {
        if (const Error error = errorOf(answer.message); error != Error::none) return error;
        const auto& data = answer.message.responses.at(0).partitions.at(0);
        end = data.highWatermark;
        forEachRecord(data.records.value_or(wire::Blob()), add);
        return Error::none;
      });
    });
  }
  co_return letters;
}

Buffer batchOfJobs(const std::vector<std::string>& values, WallMs now, const record::BatchOptions& options) {
  record::BatchBuilder builder(options);
  for (const std::string& value : values) builder.add({now, asBytes(value), asBytes(value)});
  record::Workspace workspace;
  return builder.build(workspace);
}

}  // namespace mq::sim
