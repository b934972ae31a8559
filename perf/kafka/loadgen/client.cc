#include "client.h"

#include <algorithm>
#include <array>
#include <span>
#include <thread>

#include "measure.h"

namespace mq::loadgen {
namespace {

using PartitionList = std::unique_ptr<rd_kafka_topic_partition_list_t, Destroy<rd_kafka_topic_partition_list_destroy>>;

constexpr int kRequestTimeoutMs = 10'000;

void require(rd_kafka_resp_err_t error, const std::string& action) {
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) fail("cannot " + action + ": " + rd_kafka_err2str(error));
}

}  // namespace

Client::Client(rd_kafka_type_t type, const Options& options, const Properties& properties, OnDelivery onDelivery)
    : topicName_(options.topic), onDelivery_(std::move(onDelivery)) {
  std::array<char, 512> error{};
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  auto set = [&](const std::string& name, const std::string& value) {
    if (rd_kafka_conf_set(conf, name.c_str(), value.c_str(), error.data(), error.size()) != RD_KAFKA_CONF_OK) {
      fail(error.data());
    }
  };
  set("bootstrap.servers", options.brokers);
  for (const auto& [name, value] : properties) set(name, value);
  for (const std::string& property : options.properties) {
    const size_t equals = property.find('=');
    if (equals == std::string::npos) fail("-X " + property + " is not NAME=VALUE");
    set(property.substr(0, equals), property.substr(equals + 1));
  }
  if (onDelivery_) {
    rd_kafka_conf_set_opaque(conf, &onDelivery_);
    rd_kafka_conf_set_dr_msg_cb(conf, [](rd_kafka_t*, const rd_kafka_message_t* message, void* callback) {
      (*static_cast<OnDelivery*>(callback))(*message);
    });
  }
  handle_.reset(rd_kafka_new(type, conf, error.data(), error.size()));
  if (!handle_) fail(error.data());
  if (type == RD_KAFKA_CONSUMER) rd_kafka_poll_set_consumer(handle());
  topic_.reset(rd_kafka_topic_new(handle(), topicName_.c_str(), nullptr));
  if (!topic_) fail("invalid topic name " + topicName_);
  for (const auto deadline = after(Clock::now(), 30); !readLayout();) {
    if (Clock::now() > deadline) fail("topic " + topicName_ + " is missing or has a partition without a leader");
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

bool Client::readLayout() {
  const struct rd_kafka_metadata* metadata = nullptr;
  if (rd_kafka_metadata(handle(), 0, topic(), &metadata, kRequestTimeoutMs) != RD_KAFKA_RESP_ERR_NO_ERROR) return false;
  layout_ = {};
  for (const auto& broker : std::span(metadata->brokers, metadata->broker_cnt)) {
    layout_.addresses[broker.id] = std::string(broker.host) + ":" + std::to_string(broker.port);
  }
  for (const auto& topic : std::span(metadata->topics, metadata->topic_cnt)) {
    layout_.leaders.assign(topic.partition_cnt, -1);
    for (const auto& row : std::span(topic.partitions, topic.partition_cnt)) layout_.leaders.at(row.id) = row.leader;
  }
  rd_kafka_metadata_destroy(metadata);
  return !layout_.leaders.empty() && std::ranges::min(layout_.leaders) >= 0;
}

std::vector<PartitionOffsets> Client::offsets() const {
  std::vector<PartitionOffsets> ranges(layout_.leaders.size());
  for (int partition = 0; partition < partitions(); partition++) {
    auto& [start, end] = ranges[partition];
    require(rd_kafka_query_watermark_offsets(handle(), topicName_.c_str(), partition, &start, &end, kRequestTimeoutMs),
            "list offsets");
  }
  return ranges;
}

void Client::send(int partition, MutableBytes value) const {
  const int flags = RD_KAFKA_MSG_F_COPY | RD_KAFKA_MSG_F_BLOCK;
  if (rd_kafka_produce(topic(), partition, flags, value.data(), value.size(), nullptr, 0, nullptr) != 0) {
    require(rd_kafka_last_error(), "produce");
  }
}

void Client::assign(bool fromStart) const {
  const PartitionList list(rd_kafka_topic_partition_list_new(partitions()));
  const std::vector<PartitionOffsets> ranges = fromStart ? std::vector<PartitionOffsets>() : offsets();
  for (int partition = 0; partition < partitions(); partition++) {
    rd_kafka_topic_partition_list_add(list.get(), topicName_.c_str(), partition)->offset =
        fromStart ? RD_KAFKA_OFFSET_BEGINNING : ranges[partition].end;
  }
  require(rd_kafka_assign(handle(), list.get()), "assign partitions");
}

void Client::subscribe() const {
  const PartitionList list(rd_kafka_topic_partition_list_new(1));
  rd_kafka_topic_partition_list_add(list.get(), topicName_.c_str(), RD_KAFKA_PARTITION_UA);
  require(rd_kafka_subscribe(handle(), list.get()), "subscribe");
}

}  // namespace mq::loadgen
