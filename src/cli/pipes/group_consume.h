// `mq consume -g`: reading as a member of a consumer group.
//
// Every record before a commit has been handed over: all of its bytes taken by stdout, or the command of --exec ended
// with 0. So a crash at any moment repeats records, and never loses one. Commits are made once a second (with --exec
// for each batch), before partitions are given up, and at the end, also on a closed pipe and on SIGINT and SIGTERM. An
// orderly rebalance repeats nothing, but a record over 4 KiB of which a stalled stdout has taken a part.
#pragma once
#include "cli/pipes/member.h"
#include "cli/pipes/reading.h"

namespace mq::cli {

void consumeInGroup(const Arguments& arguments, const Subscription& subscription, LateSpans& late, Reading& reading);

}  // namespace mq::cli
