// The module "apply": creates what apply.files and apply.topics declare, before the node is ready. Every broker does
// that by itself. If two create the same topic, the controller refuses the second, which then finds it in its metadata.
#include <algorithm>

#include "admin/plans/apply.h"
#include "admin/topic_defaults.h"
#include "base/escape.h"
#include "broker/module.h"
#include "kafka/server.h"
#include "security/audit.h"
#include "security/login/user_directory.h"

namespace mq::broker {
namespace {

admin::ClusterContents declaredContents(const metadata::Image& image, const admin::Declarations& declared) {
  admin::ClusterContents contents;
  for (const auto& [name, wanted] : declared.topics) {
    if (const metadata::TopicRef topic = image.topic(name))
      contents.topics[name] = {topic->partitionCount(),
                               static_cast<int32_t>(topic->partitions.front()->replicationFactor()),
                               *image.configs({metadata::ResourceType::topic, name})};
  }
  for (const auto& [name, credentials] : *image.security().users)
    for (const auto& [mechanism, credential] : credentials)
      contents.users[name].iterations[mechanism] = credential.iterations;
  for (const auto& [acl, origin] : declared.acls)
    if (image.security().acls->find(acl) != nullptr) contents.acls.insert(acl);
  for (const auto& [entity, values] : *image.security().quotas) contents.quotas[entity] = values;
  for (const auto& [prefix, limit] : declared.limits)
    if (const metadata::ConfigsRef rules = image.configs({metadata::ResourceType::limit, prefix}); !rules->empty())
      contents.limits[prefix] = *rules;
  return contents;
}

class ApplyModule final : public Module {
 public:
  using Module::Module;

  Co<void> build() override {
    hadPartitions_ = node_.disks->partitionCount() > 0;
    co_return;
  }

  // A single node needs no other broker, so no client sees it without its topics.
  Co<void> recover() override {
    if (!node_.isClustered()) co_await createMissing();
  }

  Co<void> serve() override {
    node_.hasServed = true;  // the broker may lead already, so a stop must hand that over
    if (node_.isClustered()) co_await createMissing();
    co_await node_.servers[0]->whenOpened();
  }

 private:
  static constexpr Duration kGivesUpAfter = 300s, kGoesOnAfter = 30s, kAwaitsBrokersFor = 10s, kPause = 100ms;
  static constexpr size_t kTopicsPerRequest = 500, kDefaultReplicasMax = 3;

  admin::ApplyPlan currentPlan() const {
    const admin::Declarations& declared = *node_.options.declared;
    return admin::planApply(declared, declaredContents(*node_.controller->image(), declared), {.onlyCreates = true});
  }

  Co<void> createMissing() {
    const Instant deadline = node_.first.now() + (hadPartitions_ ? kGoesOnAfter : kGivesUpAfter);
    node_.applying = "creating what is declared";
    admin::ApplyPlan plan = currentPlan();
    for (Duration pause = kPause; !plan.differences().empty(); pause = std::min<Duration>(pause * 2, 2s)) {
      Result<void> done = co_await createAccess(plan);
      if (done) done = co_await createLimits(plan.limits);
      if (done) done = co_await createTopics(plan.newTopics);
      plan = currentPlan();
      if (plan.differences().empty()) break;
      const std::string reason =
          done ? "the metadata lacks " + plan.differences().front()->toString() : done.failure().message;
      if ((!done && !mayPass(done.errorCode())) || node_.first.now() >= deadline) {
        giveUp(reason);
        break;
      }
      if (std::exchange(node_.applying, reason) != reason && !done)
        node_.first.log().warning("apply-waiting", "{}; trying again", reason);
      co_await node_.first.after(pause);
      plan = currentPlan();
    }
    for (const std::string& warning : plan.warnings) node_.first.log().warning("apply-differs", "{}", warning);
  }

  // A declaration must not take records offline, and the cure may need a running broker.
  void giveUp(const std::string& reason) {
    if (!hadPartitions_)
      throw kj::Exception(kj::Exception::Type::FAILED, __FILE__, __LINE__, kj::heapString(reason.c_str()));
    node_.first.log().error("apply-failed", "{}; the broker serves without it", reason);
  }

  bool mayPass(Error error) const {
    return node_.isClustered() && (isRetriable(error) || error == Error::invalidReplicationFactor);
  }

