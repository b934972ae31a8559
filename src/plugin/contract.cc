#include "plugin/contract.h"

#include <algorithm>
#include <future>
#include <map>
#include <stdexcept>

#include "base/wording.h"
#include "plugin/record_decoder.h"

namespace mq::plugin {
namespace {

constexpr int64_t kSampleNowMs = 1'700'000'000'000;
constexpr size_t kLongListingKeys = 1100;  // more than one page of S3

// Each rule returns its problem, or an empty string.
class StoreContract {
 public:
  StoreContract(SegmentStore& store, const std::string& folder, Duration timeout)
      : store_(store), folder_(folder + "/"), call_{timeout}, content_(3_MiB + 17) {
    for (size_t i = 0; i < content_.size(); ++i) content_[i] = static_cast<uint8_t>(i * 2654435761U >> 13);
  }

  std::string missingKey() { return expectMissing("missing"); }

  std::string roundTrip() { return putAndGet("a/1.log", content_); }
  std::string emptyObject() { return putAndGet("a/2.log", {}); }

  std::string ranges() {
    const uint64_t size = content_.size();
    for (uint64_t offset : {uint64_t{1}, 1_MiB, size - 10, size, size + 10})
      if (std::string problem = expectBytes("a/1.log", content_, offset, 1000); !problem.empty()) return problem;
    return "";
  }

  std::string failedPut() {
    const Outcome put = store_.put(call_, folder_ + "failed", content_.size(), [&](uint64_t offset, MutableBytes into) {
      if (offset + into.size() == content_.size())
        throw std::runtime_error("mq plugin check fails this read on purpose");
      std::copy_n(content_.data() + offset, into.size(), into.data());
    });
    return put.ok() ? "the put succeeded without reading the end of the object" : expectMissing("failed");
  }

  std::string listing() {
    if (std::string problem = putAndGet("ab/c/3.log", Bytes(content_).first(3)); !problem.empty()) return problem;
    const Listing all = {{"a/1.log", content_.size()}, {"a/2.log", 0}, {"ab/c/3.log", 3}};
    for (const std::string prefix : {"", "a", "a/", "a/1", "ab/c/3.log", "none/"}) {
      Listing expected = all;
      std::erase_if(expected, [&](const auto& object) { return !object.first.starts_with(prefix); });
      if (std::string problem = expectListing(prefix, expected); !problem.empty()) return problem;
    }
    return "";
  }

  std::string concurrentCalls() {
    return onThreads(kThreads, [this](size_t i) {
      return putAndGet(fmt::format("p/{}", i / 2), Bytes(content_).subspan(i / 2, 256_KiB));  // each key twice
    });
  }

  // The keys are as deep as mq's, and differ only in their last byte.
  std::string longKeys() {
    std::string stem = fmt::format("long/{0:032}/0/data/{0:048}/", 0);
    stem.resize(kKeyBytesMax - folder_.size() - 1, '0');
    return withObjects({stem + "a", stem + "b"}, [&] {
      const std::string problem = expectListing("long/", {{stem + "a", 1}, {stem + "b", 1}});
      return problem.empty() ? expectBytes(stem + "b", Bytes(content_).subspan(1, 1), 0, 1) : problem;
    });
  }

  std::string longListing() {
    std::vector<std::string> keys(kLongListingKeys);
    Listing expected;
    for (size_t i = 0; i < keys.size(); ++i) {
      keys[i] = fmt::format("many/{:04}", i);
      expected.emplace(keys[i], 1);
    }
    return withObjects(keys, [&] { return expectListing("many/", expected); });
  }

  std::string removal() {
    std::vector<std::string> keys = {"a/1.log", "a/2.log", "ab/c/3.log", "failed", "missing"};
    for (size_t i = 0; i < kThreads / 2; ++i) keys.push_back(fmt::format("p/{}", i));
    for (const std::string& key : keys)
      if (const Outcome removed = store_.remove(call_, folder_ + key); !removed.ok())
        return "remove: " + removed.message;
    if (std::string problem = expectMissing("a/1.log"); !problem.empty()) return problem;
    return expectListing("", {});
  }

 private:
  using Listing = std::multimap<std::string, uint64_t>;
  static constexpr size_t kThreads = 8;

  // Calls work(index) for each index below `count`. A thread ends at its first problem.
  static std::string onThreads(size_t count, const std::function<std::string(size_t)>& work) {
    std::vector<std::future<std::string>> threads;
    threads.reserve(kThreads);
    for (size_t first = 0; first < kThreads; ++first) {
      threads.push_back(std::async(std::launch::async, [&, first] {
        std::string problem;
        for (size_t i = first; i < count && problem.empty(); i += kThreads) problem = work(i);
        return problem;
      }));
    }
    for (auto& thread : threads)
      if (std::string problem = thread.get(); !problem.empty()) return problem;
    return "";
  }

