// Chooses among the metadata of several brokers of a source. Pure.
//
// A Kafka broker that has lost its controller keeps responding with old metadata, and no field gives its age.
#pragma once
#include <span>
#include <vector>

#include "base/address.h"
#include "base/error.h"
#include "wire/metadata_response.h"

namespace mq::link {

struct BrokerAnswer {
  Address address;  // that was asked
  wire::MetadataResponse metadata;
};

// The newest answer, and how far the other brokers support it.
struct SourceView : BrokerAnswer {
  std::vector<Address> silent = {};  // brokers that it lists, and that have not responded
  bool isDisputed = false;           // an answer that may be as new has another id for one of the topics

  // Fails with brokerNotAvailable unless most brokers have responded. The rest may have gone on without these.
  Result<void> checkMajority() const;
  // Likewise unless all have, and they agree. Only then is a topic known to be deleted, recreated or set back.
  Result<void> checkUnanimous() const;
};

Address addressOf(const wire::MetadataResponse::MetadataResponseBroker& broker);

// The answers are to the same request, and there is at least one. Of equally new ones it takes the first.
SourceView newestOf(std::span<const BrokerAnswer> answers);

}  // namespace mq::link
