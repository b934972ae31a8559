#include "api/routes/session.h"

#include "admin/context.h"
#include "api/routes/tables.h"
#include "api/service.h"
#include "config/http_api.h"
#include "security/login/credential_checker.h"

namespace mq::api {
namespace {

constexpr Field kSessionListener[] = {
    field("name", text(), "The name of the listener."),
    field("address", text(), "HOST:PORT. The host is empty if clients use the address by which they know the broker."),
    field("security_protocol", oneOf("PLAINTEXT|SSL|SASL_PLAINTEXT|SASL_SSL"), "Its security protocol."),
    field("sasl_mechanisms", listOf(text()), "Its SASL mechanisms, if it uses SASL."),
};

constexpr Field kSessionCluster[] = {
    field("id", text(), "The cluster id."),
    field("name", text().orNull(), "The setting cluster.name of the broker."),
    field("metadata_current", boolean(),
          "False while the broker reaches no controller quorum. The states of brokers, leaders and ISRs in all its "
          "results may then be out of date."),
};

constexpr Field kSessionResult[] = {
    field("principal", text().orNull(), "The caller, as ACLs name it. Null if a login is needed and missing."),
    field("login_required", boolean(), "Whether the other routes need a login."),
    field("logins", listOf(oneOf("password|token|certificate")), "The ways to log in."),
    optional("scram_mechanisms", listOf(text()), "Those for which the caller has a password, if there are any."),
    field("node", integer(0, INT32_MAX), "The node id of the broker that answers."),
    field("version", text(), "Its version of mq."),
    field("listener", object(kSessionListener).orNull(), "A Kafka listener of that broker. Null without a principal."),
    field("cluster", object(kSessionCluster).orNull(), "The cluster of that broker. Null without a principal."),
};

// The listener whose logins the API uses, or else the first.
Json sessionListener(admin::Context& context, const config::ApiLogins& logins) {
  const config::BrokerSettings& settings = context.settings();
  const std::string name = logins.isRequired() ? logins.requiredBy : settings.listeners.front().listenerName();
  const auto broker = context.image().broker(context.node());
  const metadata::Listener* advertised = broker == nullptr ? nullptr : broker->listener(name);
  if (advertised == nullptr) return {};
  const config::ListenerSecurity security = settings.security.listener(name);
  Json listener = Json::object();
  listener["name"] = name;
  listener["address"] = Address{advertised->host, advertised->port}.toString();
  listener["security_protocol"] = config::nameOf(security.protocol);
  Json& mechanisms = listener["sasl_mechanisms"] = Json::array();
  if (security.usesSasl())
    for (const config::SaslMechanism mechanism : security.sasl.mechanisms)
      mechanisms.push_back(config::nameOf(mechanism));
  return listener;
}

Co<Json> sessionCluster(Call& call) {
  admin::Context& context = call.context;
  const admin::Conditions conditions = co_await call.service.options().conditions();
  const std::string& name = context.settings().clusterName;
  co_return Json{{"id", context.image().clusterId().toString()},
                 {"name", nullIfEmpty(name)},
                 {"metadata_current", !conditions.contains(admin::ConditionId::noQuorum)}};
}

Reply getSession(Call& call) {
  const config::ApiLogins logins = config::apiLoginsOf(call.context.settings());
  const bool isAdmitted = !logins.isRequired() || call.principal.name != security::kAnonymous;
  Json result = Json::object();
  result["principal"] = isAdmitted ? Json(call.principal.name) : Json();
  result["login_required"] = logins.isRequired();
  Json& ways = result["logins"] = Json::array();
  if (logins.passwords) ways.push_back("password");
  if (logins.tokens) ways.push_back("token");
  if (logins.acceptsCertificates) ways.push_back("certificate");
  const std::string user = call.principal.name.substr(call.principal.name.find(':') + 1);
  for (const security::ScramMechanism& mechanism : security::kScramMechanisms) {
    if (call.principal.name == security::kAnonymous || call.context.credentials() == nullptr) break;
    const auto known = co_await call.context.credentials()->scramCredential(call.context.shard(), user, mechanism);
    if (!known.isDecoy) result["scram_mechanisms"].push_back(mechanism.name);
  }
  result["node"] = call.context.node().value();
  result["version"] = call.service.options().version;
  result["listener"] = isAdmitted ? sessionListener(call.context, logins) : Json();
  Json& cluster = result["cluster"];
  if (isAdmitted) cluster = co_await sessionCluster(call);
  co_return std::move(result);
}

constexpr Route kSessionRoutes[] = {
    {.name = kSessionRoute,
     .path = "/session",
     .summary = "Show who the caller is, and whether the API needs a login.",
     .needs = "no permission and no login",
     .result = kSessionResult,
     .handle = getSession},
};

}  // namespace

std::span<const Route> sessionRoutes() { return kSessionRoutes; }

}  // namespace mq::api
