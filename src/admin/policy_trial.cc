#include "admin/policy_trial.h"

#include "base/escape.h"
#include "base/text_file.h"
#include "plugin/names.h"

namespace mq::admin {

Co<Result<void>> PolicyTrial::tryValue(std::string topic, std::string value) {
  constexpr Duration kTimePerPolicy = 2s;
  const plugin::PolicyChoice choice = plugin::parsePolicyChoice(trimBlanks(value));
  const auto policy = context_.plugins().retentionPolicy(choice.name);
  const bool isNew = config::resolveTopic({}, *context_.image().topicConfigs(topic)).retentionPolicy != value;
  const plugin::Call call{kTimePerPolicy - spent_[choice.name]};
  if (policy == nullptr || !isNew || call.timeout <= 0s) co_return Result<void>();

  Shard& shard = context_.shard();
  const Instant began = shard.now();
  auto job = [=, now = shard.wallNow()] { return policy->tryArgument(call, topic, choice.argument, now); };
  const plugin::Outcome outcome = co_await shard.run(Pool::plugin, std::move(job));
  spent_[choice.name] += shard.now() - began;
  if (outcome.status != plugin::Status::refused) co_return Result<void>();
  co_return failure(Error::invalidConfig, "retention.policy: the policy {} refuses the argument {}: {}", choice.name,
                    quoteShort(choice.argument), outcome.message);
}

}  // namespace mq::admin
