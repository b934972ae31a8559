#include "tier/store_client.h"

#include <algorithm>

#include <kj/debug.h>

#include "base/wording.h"
#include "tier/keys.h"

namespace mq::tier {
namespace {

constexpr uint64_t kWholeObjectBytesMax = 256_MiB;

struct ObjectListing : plugin::Outcome {
  std::vector<plugin::ObjectInfo> objects;
};

// Marks and the copies of the cluster are few and small, and a restore or another cluster relies on their being
// current. So they wait neither for the threads nor for the rate limits that records use.
bool isUrgent(std::string_view key) {
  const std::optional<ParsedKey> parsed = parseKey(key);
  if (!parsed) return parseMark(key).has_value();
  return parsed->kind == KeyKind::clusterCopy || parsed->kind == KeyKind::offsetsCopy;
}

}  // namespace

Duration Backoff::next(Prng& random) {
  const Duration wait = std::exchange(next_, std::min(next_ * 2, limit_));
  return wait / 2 + Duration(random.below(static_cast<uint64_t>(wait.count()) / 2 + 1));
}

StoreClient::StoreClient(Shard& shard, std::shared_ptr<plugin::SegmentStore> store, StoreRates& rates,
                         metrics::ShardMetrics& metrics, Options options)
    : shard_(shard), store_(std::move(store)), rates_(rates), metrics_(metrics), options_(options) {}

template <class Reply, class Job>
Co<Result<Reply>> StoreClient::perform(Request request, Job job) {
  const bool mayWait = !isUrgent(request.key);
  if (request.rate != nullptr) {
    while (mayWait && request.rate->delay(shard_.now()) > 0s) co_await shard_.after(request.rate->delay(shard_.now()));
    request.rate->spend(request.bytes, shard_.now());
  }
  const plugin::Call call{options_.timeout + std::chrono::seconds(request.bytes / 1_MiB),
                          std::make_shared<std::atomic<bool>>(false)};
  KJ_DEFER(call.cancel->store(true));
  const Instant giveUpAt = shard_.now() + options_.patience;
  Backoff backoff(50ms, 2s);
  for (;;) {
    const Instant began = shard_.now();
    auto attempt = [store = store_, call, key = request.key, job]() -> Reply { return job(*store, call, key); };
    Reply reply = co_await shard_.run(mayWait ? request.pool : Pool::plugin, std::move(attempt));
    metrics_.tierRequests.add();
    metrics_.tierRequestTime.observe(shard_.now() - began);
    if (reply.ok()) {
      problem_.reset();
      co_return reply;
    }
    if (reply.status == plugin::Status::notFound && request.pool == Pool::download) {
      problem_.reset();
      const size_t advice = reply.message.rfind("; ");
      co_return failure(Error::resourceNotFound, "object {} is missing from {}{}, or see mq tier verify", request.key,
                        url(),
                        advice == std::string::npos ? "; put it back from a backup" : reply.message.substr(advice));
    }
    metrics_.tierRequestErrors.add();
    const bool isTemporary = reply.status == plugin::Status::tryAgain;
    const std::string_view advice = reply.message.contains(';') ? ""  // the plugin has given its own
                                    : isTemporary ? "; check that the store is reachable and has room"
                                                  : "; check remote.log.storage.url and the store's credentials";
    problem_ = fmt::format("cannot {} {} in {}: {}{}", request.verb, request.key.empty() ? "the objects" : request.key,
                           url(), reply.message, advice);
    const Duration wait = backoff.next(shard_.random());
    if (!isTemporary || shard_.now() + wait > giveUpAt) co_return Failure(Error::kafkaStorageError, *problem_);
    shard_.log().debug("tier-request-retried", "{}", *problem_);
    co_await shard_.after(wait);
  }
}

Co<Result<void>> StoreClient::awaitPermit(Permit StoreAccess::* permit) {
  for (const Instant limit = shard_.now() + 1min; shard_.now() < limit;) {
    const StoreAccess present = access();
    if (present.*permit == Permit::granted) co_return Result<void>();
    if (present.*permit == Permit::refused) co_return Failure(Error::kafkaStorageError, present.problem);
    co_await shard_.after(20ms);
  }
  co_return failure(Error::kafkaStorageError, "the check of {} has not ended; check that the store is reachable",
                    url());
}

Co<Result<void>> StoreClient::put(std::string key, Buffer bytes) {
  const auto shared = std::make_shared<const Buffer>(std::move(bytes));
  return put(std::move(key), shared->size(), [shared](uint64_t offset, MutableBytes into) {
    std::ranges::copy(Bytes(*shared).subspan(offset, into.size()), into.begin());
  });
}

Co<Result<void>> StoreClient::put(std::string key, FileRef file, uint64_t position, uint64_t size) {
  return put(std::move(key), size, [file = std::move(file), position](uint64_t offset, MutableBytes into) {
    KJ_REQUIRE(file->read(position + offset, into) == into.size(), "the file ends early", file->path().c_str());
  });
}

Co<Result<void>> StoreClient::put(std::string key, uint64_t size, plugin::SegmentStore::Source source) {
  if (Result<void> permitted = co_await awaitPermit(&StoreAccess::write); !permitted) co_return permitted;
  auto job = [size, source = std::move(source)](auto& store, const auto& call, const auto& name) {
    return store.put(call, name, size, source);
  };
  Request request{"write", std::move(key), Pool::upload, &rates_.upload, size};
  const auto reply = co_await perform<plugin::Outcome>(std::move(request), std::move(job));
  if (!reply) co_return reply.failure();
  metrics_.tierUploadedBytes.add(size);
  co_return Result<void>();
}

Co<Result<Buffer>> StoreClient::get(std::string key, uint64_t position, size_t length) {
  auto job = [=](auto& store, const auto& call, const auto& name) { return store.get(call, name, position, length); };
  Request request{"read", key, Pool::download, &rates_.download, length};
  auto reply = co_await perform<plugin::ObjectRange>(std::move(request), job);
  if (!reply) co_return reply.failure();
  metrics_.tierDownloadedBytes.add(reply->bytes.size());
  if (reply->bytes.size() != length) {
    co_return damaged(key,
                      fmt::format("it has {}, not {} or more", counted(reply->objectSize, "byte"), position + length));
  }
  co_return std::move(reply->bytes);
}

Co<Result<Buffer>> StoreClient::getWhole(std::string key) {
  auto job = [](auto& store, const auto& call, const auto& name) {
    return plugin::getWhole(store, call, name, kWholeObjectBytesMax);
  };
  Request request{"read", std::move(key), Pool::download};
  auto reply = co_await perform<plugin::ObjectRange>(std::move(request), job);
  if (!reply) co_return reply.failure();
  metrics_.tierDownloadedBytes.add(reply->bytes.size());
  co_return std::move(reply->bytes);
}

Co<Result<void>> StoreClient::remove(std::string key) {
  if (Result<void> permitted = co_await awaitPermit(&StoreAccess::remove); !permitted) co_return permitted;
  auto job = [](auto& store, const auto& call, const auto& name) { return store.remove(call, name); };
  Request request{"delete", std::move(key)};
  const auto reply = co_await perform<plugin::Outcome>(std::move(request), job);
  if (!reply) co_return reply.failure();
  metrics_.tierDeletedObjects.add();
  co_return Result<void>();
}

Co<Result<std::vector<plugin::ObjectInfo>>> StoreClient::list(std::string prefix) {
  auto job = [](plugin::SegmentStore& store, const plugin::Call& call, const std::string& name) {
    std::vector<plugin::ObjectInfo> objects;
    plugin::Outcome outcome = store.list(call, name, [&](const plugin::ObjectInfo& object) {
      objects.push_back(object);
      return true;
    });
    std::ranges::sort(objects, {}, &plugin::ObjectInfo::key);
    return ObjectListing{std::move(outcome), std::move(objects)};
  };
  // A listing may take minutes, so it gets a thread of its own.
  Request request{.verb = "list", .key = std::move(prefix), .pool = Pool::plugin};
  auto reply = co_await perform<ObjectListing>(std::move(request), job);
  if (!reply) co_return reply.failure();
  co_return std::move(reply->objects);
}

Failure StoreClient::damaged(std::string_view key, std::string_view reason) {
  metrics_.tierDamagedObjects.add();
  return failure(Error::corruptMessage,
                 "object {} in {} is damaged: {}; put it back from a backup, or see mq tier verify", key, url(),
                 reason);
}

}  // namespace mq::tier
