// The sets of metrics: plain structs of counters, made from catalog.def. Whoever counts owns a set (or gets a reference
// to its shard's), writes it on its own shard without any lock, and keeps it registered (registry.h) while it lives.
//
//   ShardMetrics       one per shard: Registry::shard
//   ApiMetrics         one per request type and shard; label api
//   WaitMetrics        one per reason why a request waits, and shard; label reason
//   PartitionMetrics   one per replica; label topic, and partition on demand
//   GroupMetrics       one per group and topic, from a sample and not registered; label partition on demand
//   LinkMetrics        one per copied topic and shard, measured at a scrape; label topic, and partition on demand
//   ShareMetrics       one per share group and shard; label group
//   PrincipalMetrics   one per principal and shard; label principal
//   DirectoryMetrics   one per log directory and shard; label directory
//   PluginMetrics      one per loaded plugin; label plugin
//   ListenerMetrics    one per client listener; label listener
//   TlsMetrics         one per port with TLS; label listener
//   ProcessMetrics     one per node
#pragma once
#include <cstdint>
#include <string_view>

#include "metrics/histogram.h"

namespace mq::metrics {

struct Counter {
  uint64_t value = 0;
  void add(uint64_t by = 1) { value += by; }
  Counter& operator+=(const Counter& other) {
    value += other.value;
    return *this;
  }
};

struct Gauge {
  int64_t value = 0;
  void set(int64_t to) { value = to; }
  void add(int64_t by = 1) { value += by; }
  void subtract(int64_t by = 1) { value -= by; }
  Gauge& operator+=(const Gauge& other) {
    value += other.value;
    return *this;
  }
};

// A gauge whose merged value is the largest of its parts.
struct Peak : Gauge {
  Peak& operator+=(const Peak& other) {
    if (other.value > value) value = other.value;
    return *this;
  }
};

// A negative value is unknown. It makes the merged value unknown too, and the page leaves that out.
template <class Base>
struct Known : Base {
  Known& operator+=(const Known& other) {
    if (this->value < 0 || other.value < 0)
      this->value = -1;
    else
      Base::operator+=(other);
    return *this;
  }
};
using KnownSum = Known<Gauge>;
using KnownPeak = Known<Peak>;

// A row of the catalogue.
struct Family {
  std::string_view name;  // without _total
  std::string_view unit;
  std::string_view help;
};

// Every set has rows(fn), which calls fn(Family, pointer to member) in the order of the catalogue.

struct ShardMetrics {
  static constexpr std::string_view kLabel = "";
#define MQ_SHARD_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_SHARD_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &ShardMetrics::field);
#include "metrics/catalog.def"
  }
};

struct ApiMetrics {
  static constexpr std::string_view kLabel = "api";
#define MQ_API_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_API_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &ApiMetrics::field);
#include "metrics/catalog.def"
  }
};

struct WaitMetrics {
  static constexpr std::string_view kLabel = "reason";
#define MQ_WAIT_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_WAIT_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &WaitMetrics::field);
#include "metrics/catalog.def"
  }
};

struct PartitionMetrics {
  static constexpr std::string_view kLabel = "topic";
#define MQ_PARTITION_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_PARTITION_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &PartitionMetrics::field);
#include "metrics/catalog.def"
  }
};

struct GroupMetrics {
#define MQ_GROUP_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_GROUP_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &GroupMetrics::field);
#include "metrics/catalog.def"
  }
};

struct LinkMetrics {
  static constexpr std::string_view kLabel = "topic";
#define MQ_LINK_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_LINK_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &LinkMetrics::field);
#include "metrics/catalog.def"
  }
};

struct ShareMetrics {
  static constexpr std::string_view kLabel = "group";
#define MQ_SHARE_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_SHARE_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &ShareMetrics::field);
#include "metrics/catalog.def"
  }
};

struct PrincipalMetrics {
  static constexpr std::string_view kLabel = "principal";
#define MQ_PRINCIPAL_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_PRINCIPAL_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &PrincipalMetrics::field);
#include "metrics/catalog.def"
  }
};

struct DirectoryMetrics {
  static constexpr std::string_view kLabel = "directory";
#define MQ_DIRECTORY_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_DIRECTORY_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &DirectoryMetrics::field);
#include "metrics/catalog.def"
  }
};

struct PluginMetrics {
  static constexpr std::string_view kLabel = "plugin";
#define MQ_PLUGIN_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_PLUGIN_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &PluginMetrics::field);
#include "metrics/catalog.def"
  }
};

struct ListenerMetrics {
  static constexpr std::string_view kLabel = "listener";
#define MQ_LISTENER_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_LISTENER_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &ListenerMetrics::field);
#include "metrics/catalog.def"
  }
};

struct TlsMetrics {
  static constexpr std::string_view kLabel = "listener";
#define MQ_TLS_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_TLS_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &TlsMetrics::field);
#include "metrics/catalog.def"
  }
};

struct ProcessMetrics {
  static constexpr std::string_view kLabel = "";
#define MQ_PROCESS_METRIC(kind, field, name, unit, help) kind field;
#include "metrics/catalog.def"

  template <class Fn>
  static void rows(Fn&& fn) {
#define MQ_PROCESS_METRIC(kind, field, name, unit, help) fn(Family{name, unit, help}, &ProcessMetrics::field);
#include "metrics/catalog.def"
  }
};

template <class Set>
void merge(Set& into, const Set& from) {
  Set::rows([&](const Family&, auto member) { into.*member += from.*member; });
}

}  // namespace mq::metrics
