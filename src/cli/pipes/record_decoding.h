// RecordDecoding: `mq consume --decode`, with a built-in type or with the record decoder of a plugin.
#pragma once
#include "cli/command.h"
#include "cli/formats/decode.h"
#include "cli/formats/record.h"
#include "plugin/record_decoder.h"

namespace mq::cli {

class RecordDecoding {
 public:
  explicit RecordDecoding(const Arguments& arguments);

  // The result is valid until the next call. Without --on-error and outside a group, a plugin's failure leaves the
  // bytes in the record, and problem() has the reason.
  Result<const Record*> decode(const Record& record);
  const std::string& problem() const { return problem_; }

 private:
  struct Part {
    std::optional<Decoder> builtIn;
    std::shared_ptr<plugin::RecordDecoder> plugin;
    std::string text;
  };
  void decodeWithPlugin(Part& part, Bytes& bytes);

  Part key_, value_;
  const bool isWanted_, showsUndecoded_;
  Record decoded_;
  RecordJson writer_;
  std::string topic_, notes_, problem_;
};

}  // namespace mq::cli
