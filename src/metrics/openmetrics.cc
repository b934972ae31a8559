#include "metrics/openmetrics.h"

#include <iterator>
#include <set>
#include <span>
#include <type_traits>

#include <fmt/format.h>

#include "base/escape.h"

namespace mq::metrics {
namespace {

constexpr size_t kGroupLabelBytesMax = 1024;  // a client chooses the id, and each line of the group repeats it

// Exact: nanoseconds as seconds, without trailing zeros.
std::string seconds(uint64_t nanoseconds) {
  std::string text = fmt::format("{}.{:09}", nanoseconds / 1'000'000'000, nanoseconds % 1'000'000'000);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text += '0';
  return text;
}

std::string labelText(std::string_view name, const Labels& labels) {
  std::string text;
  if (!name.empty()) text = fmt::format("{}=\"{}\"", name, escapeLabel(labels.value));
  if (labels.partition >= 0) fmt::format_to(std::back_inserter(text), ",partition=\"{}\"", labels.partition);
  return text;
}

class Printer {
 public:
  explicit Printer(const TextOptions& options)
      : isOpenMetrics_(options.format == TextFormat::openMetrics), left_(options.seriesMax) {
    if (options.version.empty()) return;
    header({isOpenMetrics_ ? "mq_build" : "mq_build_info", "", "The version of mq."},
           isOpenMetrics_ ? "info" : "gauge");
    fmt::format_to(out(), "mq_build_info{{version=\"{}\"}} 1\n", escapeLabel(options.version));
  }

  template <class Set>
  void print(const Values<Set>& values) {
    const size_t kept = admit(values.size());
    if (kept == 0) return;

    std::vector<std::pair<std::string, const Set*>> shown;
    for (const auto& [labels, set] : values) {
      if (shown.size() == kept) break;
      shown.emplace_back(labelText(Set::kLabel, labels), &set);
    }
    Set::rows([&](const Family& family, auto member) {
      using Kind = std::remove_cvref_t<decltype(std::declval<Set>().*member)>;
      header(family, std::is_same_v<Kind, Counter>    ? "counter"
                     : std::is_base_of_v<Gauge, Kind> ? "gauge"
                                                      : "histogram");
      for (const auto& [labels, set] : shown) sample(family, labels, set->*member);
    });
  }

  void print(const std::vector<GroupSeries>& groups) {
    std::vector<std::string> labels(admit(groups.size()));
    if (labels.empty()) return;
    std::set<std::string_view> seen;
    for (size_t i = 0; i < labels.size(); ++i) {
      if (groups[i].group.size() <= kGroupLabelBytesMax) {
        labels[i] = fmt::format("group=\"{}\",{}", escapeLabel(distinctUtf8(groups[i].group)),
                                labelText("topic", {groups[i].topic, groups[i].partition}));
        if (!seen.insert(labels[i]).second) labels[i].clear();
      }
      if (labels[i].empty()) ++dropped_;
    }
    GroupMetrics::rows([&](const Family& family, auto member) {
      header(family, "gauge");
      for (size_t i = 0; i < labels.size(); ++i) {
        const Gauge& gauge = groups[i].values.*member;
        if (gauge.value >= 0 && !labels[i].empty()) sample(family, labels[i], gauge);
      }
    });
  }

  void print(std::span<const ClientSeries> clients, size_t omitted) {
    constexpr Family kGauges{"mq_client_reported_value", "", "Latest value of a gauge that a client has pushed."};
    constexpr Family kCounters{"mq_client_reported", "", "Total of a counter that a client has pushed."};
    dropped_ += omitted;
    clients = clients.first(admit(clients.size()));
    if (clients.empty()) return;
    for (const bool isCounter : {false, true}) {
      const Family& family = isCounter ? kCounters : kGauges;
      header(family, isCounter ? "counter" : "gauge");
      for (const ClientSeries& series : clients) {
        if (series.isCounter != isCounter) continue;
        const std::string labels = fmt::format(R"(client_id="{}",client_instance_id="{}",metric="{}",attributes="{}")",
                                               escapeLabel(series.clientId), series.instance,
                                               escapeLabel(series.metric), escapeLabel(series.attributes));
        number(family, isCounter ? "_total" : "", labels, fmt::to_string(series.value));
      }
    }
  }

  void print(std::span<const ResourceSeries> resources) {
    const auto gauge = [&](const Family& family, auto valueOf) {
      if (!resources.empty()) header(family, "gauge");
      for (const ResourceSeries& series : resources)
        if (const std::string value = valueOf(series); !value.empty())
          number(family, "", fmt::format("resource=\"{}\"", series.resource), value);
    };
    gauge({"mq_resource_used", "", "Use of a resource of this broker, in bytes or as a count."},
          [](const ResourceSeries& one) { return std::to_string(one.used); });
    gauge({"mq_resource_limit", "", "The limit that applies to a resource, if it has one."},
          [](const ResourceSeries& one) { return one.limit ? std::to_string(*one.limit) : ""; });
    gauge({"mq_resource_left_seconds", "seconds",
           "Time until a resource reaches its limit, if its growth allows a forecast."},
          [](const ResourceSeries& one) { return one.leftMs ? std::to_string(*one.leftMs / 1000) : ""; });
    gauge({"mq_resource_severity", "",
           "The severity of a resource's finding: 0 is no concern, 1 a warning, 2 a problem."},
          [](const ResourceSeries& one) { return std::to_string(one.severity); });
  }

