// The administrative events: who may see them, their text, and how they are taken back.
#pragma once
#include <span>
#include <string>
#include <string_view>

#include "monitor/history/event.h"

namespace mq::admin {
class Context;
}
namespace mq::security {
struct Principal;
}

namespace mq::monitor {

bool hasFormerOffsets(std::string_view kind);

// Whether a pattern of Change::affects covers a subject.
bool coversSubject(std::string_view pattern, std::string_view subject);
std::span<const std::string> affectedBy(const Change& change);
bool affectsAny(const Change& change, std::span<const std::string> subjects);

// Removes the changes and topics that the principal may not describe. False: an administrative event has none left.
bool keepVisible(admin::Context& context, const security::Principal& principal, Event& event);

// Of an administrative event. The last two may be empty.
std::string summaryOfChanges(const Event& event);
std::string undoOf(const Event& event);
std::string undoNoteOf(const Event& event);

std::string authorText(const Event& event);  // "User:alice at 10.0.0.7"

}  // namespace mq::monitor
