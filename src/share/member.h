// A share session as the shard of its partitions sees it. A fetch looks only at the partitions that are due, so the
// idle ones cost nothing.
#pragma once
#include <list>
#include <map>

#include "share/inbox.h"
#include "share/requests.h"

namespace mq::share {

class SharePartition;
struct Member;

// What has happened in a partition since a member last looked at it.
enum class News : uint8_t {
  none,
  possible,  // ends a wait if the partition has records to offer
  urgent,    // ends a wait
};

// One member in one partition.
struct Subscription {
  Member& member;
  SharePartition& partition;
  bool isFetched = false;  // false: the session has forgotten the partition, but may hold records
  bool isPending = false;  // the last look found the share state still being loaded
  News news = News::none;
  Error refusal = Error::none;  // by the coordinator; the next look reports it
  uint64_t neededCall = 0;      // it is served once this call, or a later one, has confirmed the generation
  std::optional<std::list<Subscription*>::iterator> due = std::nullopt;
  SessionCounts counts = {};
  Instant lastAcquired = {};
};

struct Member {
  std::shared_ptr<const Client> client;
  FetchId fetch;  // the latest
  std::map<TopicIdPartition, Subscription> subscriptions;
  std::list<Subscription*> due;  // in the order of service

  Shard* shard = nullptr;
  std::shared_ptr<Inbox> inbox;
  bool isMarkedDue = false;                  // in the inbox
  std::optional<TopicIdPartition> wokenFor;  // the next waiter there is woken if this one leaves the records

  void markDue(bool isDue) {
    if (std::exchange(isMarkedDue, isDue) != isDue) inbox->setDue(shard->index(), isDue);
  }
  bool wake() {
    markDue(true);
    return inbox->wake(*shard);
  }
  void tell(Subscription& subscription, News news) {
    if (!subscription.isFetched) return;
    if (!subscription.due) subscription.due = due.insert(due.end(), &subscription);
    subscription.news = std::max(subscription.news, news);
    markDue(true);
    if (news == News::urgent) wake();
  }
  void setIdle(Subscription& subscription) {
    if (subscription.due) due.erase(*std::exchange(subscription.due, std::nullopt));
    subscription.news = News::none;
  }
};

}  // namespace mq::share
