#include "cli/client/library_kerberos.h"

#include <re2/re2.h>

#include <cstdlib>

#include "base/escape.h"
#include "cli/client/kafka_client.h"
#include "cli/client/kdc_wait.h"
#include "cli/client/security_errors.h"
#include "cli/output.h"
#include "security/client/client_kerberos.h"

namespace mq::cli {
namespace {

// Only the first client of a command changes a variable, so librdkafka has no threads yet.
void exportOnce(const char* name, const std::string& value) {
  const char* present = std::getenv(name);
  if (!value.empty() && (present == nullptr || value != present)) ::setenv(name, value.c_str(), 1);
}

// Of a collection of ticket caches, librdkafka would use the primary one, whoever its principal is.
void requirePrimaryCache(const KerberosOptions& options, const std::string& principal) {
  const auto primary = KerberosContext::forClient({.ticketCache = options.ticketCache}, "");
  if (!primary || primary->clientPrincipal() != principal)
    refuseSecurityProperty(fmt::format(
        "this command uses only the primary ticket cache (select that of {} with kswitch -p)", quoteShort(principal)));
}

}  // namespace

// librdkafka logs in through Cyrus SASL, which takes only the default credentials of the process.
void configureLibraryKerberos(const Security& security, rd_kafka_conf_t* conf, std::chrono::milliseconds timeout) {
  if (!security.logsIn() || !security.takes(config::SaslCredential::kerberosTicket)) return;
  KerberosOptions options = security::kerberosOptionsOf(security.kerberos);
  // Users of librdkafka name a placeholder, because its default kinit command wants a keytab.
  const std::string keytabProblem = security.whyNoKeytab();
  if (!keytabProblem.empty()) options.keytab.clear();
  if (!options.keytab.empty() || !security.kerberos.contains(kKinitProperty)) {
    setProperty(conf, "sasl.kerberos.min.time.before.relogin", "0");
    if (!options.keytab.empty()) options.ticketCache = "MEMORY:librdkafka";
    std::string host;
    RE2::PartialMatch(propertyOf(conf, "metadata.broker.list").value_or(""), R"((?:\w+://)?([^,:\s]+))", &host);
    // The first ticket selects the principal. Kerberos gets the later ones from the keytab by itself.
    const auto context = waitForKdc(timeout, [options, host] {
      Result<KerberosContext> made = KerberosContext::forClient(options, host);
      // librdkafka would wait for this ticket without a timeout. If the KDC refuses it, another broker may still work.
      if (made) std::ignore = made->step("");
      return made;
    });
    if (!context)
      failSecurity(exitDenied, "the login failed: {}",
                   keytabProblem.empty() ? context.failure().message : keytabProblem);
    if (options.keytab.empty()) requirePrimaryCache(options, context->clientPrincipal());
    if (!keytabProblem.empty() || security.ignoresJaasFile())
      printNote("{}; logging in with the cached ticket of {}",
                keytabProblem.empty() ? "the JAAS file of KAFKA_OPTS is not read" : keytabProblem,
                quoteShort(context->clientPrincipal()));
    exportOnce("KRB5_CLIENT_KTNAME", options.keytab);
  }
  exportOnce("KRB5CCNAME", options.ticketCache);
}

}  // namespace mq::cli
