// PluginDecoding: replaces the keys and values of one read by the JSON of the record decoders. It runs in pool jobs.
#pragma once
#include <map>
#include <tuple>

#include "formats/record_json.h"
#include "plugin/record_decoder.h"
#include "record/records.h"

namespace mq::api {

class PluginDecoding {
 public:
  enum class State { done, failed, needsWait };

  PluginDecoding(std::vector<std::shared_ptr<plugin::RecordDecoder>> decoders, std::string topic)
      : decoders_(std::move(decoders)), topic_(std::move(topic)) {}

  // Until the next call, `record` points into this object. The following records before `end` are decoded in advance.
  State apply(PrintedRecord& record, const record::RecordReader& following, Offset end);

  // After State::needsWait, call wait() in a pool that may block, and then apply() for the same record.
  bool needsWait() const { return waiting_.has_value(); }
  void wait();

 private:
  using Item = std::tuple<int64_t, bool, size_t>;  // the offset, whether it is the key, and the index of the decoder
  struct Waiting {
    int64_t offset = 0;
    std::optional<std::string> key, value;
  };

  void decodeAhead(Item first, Bytes bytes, record::RecordReader following, Offset end);

  const std::vector<std::shared_ptr<plugin::RecordDecoder>> decoders_;
  const std::string topic_;
  int32_t partition_ = -1;
  std::map<Item, plugin::Decoded> results_;
  std::optional<Waiting> waiting_;
  size_t aheadMax_ = 1;  // it grows, because a page often needs only a few records of a partition
  RecordJson writer_;
  std::string notes_;
};

}  // namespace mq::api
