// A run with two clusters and a link. While the target copies, both meet crashes, network faults and elections. The
// source deletes, compacts and loses records, and the target tiers and reassigns them. An operator cures each stop,
// revokes ACLs, rolls a group back and deletes a promoted topic. Then the topics are promoted, with or without their
// source, are written to, and return. The operator may give up either command first.
//
//   link-equal    every replica has the source's batches and log start; a compacted topic has its committed values
//   link-stops    a topic stops only if the source has lost records, or has deleted some that a group of the copy needs
//   link-owner    the link follows the source's ACLs and groups, but brings back nothing that the target has removed
//   link-gives-up after a command has given up, one side takes writes; after a fence, only one does
//   link-refuses  a copy takes no record from a producer, and a reader ahead of it gets a retriable error
//   link-cutover  a promotion and a return end, keep all batches, and leave no transaction open
#pragma once
#include "run.h"

namespace mq::sim {

RunResult runLinks(const RunOptions& options);

}  // namespace mq::sim
