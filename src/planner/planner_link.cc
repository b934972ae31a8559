// Decisions about links to other clusters. linked_topic_change.h has those about one topic.
#include <algorithm>
#include <set>

#include "base/escape.h"
#include "metadata/link_records.h"
#include "metadata/producer_ids.h"
#include "planner/linked_topic_change.h"
#include "planner/planner.h"

namespace mq::planner {
namespace {

constexpr size_t kLinkEntryBytesMax = 8_MiB;
constexpr size_t kLinkTextBytesMax = 32767;  // of a string in a record

Result<void> checkLinkRequest(const AlterLinkRequest& request) {
  const metadata::Link& link = request.link;
  size_t longest = std::max(link.name.size(), link.sourceCluster.size());
  for (const auto* texts : {&link.topics, &link.excludedTopics, &link.groups, &request.groups})
    for (const std::string& text : *texts) longest = std::max(longest, text.size());
  for (const metadata::LinkItemChange& change : request.items) longest = std::max(longest, change.item.name.size());
  std::set<std::string_view> names;
  for (const AlterLinkRequest::Topic& topic : request.topics) {
    longest = std::max(longest, topic.detail.size());
    if (!names.insert(topic.name).second)
      return failure(Error::invalidRequest, "the topic {} is named twice", quoteShort(topic.name));
    if (metadata::isInternal(topic.name))
      return failure(Error::invalidTopicException, "the internal topic {} cannot be linked", topic.name);
  }
  if (longest <= kLinkTextBytesMax) return {};
  return failure(Error::invalidRequest, "a name or pattern has {} bytes; the limit is {}", longest, kLinkTextBytesMax);
}

using ItemKind = metadata::LinkItem::Kind;

class LinkChange {
 public:
  LinkChange(const Planner& planner, const Now& now, const AlterLinkRequest& request)
      : planner_(planner),
        now_(now),
        request_(request),
        defaults_(planner.effective(now.image).settings().topicDefaults),
        image_(std::make_shared<const metadata::Image>(now.image)) {}

  Result<void> decide() {
    if (request_.kind == Kind::create) return create();
    const bool isFromReplica = request_.kind >= Kind::stop && request_.kind <= Kind::truncated;
    // A return asks whether its source can follow before that creates its link.
    const bool needsLink = !isFromReplica && !(request_.kind == Kind::follow && request_.validateOnly);
    if (needsLink && image_->links().byName.find(name()) == nullptr)
      return failure(Error::resourceNotFound, "there is no link {}", quoteShort(name()));
    if (request_.kind == Kind::remove) return remove();
    if (request_.kind == Kind::setItems) return setItems();
    if (request_.kind == Kind::releaseGroups || request_.kind == Kind::reclaimGroups) {
      moveGroups(request_.kind == Kind::releaseGroups);
      return {};
    }
    for (const AlterLinkRequest::Topic& topic : request_.topics)
      if (Result<void> done = changeTopic(topic); !done && !isFromReplica) return done;
    return {};
  }
  std::vector<metadata::Record> take() && { return std::move(records_); }

 private:
  using Kind = AlterLinkRequest::Kind;

  const std::string& name() const { return request_.link.name; }

  Result<void> create() {
    const metadata::Link& link = request_.link;
    if (link.name.empty() || link.sourceCluster.empty() || link.bytesPerSecond < 0)
      return failure(Error::invalidRequest, "a link needs a name, its source's cluster id and a rate of at least 0");
    if (link.sourceCluster == image_->clusterId().toString())
      return failure(Error::invalidRequest, "the address in [link.{}] leads to this cluster itself", link.name);
    const metadata::Link* present = image_->links().byName.find(link.name);
    if (present != nullptr && present->sourceCluster != link.sourceCluster) {
      return failure(Error::inconsistentClusterId, "the link {} copies the cluster {}, but its address leads to {}",
                     link.name, quoteShort(present->sourceCluster), quoteShort(link.sourceCluster));
    }
    if (present == nullptr || *present != link) records_.push_back(metadata::recordOf(link));
    if (image_->nextProducerId() < metadata::kDistinctProducerIdMin)
      records_.emplace_back(metadata::ProducerIdsRecord{metadata::randomFirstProducerId(now_.random), {}});
    return {};
  }

  void moveGroups(bool hasMoved) {
    std::vector<metadata::LinkItemChange> items = request_.items;
    for (const std::string& group : request_.groups) {
      if (image_->links().hasMoved(name(), group) != hasMoved)
        records_.emplace_back(metadata::LinkedGroupRecord{name(), group, hasMoved, {}});
      if (!hasMoved) items.push_back({{ItemKind::group, group}});
    }
    addItems(std::move(items));
  }

  Result<void> setItems() {
    for (const metadata::LinkItemChange& change : request_.items)
      if (change.isNew && image_->links().item(name(), change.item.kind, change.item.name) != nullptr)
        return failure(Error::invalidRequest, "the broker's metadata of the link {} is out of date", name());
    auto access = planner_.alterSecurity(now_, request_.access);
    if (!access.response) return access.response.failure();
    records_ = std::move(access.records);
    addItems(request_.items);
    return {};
  }

