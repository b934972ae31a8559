#include "registry.h"

#include <nlohmann/json.hpp>

#include "text.h"

namespace mq::schemas {
namespace {

constexpr std::chrono::milliseconds kRegistryTimeout = 4s;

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

SchemaSource Registry::fetch(Deadline deadline, int32_t id, size_t& bytes) {
  const Document root = get(deadline, fmt::format("/schemas/ids/{}", id));
  if (root.type == "JSON") return {root.type, ""};
  countSchemaText(bytes, root.text);
  Fetch fetch{deadline, bytes, {root.type, root.text}};
  addReferences(fetch, root, 0);
  return std::move(fetch.source);
}

void Registry::addReferences(Fetch& fetch, const Document& document, int depth) {
  checkDepth(depth);
  for (const auto& [name, path] : document.references) {
    if (!fetch.names.insert(name).second) continue;
    Document referenced = get(fetch.deadline, path);
    countSchemaText(fetch.bytes, referenced.text);
    addReferences(fetch, referenced, depth + 1);
    fetch.source.references.emplace_back(name, std::move(referenced.text));
  }
}

Registry::Document Registry::get(Deadline deadline, const std::string& path) try {
  if (const Document* known = documents_.find(path)) return *known;
  const HttpResponse response = send(deadline, path);
  if (response.status == 404) fail(MQ_REFUSED, "the registry does not have {}", excerpt(path));
  if (!response.isSuccess())
    fail(MQ_TRY_AGAIN,
         "the registry answers {} with HTTP status {}; check registry.url, the user's rights and the registry's log",
         excerpt(path), response.status);
  checkJson(response.body, "the response from registry.url");
  auto json = nlohmann::json::parse(std::string_view(response.body));
  Document document{json["schemaType"].is_null() ? "AVRO" : json["schemaType"].get<std::string>(),
                    json.at("schema").get<std::string>()};
  for (const auto& reference : json["references"]) {
    document.references.emplace_back(
        reference.at("name").get<std::string>(),
        fmt::format("/subjects/{}/versions/{}?deleted=true", percentEncode(reference.at("subject").get<std::string>()),
                    percentEncode(reference.at("version").dump())));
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
    HttpResponse response =
        client_.send(deadline, {.url = url_ + path, .headers = headers_, .timeout = kRegistryTimeout});
    if (response.status == 401)
      fail(MQ_TRY_AGAIN, "the registry refuses the login; check registry.user and registry.password");
    return response;
  } catch (const Failure& failure) {
    if (!deadline.hasExpired()) outage_ = {{MQ_TRY_AGAIN, failure.what()}, Clock::now() + retry_};
    throw Failure(MQ_TRY_AGAIN, failure.what());
  }
}

}  // namespace mq::schemas
