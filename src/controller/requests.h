// All requests as one type, for the way to the controller of another node. Each is declared with its decision.
#pragma once
#include <cstdint>
#include <variant>

#include "balance/requests.h"
#include "elections/broker_reports.h"
#include "planner/author.h"
#include "planner/requests.h"
#include "quorum/requests.h"

namespace mq::controller {

using Request =
    std::variant<planner::CreateTopicsRequest, planner::DeleteTopicsRequest, planner::CreatePartitionsRequest,
                 planner::AlterConfigsRequest, planner::UpdateFeaturesRequest, planner::EnsureTopicsRequest,
                 planner::AllocateProducerIdsRequest, elections::BrokerRegistration, elections::BrokerHeartbeat,
                 planner::AlterPartitionsRequest, planner::ElectLeadersRequest, planner::AlterReassignmentsRequest,
                 planner::UnregisterBrokerRequest, quorum::ChangeVoterRequest, quorum::DescribeQuorumRequest,
                 planner::WithdrawReplicasRequest, elections::NodeSettings, planner::AlterTierRequest,
                 planner::RestoreFromStoreRequest, planner::AlterSecurityRequest, planner::AlterLinkRequest,
                 planner::AlterHiddenRequest, planner::RestoreRecordsRequest, planner::EraseRecordsRequest,
                 planner::RestoreKeptTopicRequest, planner::EraseKeptTopicsRequest, balance::DescribeBalanceRequest,
                 planner::KeepCommitRequest>;
using Response =
    std::variant<planner::CreateTopicsResponse, planner::DeleteTopicsResponse, planner::CreatePartitionsResponse,
                 planner::AlterConfigsResponse, planner::EnsureTopicsResponse, planner::ProducerIdBlock,
                 elections::RegisteredBroker, elections::BrokerState, planner::AlterPartitionsResponse,
                 planner::ElectLeadersResponse, planner::AlterReassignmentsResponse, quorum::QuorumState,
                 planner::AlterSecurityResponse, balance::BalanceStatus,
                 std::monostate>;  // done, there is nothing more to say

// A response, and the entry of the metadata log whose image shows it. Refused as a whole: notController (nothing was
// done), requestTimedOut (what was asked may still come to be).
struct Answered {
  int64_t offset = 0;
  Response response;
};

// Marks one attempt at a request. The controller carries it out only in this term, and leaves a receipt (receipts.h).
struct Ticket {
  uint64_t id = 0;
  int64_t term = 0;
  bool isEmpty() const { return term == 0; }
};

// What accompanies a request to the active controller. An empty ticket may have an author too.
struct SignedTicket : Ticket {
  planner::Author author = {};
};

}  // namespace mq::controller
