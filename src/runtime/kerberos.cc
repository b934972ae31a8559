#include "runtime/kerberos.h"

#include <dlfcn.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <vector>

#include <kj/common.h>

#include "base/escape.h"

namespace mq {
namespace {

// clang-format off
#define MQ_KERBEROS_SYMBOLS(X) \
  X(gss_import_name) X(gss_display_name) X(gss_release_name) X(gss_acquire_cred_from) X(gss_release_cred) \
  X(gss_init_sec_context) X(gss_accept_sec_context) X(gss_inquire_context) X(gss_delete_sec_context) \
  X(gss_inquire_cred) X(gss_wrap) X(gss_unwrap) X(gss_display_status) X(gss_release_buffer) \
  X(gss_mech_krb5) X(GSS_KRB5_NT_PRINCIPAL_NAME) X(GSS_C_NT_HOSTBASED_SERVICE) \
  X(krb5_init_context) X(krb5_free_context) X(krb5_get_default_realm) X(krb5_free_default_realm) \
  X(krb5_cc_resolve) X(krb5_cc_destroy) X(krb5_get_error_message) X(krb5_free_error_message) \
  X(krb5_parse_name) X(krb5_principal_compare) X(krb5_free_principal) X(krb5_kt_resolve) X(krb5_kt_close) \
  X(krb5_kt_start_seq_get) X(krb5_kt_next_entry) X(krb5_kt_end_seq_get) X(krb5_kt_add_entry) \
  X(krb5_free_keytab_entry_contents)
// clang-format on

struct KerberosLibrary {
  void* handle = ::dlopen("libgssapi_krb5.so.2", RTLD_NOW | RTLD_LOCAL);
  bool isLoaded = handle != nullptr;
  void* find(const char* name) {
    void* symbol = isLoaded ? ::dlsym(handle, name) : nullptr;
    isLoaded = symbol != nullptr;
    return symbol;
  }
// NOLINTNEXTLINE(bugprone-macro-parentheses): it declares a field
#define MQ_KERBEROS_FIELD(name) decltype(&::name) name = reinterpret_cast<decltype(&::name)>(find(#name));
  MQ_KERBEROS_SYMBOLS(MQ_KERBEROS_FIELD)
};

const KerberosLibrary& mit() {
  static const KerberosLibrary library;
  return library;
}

// The library reports an unreadable keytab as an empty one, and a malformed krb5.conf as an invalid name.
Result<void> checkLibraryAndFile(const std::string& keytab) {
  if (!mit().isLoaded)
    return failure(Error::invalidConfig,
                   "cannot load libgssapi_krb5.so.2; install MIT Kerberos 1.18 or later (Debian: libgssapi-krb5-2)");
  krb5_context library = nullptr;
  if (mit().krb5_init_context(&library) != 0) {
    const char* path = std::getenv("KRB5_CONFIG");
    return failure(Error::invalidConfig, "MIT Kerberos cannot load {}; check its syntax and the files that it includes",
                   escapeText(path != nullptr ? path : "/etc/krb5.conf"));
  }
  mit().krb5_free_context(library);
  if (keytab.empty() || keytab.starts_with("FILE:") || ::access(keytab.c_str(), R_OK) == 0) return {};
  const char* why = std::strerror(errno);
  return failure(Error::invalidConfig, "cannot read the keytab {}: {}", escapeText(keytab), why);
}

gss_buffer_desc bufferOf(std::string_view text) { return {text.size(), const_cast<char*>(text.data())}; }

std::string takeBuffer(gss_buffer_desc& buffer) {
  std::string text(std::string_view(static_cast<const char*>(buffer.value), buffer.length));
  OM_uint32 ignored = 0;
  mit().gss_release_buffer(&ignored, &buffer);
  return text;
}

std::string statusText(OM_uint32 status, int type) {
  OM_uint32 ignored = 0, more = 0;
  gss_buffer_desc text{};
  mit().gss_display_status(&ignored, status, type, GSS_C_NO_OID, &more, &text);
  return escapeText(takeBuffer(text));
}

// Every function of GSS-API returns a general status, and has Kerberos's own as its first parameter.
template <class Function, class... Arguments>
Result<OM_uint32> callGss(Function function, Arguments... arguments) {
  OM_uint32 minor = 0;
  const OM_uint32 major = function(&minor, arguments...);
  if (GSS_ERROR(major) == 0) return major;
  const OM_uint32 error = GSS_ROUTINE_ERROR(major);
  const bool hasDetail = minor != 0 && (error == GSS_S_FAILURE || error == GSS_S_NO_CRED);
  const bool isErrno = hasDetail && minor < 256;  // the codes of Kerberos itself are far larger
  const bool isOutage = hasDetail && minor == static_cast<OM_uint32>(KRB5_KDC_UNREACH);
  return Failure(isErrno    ? Error::kafkaStorageError
                 : isOutage ? Error::networkException
                            : Error::saslAuthenticationFailed,
                 hasDetail ? statusText(minor, GSS_C_MECH_CODE) : statusText(major, GSS_C_GSS_CODE));
}

struct GssName {
  GssName() = default;
  KJ_DISALLOW_COPY(GssName);
  ~GssName() {
    if (OM_uint32 ignored = 0; handle != nullptr) mit().gss_release_name(&ignored, &handle);
  }