  // In one entry of the metadata log, so that no user exists without its Deny rules and quotas.
  Co<Result<void>> createAccess(const admin::ApplyPlan& plan) {
    std::vector<const admin::Difference*> changes = plan.differences();
    std::erase_if(changes,
                  [](const admin::Difference* change) { return change->kind == "topic" || change->kind == "limit"; });
    if (changes.empty()) co_return Result<void>();
    planner::AlterSecurityRequest request;
    for (const admin::AclDifference& change : plan.newAcls) request.createAcls.push_back(change.acl);
    for (const admin::QuotaDifference& change : plan.quotas)
      for (const auto& [key, value] : change.values) request.quotas.push_back({change.entity, key, value});
    if (!plan.users.empty()) request.loginSecret = security::secretBytes(security::kLoginSecretBytes);
    for (const admin::UserDifference& user : plan.users) {
      for (const auto& entry : user.stored) {
        auto hash = [entry, password = node_.options.declared->users.at(user.name).password] {
          const security::Digest digest = security::findScramMechanism(entry.first)->digest;
          return security::credentialOf(digest, security::saltPassword(digest, password, entry.second));
        };
        metadata::ScramCredential credential = co_await node_.first.run(Pool::login, std::move(hash));
        request.users.push_back({user.name, entry.first, std::move(credential)});
      }
    }
    controller::ControllerClient controller = asNode();
    const auto stored = co_await controller.alterSecurity(std::move(request));
    if (!stored) co_return cannotCreate(*changes.front(), stored.failure());
    for (const admin::Difference* change : changes) logCreated(*change);
    co_return Result<void>();
  }

  Co<Result<void>> createLimits(std::span<const admin::LimitDifference> limits) {
    controller::ControllerClient controller = asNode();
    for (const admin::LimitDifference& limit : limits) {
      planner::AlterConfigsRequest request;
      request.resources.push_back({.resource = {metadata::ResourceType::limit, limit.prefix}});
      for (const auto& [key, rule] : limit.rules)
        request.resources.back().changes.push_back({.name = key, .value = rule});
      const auto response = co_await controller.alterConfigs(std::move(request));
      if (const Result<void>& stored = response.resources.at(0).result; !stored)
        co_return cannotCreate(limit, stored.failure());
      logCreated(limit);
    }
    co_return Result<void>();
  }

  Co<Result<void>> createTopics(std::span<const admin::TopicDifference> topics) {
    if (!topics.empty() && !std::exchange(hasAwaitedBrokers_, true)) co_await awaitBrokers();
    controller::ControllerClient controller = asNode();
    Result<void> outcome;
    while (!topics.empty()) {
      planner::CreateTopicsRequest request;
      std::map<std::string, const admin::Difference*> byName;
      for (; !topics.empty() && byName.size() < kTopicsPerRequest; topics = topics.subspan(1)) {
        const admin::TopicDifference& topic = topics.front();
        byName[topic.name] = &topic;
        request.topics.push_back({topic.name, topic.partitions, topic.replicas});
        admin::takeBrokerDefaults(node_.options.config, *node_.controller->image(), request.topics.back());
        for (const auto& [key, value] : topic.settings) request.topics.back().configs.push_back({key, value});
      }
      const auto response = co_await controller.createTopics(std::move(request));
      for (const auto& [name, result] : response.topics) {
        if (result)
          logCreated(*byName.at(name));
        else if (outcome && result.errorCode() != Error::topicAlreadyExists)
          outcome = cannotCreate(*byName.at(name), result.failure());
      }
    }
    co_return outcome;
  }

  controller::ControllerClient asNode() {
    return controller::ControllerClient(node_.first, *node_.controller).by({fmt::format("Node:{}", node_.id)});
  }

  size_t expectedBrokers() const {
    return std::max(node_.controller->image()->brokers().size(),
                    std::min(node_.settings.controllers.size(), kDefaultReplicasMax));
  }

  // Otherwise the first broker of a new cluster would get all partitions, and by default with one replica.
  Co<void> awaitBrokers() {
    const Instant deadline = node_.first.now() + kAwaitsBrokersFor;
    const auto isLive = [](const auto& entry) { return !entry.second->fenced; };
    while (node_.isClustered() && node_.first.now() < deadline &&
           std::ranges::count_if(node_.controller->image()->brokers(), isLive) < expectedBrokers())
      co_await node_.first.after(kPause);
  }

  static Failure cannotCreate(const admin::Difference& change, const Failure& cause) {
    return failure(cause.error, "{}: cannot create {} {}: {}", change.origin, change.kind, escapeText(change.name),
                   cause.message.empty() ? meaningOf(cause.error) : cause.message);
  }

  void logCreated(const admin::Difference& change) {
    audit_.changed({.name = fmt::format("Node:{}", node_.id)}, "Apply", change.toString(), Error::none, change.origin);
  }

  security::AuditTrail audit_{node_.first};
  bool hadPartitions_ = false;
  bool hasAwaitedBrokers_ = false;
};

}  // namespace

std::unique_ptr<Module> makeApplyModule(NodeParts& node) { return std::make_unique<ApplyModule>(node); }

}  // namespace mq::broker
