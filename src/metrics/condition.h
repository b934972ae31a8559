// Condition: one thing that a node knows to be wrong with itself or its cluster. broker/conditions.h defines them;
// /readyz?verbose and DescribeCluster report them.
#pragma once
#include <string>
#include <vector>

namespace mq::metrics {

struct Condition {
  std::string name;                // stable id, such as "no-quorum"
  bool isProblem = true;           // false: a warning, which leaves the cluster healthy
  std::string summary;             // one sentence, the same on every node
  std::vector<std::string> items;  // the affected partitions, directories or settings, each with its reason
};

}  // namespace mq::metrics
