// What the metadata says about deleted topics and records that are kept. The callers check access.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/context.h"
#include "admin/plans/effects.h"

namespace mq::api {

// A deleted topic, or the hidden records of a live one.
struct Kept {
  std::string name;
  TopicId id;
  bool isTopic = false;
  WallMs first, last;  // the deletions that are kept; equal for a topic
  WallMs expiry;       // of the first one
  int32_t partitions = 0;

  std::string restoreCommand() const;  // that brings all of it back
};

std::optional<Kept> keptRecordsOf(const metadata::Image& image, const metadata::Topic& topic, int64_t windowMs);
// In no particular order.
std::vector<Kept> allKept(const metadata::Image& image, int64_t windowMs);
// The deleted topics that had this name, oldest first.
std::vector<Kept> keptTopicsNamed(const metadata::Image& image, std::string_view name, int64_t windowMs);

// A sentence about all but the last of them. A tool that creates a topic again and again leaves the records in the
// first.
std::string olderNamesakesText(const std::vector<Kept>& namesakes);

// For a deletion that is about to happen. `topic` is null for a change of the brokers' defaults.
admin::RestoreWindow restoreWindowOf(const admin::Context& context, const metadata::Topic* topic);

}  // namespace mq::api