  // Puts one byte under each key, tries the rule, and removes the objects.
  std::string withObjects(const std::vector<std::string>& keys, const std::function<std::string()>& rule) {
    std::string problem = onThreads(keys.size(), [&](size_t i) {
      return putBytes(store_, call_, folder_ + keys[i], Bytes(content_).subspan(i, 1)).message;
    });
    problem = problem.empty() ? rule() : "put: " + problem;
    const std::string removal =
        onThreads(keys.size(), [&](size_t i) { return store_.remove(call_, folder_ + keys[i]).message; });
    return problem.empty() && !removal.empty() ? "remove: " + removal : problem;
  }

  std::string putAndGet(const std::string& key, Bytes bytes) {
    if (const Outcome put = putBytes(store_, call_, folder_ + key, bytes); !put.ok()) return "put: " + put.message;
    return expectBytes(key, bytes, 0, bytes.size() + 1);
  }

  std::string expectBytes(const std::string& key, Bytes whole, uint64_t offset, size_t length) {
    const ObjectRange range = store_.get(call_, folder_ + key, offset, length);
    if (!range.ok()) return fmt::format("get at offset {}: {}", offset, range.message);
    if (range.objectSize != whole.size())
      return fmt::format("get reports an object of {} bytes, but {} were put", range.objectSize, whole.size());
    const Bytes expected = whole.subspan(std::min<uint64_t>(offset, whole.size())).first(range.bytes.size());
    return std::ranges::equal(range.bytes, expected) ? "" : fmt::format("get at offset {} returns wrong bytes", offset);
  }

  std::string expectMissing(const std::string& key) {
    const ObjectRange range = store_.get(call_, folder_ + key, 0, 1);
    if (range.status == Status::notFound) return "";
    return range.ok() ? "get finds an object that must not exist"
                      : "get does not return MQ_NOT_FOUND: " + range.message;
  }

  std::string expectListing(const std::string& prefix, const Listing& expected) {
    Listing found;
    const Outcome listed = store_.list(call_, folder_ + prefix, [&](const ObjectInfo& object) {
      found.emplace(object.key.substr(folder_.size()), object.size);
      return found.size() <= expected.size();
    });
    if (!listed.ok()) return "list: " + listed.message;
    if (found == expected) return "";
    return fmt::format("list of '{}{}' reports {}, but must report {}", folder_, prefix, printed(found),
                       printed(expected));
  }

  static std::string printed(const Listing& listing) {
    constexpr size_t kPrintedMax = 10;
    if (listing.size() > kPrintedMax)
      return fmt::format("{} from {} to {}", counted(listing.size(), "key"), listing.begin()->first,
                         listing.rbegin()->first);
    std::string text;
    for (const auto& [key, size] : listing) text += fmt::format("{}{} ({} bytes)", text.empty() ? "" : ", ", key, size);
    return text.empty() ? "nothing" : text;
  }

