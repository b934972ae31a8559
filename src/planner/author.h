// Author: who asked for a change of the metadata. It is committed as a tagged field of the entry's first record, so all
// nodes name the same principal in their events. Images and snapshots do not keep it, and older nodes skip it.
//
//   tag 1001   the address, a zero byte, the principal
#pragma once
#include <span>
#include <string>

namespace mq::metadata {
struct Record;
}

namespace mq::planner {

struct Author {
  std::string principal;     // "User:alice", "Link:old" or "Node:1"; empty: the cluster itself, or unknown
  std::string address = {};  // of a client
};

void addAuthor(metadata::Record& record, const Author& author);  // after addReceipt()
Author authorOf(std::span<const metadata::Record> entry);

}  // namespace mq::planner
