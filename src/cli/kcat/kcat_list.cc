// `mq kcat -L` and `-Q`.
#include <algorithm>

#include "cli/flag_values.h"
#include "cli/kcat/kcat.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

std::string joined(const auto* items, int count, auto textOf) {
  std::string text;
  for (int i = 0; i < count; ++i) text += (i ? "," : "") + textOf(items[i]);
  return text;
}

std::string errorField(rd_kafka_resp_err_t error) {
  return error ? R"(,"error":)" + jsonText(rd_kafka_err2str(error)) : "";
}
std::string errorText(const char* before, rd_kafka_resp_err_t error) {
  return error ? std::string(before) + rd_kafka_err2str(error) : "";
}

void printJson(const rd_kafka_metadata_t& all, int32_t controller, const std::string& query) {
  auto named = [](int32_t id, const std::string& name) {
    return fmt::format(R"({{"id":{},"name":{}}})", id, jsonText(name));
  };
  auto broker = [&](auto& it) { return named(it.id, fmt::format("{}:{}", it.host, it.port)); };
  auto replica = [](int32_t id) { return fmt::format(R"({{"id":{}}})", id); };
  auto partition = [&](auto& it) {
    return fmt::format(R"({{"partition":{}{},"leader":{},"replicas":[{}],"isrs":[{}]}})", it.id, errorField(it.err),
                       it.leader, joined(it.replicas, it.replica_cnt, replica), joined(it.isrs, it.isr_cnt, replica));
  };
  auto topic = [&](auto& it) {
    return fmt::format(R"({{"topic":{}{},"partitions":[{}]}})", jsonText(it.topic), errorField(it.err),
                       joined(it.partitions, it.partition_cnt, partition));
  };
  fmt::print(R"({{"originating_broker":{},"query":{{"topic":{}}},"controllerid":{},"brokers":[{}],"topics":[{}]}})",
             named(all.orig_broker_id, all.orig_broker_name), jsonText(query), controller,
             joined(all.brokers, all.broker_cnt, broker), joined(all.topics, all.topic_cnt, topic));
}

void printText(const rd_kafka_metadata_t& all, int32_t controller, const std::string& query) {
  fmt::print("Metadata for {} (from broker {}: {}):\n {} brokers:\n", query, all.orig_broker_id, all.orig_broker_name,
             all.broker_cnt);
  for (const auto& broker : std::span(all.brokers, all.broker_cnt))
    fmt::print("  broker {} at {}:{}{}\n", broker.id, broker.host, broker.port,
               broker.id == controller ? " (controller)" : "");
  fmt::print(" {} topics:\n", all.topic_cnt);
  for (const auto& topic : std::span(all.topics, all.topic_cnt)) {
    fmt::print("  topic \"{}\" with {} partitions:{}{}\n", topic.topic, topic.partition_cnt, errorText(" ", topic.err),
               topic.err == RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE ? " (try again)" : "");
    for (const auto& it : std::span(topic.partitions, topic.partition_cnt)) {
      fmt::print("    partition {}, leader {}, replicas: {}, isrs: {}{}\n", it.id, it.leader,
                 fmt::join(it.replicas, it.replicas + it.replica_cnt, ","),
                 fmt::join(it.isrs, it.isrs + it.isr_cnt, ","), errorText(", ", it.err));
    }
  }
}

}  // namespace

Metadata kcatMetadata(const Kcat& kcat, rd_kafka_t* handle, rd_kafka_topic_t* topic) {
  const rd_kafka_metadata_t* metadata = nullptr;
  if (auto error = rd_kafka_metadata(handle, !topic, topic, &metadata, kcat.timeoutMs()))
    fail(exitFailed, "no metadata from {}: {}; use -m SECONDS to wait longer",
         *propertyOf(rd_kafka_conf(handle), "metadata.broker.list"), describeError(error, nullptr));
  return Metadata(metadata);
}

void kcatOffsetsAtTimes(const Kcat& kcat, rd_kafka_t* handle, const PartitionList& list) {
  if (auto error = rd_kafka_offsets_for_times(handle, list.get(), kcat.timeoutMs()))
    fail(exitFailed, "cannot look up offsets by timestamp: {}", describeError(error, nullptr));
}

int kcatList(Kcat& kcat) {
  Handle handle = openHandle(RD_KAFKA_PRODUCER, std::move(kcat.conf));
  TopicHandle topic = kcat.arguments.has("topic") ? openTopic(handle.get(), kcat.topic()) : nullptr;
  Metadata metadata = kcatMetadata(kcat, handle.get(), topic.get());
  const bool isJson = kcat.arguments.has("json");
  (isJson ? printJson : printText)(*metadata, rd_kafka_controllerid(handle.get(), 0),
                                   kcat.arguments.text("topic", isJson ? "*" : "all topics"));
  return exitDone;
}

int kcatQuery(Kcat& kcat) {
  PartitionList list(rd_kafka_topic_partition_list_new(0));
  for (const std::string& text : kcat.arguments.all("topic")) {
    auto parts = splitAt(text, ':');
    if (parts.size() != 3 || !integerOf(parts[1]) || !integerOf(parts[2]))
      fail(exitUsage, "-t {}: -Q takes TOPIC:PARTITION:MS", text);
    rd_kafka_topic_partition_list_add(list.get(), parts[0].c_str(), static_cast<int32_t>(*integerOf(parts[1])))
        ->offset = *integerOf(parts[2]);
  }
  if (list->cnt == 0) fail(exitUsage, "-t TOPIC:PARTITION:MS is missing");
  kcatOffsetsAtTimes(kcat, openHandle(RD_KAFKA_PRODUCER, std::move(kcat.conf)).get(), list);
  rd_kafka_topic_partition_list_sort(list.get(), nullptr, nullptr);
  std::string text, json;
  for (std::string_view last; const auto& it : itemsOf(list.get())) {
    text += fmt::format("{} [{}] offset {}{}\n", it.topic, it.partition, it.offset, errorText(": ", it.err));
    if (std::exchange(last, it.topic) != it.topic)
      json += fmt::format(R"({0}{1}:{{"topic":{1})", json.empty() ? "{" : "},", jsonText(it.topic));
    json += fmt::format(R"(,"{0}":{{"partition":{0},"offset":{1}{2}}})", it.partition, it.offset, errorField(it.err));
  }
  fmt::print("{}", kcat.arguments.has("json") ? json + "}}" : text);
  return exitDone;
}

}  // namespace mq::cli
