// Keeps a long list from one page to the next, so that a client who reads all pages does not rebuild it for each.
//
//   CachedList<std::vector<Acl>> acls(call, "acls");
//   if (!acls) acls.set(...);
//   ... pageOf(call, *acls, ...)
//
// A list serves only the same principal with the same filters, until the metadata changes, and for five seconds at
// most. A first page and a short list never come from the cache.
#pragma once
#include <list>
#include <memory>
#include <string>

#include "api/route.h"

namespace mq::api {

class ListCache {
 public:
  struct Key {
    Key(Call& call, std::string_view name, size_t stamp);

    std::string list;                    // its name, its filters and the principal
    std::pair<int64_t, size_t> version;  // the offset of the metadata, and the caller's stamp
    bool operator==(const Key&) const = default;
  };

  static std::shared_ptr<const void> find(Call& call, const Key& key);  // null: none
  static void store(Call& call, const Key& key, std::shared_ptr<const void> list, size_t itemCount);

 private:
  struct Entry {
    Key key;
    std::shared_ptr<const void> list;  // null: it has expired
    kj::Promise<void> expiry = nullptr;
  };
  std::list<Entry> entries_;  // oldest first
};

template <class List>
class CachedList {
 public:
  // Each name has one type of list. A list that was stored with another `stamp` is out of date.
  CachedList(Call& call, std::string_view name, size_t stamp = 0)
      : call_(call),
        key_(call, name, stamp),
        list_(std::static_pointer_cast<const List>(ListCache::find(call, key_))) {}

  explicit operator bool() const { return list_ != nullptr; }
  const List& operator*() const { return *list_; }
  const List* operator->() const { return list_.get(); }

  // An incomplete list serves only this call.
  void set(List list, bool isComplete = true) {
    list_ = std::make_shared<const List>(std::move(list));
    if (isComplete) ListCache::store(call_, key_, list_, list_->size());
  }

  // Sets the list to find(call), unless it has come from the cache.
  Result<void> orFind(Result<List> (*find)(Call&)) {
    if (list_) return {};
    Result<List> found = find(call_);
    if (!found) return found.failure();
    set(std::move(*found));
    return {};
  }

 private:
  Call& call_;
  const ListCache::Key key_;
  std::shared_ptr<const List> list_;
};

}  // namespace mq::api
