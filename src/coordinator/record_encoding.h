// Encodes the keys and values that coordinators store: an int16 type or version, then the fields.
#pragma once
#include <stdexcept>

#include "wire/codec.h"

namespace mq::coordinator {

// Throws if the message cannot be encoded. Runtime::step then discards the whole step and appends nothing.
template <class Message>
Buffer encodeWithPrefix(const Message& message, int16_t prefix, int16_t version) {
  Buffer bytes;
  ByteWriter(bytes).int16(prefix);
  if (auto done = wire::encode(message, version, bytes); !done)
    throw std::runtime_error("cannot encode " + done.failure().message);
  return bytes;
}

}  // namespace mq::coordinator
