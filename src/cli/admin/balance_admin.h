// What the commands need to know of the controller's own moves, and of the room on the brokers.
#pragma once
#include "cli/client/partition_admin.h"

namespace mq::cli {

// The target of each move that the controller has begun by itself. Kafka has none.
std::map<TopicPartition, int32_t> ownMovesOf(Client& client);
void addOwnMoves(Client& client, ClusterView& view);

// It adds none if the brokers lack balance.disk.percent, and warns of each broker whose space stays unknown.
void addSizes(Client& client, ClusterView& view);

bool fillsEmptyBrokers(Client& client);       // balance.mode=on is in force
void notePreviewOfBalancing(Client& client);  // on stderr; nothing if the controller does not tell it
int printBalanceStatus(const Arguments& arguments);

}  // namespace mq::cli
