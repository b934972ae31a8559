#include "registry.h"

#include <nlohmann/json.hpp>

#include "text.h"

namespace mq::schemas {
namespace {

constexpr std::chrono::milliseconds kRegistryTimeout = 4s;
// Enough for one dead name server. The request still fails before the record's deadline, which send() relies on.
constexpr std::chrono::milliseconds kRegistryLookUpGrace = 3s;
constexpr int kSubjectNotFound = 40401, kSchemaNotFound = 40403;  // a missing version lies between them

// ":.eu:" for the subject ":.eu:orders-value". Empty if the subject names no context.
std::string contextOf(const std::string& subject) {
  return subject.starts_with(":.") ? subject.substr(0, subject.find(':', 1) + 1) : "";
}

// Null unless the body is JSON. A proxy may answer with anything.
nlohmann::json jsonOf(const HttpResponse& response) try {
  checkJson(response.body, "the response");
  return nlohmann::json::parse(std::string_view(response.body));
} catch (const Failure&) {
  return nullptr;
}

bool saysNotFound(const HttpResponse& response, const nlohmann::json& body) {
  const auto code = body.find("error_code");
  return response.status == 404 && code != body.end() && code->is_number_integer() && *code >= kSubjectNotFound &&
         *code <= kSchemaNotFound;
}

[[noreturn]] void failMissing(const std::string& path) {
  throw MissingSchema(fmt::format("the registry does not have {}", excerpt(path)));
}

}  // namespace

void countSchemaText(size_t& bytes, std::string_view text) {
  bytes += text.size() + kBytesPerText;
  if (bytes > kSchemaBytesMax)
    fail(MQ_REFUSED, "the schema and its references have more than {} bytes", kSchemaBytesMax);
}

Registry::Registry(const Settings& settings) : retry_(settings.retry), client_("schema-decoder", settings.caFile) {
  const std::optional<Url> url = Url::parse(settings.url);
  if (!url)
    fail(MQ_REFUSED,
         "registry.url must be one http:// or https:// URL; a login goes into registry.user and registry.password");
  url_ = url->origin() + url->path;
  headers_["accept"] = "application/vnd.schemaregistry.v1+json, application/json";
  if (!settings.user.empty()) headers_["authorization"] = "Basic " + toBase64(settings.user + ":" + settings.password);
}

SchemaSource Registry::fetch(Deadline deadline, const SchemaKey& key, size_t& bytes) {
  const std::string path = fmt::format("/schemas/ids/{}", key.id);
  std::optional<Document> root = get(deadline, path + "?subject=" + percentEncode(key.subject()));
  // If registry.url names a context, the registry does not look at the other subjects there.
  if (!root) root = get(deadline, path);
  if (!root) failMissing(path);
  if (root->type == "JSON") return {root->type, ""};
  countSchemaText(bytes, root->text);
  Fetch fetch{deadline, bytes, {root->type, root->text}};
  addReferences(fetch, *root, contextOf(root->subject), 0);
  return std::move(fetch.source);
}

// A reference is in the context of the schema that has it, unless its subject names one.
void Registry::addReferences(Fetch& fetch, const Document& document, std::string_view context, int depth) {
  checkDepth(depth);
  for (const Reference& reference : document.references) {
    if (!fetch.names.insert(reference.name).second) continue;
    const std::string subject = std::string(contextOf(reference.subject).empty() ? context : "") + reference.subject;
    const std::string path =
        fmt::format("/subjects/{}/versions/{}?deleted=true", percentEncode(subject), percentEncode(reference.version));
    std::optional<Document> referenced = get(fetch.deadline, path);
    if (!referenced) failMissing(path);
    countSchemaText(fetch.bytes, referenced->text);
    addReferences(fetch, *referenced, contextOf(contextOf(subject).empty() ? referenced->subject : subject), depth + 1);
    fetch.source.references.emplace_back(reference.name, std::move(referenced->text));
  }
}

std::optional<Registry::Document> Registry::get(Deadline deadline, const std::string& path) try {
  if (const Document* known = documents_.find(path)) return *known;
  const HttpResponse response = send(deadline, path);
  nlohmann::json json = jsonOf(response);
  if (saysNotFound(response, json)) return std::nullopt;
  if (response.status == 404)
    fail(MQ_TRY_AGAIN, "the 404 for {} is not a registry's answer about a schema; check registry.url and any proxy",
         excerpt(path));
  if (!response.isSuccess())
    fail(MQ_TRY_AGAIN,
         "the registry answers {} with HTTP status {}; check registry.url, the user's rights and the registry's log",
         excerpt(path), response.status);
  const auto textOr = [&](const char* name, const char* otherwise) {
    return json[name].is_null() ? otherwise : json[name].get<std::string>();
  };
  Document document{textOr("schemaType", "AVRO"), json.at("schema").get<std::string>(), textOr("subject", "")};
  for (const auto& reference : json["references"]) {
    document.references.push_back({reference.at("name").get<std::string>(), reference.at("subject").get<std::string>(),
                                   reference.at("version").dump()});
  }
  documents_.put(path, document, path.size() + response.body.size() + kBytesPerText);
  return document;
} catch (const nlohmann::json::exception&) {
  fail(MQ_TRY_AGAIN, "the response to {} is not a schema; check registry.url", excerpt(path));
}

// After a failure that would meet every request, the following ones fail without waiting.
HttpResponse Registry::send(Deadline deadline, const std::string& path) {
  if (outage_ && Clock::now() < outage_->until) throw outage_->failure;
  try {
    HttpResponse response = client_.send(
        deadline,
        {.url = url_ + path, .headers = headers_, .timeout = kRegistryTimeout, .lookUpGrace = kRegistryLookUpGrace});
    if (response.status == 401)
      fail(MQ_TRY_AGAIN, "the registry refuses the login; check registry.user and registry.password");
    return response;
  } catch (const Failure& failure) {
    if (!deadline.hasExpired()) outage_ = {{MQ_TRY_AGAIN, failure.what()}, Clock::now() + retry_};
    throw Failure(MQ_TRY_AGAIN, failure.what());
  }
}

}  // namespace mq::schemas