  SegmentStore& store_;
  const std::string folder_;
  const Call call_;
  Buffer content_;
};

// A partition of `segments` segments with 100 records each, in which all groups have committed `committed`.
PartitionInfo samplePartition(const std::string& argument, const std::vector<std::string>& groups, int64_t segments,
                              Offset committed) {
  constexpr int64_t kHourMs = 3'600'000;
  PartitionInfo partition{{"mq-plugin-check", 0}, argument, WallMs(kSampleNowMs), {Offset(0), Offset(segments * 100)}};
  for (int64_t i = 0; i < segments; ++i)
    partition.segments.push_back(
        {{Offset(i * 100), Offset(i * 100 + 100)}, 1_MiB, WallMs(kSampleNowMs - (segments - i) * kHourMs)});
  for (const std::string& group : groups) partition.groups.push_back({group, committed});
  return partition;
}

}  // namespace

void checkStoreContract(SegmentStore& store, const std::string& folder, const ContractOptions& options) {
  StoreContract contract(store, folder, options.timeout);
  const std::string unreachable = contract.missingKey();
  options.report("store: a missing key is not found", unreachable);
  const std::string unusable = contract.roundTrip();
  options.report("store: get returns what put has stored", unusable);
  if (!unreachable.empty() && !unusable.empty()) return;  // each further rule would wait for the same failure
  options.report("store: a repeated put succeeds", contract.roundTrip());
  options.report("store: get returns any range", contract.ranges());
  options.report("store: an object may be empty", contract.emptyObject());
  options.report("store: a failed put stores nothing", contract.failedPut());
  options.report("store: list reports exactly the keys with a prefix", contract.listing());
  options.report("store: calls may run at the same time", contract.concurrentCalls());
  options.report("store: remove deletes objects and accepts missing keys", contract.removal());
  options.report(fmt::format("store: a key may have {} bytes", kKeyBytesMax), contract.longKeys());
  options.report(fmt::format("store: list reports all of {} keys", kLongListingKeys), contract.longListing());
}

void checkPolicyContract(RetentionPolicy& policy, const std::optional<std::string>& given,
                         const ContractOptions& options) {
  const Call call{options.timeout};
  const bool needsArgument =
      !given && (policy.groups(call, "mq-plugin-check", "").status == Status::refused ||
                 policy.decide(call, samplePartition("", {}, 3, Offset(-1))).status == Status::refused);
  const std::string argument = given.value_or(std::string(needsArgument ? kSampleArgument : ""));
  const GroupNames groups = policy.groups(call, "mq-plugin-check", argument);
  const std::string accepted = needsArgument
                                   ? fmt::format("the sample argument '{}' (choose one with --argument)", argument)
                               : given ? "the argument"
                                       : "an empty argument";
  const Outcome tried = groups.ok() ? policy.tryArgument(call, "mq-plugin-check", argument, WallMs(kSampleNowMs))
                                    : Outcome{groups.status, groups.message};
  options.report(fmt::format("policy: it accepts {} and names its groups", accepted), tried.message);
  if (!tried.ok()) return;
  auto problemWith = [&](int64_t segments, Offset committed) {
    return policy.decide(call, samplePartition(argument, groups.names, segments, committed)).message;
  };
  options.report("policy: it decides for a partition without segments", problemWith(0, Offset(-1)));
  options.report("policy: it decides for groups without offsets", problemWith(3, Offset(-1)));
  options.report("policy: it decides for 10,000 segments", problemWith(10'000, Offset(150)));
}

void checkAuthenticatorContract(Authenticator& authenticator, const std::string& random,
                                const ContractOptions& options) {
  auto problemWith = [&](Credential credential, const std::string& secret) {
    const Identity identity =
        authenticator.check({options.timeout}, {credential, random, secret, "127.0.0.1", "check"});
    return identity.ok() ? "the plugin accepted it" : identity.status == Status::tryAgain ? identity.message : "";
  };
  if (authenticator.checks(Credential::password)) {
    options.report("login: an unknown user is not accepted", problemWith(Credential::password, random + "-password"));
    options.report("login: an empty password is not accepted", problemWith(Credential::password, ""));
  }
  if (authenticator.checks(Credential::token)) {
    options.report("login: an invalid token is not accepted", problemWith(Credential::token, random));
    options.report("login: an empty token is not accepted", problemWith(Credential::token, ""));
  }
}

void checkDecoderContract(RecordDecoder& decoder, const std::vector<std::string>& samples,
                          bool (*isJson)(std::string_view), const ContractOptions& options) {
  constexpr size_t kDamagedBytesMax = 200;
  // Damaged bytes name arbitrary schemas, so they may not wait for a registry.
  const auto problemWith = [&](const std::vector<std::string>& values, bool mustDecode) -> std::string {
    for (const std::string& value : values) {
      const Decoded decoded =
          decoder.decode({options.timeout}, "mq-plugin-check", {{asBytes(value)}}, mustDecode).front();
      if (decoded.ok() && (!isJson(decoded.json) || decoded.json.contains('\n')))
        return "its output is not one line of JSON";
      if (!decoded.ok() && (mustDecode || (decoded.status == Status::tryAgain && !decoded.needsWait)))
        return decoded.message;
    }
    return "";
  };
  if (!samples.empty()) options.report("decoder: the samples decode", problemWith(samples, true));
  std::vector<std::string> damaged;
  for (const size_t length : {0, 1, 4, 5, 100'000})
    for (const char filler : {'\0', '\xff', '['})
      damaged.push_back(std::string(asText(decoder.magic())).append(length, filler));
  for (const std::string& sample : samples) {
    for (size_t at = 0; at < std::min(sample.size(), kDamagedBytesMax); ++at) {
      damaged.push_back(sample.substr(0, at));
      damaged.emplace_back(sample)[at] = '\xff';
    }
  }
  options.report("decoder: damaged bytes give JSON or a refusal", problemWith(damaged, false));
}

}  // namespace mq::plugin
