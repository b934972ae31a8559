// Route: one row of the API's table. Call: one request, as its handler sees it.
#pragma once
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/budget.h"
#include "api/schema.h"
#include "runtime/coro.h"
#include "security/principal.h"

namespace mq::admin {
class Context;
}

namespace mq::api {

class Service;
struct Call;

using Reply = Co<Result<Json>>;  // the result is always a JSON object

enum class Method : uint8_t { get, post, put, patch, remove };

// Where the handler runs. The service forwards the call, and tries again while the leader or coordinator changes.
enum class RunsAt : uint8_t {
  here,
  leader,       // of the arguments `topic` and `partition`
  group,        // the coordinator of the argument `group`
  transaction,  // the coordinator of the argument `transaction`
  broker,       // the argument `broker`
};

// What is known of a request before its body is read.
struct RequestHead {
  admin::Context& context;
  const security::Principal& principal;
  const Json& arguments;  // of the path and the query
  bool hasSmallBody;
};

struct Route {
  std::string_view name;  // "topics.create"; the part before the dot is the section of the manual
  Method method = Method::get;
  // "/topics/{topic}". A route without a path is internal, and has no schema (see typed_json.h). Unless isOnKafkaPort
  // is set, only the handlers of this cluster call it. It may then leave the access check to its callers, and says so.
  std::string_view path = {};
  std::string_view summary = {};  // one sentence
  std::string_view needs = {};    // the permissions, for the manual: "Create on the topic or the cluster"
  // Of a route that takes a body: refuses a principal before the body is read (body_access.h). The handler checks too.
  Result<void> (*admit)(const RequestHead&) = nullptr;
  // Changes the parsed body before it is checked against `arguments`. Any thread may call it.
  Result<void> (*rewriteBody)(std::string_view text, Json& body) = nullptr;
  // Those that the path does not name come from the body of a POST, PUT or PATCH, and otherwise from the query.
  std::span<const Field> arguments = {};
  std::span<const Field> result = {};
  unsigned status = 200;  // of a success; a dry run always has 200
  // The server-sent events that the route sends to a client that accepts text/event-stream, by event name. The result
  // follows as the event `end`.
  std::span<const Field> events = {};
  RunsAt place = RunsAt::here;
  // It may wait while records cross a slow line between brokers. So its time limit is long, and the limit of a call to
  // another broker counts only silence.
  bool awaitsTransfers = false;
  // Clients of the Kafka port may call it by name, with the request Explain. Only its handler checks their access.
  bool isOnKafkaPort = false;
  Reply (*handle)(Call&) = nullptr;

  constexpr bool isInternal() const { return path.empty(); }
};

std::span<const Route* const> routes();         // in the order of the manual
const Route* findRoute(std::string_view name);  // null: no such route

// The receiver of a stream. A handler waits for each send, so a slow client slows it down. If the client leaves, the
// handler is cancelled.
class EventSink {
 public:
  virtual ~EventSink() = default;
  // The first call sends the response's head. A failure before it is an ordinary error response.
  virtual kj::Promise<void> open() = 0;
  // `id`, if given, comes back as the argument `cursor` when a browser reconnects.
  virtual kj::Promise<void> send(std::string_view event, Json data, std::string id = {}) = 0;
  // The same for finished JSON text. The event may wait for the next send(), so that many leave in one write.
  virtual kj::Promise<void> queue(std::string_view event, std::string json, std::string_view id = {}) = 0;
};

// Where the result of a read goes. Both outlive the call.
struct Receiver {
  EventSink* events = nullptr;      // null: the client wants one JSON response
  Budget::Share* memory = nullptr;  // of Budgets::responseBytes; null: the memory counts until the handler returns
};

struct BrokerReply {
  NodeId broker;
  Result<Json> result;
};

inline constexpr Duration kCallTimeout = 30s;  // of a call that is no stream
inline constexpr Duration kBrokerTimeout = 2s;

// A handler runs on shard 0. It is cancelled when its client leaves, unless the route changes something.
struct Call {
  Service& service;
  admin::Context& context;
  const security::Principal principal;
  Json arguments;               // checked, with their fallbacks; the handler may move a large one away
  EventSink* events = nullptr;  // null: the client wants one JSON response
  Budget::Share& memory;        // counts the records that are read and not yet sent

  bool has(std::string_view name) const;  // given, and not null
  // These throw if the argument is missing.
  const Json& at(std::string_view name) const;
  const std::string& text(std::string_view name) const;
  int64_t integer(std::string_view name) const;
  int32_t integer32(std::string_view name) const { return static_cast<int32_t>(integer(name)); }

  bool flag(std::string_view name) const;  // false if it is missing
  bool isDryRun() const { return flag("dry_run"); }

  // Each calls another route for the same principal. None is ever rejected.
  Reply ask(std::string_view route, Json routeArguments);  // at the route's place
  Reply askBroker(NodeId broker, std::string_view route, Json routeArguments, Duration limit = kBrokerTimeout);
  // One reply for each registered broker, by id. A fenced or `silent` broker is not asked, and has
  // BROKER_NOT_AVAILABLE.
  Co<std::vector<BrokerReply>> askBrokers(std::string_view route, Json routeArguments, Duration limit = kBrokerTimeout,
                                          std::set<NodeId> silent = {});
};

}  // namespace mq::api
