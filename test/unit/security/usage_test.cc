#include "security/usage.h"

#include <doctest/doctest.h>

#include <map>
#include <vector>

#include "metrics/openmetrics.h"
#include "sim_world.h"

namespace mq::security {
namespace {

constexpr size_t kUsagePairsMax = 20, kUsagePrincipalsMax = 5;

// A table with a small budget, and the lines that it has written.
struct UsageSite {
  UsageSite(Shard& shard, const std::vector<std::string>& lines)
      : shard(shard),
        lines(lines),
        table(shard, registry,
              {.nameOfTopic = [](const TopicId& id) { return fmt::format("t{}", (id.bytes[14] * 256) + id.bytes[15]); },
               .pairsMax = kUsagePairsMax,
               .principalsMax = kUsagePrincipalsMax}) {}

  static Principal user(std::string_view name) { return {.name = fmt::format("User:{}", name), .host = "10.0.0.7"}; }
  static TopicId topic(uint64_t number) { return Uuid::fromHalves(1, number); }

  // The sums of bytes_in, by "principal=P resource=R".
  std::map<std::string, uint64_t> loggedBytesIn() const {
    std::map<std::string, uint64_t> sums;
    for (const std::string& line : lines) {
      const size_t at = line.find(" bytes_in=");
      sums[line.substr(0, at)] += std::stoull(line.substr(line.find('=', at) + 1));
    }
    return sums;
  }
  std::map<std::string, uint64_t> shownBytesIn() const {
    const metrics::Snapshot snapshot = registry.snapshot(metrics::Detail::topic);
    std::map<std::string, uint64_t> sums;
    for (const auto& [labels, set] : std::get<metrics::Values<metrics::PrincipalMetrics>>(snapshot.values))
      sums[labels.value] = set.bytesIn.value;
    return sums;
  }

