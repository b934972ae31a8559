#include "kafka/refusals.h"

#include <algorithm>

#include "base/escape.h"
#include "kafka/server.h"
#include "security/refusal.h"

namespace mq::kafka {
namespace {

constexpr size_t kRefusalsPerResponseMax = 16;

// One structure of a response, with those that contain it.
struct ResponsePart {
  const wire::Structure& structure;
  const void* object;
  const ResponsePart* outer;

  const void* valueOf(const wire::Field& field) const {  // null: the value is null
    const void* value = static_cast<const uint8_t*>(object) + field.offset;
    return field.optional != nullptr ? field.optional->get(value) : value;
  }

  const void* find(wire::Type type, std::string_view name) const {
    for (const wire::Field& field : structure.fields)
      if (field.type == type && field.array == nullptr && field.name == name) return valueOf(field);
    return nullptr;
  }

  std::string_view text(std::string_view name) const {
    const auto* value = static_cast<const std::string*>(find(wire::Type::string, name));
    return value == nullptr ? std::string_view() : std::string_view(*value).substr(0, security::kIncidentNameBytesMax);
  }
};

bool isErrorField(const wire::Field& field) {
  if (field.type != wire::Type::int16) return false;
  const std::string_view name = field.name;
  return name == "errorCode" || name == "partitionErrorCode" || name == "acknowledgeErrorCode";
}

// Kafka sends no message when a type of group is turned off, and its clients show their own.
void dropMessageOfDisabledGroups(std::string_view api, const ResponsePart& part, Error error) {
  if (error != Error::unsupportedVersion || !(api.ends_with("GroupHeartbeat") || api.ends_with("GroupDescribe")))
    return;
  for (const wire::Field& field : part.structure.fields) {
    if (field.optional != nullptr && std::string_view(field.name) == "errorMessage")
      field.optional->reset(static_cast<uint8_t*>(const_cast<void*>(part.object)) + field.offset);
  }
}

class ErrorCounter {
 public:
  explicit ErrorCounter(const Request& request) : request_(request) {}

  bool hasFound() const { return !counted_.empty(); }

  void walk(const ResponsePart& part) {
    for (const wire::Field& field : part.structure.fields) {
      if (isErrorField(field)) {
        // The descriptors have only const accessors.
        Error& error = *static_cast<Error*>(const_cast<void*>(part.valueOf(field)));
        if (error != Error::none) error = settle(part, error);
      } else if (field.type == wire::Type::structure && field.array != nullptr) {
        const void* array = part.valueOf(field);
        if (array == nullptr) continue;
        const auto* element = static_cast<const uint8_t*>(field.array->data(array));
        for (size_t left = field.array->size(array); left > 0; --left, element += field.array->stride)
          walk({*field.structure, element, &part});
      }
    }
  }

 private:
  Error settle(const ResponsePart& part, Error error) {
    const ApiErrors& errors = request_.api.errors;
    error = errors.forCoordinator(error);
    count(part, error);
    if (!request_.session.isOwnClient()) dropMessageOfDisabledGroups(request_.api.name, part, error);
    error = errors.forVersion(error, request_.version);
    if (errors.allows(error, request_.version) || std::exchange(hasUnlisted_, true)) return error;
    request_.server.metrics().unlistedErrors.add();
    request_.server.shard().log().error(
        "unlisted-error",
        "the broker answered {} version {} with {}, which clients do not expect there. Please report this bug",
        request_.api.name, request_.version, error);
    return error;
  }

  // The partitions of one topic that have the same error count once.
  void count(const ResponsePart& part, Error error) {
    if (counted_.size() == kRefusalsPerResponseMax) return;
    std::pair refusal(error, resourceOf(part));
    constexpr std::string_view kTopic = "Topic:";
    const bool isOfTopic = (error == Error::unknownTopicOrPartition || error == Error::unknownTopicId) &&
                           refusal.second.starts_with(kTopic);
    // A missing topic is one incident, whether a request has its name or its id.
    if (isOfTopic && request_.server.image().topic(refusal.second.substr(kTopic.size())) == nullptr)
      refusal.first = error = Error::unknownTopicOrPartition;
    std::string resource = isOfTopic ? "" : resourceOfRequest(error);
    std::set<std::string> topics;
    if (resource.empty())
      resource = refusal.second;
    else if (resource.starts_with("TransactionalId:") && refusal.second.starts_with(kTopic))
      topics.insert(refusal.second.substr(kTopic.size()));
    else
      refusal.second = resource;
    if (std::ranges::count(counted_, refusal) > 0) return;
    Server& server = request_.server;
    security::recordRefusal(server.audit().incidents(), request_.session.principal, request_.api.name, resource,
                            {error, std::string(part.text("errorMessage"))}, server.shard().wallNow(),
                            std::move(topics));
    counted_.push_back(std::move(refusal));
  }

  std::string resourceOfRequest(Error error) const {
    if (request_.api.name == "Produce" && error != Error::invalidProducerEpoch) return "";
    const SessionActivity& activity = request_.session.activity;
    for (const wire::Field& field : request_.api.request.body.fields) {
      const std::string_view name = field.name;
      if (field.optional == nullptr && name == "groupId" && !activity.group.empty()) return "Group:" + activity.group;
      if ((name == "transactionalId" || name == "v3AndBelowTransactionalId") && !activity.transactionalId.empty() &&
          request_.api.needs.group == security::Operation{})
        return "TransactionalId:" + activity.transactionalId;
    }
    return "";
  }

  // The outermost name counts: a group comes before its topics.
  std::string resourceOf(const ResponsePart& part) const {
    static constexpr std::pair<std::string_view, std::string_view> kTypeByField[] = {
        {"groupId", "Group"},   {"transactionalId", "TransactionalId"},
        {"name", "Topic"},      {"topic", "Topic"},
        {"topicName", "Topic"}, {"resourceName", "Config"},
        {"key", "Coordinator"}};
    if (part.outer == nullptr) return "";
    if (std::string outer = resourceOf(*part.outer); !outer.empty()) return outer;
    for (const auto& [field, type] : kTypeByField)
      if (const std::string_view name = part.text(field); !name.empty()) return fmt::format("{}:{}", type, name);
    const auto* id = static_cast<const Uuid*>(part.find(wire::Type::uuid, "topicId"));
    if (id == nullptr) return "";
    const std::optional<std::string> name = request_.server.nameOfTopic(*id);
    const bool isVisible = name && request_.server.allows(request_.session.principal,
                                                          security::onTopic(security::Operation::describe, *name));
    return isVisible ? "Topic:" + *name : "TopicId:" + id->toString();
  }

  const Request& request_;
  std::vector<std::pair<Error, std::string>> counted_;
  bool hasUnlisted_ = false;
};

}  // namespace

void settleErrors(const Request& request, const wire::Message& descriptor, void* response) {
  ErrorCounter counter(request);
  counter.walk({descriptor.body, response, nullptr});
  if (counter.hasFound()) request.server.metrics(request.api).errors.add();
}

}  // namespace mq::kafka
