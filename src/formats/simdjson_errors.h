// What differs between the releases of simdjson.
#pragma once
#include <simdjson.h>

namespace mq {

// Newer releases have a code of their own for a whole number beyond 64 bits.
template <class Code>
bool isNumberError(Code error) {
  if constexpr (requires { Code::BIGINT_ERROR; }) {
    if (error == Code::BIGINT_ERROR) return true;
  }
  return error == simdjson::NUMBER_ERROR;
}

}  // namespace mq