  Shard& shard;
  const std::vector<std::string>& lines;
  metrics::Registry registry;
  UsageTable table;
};

void withUsage(Co<void> (*body)(UsageSite&)) {
  std::vector<std::string> lines;
  sim::SimWorld world({.seed = 1, .network = {}, .node = {}});
  world.watchLog([&](uint32_t, std::string_view event, std::string_view text) {
    if (event == "audit-usage") lines.emplace_back(text);
  });
  sim::SimNode& node = world.addNode();
  std::unique_ptr<UsageSite> site;
  world.run([&] {
    node.start(1, [&](Shard& shard) -> Co<void> {
      site = std::make_unique<UsageSite>(shard, lines);
      return body(*site).attach(kj::defer([&] { site = nullptr; }));
    });
    return node.ended();
  });
}

uint64_t sumOfUsage(const std::map<std::string, uint64_t>& sums) {
  uint64_t total = 0;
  for (const auto& [name, bytes] : sums) total += bytes;
  return total;
}

TEST_CASE("UsageTable: a pair has a line at its first use, after each hour with traffic, and at a stop") {
  withUsage([](UsageSite& site) -> Co<void> {
    const Principal ann = UsageSite::user("ann");
    site.table.countIn(ann, UsageSite::topic(1), 10);
    co_await site.shard.after(1s);
    CHECK(site.lines == std::vector<std::string>{"principal=User:ann resource=Topic:t1 bytes_in=10 bytes_out=0"});
    site.table.countIn(ann, UsageSite::topic(1), 1);
    site.table.countOut(ann, UsageSite::topic(1), 2);
    co_await site.shard.after(59min);
    CHECK(site.lines.size() == 1);
    co_await site.shard.after(5h);
    CHECK(site.lines.size() == 2);
    CHECK(site.lines.back().ends_with("bytes_in=1 bytes_out=2"));

    site.table.countOut(ann, UsageSite::topic(1), 3);
    co_await site.shard.after(1s);
    CHECK(site.lines.size() == 3);
    site.table.countOut(ann, UsageSite::topic(1), 4);
    co_await site.table.flush();
    CHECK(site.lines.size() == 4);
    CHECK(site.lines.back().ends_with("bytes_in=0 bytes_out=4"));
  });
}

TEST_CASE("UsageTable: the lines of evicted pairs add up to their totals") {
  withUsage([](UsageSite& site) -> Co<void> {
    std::map<std::string, uint64_t> sent;
    for (uint64_t bytes = 1; bytes <= 3000; ++bytes) {
      const uint64_t topic = site.shard.random().below(2 * kUsagePairsMax);
      const Principal user = UsageSite::user(bytes % 2 == 0 ? "ann" : "bob");
      site.table.countIn(user, UsageSite::topic(topic), bytes);
      sent[fmt::format("principal={} resource=Topic:t{}", user.name, topic)] += bytes;
      CHECK(site.table.size() <= kUsagePairsMax);
      co_await site.shard.after(3 * UsageTable::kLineEvery);
    }
    co_await site.table.flush();
    CHECK(site.loggedBytesIn() == sent);
  });
}

TEST_CASE("UsageTable: a flood of topics and principals stays within the budget, and loses no bytes") {
  withUsage([](UsageSite& site) -> Co<void> {
    constexpr uint64_t kRequests = 10'000;
    const Principal ann = UsageSite::user("ann");
    const Instant began = site.shard.now();
    size_t largest = 0;
    for (uint64_t i = 0; i < kRequests; ++i) {
      site.table.countIn(ann, UsageSite::topic(i), 1);
      site.table.countIn(UsageSite::user(std::to_string(i)), UsageSite::topic(1), 1);
      largest = std::max(largest, site.table.size());
      co_await site.shard.after(1ms);
    }
    CHECK(largest <= kUsagePairsMax + kUsagePrincipalsMax + 1);
    CHECK(std::ssize(site.lines) <= UsageTable::kBurstLines + ((site.shard.now() - began) / UsageTable::kLineEvery));

    co_await site.shard.after(2h);  // no stop is needed for the rest
    std::map<std::string, uint64_t> logged = site.loggedBytesIn();
    CHECK(sumOfUsage(logged) == 2 * kRequests);
    CHECK(logged.contains("principal=User:ann resource=Topic:*"));
    CHECK(logged.contains("principal=other resource=Topic:*"));
    std::erase_if(logged, [](const auto& pair) { return !pair.first.starts_with("principal=User:ann "); });
    CHECK(sumOfUsage(logged) == kRequests);

    const std::map<std::string, uint64_t> shown = site.shownBytesIn();
    CHECK(shown.size() == kUsagePrincipalsMax + 1);
    CHECK(shown.at("User:ann") == kRequests);
    CHECK(sumOfUsage(shown) == 2 * kRequests);
  });
}

TEST_CASE("UsageTable: an anonymous client has metrics, but no lines") {
  withUsage([](UsageSite& site) -> Co<void> {
    site.table.countIn({}, UsageSite::topic(1), 10);
    co_await site.table.flush();
    CHECK(site.lines.empty());
    CHECK(site.shownBytesIn().at("User:ANONYMOUS") == 10);
  });
}

TEST_CASE("UsageTable: a name stays text, and a long one is cut") {
  withUsage([](UsageSite& site) -> Co<void> {
    site.table.countIn(UsageSite::user("a\" b\n"), UsageSite::topic(1), 1);
    site.table.countIn(UsageSite::user("\xfe"), UsageSite::topic(1), 2);
    site.table.countIn(UsageSite::user("\xff"), UsageSite::topic(1), 3);
    site.table.countIn(UsageSite::user(std::string(30'000, 'x')), UsageSite::topic(1), 4);
    co_await site.table.flush();
    CHECK(site.lines.size() == 4);
    for (const std::string& line : site.lines) CHECK((line.size() < 600 && !line.contains('\n')));
    const std::string page = metrics::openMetricsText(site.registry.snapshot(metrics::Detail::topic), {}, {});
    CHECK(page.contains(R"({principal="User:a\" b\n"} 1)"));
    CHECK(!page.contains("User:\uFFFD\""));  // the two names that are not UTF-8 stay apart
  });
}

}  // namespace
}  // namespace mq::security
