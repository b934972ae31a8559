#include "sim_store.h"

#include "base/crc32c.h"
#include "runtime/tasks.h"

namespace mq::sim {

class SimStore::Client final : public plugin::SegmentStore {
 public:
  Client(SimStore& store, uint32_t node) : store_(store), node_(node) {}

  const std::string& url() const override { return url_; }

  plugin::Outcome put(const plugin::Call& call, std::string_view key, uint64_t size, const Source& source) override {
    if (isStray()) return elsewhere().put(call, key, size, source);
    if (store_.faults.dropsRecords && key.ends_with(".log")) return told("drop", key, {});
    if (store_.faults.isFull) return told("put", key, {plugin::Status::refused, "the store is full"});
    Buffer bytes(size);
    try {
      if (size > 0) source(0, bytes);
    } catch (...) {
      return told("put", key, {plugin::Status::refused, describe(caughtException())});
    }
    auto write = [&store = store_, name = std::string(key), bytes = std::move(bytes)] { store.write(name, bytes); };
    return told("put", key, store_.change(node_, std::move(write)));
  }

  plugin::ObjectRange get(const plugin::Call& call, std::string_view key, uint64_t offset, size_t length) override {
    if (isStray()) return elsewhere().get(call, key, offset, length);
    plugin::Outcome outcome = store_.admit(node_);
    if (store_.faults.deniedNodes.contains(node_) && key.ends_with(".log"))
      outcome = {plugin::Status::refused, "denied"};
    const auto found = store_.objects_.find(key);
    if (outcome.ok() && found == store_.objects_.end()) outcome = {plugin::Status::notFound, "no such key"};
    plugin::ObjectRange range{told("get", key, std::move(outcome))};
    if (!range.ok()) return range;
    const Bytes whole = found->second.bytes;
    const Bytes rest = whole.subspan(std::min<uint64_t>(offset, whole.size()));
    range.bytes.assign(rest.begin(), rest.begin() + static_cast<ptrdiff_t>(std::min(length, rest.size())));
    range.objectSize = whole.size();
    if (!range.bytes.empty() && store_.happens(store_.faults.damageReadOneIn, "store-damaged-read"))
      range.bytes[store_.random_.below(range.bytes.size())] ^= 1U << store_.random_.below(8);
    store_.marks_["tier-read"] += key.ends_with(".log") && length > 1;
    store_.marks_["tier-snapshot-read"] += key.ends_with(".snapshot");
    return range;
  }

  plugin::Outcome remove(const plugin::Call& call, std::string_view key) override {
    if (isStray()) return elsewhere().remove(call, key);
    const std::string name(key);
    if (store_.onRemove) store_.onRemove(node_, name);
    auto erase = [&store = store_, name] { store.marks_["tier-removed"] += store.objects_.erase(name); };
    return told("remove", key, store_.change(node_, std::move(erase)));
  }

  plugin::Outcome list(const plugin::Call& call, std::string_view prefix, const Visitor& visit) override {
    if (isStray()) return elsewhere().list(call, prefix, visit);
    plugin::Outcome outcome = told("list", prefix, store_.admit(node_));
    if (!outcome.ok()) return outcome;
    for (auto at = store_.objects_.lower_bound(prefix); at != store_.objects_.end(); ++at) {
      if (!at->first.starts_with(prefix)) break;
      const WallMs modified = store_.world_.node(node_).wallNow() - (store_.world_.now() - at->second.written) / 1ms;
      if (!visit({.key = at->first, .size = at->second.bytes.size(), .modified = modified})) break;
    }
    return outcome;
  }

 private:
  bool isStray() const { return store_.faults.strayNodes.contains(node_); }
  Client elsewhere() {
    if (!store_.other_) store_.other_ = std::make_unique<SimStore>(store_.world_, store_.random_.fork(), store_.marks_);
    return {*store_.other_, node_};
  }

  plugin::Outcome told(std::string_view verb, std::string_view key, plugin::Outcome outcome) {
    store_.world_.tell("node {} store {} {}: {}", node_, verb, key, outcome.ok() ? "ok" : outcome.message);
    return outcome;
  }

  SimStore& store_;
  const uint32_t node_;
  const std::string url_ = kUrl;
};

class SimStore::Plugins final : public plugin::PluginSet {
 public:
  explicit Plugins(std::shared_ptr<Client> client) : client_(std::move(client)) {}
  plugin::OpenedStore openStore(const plugin::Call&, std::string_view) override { return {{}, client_}; }

 private:
  const std::shared_ptr<Client> client_;
};

std::shared_ptr<plugin::PluginSet> SimStore::pluginsFor(uint32_t node) {
  return std::make_shared<Plugins>(std::make_shared<Client>(*this, node));
}

bool SimStore::applyDelayed() {
  while (!delayed_.empty() && delayed_.begin()->first <= world_.now()) delayed_.extract(delayed_.begin()).mapped()();
  return !delayed_.empty();
}

bool SimStore::happens(uint64_t oneIn, const char* mark) {
  const bool doesHappen = oneIn > 0 && random_.chance(1, oneIn);
  marks_[mark] += doesHappen;
  return doesHappen;
}

plugin::Outcome SimStore::admit(uint32_t node) {
  applyDelayed();
  if (faults.cutOffNodes.contains(node)) return {plugin::Status::tryAgain, "the store is unreachable"};
  if (happens(faults.failOneIn, "store-slow-down")) return {plugin::Status::tryAgain, "slow down"};
  return {};
}

plugin::Outcome SimStore::change(uint32_t node, Effect effect) {
  if (plugin::Outcome outcome = admit(node); !outcome.ok()) return outcome;
  if (happens(faults.delayEffectOneIn, "store-late-effect")) {
    delayed_.emplace(world_.now() + random_.between(1, 10'000) * 1ms, std::move(effect));
    return {plugin::Status::tryAgain, "timed out, and takes effect later"};
  }
  effect();
  if (happens(faults.loseResponseOneIn, "store-lost-response"))
    return {plugin::Status::tryAgain, "the response is lost"};
  return {};
}

void SimStore::write(const std::string& key, const Buffer& bytes) {
  const uint32_t checksum = crc32c(bytes);
  if (checksums_.try_emplace(key, checksum).first->second != checksum)
    violation = fmt::format("tier-immutable: {} was written with two contents", key);
  objects_.try_emplace(key, Object{bytes, world_.now()});
}

}  // namespace mq::sim
