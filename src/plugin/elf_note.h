// Reads a plugin's ABI number from its file. dlopen() runs constructors, so the number is checked before it.
#pragma once
#include "base/bytes.h"
#include "base/error.h"

namespace mq::plugin {

// The ABI number in the note that MQ_PLUGIN() writes. A failure's message says what the file is instead.
Result<uint32_t> readPluginAbi(Bytes file);

}  // namespace mq::plugin
