// The kinds of events that the API and `mq cluster events` list. The brokers record more: those of clients name
// principals, and have their own routes.
#pragma once
#include <string_view>

namespace mq::monitor {

inline constexpr std::string_view kListedEventKinds =
    "controller-elected|voters-changed|broker-started|broker-ready|broker-stopping|broker-fenced|broker-removed|"
    "topic-created|topic-deleted|partitions-added|config-changed|reassignment-began|reassignment-ended|leader-moved|"
    "leader-lost|unclean-election|isr-shrunk|isr-expanded|group-rebalanced|group-member-left|"
    "acl-changed|quota-changed|user-changed|feature-changed|quorum-changed|offsets-changed|group-deleted|"
    "member-removed|records-deleted|transaction-ended|replica-moved|disk-changed|tier-changed|link-changed|"
    "silence-changed|offsets-expired|transaction-expired|topic-restored|records-restored|kept-erased|kept-evicted|"
    "kept-offsets-lost";

}  // namespace mq::monitor
