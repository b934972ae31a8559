#include "kafka/handlers/users_and_quotas.h"

#include "admin/quotas.h"
#include "admin/users.h"
#include "kafka/server.h"

namespace mq::kafka {

namespace {

template <class Item, class T>
void copyOutcome(const Result<T>& result, Item& into) {
  into.errorCode = result.errorCode();
  into.errorMessage = result ? std::nullopt : std::optional(result.failure().message);
}

}  // namespace

wire::DescribeUserScramCredentialsResponse describeUserScramCredentials(
    Request& request, wire::DescribeUserScramCredentialsRequest asked) {
  std::vector<std::string> names;
  if (asked.users) {
    for (auto& user : *asked.users) names.push_back(std::move(user.name));
  }
  const auto users = admin::describeUsers(request.server, request.session.principal, names);
  wire::DescribeUserScramCredentialsResponse response;
  copyOutcome(users, response);
  if (!users) {
    // As in Kafka, each named user gets a result without a name.
    response.results.assign(names.size(), {.errorCode = users.errorCode(), .errorMessage = std::nullopt});
    return response;
  }
  for (const auto& [name, iterations] : *users) {
    auto& into = response.results.emplace_back();
    into.user = name;
    copyOutcome(iterations, into);
    if (!iterations) continue;
    for (const auto& [mechanism, count] : *iterations) {
      into.credentialInfos.push_back({.mechanism = mechanism, .iterations = count});
    }
  }
  return response;
}

Co<wire::AlterUserScramCredentialsResponse> alterUserScramCredentials(Request& request,
                                                                      wire::AlterUserScramCredentialsRequest asked) {
  std::vector<admin::UserChange> changes;
  changes.reserve(asked.deletions.size() + asked.upsertions.size());
  for (auto& deletion : asked.deletions) changes.push_back({std::move(deletion.name), deletion.mechanism});
  for (auto& upsertion : asked.upsertions) {
    changes.push_back({std::move(upsertion.name), upsertion.mechanism,
                       security::SaltedPassword{std::string(asText(upsertion.salt)),
                                                std::string(asText(upsertion.saltedPassword)), upsertion.iterations}});
  }
  const auto outcomes = co_await admin::alterUsers(request.server, request.session.principal, std::move(changes));
  wire::AlterUserScramCredentialsResponse response;
  for (const auto& [name, outcome] : outcomes) {
    response.results.push_back({.user = name});
    copyOutcome(outcome, response.results.back());
  }
  co_return response;
}

wire::DescribeClientQuotasResponse describeClientQuotas(Request& request, wire::DescribeClientQuotasRequest asked) {
  admin::QuotaFilter filter{.isStrict = asked.strict};
  for (auto& part : asked.components) {
    const auto match = static_cast<admin::QuotaFilter::Match>(part.matchType);
    // Some clients write an absent name as an empty one.
    if (match != admin::QuotaFilter::Match::name && part.match == "") part.match.reset();
    filter.parts.push_back({std::move(part.entityType), match, std::move(part.match)});
  }
  const auto entries = admin::describeQuotas(request.server, request.session.principal, filter);
  wire::DescribeClientQuotasResponse response;
  copyOutcome(entries, response);
  response.entries.reset();
  if (!entries) return response;
  auto& list = response.entries.emplace();
  for (const auto& [entity, values] : *entries) {
    auto& into = list.emplace_back();
    for (const auto& [type, name] : entity) into.entity.push_back({.entityType = type, .entityName = name});
    for (const auto& [key, value] : values) into.values.push_back({.key = key, .value = value});
  }
  return response;
}

Co<wire::AlterClientQuotasResponse> alterClientQuotas(Request& request, wire::AlterClientQuotasRequest asked) {
  std::vector<admin::QuotaChange> changes;
  wire::AlterClientQuotasResponse response;
  for (const auto& entry : asked.entries) {
    auto& change = changes.emplace_back();
    auto& echoed = response.entries.emplace_back();
    for (const auto& part : entry.entity) {
      change.entity.emplace_back(part.entityType, part.entityName);
      echoed.entity.push_back({.entityType = part.entityType, .entityName = part.entityName});
    }
    for (const auto& op : entry.ops)
      change.values.emplace_back(op.key, op.remove ? std::nullopt : std::optional(op.value));
  }
  const auto outcomes =
      co_await admin::alterQuotas(request.server, request.session.principal, std::move(changes), asked.validateOnly);
  for (size_t i = 0; i < outcomes.size(); ++i) copyOutcome(outcomes[i], response.entries[i]);
  co_return response;
}

}  // namespace mq::kafka