  void addItems(std::vector<metadata::LinkItemChange> changes) {
    std::erase_if(changes, [&](const metadata::LinkItemChange& change) {
      const metadata::LinkItemState* stored = image_->links().item(name(), change.item.kind, change.item.name);
      return stored != nullptr ? change.state == *stored : !change.state;
    });
    if (!changes.empty()) records_.push_back(metadata::recordOf(*image_->links().byName.find(name()), changes));
  }

  Result<void> remove() {
    for (const auto& [id, topic] : now_.image.links().topics) {
      if (topic->link != name()) continue;
      if (Result<void> done = changeTopic({.name = image_->topic(id)->name}); !done) return done;
    }
    records_.emplace_back(metadata::LinkRecord{.name = name(), .isRemoved = true});
    return {};
  }

  Result<void> changeTopic(const AlterLinkRequest::Topic& asked) {
    const metadata::TopicRef topic = image_->topic(asked.name);
    Result<void> exists;
    if (!topic && request_.kind == Kind::addTopics)
      exists = createTopic(asked);
    else if (!topic || (!asked.id.isZero() && asked.id != topic->id))
      exists = failure(Error::unknownTopicOrPartition, "there is no topic {}", quoteShort(asked.name));
    else if (request_.kind == Kind::addTopics || request_.kind == Kind::follow)
      exists = growTopic(*topic, asked);
    if (!exists) return exists;
    auto decided = LinkedTopicChange(*image_, defaults_, request_, asked).decide();
    if (!decided) return decided.failure();
    std::ranges::move(*decided, std::back_inserter(records_));
    return {};
  }

  Result<void> createTopic(const AlterLinkRequest::Topic& asked) {
    if (image_->links().item(name(), ItemKind::topic, asked.name) != nullptr)
      return failure(Error::topicAlreadyExists, "the topic {} was promoted and deleted", asked.name);
    const NewTopic topic{asked.name, static_cast<int32_t>(asked.partitions.size()), -1, {}, asked.configs};
    auto plan = planner_.createTopics(nowWith(*image_), {.topics = {topic}});
    if (const auto& created = plan.response.topics.front().result; !created) return created.failure();
    addAndApply(std::move(plan.records));
    return {};
  }

  Result<void> growTopic(const metadata::Topic& topic, const AlterLinkRequest::Topic& asked) {
    const metadata::LinkedTopicRef linked = image_->links().topic(topic.id);
    const bool mayUse = linked && linked->isCopy() ? linked->link == name() && (linked->sourceId == asked.sourceId ||
                                                                                linked->sourceId.isZero())
                                                   : request_.kind == Kind::follow;
    if (!mayUse)
      return failure(Error::topicAlreadyExists, "the topic {} exists, and is not a copy of the source's", topic.name);
    if (asked.partitions.size() <= topic.partitions.size()) return {};
    // createPartitions() refuses a linked topic.
    const auto unlinked = applied({metadata::LinkedTopicRecord{.topicId = topic.id, .isRemoved = true}});
    const NewPartitions more{topic.name, static_cast<int32_t>(asked.partitions.size()), std::nullopt};
    auto plan = planner_.createPartitions(nowWith(*unlinked), {.topics = {more}});
    addAndApply(std::move(plan.records));
    return plan.response.topics.front().result;
  }

  Now nowWith(const metadata::Image& image) const {
    Now now{image, now_.random, now_.space, now_.index, now_.logs, now_.vitals};
    now.isExemptFromLimits = true;
    return now;
  }
  metadata::ImageRef applied(const std::vector<metadata::Record>& records) const {
    return metadata::apply(image_, records, image_->offset(), image_->epoch()).image;
  }
  void addAndApply(std::vector<metadata::Record> records) {
    image_ = applied(records);
    std::ranges::move(records, std::back_inserter(records_));
  }

  const Planner& planner_;
  const Now& now_;
  const AlterLinkRequest& request_;
  const config::TopicSettings defaults_;
  metadata::ImageRef image_;  // with the topics and partitions that this change has created so far
  std::vector<metadata::Record> records_;
};

}  // namespace

Plan<Result<void>> Planner::alterLink(Now now, const AlterLinkRequest& request) const {
  if (Result<void> valid = checkLinkRequest(request); !valid) return {valid, {}};
  LinkChange change(*this, now, request);
  if (Result<void> decided = change.decide(); !decided || request.validateOnly) return {decided, {}};
  std::vector<metadata::Record> records = std::move(change).take();
  if (!records.empty() && now.space == Space::none) return {noSpace(), {}};
  if (metadata::encodeRecords(records).size() > kLinkEntryBytesMax)
    return {failure(Error::policyViolation, "the change is too large for one metadata entry; name fewer topics"), {}};
  return {{}, std::move(records)};
}

std::optional<metadata::Record> linkRecordForDeletion(const metadata::Image& image, const metadata::Topic& topic) {
  const metadata::LinkedTopicRef linked = image.links().topic(topic.id);
  const metadata::Link* link = linked && linked->isTakenOver() ? image.links().byName.find(linked->link) : nullptr;
  if (link == nullptr) return std::nullopt;
  const metadata::LinkItemChange name{{ItemKind::topic, topic.name}, metadata::LinkItemState{.isOwn = true}};
  return metadata::recordOf(*link, std::span(&name, 1));
}

}  // namespace mq::planner