  // An empty text leaves the choice of the name to the library.
  Result<OM_uint32> parse(std::string_view text, gss_OID type) {
    if (text.empty()) return OM_uint32{GSS_S_COMPLETE};
    gss_buffer_desc buffer = bufferOf(text);
    return callGss(mit().gss_import_name, &buffer, type, &handle);
  }
  std::string text() const {
    gss_buffer_desc buffer{};
    return callGss(mit().gss_display_name, handle, &buffer, nullptr) ? takeBuffer(buffer) : "";
  }

  gss_name_t handle = nullptr;
};

struct GssCredential {
  using Store = std::vector<gss_key_value_element_desc>;

  GssCredential() = default;
  KJ_DISALLOW_COPY(GssCredential);
  ~GssCredential() {
    if (OM_uint32 ignored = 0; handle != nullptr) mit().gss_release_cred(&ignored, &handle);
  }

  // Without a principal, a server takes any of the keytab, and a client the default one.
  Result<OM_uint32> acquire(const std::string& principal, gss_cred_usage_t usage, Store store) {
    GssName name;
    if (auto parsed = name.parse(principal, *mit().GSS_KRB5_NT_PRINCIPAL_NAME); !parsed) return parsed;
    std::erase_if(store, [](const gss_key_value_element_desc& element) { return *element.value == '\0'; });
    const gss_key_value_set_desc set{static_cast<OM_uint32>(store.size()), store.data()};
    gss_OID_set_desc onlyKerberos{1, *mit().gss_mech_krb5};
    OM_uint32 seconds = 0;  // asking for the lifetime makes a client get its ticket now
    return callGss(mit().gss_acquire_cred_from, name.handle, GSS_C_INDEFINITE, &onlyKerberos, usage,
                   store.empty() ? nullptr : &set, &handle, nullptr, &seconds);
  }

  gss_cred_id_t handle = nullptr;
};

// It is used beside the library's file, so that a full or read-only disk fails no login. Empty: that file.
const std::string& replayCacheInMemory() {
  static const int descriptor = ::memfd_create("kerberos-replays", MFD_CLOEXEC);
  static const std::string name = descriptor < 0 ? "" : fmt::format("file2:/proc/self/fd/{}", descriptor);
  return name;
}

std::string serviceOf(const KerberosOptions& options) { return options.service.empty() ? "kafka" : options.service; }

Failure unusableKeytab(const KerberosOptions& options, const Failure& cause) {
  return failure(Error::invalidConfig, "cannot use the keytab {}: {}", escapeText(options.keytab), cause.message);
}

// A server's own keys, as a keytab in memory. The library is given these and no name, so it tries each key, as Java
// does. For a principal it would demand the ticket's key version, and for a service it would ask DNS.
class OwnKeys {
 public:
  OwnKeys() = default;
  KJ_DISALLOW_COPY(OwnKeys);
  ~OwnKeys() {
    if (library_ == nullptr) return;
    for (krb5_keytab keytab : {file_, copy_})
      if (keytab != nullptr) mit().krb5_kt_close(library_, keytab);  // a credential keeps the copy
    mit().krb5_free_principal(library_, principal_);
    mit().krb5_free_context(library_);
  }