  std::string finish() {
    header({"mq_metrics_dropped_series", "", "Label sets omitted from this page because of metrics.series.max."},
           "gauge");
    fmt::format_to(out(), "mq_metrics_dropped_series {}\n{}", dropped_, isOpenMetrics_ ? "# EOF\n" : "");
    return std::move(text_);
  }

 private:
  std::back_insert_iterator<std::string> out() { return std::back_inserter(text_); }

  // How many of these sets fit. A set is left out whole, so that a series does not come and go by family.
  size_t admit(size_t sets) {
    const size_t kept = std::min(sets, left_);
    left_ -= kept;
    dropped_ += sets - kept;
    return kept;
  }

  void header(const Family& family, std::string_view type) {
    const std::string_view suffix = !isOpenMetrics_ && type == "counter" ? "_total" : "";
    fmt::format_to(out(), "# TYPE {}{} {}\n", family.name, suffix, type);
    if (isOpenMetrics_ && !family.unit.empty()) fmt::format_to(out(), "# UNIT {} {}\n", family.name, family.unit);
    fmt::format_to(out(), "# HELP {}{} {}\n", family.name, suffix, family.help);
  }

  void number(const Family& family, std::string_view suffix, const std::string& labels, std::string_view value) {
    text_ += family.name;
    text_ += suffix;
    if (!labels.empty()) fmt::format_to(out(), "{{{}}}", labels);
    fmt::format_to(out(), " {}\n", value);
  }
  void sample(const Family& family, const std::string& labels, const Counter& counter) {
    bool time = family.unit == "seconds";
    number(family, "_total", labels, time ? seconds(counter.value) : fmt::format_int(counter.value).str());
  }
  void sample(const Family& family, const std::string& labels, const Gauge& gauge) {
    bool time = family.unit == "seconds" && gauge.value >= 0;
    number(family, "", labels, time ? seconds(static_cast<uint64_t>(gauge.value)) : fmt::format_int(gauge.value).str());
  }
  template <class Base>
  void sample(const Family& family, const std::string& labels, const Known<Base>& gauge) {
    if (gauge.value >= 0) sample(family, labels, static_cast<const Gauge&>(gauge));
  }
  void sample(const Family& family, const std::string& labels, const Histogram& histogram) {
    std::string prefix = labels.empty() ? "" : labels + ",";
    uint64_t seen = 0;
    for (size_t bucket = 0; bucket < Histogram::kBuckets; ++bucket) {
      seen += histogram.count(bucket);
      bool last = bucket == Histogram::kBuckets - 1;
      // Bounds are exclusive inside and inclusive in the text; at whole nanoseconds nobody can tell.
      if (!last && bucket % 2 != 0) continue;
      std::string bound = last ? "+Inf" : seconds(Histogram::endOf(bucket));
      fmt::format_to(out(), "{}_bucket{{{}le=\"{}\"}} {}\n", family.name, prefix, bound, seen);
    }
    number(family, "_count", labels, fmt::format_int(seen).str());
    number(family, "_sum", labels, seconds(histogram.sum()));
  }

  bool isOpenMetrics_;
  std::string text_;
  size_t left_;
  size_t dropped_ = 0;
};

}  // namespace

std::string escapeLabel(std::string_view value) {
  std::string text;
  text.reserve(value.size());
  while (!value.empty()) {
    size_t length = utf8CharacterLength(value);
    if (length == 0) {
      text += "\uFFFD";
      value.remove_prefix(1);
      continue;
    }
    std::string_view sequence = value.substr(0, length);
    if (sequence == "\\") {
      text += "\\\\";
    } else if (sequence == "\"") {
      text += "\\\"";
    } else if (sequence == "\n") {
      text += "\\n";
    } else {
      text += sequence;
    }
    value.remove_prefix(length);
  }
  return text;
}

std::string openMetricsText(const Snapshot& snapshot, const TextOptions& options,
                            std::span<const ResourceSeries> resources) {
  Printer printer(options);
  printer.print(std::get<Values<ProcessMetrics>>(snapshot.values));
  printer.print(std::get<Values<ShardMetrics>>(snapshot.values));
  printer.print(std::get<Values<DirectoryMetrics>>(snapshot.values));
  printer.print(std::get<Values<PluginMetrics>>(snapshot.values));
  printer.print(std::get<Values<ListenerMetrics>>(snapshot.values));
  printer.print(std::get<Values<TlsMetrics>>(snapshot.values));
  printer.print(std::get<Values<ApiMetrics>>(snapshot.values));
  printer.print(std::get<Values<PartitionMetrics>>(snapshot.values));
  printer.print(std::get<Values<ShareMetrics>>(snapshot.values));
  printer.print(resources);
  printer.print(std::get<Values<WaitMetrics>>(snapshot.values));
  printer.print(std::get<Values<LinkMetrics>>(snapshot.values));
  printer.print(snapshot.groups);
  printer.print(std::get<Values<PrincipalMetrics>>(snapshot.values));
  printer.print(snapshot.clients, snapshot.omittedClientSeries);
  return printer.finish();
}

}  // namespace mq::metrics
