#include <cstring>

#include "plugin/adapters.h"

namespace mq::plugin {
namespace {

auto checkFunctionOf(const Instance& instance, Credential credential) {
  const mq_authenticator& table = instance.library().authenticator;
  return credential == Credential::password ? table.check_password : table.check_token;
}

Identity checkWithPlugin(const std::shared_ptr<Instance>& instance, const Call& call, const Login& login) {
  const auto identity = std::make_shared<mq_identity>(mq_identity{.size = sizeof(mq_identity), .expires_ms = -1});
  const Operation operation{.name = login.credential == Credential::password ? "check_password" : "check_token",
                            .mayRefuse = true,
                            .mayBeNotFound = true};
  Outcome outcome = instance->caller().run(operation, "", call, [instance, login, identity](Invocation& running) {
    const mq_login given{.size = sizeof(mq_login),
                         .user = login.user.c_str(),
                         .secret = login.secret.c_str(),
                         .client_address = login.clientAddress.c_str(),
                         .listener = login.listener.c_str()};
    // Only the plugin's own MQ_REFUSED is a verdict, since clients give up after one.
    mq_status status = MQ_TRY_AGAIN;
    try {
      status = checkFunctionOf(*instance, login.credential)(instance->state(), &running, &given, identity.get());
    } catch (...) {
      return running.reject(MQ_TRY_AGAIN, thrownByPlugin());
    }
    if (status == MQ_REFUSED || status == MQ_NOT_FOUND || status == MQ_TRY_AGAIN) return status;
    if (status != MQ_OK)
      return running.reject(MQ_TRY_AGAIN, fmt::format("the plugin returned {}, which is not an mq_status", status));
    if (std::memchr(identity->user, 0, sizeof identity->user) == nullptr)
      return running.reject(MQ_TRY_AGAIN, "the plugin returned a user name without a terminating zero");
    if (identity->user[0] == 0 && login.credential == Credential::token)
      return running.reject(MQ_TRY_AGAIN, "the plugin accepted a token, but did not name its user");
    return status;
  });
  if (!outcome.ok()) return {std::move(outcome)};
  return {{},
          identity->user[0] != 0 ? std::string(identity->user) : login.user,
          identity->expires_ms < 0 ? kNoTimestamp : WallMs(identity->expires_ms)};
}

class PluginAuthenticator final : public Authenticator {
 public:
  explicit PluginAuthenticator(InstanceRef plugin) : plugin_(std::move(plugin)) {}

  bool checks(Credential credential) const override {
    return checkFunctionOf(*plugin_.instance, credential) != nullptr;
  }

  Identity check(const Call& call, Login login) override {
    // A plugin would see only the text before the zero byte.
    if (login.user.contains('\0') || login.secret.contains('\0'))
      return {{Status::refused, "the user name or the secret contains a zero byte"}};
    if (login.credential == Credential::password && login.user.empty())
      return {{Status::refused, "the user name is empty"}};
    if (!checks(login.credential)) return {{Status::notFound, "the plugin does not check this kind of login"}};
    return checkWithPlugin(plugin_.instance, call, login);
  }

 private:
  const InstanceRef plugin_;
};

}  // namespace

std::shared_ptr<Authenticator> pluginAuthenticator(InstanceRef plugin) {
  return std::make_shared<PluginAuthenticator>(std::move(plugin));
}

}  // namespace mq::plugin
