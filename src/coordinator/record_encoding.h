// Encodes the keys and values that coordinators store: an int16 type or version, then the fields.
#pragma once
#include <stdexcept>

#include "wire/codec.h"

namespace mq::coordinator {

// Throws if the message cannot be encoded. Runtime::step then discards the whole step and appends nothing.
template <class Message>
Buffer encodeWithPrefix(const Message& message, int16_t prefix, int16_t version) {
  Buffer bytes;
  bytes.reserve(128);  // the least that the encoder takes
  ByteWriter(bytes).int16(prefix);
  if (auto done = wire::encode(message, version, bytes); !done)
    throw std::runtime_error("cannot encode " + done.failure().message);
  return bytes;
}

template <class Message>
Buffer writeValue(const Message& message) {
  return encodeWithPrefix(message, 0, 0);
}

template <class M>
Result<M> readValue(Bytes value) {
  ByteReader reader(value);
  int16_t version = reader.int16();
  if (!reader.ok() || version < M::kVersionMin || version > M::kVersionMax) {
    return failure(Error::invalidRecord, "the record value has the unknown version {}", version);
  }
  return wire::decode<M>(reader, version);
}

// Calls use() with the decoded value. Returns false if the value cannot be decoded.
template <class Message, class Use>
bool withValue(Bytes value, Use use) {
  Result<Message> read = readValue<Message>(value);
  if (read) use(*read);
  return read.has_value();
}

}  // namespace mq::coordinator
