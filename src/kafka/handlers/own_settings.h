// How Kafka's clients see mq's own topic settings.
#pragma once
#include <vector>

#include "config/setting.h"
#include "config/topic_settings.h"
#include "kafka/session.h"

namespace mq::kafka {

// MirrorMaker copies every setting that is neither read-only nor static, and Kafka then refuses the whole topic.
// Consoles remove each override of a topic that their form lacks, and offer no change of a read-only setting.
inline void shieldOwnSettings(const Session& session, std::vector<config::Entry>& ofTopic) {
  if (session.isOwnClient()) return;
  for (config::Entry& entry : ofTopic) {
    if (!config::isOwnTopicValue(entry.name, entry.value)) continue;
    entry.readOnly = config::isOwnTopicSetting(entry.name);
    if (!entry.readOnly || entry.source != config::Source::defaultValue) entry.source = config::Source::staticBroker;
  }
}

}  // namespace mq::kafka