  // Returns the name of the copy.
  Result<std::string> copy(const KerberosOptions& options) {
    static std::atomic<uint64_t> copies = 0;
    std::string name = fmt::format("MEMORY:mq-{}", ++copies);
    krb5_kt_cursor cursor = nullptr;
    krb5_error_code code = mit().krb5_init_context(&library_);
    if (code == 0 && !options.principal.empty())
      code = mit().krb5_parse_name(library_, options.principal.c_str(), &principal_);
    if (code == 0) code = mit().krb5_kt_resolve(library_, name.c_str(), &copy_);
    if (code == 0) code = mit().krb5_kt_resolve(library_, options.keytab.c_str(), &file_);
    if (code == 0) code = mit().krb5_kt_start_seq_get(library_, file_, &cursor);
    if (code != 0) return failureOf(code);
    KJ_DEFER(mit().krb5_kt_end_seq_get(library_, file_, &cursor));
    for (krb5_keytab_entry entry{}; code == 0;) {
      code = mit().krb5_kt_next_entry(library_, file_, &entry, &cursor);
      if (code != 0) break;
      KJ_DEFER(mit().krb5_free_keytab_entry_contents(library_, &entry));
      if (!isOwn(*entry.principal, serviceOf(options))) continue;
      code = mit().krb5_kt_add_entry(library_, copy_, &entry);
      realm_.assign(entry.principal->realm.data, entry.principal->realm.length);
    }
    if (code != KRB5_KT_END) return failureOf(code);
    if (!realm_.empty()) return name;
    return failure(Error::invalidConfig, "it has no key for {}",
                   escapeText(principal_ != nullptr ? options.principal : serviceOf(options) + "/HOST"));
  }
  const std::string& realm() const { return realm_; }

 private:
  bool isOwn(const krb5_principal_data& found, std::string_view service) const {
    if (principal_ != nullptr) return mit().krb5_principal_compare(library_, principal_, &found) != 0;
    return found.length == 2 && std::string_view(found.data->data, found.data->length) == service;
  }
  Failure failureOf(krb5_error_code code) const {
    const char* text = mit().krb5_get_error_message(library_, code);
    KJ_DEFER(mit().krb5_free_error_message(library_, text));
    return {Error::invalidConfig, escapeText(text)};
  }

  krb5_context library_ = nullptr;
  krb5_principal principal_ = nullptr;
  krb5_keytab file_ = nullptr, copy_ = nullptr;
  std::string realm_;
};

}  // namespace

struct KerberosContext::State {
  State() = default;
  KJ_DISALLOW_COPY(State);
  ~State() {
    if (OM_uint32 ignored = 0; context != nullptr) mit().gss_delete_sec_context(&ignored, &context, nullptr);
  }

  Result<OM_uint32> accept(gss_buffer_desc& input, gss_buffer_desc& output) {
    const auto attempt = [&](gss_ctx_id_t& into, const GssCredential& with, gss_buffer_desc& reply) {
      return callGss(mit().gss_accept_sec_context, &into, with.handle, &input, nullptr, nullptr, nullptr, &reply,
                     nullptr, nullptr, nullptr);
    };
    const bool isFirstToken = context == nullptr;
    Result<OM_uint32> status = attempt(context, withoutDisk, output);
    if (!status || !isFirstToken || replayCacheInMemory().empty()) return status;
    // The file also knows the tokens of earlier processes.
    State spare;
    gss_buffer_desc unused{};
    Result<OM_uint32> byFile = attempt(spare.context, credential, unused);
    takeBuffer(unused);
    if (byFile.errorCode() != Error::kafkaStorageError) return byFile ? status : byFile;
    replayFileError = byFile.failure().message;
    return status;
  }

