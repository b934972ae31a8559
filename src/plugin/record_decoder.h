// RecordDecoder: turns keys and values into JSON. plugin/call.h has the rules of a call.
#pragma once
#include <vector>

#include "base/bytes.h"
#include "plugin/call.h"

namespace mq::plugin {

inline constexpr Duration kDecodeTimeout = 8s;
inline constexpr size_t kDecodedBytesMax = 16_MiB;

struct Encoded {
  Bytes bytes;
  bool isKey = false;
};

// `notFound`: the bytes have another format. `refused`: they are invalid. `tryAgain`: the decoder has failed.
struct Decoded : Outcome {
  std::string json = {};
  int64_t schemaId = -1;
  bool needsWait = false;  // with `tryAgain`: only a call that may wait can decode these bytes
};

class RecordDecoder {
 public:
  virtual ~RecordDecoder() = default;

  virtual const std::string& name() const = 0;
  virtual Bytes magic() const = 0;
  bool mayDecode(Bytes bytes) const { return asText(bytes).starts_with(asText(magic())); }

  // Decodes the first item, and further ones while the call is short and its results are small.
  virtual std::vector<Decoded> decode(const Call& call, const std::string& topic, const std::vector<Encoded>& items,
                                      bool mayWait) = 0;
  // For a command: starts a thread only if the decoder must wait. A decoder that hangs elsewhere hangs the command.
  virtual Decoded decodeHere(const std::string& topic, Encoded item) = 0;
};

}  // namespace mq::plugin
