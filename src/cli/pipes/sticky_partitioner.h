// StickyPartitioner: records without a key stay with one partition for 10 ms, as in librdkafka, but for at most 256
// KiB. In 10 ms a file fills the whole queue, and only one broker would have work.
#pragma once
#include <librdkafka/rdkafka.h>

#include <atomic>
#include <chrono>
#include <random>

namespace mq::cli {

class StickyPartitioner {
 public:
  void install(rd_kafka_topic_conf_t* conf) {  // this object must outlive the producer
    rd_kafka_topic_conf_set_opaque(conf, this);
    rd_kafka_topic_conf_set_partitioner_cb(conf, choose);
  }
  void count(size_t bytes) { bytes_ += bytes; }
  void moveOnIfDue() {
    const auto now = std::chrono::steady_clock::now();
    if (bytes_ < (256 << 10) && now - since_ < std::chrono::milliseconds(10)) return;
    bytes_ = 0;
    since_ = now;
    ++turn_;
  }

 private:
  // On any thread of the library.
  static int32_t choose(const rd_kafka_topic_t* topic, const void* key, size_t size, int32_t count, void* self,
                        void* tag) {
    const auto next = static_cast<int32_t>(static_cast<StickyPartitioner*>(self)->turn_ % static_cast<uint32_t>(count));
    for (int32_t step = 0; key == nullptr && step < count; ++step)
      if (rd_kafka_topic_partition_available(topic, (next + step) % count) != 0) return (next + step) % count;
    return rd_kafka_msg_partitioner_murmur2_random(topic, key, size, count, self, tag);
  }

  std::atomic<uint32_t> turn_ = std::random_device()();
  size_t bytes_ = 0;
  std::chrono::steady_clock::time_point since_;
};

}  // namespace mq::cli