  GssCredential credential, withoutDisk;  // only a server has the second
  GssName target;                         // only a client has one
  gss_ctx_id_t context = nullptr;
  bool isEstablished = false;
  std::string client, server, ownCache, replayFileError;
};

KerberosContext::KerberosContext() : state_(std::make_shared<State>()) {}
bool KerberosContext::isEstablished() const { return state_->isEstablished; }
const std::string& KerberosContext::clientPrincipal() const { return state_->client; }
const std::string& KerberosContext::replayFileError() const { return state_->replayFileError; }

void KerberosContext::discardTickets() const {
  krb5_context library = nullptr;
  if (state_->ownCache.empty() || mit().krb5_init_context(&library) != 0) return;
  if (krb5_ccache cache = nullptr; mit().krb5_cc_resolve(library, state_->ownCache.c_str(), &cache) == 0)
    mit().krb5_cc_destroy(library, cache);
  mit().krb5_free_context(library);
}

Result<KerberosContext> KerberosContext::forServer(const KerberosOptions& options) {
  if (const Result<void> usable = checkLibraryAndFile(options.keytab); !usable) return usable.failure();
  KerberosContext made;
  OwnKeys keys;
  const Result<std::string> keytab = keys.copy(options);
  if (!keytab) return unusableKeytab(options, keytab.failure());
  const auto acquire = [&](GssCredential& credential, const char* replayCache) {
    return credential.acquire("", GSS_C_ACCEPT, {{"keytab", keytab->c_str()}, {"rcache", replayCache}});
  };
  auto acquired = acquire(made.state_->credential, "");
  if (acquired) acquired = acquire(made.state_->withoutDisk, replayCacheInMemory().c_str());
  if (!acquired) return unusableKeytab(options, acquired.failure());
  return made;
}

Result<KerberosContext> KerberosContext::forClient(const KerberosOptions& options, const std::string& host) {
  if (const Result<void> usable = checkLibraryAndFile(options.keytab); !usable) return usable.failure();
  KerberosContext made;
  State& state = *made.state_;
  const std::string target = serviceOf(options) + "@" + host;
  if (const auto parsed = state.target.parse(target, *mit().GSS_C_NT_HOSTBASED_SERVICE); !parsed)
    return parsed.failure();
  // The library fills the cache from the keytab, and again after half of the ticket's lifetime.
  std::string cache = options.ticketCache;
  if (cache.empty() && !options.keytab.empty())
    cache = state.ownCache = fmt::format("MEMORY:{} {} {}", options.keytab, options.principal, target);
  const auto acquired = state.credential.acquire(
      options.principal, GSS_C_INITIATE, {{"client_keytab", options.keytab.c_str()}, {"ccache", cache.c_str()}});
  if (acquired) {
    if (GssName own; callGss(mit().gss_inquire_cred, state.credential.handle, &own.handle, nullptr, nullptr, nullptr))
      state.client = own.text();
    return made;
  }
  if (options.keytab.empty())
    return failure(Error::saslAuthenticationFailed, "{}; run kinit, or set sasl.kerberos.keytab",
                   acquired.failure().message);
  if (const Result<void> checked = checkKeytab(options); !checked) return checked.failure();
  return failure(acquired.errorCode(), "cannot get a ticket with the keytab {}: {}", escapeText(options.keytab),
                 acquired.failure().message);
}

Result<std::string> KerberosContext::step(std::string_view token) {
  constexpr OM_uint32 kClientFlags = GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_INTEG_FLAG;
  State& state = *state_;
  gss_buffer_desc input = bufferOf(token), output{};
  const Result<OM_uint32> status =
      state.target.handle != nullptr
          ? callGss(mit().gss_init_sec_context, state.credential.handle, &state.context, state.target.handle,
                    *mit().gss_mech_krb5, kClientFlags, 0U, nullptr, &input, nullptr, &output, nullptr, nullptr)
          : state.accept(input, output);
  std::string reply = takeBuffer(output);
  // After a failed renewal, the library would keep an expired ticket for half a minute.
  if (!status) discardTickets();
  if (!status) return status.failure();
  if ((*status & GSS_S_CONTINUE_NEEDED) != 0) return reply;
  GssName client, server;
  const auto named = callGss(mit().gss_inquire_context, state.context, &client.handle, &server.handle, nullptr, nullptr,
                             nullptr, nullptr, nullptr);
  if (!named) return named.failure();
  state.client = client.text();
  state.server = server.text();
  state.isEstablished = true;
  return reply;
}

Result<std::string> KerberosContext::wrap(std::string_view message) {
  gss_buffer_desc input = bufferOf(message), output{};
  const auto status =
      callGss(mit().gss_wrap, state_->context, 0, gss_qop_t{GSS_C_QOP_DEFAULT}, &input, nullptr, &output);
  if (!status) return status.failure();
  return takeBuffer(output);
}

Result<std::string> KerberosContext::unwrap(std::string_view token) {
  gss_buffer_desc input = bufferOf(token), output{};
  const auto status = callGss(mit().gss_unwrap, state_->context, &input, &output, nullptr, nullptr);
  if (!status) return status.failure();
  return takeBuffer(output);
}

std::string KerberosContext::defaultRealm() const { return defaultRealmFor({.principal = state_->server}); }

std::string defaultRealmFor(const KerberosOptions& server) {
  krb5_context library = nullptr;
  if (!mit().isLoaded || mit().krb5_init_context(&library) != 0) return "";
  KJ_DEFER(mit().krb5_free_context(library));
  char* realm = nullptr;
  if (mit().krb5_get_default_realm(library, &realm) != 0) {
    if (server.principal.contains('@')) return server.principal.substr(server.principal.rfind('@') + 1);
    OwnKeys keys;
    return keys.copy(server) ? keys.realm() : "";
  }
  KJ_DEFER(mit().krb5_free_default_realm(library, realm));
  return realm;
}

Result<void> checkKeytab(const KerberosOptions& options) {
  if (Result<void> usable = checkLibraryAndFile(options.keytab); !usable) return usable;
  const auto acquired = GssCredential().acquire(options.principal, GSS_C_ACCEPT,
                                                {{"keytab", options.keytab.c_str()}, {"rcache", "none:"}});
  if (!acquired) return unusableKeytab(options, acquired.failure());
  return {};
}

}  // namespace mq
