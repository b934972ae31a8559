#include "http/connection_table.h"

#include <algorithm>
#include <map>

namespace mq::http {

ConnectionTable::Entry::Entry(ConnectionTable& table, std::string address)
    : table_(table), address_(std::move(address)) {
  table_.makeRoom();
  table_.entries_.push_back(this);
}

void ConnectionTable::Entry::displace() {
  leave();
  displaced_.fulfiller->fulfill();
}

void ConnectionTable::Entry::renew(bool isProtected) {
  isProtected_ = isProtected;
  if (table_.entries_.remove(this) > 0) table_.entries_.push_back(this);
}

void ConnectionTable::makeRoom() {
  if (entries_.size() < limit_) return;
  std::map<std::string_view, size_t> unprotected;  // by address
  for (const Entry* entry : entries_)
    if (!entry->isProtected_) ++unprotected[entry->address_];
  const auto rank = [&](const Entry* entry) { return entry->isProtected_ ? 0 : unprotected[entry->address_]; };
  (*std::ranges::max_element(entries_, {}, rank))->displace();
}

}  // namespace mq::http
