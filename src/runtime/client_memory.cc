#include "runtime/client_memory.h"

#include <fmt/format.h>

#include "base/escape.h"
#include "base/name_pattern.h"
#include "base/wording.h"

namespace mq {
namespace {

using ClientTable = ClientMemory::Table;
constexpr ClientTable kKeptTables[] = {ClientTable::groups, ClientTable::transactionalIds, ClientTable::producerIds};
constexpr std::string_view kHolderNouns[] = {"groups named", "transactional ids named", "producers of the topic"};
constexpr size_t kHolderNameBytesMax = 255;

}  // namespace

ClientMemory::Holder::Holder(Table table, std::string_view name, uint32_t client)
    : table(table),
      pattern(namePattern(name.substr(0, kHolderNameBytesMax))),
      client(client),
      nameBytes(std::min(name.size(), kHolderNameBytesMax)) {}

ClientMemory::Holding::~Holding() {
  if (row_ == nullptr) return;
  resize(0);
  ClientMemory& owner = row_->second.owner;
  const std::lock_guard lock(owner.mutex_);
  auto& holders = owner.holders_[std::to_underlying(row_->first.table)];
  if (--row_->second.holdings == 0) holders.erase(holders.find(row_->first));
}

void ClientMemory::Holding::resize(uint64_t bytes) {
  if (bytes == bytes_) return;
  const uint64_t change = bytes - std::exchange(bytes_, bytes);  // modulo 2^64
  row_->second.bytes += change;
  row_->second.owner.bytes_[std::to_underlying(row_->first.table)] += change;
}

ClientMemory::ClientMemory(int64_t setting, uint64_t nodeBytes) : nodeBytes_(nodeBytes > 0 ? nodeBytes : INT64_MAX) {
  configure(setting);
  firstLimit_ = limit_;
}

void ClientMemory::configure(int64_t setting) {
  limit_ = setting > 0 ? static_cast<uint64_t>(setting) : nodeBytes_ / 2;
  fetchLists_.setLimit(limit_ / 8);
}

// Random names have no common pattern. So the list of holders is limited, and further ones count together: the clients
// of one topic, or the names of one length and first word. If that word is random too, only the length counts.
ClientMemory::Holder ClientMemory::countedAs(Holder holder) const {
  const auto& holders = holders_[std::to_underlying(holder.table)];
  const uint64_t rowsMax = std::clamp<uint64_t>(limit_ / 64_KiB, 100, 10'000);
  if (holders.size() < rowsMax || holders.contains(holder)) return holder;
  holder.client = 0;
  if (holder.table == Table::producerIds) return holder;
  const size_t separator = holder.pattern.find_first_of("-._");
  holder.pattern.resize(separator == std::string::npos ? 0 : separator + 1);
  holder.pattern.resize(holder.nameBytes, '?');
  if (holders.size() >= 2 * rowsMax && !holders.contains(holder)) holder.pattern.assign(holder.nameBytes, '?');
  return holder;
}

ClientMemory::Holding ClientMemory::hold(Holder holder) {
  const std::lock_guard lock(mutex_);
  auto& holders = holders_[std::to_underlying(holder.table)];
  Holding holding;
  holding.row_ = &*holders.try_emplace(countedAs(std::move(holder)), *this).first;
  ++holding.row_->second.holdings;
  return holding;
}

uint64_t ClientMemory::heldBy(Holder holder) const {
  const std::lock_guard lock(mutex_);
  const auto& holders = holders_[std::to_underlying(holder.table)];
  const auto found = holders.find(countedAs(std::move(holder)));
  return found == holders.end() ? 0 : found->second.bytes.load();
}

MemoryLevel ClientMemory::level() const {
  MemoryLevel now{.limit = limit_, .node = nodeBytes_};
  for (const Table table : kKeptTables) now.used += bytesOf(table);
  return now;
}

Result<void> ClientMemory::admit(uint64_t held, Error retriable) const {
  const MemoryLevel now = level();
  if (now.admits(held)) return {};
  return failure(retriable,
                 "the broker's memory for groups, producer ids and transactional ids is full at {}, and this "
                 "application would hold {}. Let it reuse them, or raise client.state.max.bytes; see mq-sizing(7)",
                 humanBytes(now.used), humanBytes(held));
}

ClientMemory::Table ClientMemory::largestTable() const {
  return std::ranges::max(kKeptTables, {}, [this](Table table) { return bytesOf(table); });
}

std::vector<std::pair<std::string, size_t>> ClientMemory::holdingsByPattern(Table table) const {
  const std::lock_guard lock(mutex_);
  const auto& holders = holders_[std::to_underlying(table)];
  std::vector<std::pair<std::string, size_t>> counts;
  counts.reserve(holders.size());
  for (const auto& [holder, tally] : holders) counts.emplace_back(holder.pattern, tally.holdings);
  return counts;
}

std::string ClientMemory::describeUse() const {
  const MemoryLevel now = level();
  std::string text =
      fmt::format("clients hold {}, and refusals begin at {}", humanBytes(now.used), humanBytes(now.fullAt()));
  const std::lock_guard lock(mutex_);
  const std::pair<const Holder, Tally>* largest = nullptr;
  for (const Table table : kKeptTables)
    for (const auto& row : holders_[std::to_underlying(table)])
      if (largest == nullptr || row.second.bytes > largest->second.bytes) largest = &row;
  if (largest == nullptr) return text;
  return fmt::format("{}; {} {} hold {}", text, kHolderNouns[std::to_underlying(largest->first.table)],
                     quoteShort(largest->first.pattern), humanBytes(largest->second.bytes));
}

}  // namespace mq
