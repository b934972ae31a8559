// A producer and a group member that keep running while the topic under their name is deleted, created and restored.
// Like librdkafka, they carry their sequence and their position over to whichever topic has the name. They use
// partition 0.
#pragma once
#include <map>
#include <set>

#include "answers.h"
#include "cluster_client.h"

namespace mq::sim {

// Takes one step after the other. After a failed one it forgets what it knew of the cluster.
class RunningClient {
 public:
  RunningClient(Shard& shard, std::vector<Address> brokers, Prng random, std::string topic)
      : shard_(shard), random_(random), topic_(std::move(topic)), brokers_(std::move(brokers)) {}
  virtual ~RunningClient() = default;
  KJ_DISALLOW_COPY(RunningClient);

  Co<void> run();  // until it is cancelled, or `violation` is set

  std::string violation;

 protected:
  virtual Co<bool> step() = 0;

  Shard& shard_;
  Prng random_;
  const std::string topic_;
  TopicId topicId_;  // as some broker has told; zero if the name was free
  std::optional<ClusterClient> client_;

 private:
  Co<bool> lookUpAndStep();

  const std::vector<Address> brokers_;
};

// It is idempotent, and repeats each batch until it is acknowledged. A batch has one record.
class RunningProducer final : public RunningClient {
 public:
  using RunningClient::RunningClient;

  const std::vector<int64_t>& offsets() const { return offsets_; }  // of the acknowledged batches, by sequence
  bool isIdle() const { return isPaused && !isInDoubt_; }
  Co<Error> offer(ClusterClient& client, int32_t sequence);

  bool isPaused = false;  // it begins no further batch

 private:
  Co<bool> step() override;
  Co<std::pair<Error, int64_t>> send(ClusterClient& client, int32_t sequence, int16_t version);

  const bool sendsId_ = random_.chance(1, 2);  // as Java's producer does
  std::optional<ProducerId> id_;
  std::vector<int64_t> offsets_;
  bool isInDoubt_ = false;  // the next batch may have been appended
};

// The only member of the group that is named like the topic. It asks for the group's offset only after it has joined.
class RunningMember final : public RunningClient {
 public:
  using RunningClient::RunningClient;

  bool hasRead(const TopicId& topic, int64_t offset) const { return read_.contains({topic, offset}); }
  int64_t committed() const { return committed_; }  // as last acknowledged
  // The highest offset that it has tried to commit since the last call.
  int64_t takeHighestCommit() { return std::exchange(highestCommit_, position_.value_or(0)); }

  // Whether it has read that offset in any topic, after it has asked for its position since the last noteRestore().
  bool hasReadAfterRestore(int64_t offset) const { return readAfterRestore_.contains(offset); }
  void noteRestore() {
    readAfterRestore_.clear();
    hasAskedSince_ = false;
  }

  const bool isClassic = random_.chance(1, 2);
  int64_t limit = INT64_MAX;  // it processes no record from this offset on

 private:
  Co<bool> step() override;
  Co<Error> join();
  Co<Error> beatAsClassic();
  Co<Error> beatAsConsumer();
  Co<Error> askPosition();
  Co<Error> fetch();
  Co<Error> commit();

  std::string id_;
  int32_t generation_ = 0;  // or its member epoch; 0: it has to join
  std::vector<std::pair<TopicId, std::vector<int32_t>>> assigned_;
  std::optional<int64_t> position_;
  int64_t committed_ = -1;
  int64_t highestCommit_ = 0;
  std::set<std::pair<TopicId, int64_t>> read_;
  std::set<int64_t> readAfterRestore_;
  bool hasAskedSince_ = false;  // for its position
};

// The sequences of the batches in partition 0, by offset.
Co<std::map<int64_t, int32_t>> readSequences(Shard& shard, std::vector<Address> brokers, std::string topic);

}  // namespace mq::sim
