// Explain: mq's own request, which `mq explain`, `mq cluster events`, `mq disk` and `mq link` send.
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "wire/explain_request.h"
#include "wire/explain_response.h"

namespace mq::kafka {
namespace {

// The route checks the same. This check keeps the questions of a client without rights away from shard 0.
Result<void> authorizeQuestion(Request& request, const wire::ExplainRequest& asked) {
  const Needs& needs = request.api.needs;
  if (asked.subject == "cluster" || asked.subject == "client" || asked.subject == "clients")
    return {};                                 // they show what the principal may see
  if (asked.subject.contains('.')) return {};  // the name of a route, which has its own permissions
  security::Access access = security::onCluster(needs.cluster);
  if (asked.subject == "group" || asked.subject == "locks") access = security::onGroup(needs.group, asked.name);
  if (asked.subject == "topic" || asked.subject == "partition") access = security::onTopic(needs.topic, asked.name);
  return request.server.authorize(request.session.principal, access);
}

kj::Promise<Result<std::string>> answerQuestion(Request& request, wire::ExplainRequest asked) {
  using Answer = Result<std::string>;
  if (auto allowed = authorizeQuestion(request, asked); !allowed) return Answer(allowed.failure());
  const auto& explain = request.server.options().explain;
  if (!explain) return Answer(failure(Error::unsupportedVersion, "This broker has no explanations."));
  asked.arguments = wire::Blob::copyOf(asked.arguments.view());  // shard 0 may outlive the frame
  return explain(request.server.shard(), request.session.principal, std::move(asked));
}

}  // namespace

Co<wire::ExplainResponse> explainSubject(Request& request, wire::ExplainRequest asked) {
  const Result<std::string> json = co_await answerQuestion(request, std::move(asked));
  if (json) co_return wire::ExplainResponse{.json = wire::Blob::copyOf(std::string_view(*json))};
  co_return wire::ExplainResponse{.errorCode = json.errorCode(), .errorMessage = json.failure().message};
}

}  // namespace mq::kafka
