// Registry: reads schemas and their references through Confluent's REST API. One thread uses it at a time.
#pragma once
#include <set>

#include "bounded_map.h"
#include "http.h"
#include "schema.h"

namespace mq::schemas {

using Clock = std::chrono::steady_clock;

inline constexpr size_t kSchemaBytesMax = 2 << 20;   // of one schema's text with its references
inline constexpr size_t kCachedBytesMax = 16 << 20;  // of the texts in a cache
inline constexpr size_t kBytesPerText = 1024;        // each text counts this much more
// Adds a text to the size of a schema, or fails.
void countSchemaText(size_t& bytes, std::string_view text);

struct Settings {
  std::string url, user, password, caFile, directory;
  std::chrono::milliseconds retry = 10s;
};

struct RememberedFailure {
  Failure failure;
  Clock::time_point until;
};

class Registry {
 public:
  explicit Registry(const Settings& settings);
  SchemaSource fetch(Deadline deadline, int32_t id, size_t& bytes);

 private:
  struct Document {
    std::string type, text;
    std::vector<std::pair<std::string, std::string>> references = {};  // name and path
  };
  struct Fetch {
    Deadline deadline;
    size_t& bytes;
    SchemaSource source;
    std::set<std::string> names = {};
  };

  void addReferences(Fetch& fetch, const Document& document, int depth);
  Document get(Deadline deadline, const std::string& path);
  HttpResponse send(Deadline deadline, const std::string& path);

  std::string url_;
  Headers headers_;
  const std::chrono::milliseconds retry_;
  HttpClient client_;
  BoundedMap<std::string, Document> documents_{kCachedBytesMax};  // by path
  std::optional<RememberedFailure> outage_;
};

}  // namespace mq::schemas
