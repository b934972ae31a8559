#include <algorithm>
#include <set>

#include "base/text_file.h"
#include "config/names.h"

namespace mq::config {
namespace {

constexpr size_t kListBytesMax = 32767;  // the longest string in Kafka's protocol

std::vector<std::string> withoutRepeats(const std::vector<std::string>& items) {
  std::set<std::string_view> seen;
  std::vector<std::string> unique;
  for (const std::string& item : items) {
    if (seen.insert(item).second) unique.push_back(item);
  }
  return unique;
}

}  // namespace

std::optional<std::string> normalised(const Setting& row, std::string_view value) {
  std::optional<std::string> printed = row.field->normalise(row, trimBlanks(value));
  if (printed && row.field->type == Type::list) return joinList(withoutRepeats(listItems(value)));
  return printed;
}

Result<void> refuseNewGzipLevelZero(const Overrides& before, const Overrides& after) {
  const Setting& row = *find(topicTable(), "compression.gzip.level");
  auto isZero = [&](const Overrides& overrides) {
    auto held = overrides.find(row.name);
    return held != overrides.end() && normalised(row, held->second) == "0";
  };
  if (!isZero(after) || isZero(before)) return {};
  return failure(Error::invalidConfig,
                 "Invalid value 0 for configuration {}: the value is out of range (allowed: 1 to 9, or -1)", row.name);
}

void canonicalize(Table table, Overrides& overrides) {
  for (auto& [name, value] : overrides) {
    const Setting* row = find(table, name);
    if (row == nullptr) continue;
    if (std::optional<std::string> plain = normalised(*row, value)) value = std::move(*plain);
  }
}

Result<Overrides> alter(const Overrides& now, std::span<const Alteration> alterations,
                        const std::function<const Setting*(std::string_view)>& find,
                        const std::function<Failure(std::string_view)>& unknown,
                        const std::function<std::string(const Setting&)>& effective) {
  Overrides altered = now;
  std::set<std::string_view> seen;
  for (const Alteration& alteration : alterations) {
    if (!seen.insert(alteration.name).second) {
      return failure(Error::invalidRequest, "{} is altered twice in one request", quoted(alteration.name));
    }
    if (alteration.op == AlterOp::remove) {
      // As in Kafka, any name can be removed. MirrorMaker removes every setting that is a default at its source.
      altered.erase(alteration.name);
      continue;
    }
    const Setting* row = find(alteration.name);
    if (row == nullptr) return unknown(alteration.name);
    if (!alteration.value) {
      return failure(Error::invalidRequest, "Null value not supported for : {}", row->name);  // as in Kafka
    }
    if (alteration.op == AlterOp::set) {
      // An invalid value stays as it is, and the caller's check reports it.
      altered.insert_or_assign(alteration.name, normalised(*row, *alteration.value).value_or(*alteration.value));
      continue;
    }
    if (alteration.op != AlterOp::append && alteration.op != AlterOp::subtract) {
      return failure(Error::invalidRequest, "Unknown operation {} for configuration {}",
                     static_cast<int>(alteration.op), row->name);
    }
    if (row->field->type != Type::list) {
      return failure(Error::invalidConfig, "Cannot {} configuration {}: it is not a list",
                     alteration.op == AlterOp::append ? "append to" : "subtract from", row->name);
    }
    auto held = altered.find(alteration.name);
    std::vector<std::string> items = listItems(held != altered.end() ? held->second : effective(*row));
    std::vector<std::string> operands = listItems(*alteration.value);
    if (alteration.op == AlterOp::append) {
      items.insert(items.end(), operands.begin(), operands.end());
    } else {
      std::set<std::string> unwanted(operands.begin(), operands.end());
      std::erase_if(items, [&](const std::string& item) { return unwanted.contains(item); });
    }
    std::string list = joinList(withoutRepeats(items));
    if (list.size() > kListBytesMax) {
      return failure(Error::invalidConfig, "Configuration {} would have {} bytes; the limit is {}", row->name,
                     list.size(), kListBytesMax);
    }
    altered.insert_or_assign(alteration.name, std::move(list));
  }
  return altered;
}

Entry describeRow(const Setting& row, const void* effective, const Overrides& overrides, Source source,
                  const BrokerConfig& broker) {
  Entry entry{.name = std::string(row.name),
              .value = row.field->print(effective),
              .type = row.field->type,
              .secret = row.secret,
              .doc = row.doc};
  if (auto override = overrides.find(row.name); override != overrides.end()) {
    if (auto value = normalised(row, override->second)) {
      entry.value = *value;
      entry.synonyms.push_back({entry.name, *value, source, {}});
    }
  }
  if (!row.broker.empty()) {
    for (Synonym& synonym : broker.synonyms(*find(brokerTable(), row.broker)))
      entry.synonyms.push_back(std::move(synonym));
  }
  if (!entry.synonyms.empty()) {
    entry.source = entry.synonyms.front().source;
    entry.where = entry.synonyms.front().where;
  }
  return entry;
}

}  // namespace mq::config
