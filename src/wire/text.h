// The limit of strings on the wire.
//
// decode() refuses a request with a longer string, also in flexible versions, as Kafka does. So whatever a client sends
// fits into every version of every response and stored record. Other kinds of message are read without this limit.
// encode() truncates an `errorMessage` to the limit, since it may quote a string of that length.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace mq::wire {

inline constexpr size_t kStringBytesMax = INT16_MAX;

// The start of `text`, at most `bytesMax` bytes long. Does not split a UTF-8 character.
std::string_view truncated(std::string_view text, size_t bytesMax);

}  // namespace mq::wire
