// A librdkafka producer or consumer of the topic under test. Any failure to set it up ends the process.
#pragma once
#include <librdkafka/rdkafka.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "modes.h"

namespace mq::loadgen {

template <auto destroy>
struct Destroy {
  void operator()(auto* handle) const { destroy(handle); }
};
using Message = std::unique_ptr<rd_kafka_message_t, Destroy<rd_kafka_message_destroy>>;

inline Bytes valueOf(const rd_kafka_message_t& message) {
  return {static_cast<const uint8_t*>(message.payload), message.len};
}

struct TopicLayout {
  std::map<int, std::string> addresses;  // by broker id, as HOST:PORT
  std::vector<int> leaders;              // by partition
};

struct PartitionOffsets {
  int64_t start = 0;
  int64_t end = 0;
};

class Client {
 public:
  using Properties = std::map<std::string, std::string>;
  using OnDelivery = std::function<void(const rd_kafka_message_t&)>;

  // Waits until every partition has a leader. `onDelivery` runs on the thread that polls.
  Client(rd_kafka_type_t type, const Options& options, const Properties& properties, OnDelivery onDelivery = {});
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  rd_kafka_t* handle() const { return handle_.get(); }
  rd_kafka_topic_t* topic() const { return topic_.get(); }
  const TopicLayout& layout() const { return layout_; }
  int partitions() const { return static_cast<int>(layout_.leaders.size()); }
  std::vector<PartitionOffsets> offsets() const;  // by partition

  void send(int partition, MutableBytes value) const;  // copies the value; waits while the queue is full
  void assign(bool fromStart) const;                   // all partitions, from their start or their present end
  void subscribe() const;
  Message poll() const { return Message(rd_kafka_consumer_poll(handle(), 50)); }

 private:
  bool readLayout();

  std::string topicName_;
  OnDelivery onDelivery_;
  TopicLayout layout_;
  std::unique_ptr<rd_kafka_t, Destroy<rd_kafka_destroy>> handle_;
  std::unique_ptr<rd_kafka_topic_t, Destroy<rd_kafka_topic_destroy>> topic_;
};

}  // namespace mq::loadgen
