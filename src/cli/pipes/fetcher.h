// Fetcher: records of partitions through the thin client, read in place in their batches. It follows leaders, checks
// every CRC and leaves out what was aborted. The end of a partition is reached by position, so a tail of markers,
// aborted or compacted records holds nobody up. All leaders are asked at once. After a truncation it warns, and goes
// back to where the logs differ.
//
// Brokers that fail are tried again: for three request time-outs if all partitions have an end, otherwise until they
// are back (trouble.h). Connections are opened in the background. Memory is one answer of each leader; in the order of
// time, one piece of each partition; in the order of partitions, a bounded read-ahead.
#pragma once
#include <functional>

#include "cli/client/group_admin.h"
#include "cli/client/offset_range.h"
#include "cli/client/trouble.h"
#include "cli/formats/record.h"
#include "cli/pipes/fetch_options.h"
#include "cli/pipes/late_spans.h"
#include "cli/pipes/read_epochs.h"
#include "record/compression.h"
#include "wire/fetch_response.h"

namespace mq::cli {

// resolveBounds() of these partitions; none: of all. Warns if the range names deleted offsets.
Spans spansOf(Client& client, const std::string& topic, const OffsetRange& range, bool untilEnd, Read read,
              std::vector<int32_t> partitions = {});

// Says what an open transaction hides of a range. The high watermark must have been read before the span.
std::optional<std::string> hiddenByTransaction(const TopicPartition& at, const OffsetRange& range,
                                               const PartitionBounds& span, int64_t highWatermark);
// One warning for all partitions that have the same kind of note.
void warnOfPartitions(const std::vector<std::string>& notes);

// Whether the command ends when no record comes. It must then not wait for a leader forever.
bool hasRecordTimeout(const Arguments& arguments);
// For the end of a command. `consequence` follows "was not read".
void warnOfUnread(const std::set<TopicPartition>& unread, std::string_view consequence = "");

// A source whose partitions the caller chooses.
class PartitionSource : public RecordSource {
 public:
  virtual void drop(const TopicPartition& at) = 0;  // no more of it
};

class Fetcher final : public PartitionSource {
 public:
  Fetcher(FetchOptions options, const Spans& spans);
  ~Fetcher() override;

  static constexpr int64_t kLogStart = -1;  // as a position, until the leader has told
  void add(const TopicPartition& at, PartitionBounds bounds, ReadEpochs epochs = {});
  void addWhenResolved(LateSpans& late, bool hasTimeout);  // `late` must outlive the fetcher
  void addNewPartitions() { addsPartitions_ = true; }      // those that its topics gain, from their start
  Client& client() { return client_; }                     // the fetcher goes on with its connections
  // For a group. The call returns the position from which it needs the records again.
  void onRewind(std::function<int64_t(const TopicPartition&, int64_t)> call) { onRewind_ = std::move(call); }
  void drop(const TopicPartition& at) override;
  const Record* next(std::chrono::milliseconds wait) override;
  bool isDone() const override;
  bool hasBegun() const override;  // not while a first connection or a response is on its way
  bool awaitsLeader() const override { return late_ != nullptr && !late_->missing().empty(); }
  void noteProgress() { lasting_.noteProgress(); }  // the caller has worked on records, so it does not give up yet
  std::set<TopicPartition> unread() const;          // while there is trouble: the partitions that no leader has served
  const std::string& lastHeard() const { return lastHeard_; }  // the address of a broker that is probably not frozen
  const ReadEpochs& epochsOf(const TopicPartition& at) const;
  std::optional<Uuid> idOf(const std::string& topic) const;  // zero: not known. nullopt: it was created again
  int64_t positionOf(const TopicPartition& at) const;        // the next offset to read; not by time
  const Record* nextOrEnd();                                 // waits; null: done. A signal ends the command.

 private:
  struct Cursor;
  struct Line;
  using Clock = std::chrono::steady_clock;

  const Record* pop();
  void push(Cursor& cursor);
  bool advance(Cursor& cursor);
  bool openBatch(Cursor& cursor);
  void fetch(std::chrono::milliseconds wait);
  void send(Line& line, std::vector<Cursor*>& cursors, std::chrono::milliseconds wait);
  std::chrono::milliseconds connect(Line& line, int32_t broker);
  bool isReceiving() const;
  void receive(std::chrono::milliseconds wait);
  void take(Line& line, Bytes body);
  void take(Cursor& cursor, const wire::FetchResponse::PartitionData& answer, const std::string& address);
  void refused(const std::string& what, Error error);
  void rewind(Cursor& cursor, int64_t position);
  void tryLine(Line& line, const std::function<void()>& call);
  bool findLeaders();  // false: no broker responds
  void outOfRange(Cursor& cursor);
  bool tryClient(const std::function<void(Client&)>& call);
  void bearTrouble(std::chrono::milliseconds wait);

  FetchOptions options_;
  Client client_;
  std::map<int32_t, std::unique_ptr<Line>> lines_;  // by broker
  std::function<int64_t(const TopicPartition&, int64_t)> onRewind_;
  std::string lastHeard_;
  std::optional<std::string> recreated_;  // a topic
  std::map<TopicPartition, std::unique_ptr<Cursor>> cursors_;
  std::map<std::string, Uuid> topicIds_;
  std::map<std::string, int32_t> partitionCounts_;  // by topic; they include dropped partitions
  std::vector<Cursor*> ready_;                      // have bytes; by time: a heap of those that have a record
  Cursor* current_ = nullptr;                       // its record was handed out last
  bool isStarved_ = false;                          // by time: the oldest record may be one that is not fetched yet
  record::Workspace workspace_;
  uint64_t answers_ = 0;  // that had records
  bool wasBusy_ = true;   // the last round brought records
  Clock::time_point leadersDue_{};
  std::optional<CommandError> trouble_;  // of this round
  Clock::duration waited_{};             // before a line failed in this round
  Trouble lasting_{options_.client.timeout};
  bool isConnecting_ = false;  // in this round
  LateSpans* late_ = nullptr;
  bool hasTimeout_ = false;
  bool addsPartitions_ = false;
};

// Narrows spans that have an end to the last `count` records that match, of all partitions together by time.
Spans lastRecords(FetchOptions options, Spans spans, size_t count, const std::function<bool(const Record&)>& matches);

}  // namespace mq::cli
