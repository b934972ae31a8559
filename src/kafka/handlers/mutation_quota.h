// MutationQuota: applies controller_mutation_rate to one request that creates or deletes partitions (KIP-599).
#pragma once
#include "admin/topics.h"
#include "kafka/server.h"
#include "security/quota/client_quotas.h"

namespace mq::kafka {

class MutationQuota {
 public:
  // From version `strictFrom` on, a client understands THROTTLING_QUOTA_EXCEEDED. An older one is only delayed.
  MutationQuota(Request& request, int16_t strictFrom)
      : request_(request),
        budget_(request.session.quotas->mutations(), request.version >= strictFrom, request.server.shard().now()) {}

  admin::Admission admission() {
    return [this](std::string_view topic, int32_t partitions) { return budget_.admit(topic, partitions); };
  }
  void failed(std::string_view topic) { budget_.cancel(topic); }
  void settle() { request_.throttleBy(security::QuotaKind::mutations, budget_.settle(request_.server.shard().now())); }

 private:
  Request& request_;
  security::MutationBudget budget_;
};

}  // namespace mq::kafka
