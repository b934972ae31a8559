// Parts of messages that the broker and the commands share.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace mq {

// "1 topic", "2 topics"; with both forms: "1 topic has", "2 topics have".
std::string counted(uint64_t count, std::string_view singular, std::string_view plural = "");

// For a command that is shown: quoted if a shell would make something else of it. Characters that act on a terminal
// are spelled out as $'\xHH', so that the command can be pasted.
std::string shellWord(std::string_view text);
std::string rawShellWord(std::string_view text);   // for a command that mq runs, since /bin/sh may lack $'...'
std::string humanBytes(uint64_t bytes);            // "1.4 GB", powers of ten
std::string humanDuration(uint64_t milliseconds);  // "3 d 4 h", "12 ms"

}  // namespace mq
