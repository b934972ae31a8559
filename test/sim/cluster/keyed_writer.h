// KeyedWriter: a client that writes values, tombstones and transactions to one partition, and remembers them. Its
// transactions use the protocol before KIP-890, in which all of them have the same epoch.
#pragma once
#include "remains.h"
#include "twin_tables.h"

namespace mq::sim {

class KeyedWriter {
 public:
  KeyedWriter(Shard& shard, ClusterClient& client, Prng random, std::string topic)
      : shard_(shard), client_(client), random_(random), topic_(std::move(topic)) {}

  const std::string& topic() const { return topic_; }
  int64_t end() const { return written_.empty() ? 0 : written_.back().offset + 1; }  // without the last markers

  Co<void> put(std::string key, bool deletes = false);
  Co<void> pad(uint64_t records);      // with keys of their own
  Co<void> churn(uint64_t records);    // values, tombstones and transactions, on few keys
  Co<void> transact(std::string key);  // begins a transaction if none is open
  Co<void> endTransaction(bool commits);
  Co<Error> offerInTransaction();  // one more record, which may be refused
  // A new replica that begins at the producer's last marker knows no sequence of it, and takes only 0, as in Kafka.
  // Real clients then begin a new epoch.
  void noteRemovalBelow(int64_t start);
  void loseFrom(int64_t offset);  // in an unclean election

  // What a read_committed consumer must get.
  TwinTables::Values valuesFrom(int64_t start) const;
  Tags tagsOf(int64_t first, int64_t end) const;  // of the values at these offsets

 private:
  struct Written {
    int64_t offset = 0;
    std::string key;
    std::optional<std::string> value;
    bool isCommitted = false;
    std::string tag;
  };
  wire::ProduceRequest requestFor(const std::string& key, std::optional<std::string> value, bool isTransactional);
  Co<void> produce(std::string key, bool deletes, bool isTransactional);

  Shard& shard_;
  ClusterClient& client_;
  Prng random_;
  const std::string topic_;
  const uint64_t name_ = Prng(random_).next();
  std::vector<Written> written_;
  std::vector<size_t> open_;  // in written_
  uint64_t values_ = 0;
  int64_t producer_ = -1;
  int16_t epoch_ = -1;
  int32_t sequence_ = 0;
  int64_t lastTransactional_ = -1;  // its offset
};

}  // namespace mq::sim
