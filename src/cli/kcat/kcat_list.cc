// `mq kcat -L` and `-Q`.
#include <algorithm>

#include "cli/flag_values.h"
#include "cli/json_output.h"
#include "cli/kcat/kcat.h"
#include "cli/output.h"

namespace mq::cli {
namespace {

OutputJson jsonList(const auto* items, int count, auto jsonOf) {
  OutputJson list = OutputJson::array();
  std::transform(items, items + count, std::back_inserter(list), jsonOf);
  return list;
}

OutputJson withError(OutputJson head, rd_kafka_resp_err_t error, const OutputJson& tail = OutputJson::object()) {
  if (error) head["error"] = rd_kafka_err2str(error);
  head.update(tail);
  return head;
}
std::string errorText(const char* before, rd_kafka_resp_err_t error) {
  return error ? std::string(before) + rd_kafka_err2str(error) : "";
}

void printJson(const rd_kafka_metadata_t& all, int32_t controller, const std::string& query) {
  auto broker = [](auto& it) { return OutputJson{{"id", it.id}, {"name", fmt::format("{}:{}", it.host, it.port)}}; };
  auto replica = [](int32_t id) { return OutputJson{{"id", id}}; };
  auto partition = [&](auto& it) {
    return withError({{"partition", it.id}}, it.err,
                     {{"leader", it.leader},
                      {"replicas", jsonList(it.replicas, it.replica_cnt, replica)},
                      {"isrs", jsonList(it.isrs, it.isr_cnt, replica)}});
  };
  auto topic = [&](auto& it) {
    return withError({{"topic", it.topic}}, it.err,
                     {{"partitions", jsonList(it.partitions, it.partition_cnt, partition)}});
  };
  const std::string line =
      jsonLine({{"originating_broker", {{"id", all.orig_broker_id}, {"name", all.orig_broker_name}}},
                {"query", {{"topic", query}}},
                {"controllerid", controller},
                {"brokers", jsonList(all.brokers, all.broker_cnt, broker)},
                {"topics", jsonList(all.topics, all.topic_cnt, topic)}});
  fmt::print("{}", line.substr(0, line.size() - 1));  // kcat prints no newline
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
  std::string text;
  OutputJson json;
  for (const auto& it : itemsOf(list.get())) {
    text += fmt::format("{} [{}] offset {}{}\n", it.topic, it.partition, it.offset, errorText(": ", it.err));
    json[it.topic]["topic"] = it.topic;
    json[it.topic][std::to_string(it.partition)] =
        withError({{"partition", it.partition}, {"offset", it.offset}}, it.err);
  }
  fmt::print("{}", kcat.arguments.has("json") ? json.dump(-1, ' ', false, OutputJson::error_handler_t::replace) : text);
  return exitDone;
}

}  // namespace mq::cli
