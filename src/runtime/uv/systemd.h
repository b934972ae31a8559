// What a node tells systemd, where that has started it; elsewhere nothing here does anything. libsystemd is loaded only
// then, so that no command waits for it and no image needs it. Any thread.
#pragma once
#include <string>
#include <string_view>

#include "runtime/shard.h"

namespace mq::systemd {

void notify(const std::string& state);  // lines of sd_notify(3): "READY=1"

// Feeds the unit's watchdog as long as the loop of every shard turns. Resolves at once where there is no watchdog.
Co<void> feedWatchdog(Shard& shard);

bool stderrIsJournal();
// An entry with MESSAGE, PRIORITY and MQ_EVENT. False: the journal did not take it.
bool writeJournal(LogLevel level, std::string_view event, std::string_view text);

}  // namespace mq::systemd
