// What `produce`, `consume` and `bench` share of librdkafka: configuration from flags, errors as exit codes, and
// signals turned into a flag that loops look at.
#pragma once
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <librdkafka/rdkafka.h>

#include "cli/client/client.h"
#include "cli/command.h"
#include "cli/formats/record.h"

namespace mq::cli {

using Properties = std::vector<std::pair<std::string, std::string>>;

// -b and -X; later ones win. An unknown property or a bad value is a usage error in librdkafka's words.
std::vector<Flag> withKafkaFlags(std::vector<Flag> own);
std::string brokerList(const Arguments& arguments);

template <auto destroy>
struct Destroyer {
  void operator()(auto* object) const { destroy(object); }
};
using Conf = std::unique_ptr<rd_kafka_conf_t, Destroyer<rd_kafka_conf_destroy>>;
void destroyHandle(rd_kafka_t* handle);
using Handle = std::unique_ptr<rd_kafka_t, Destroyer<destroyHandle>>;
using TopicHandle = std::unique_ptr<rd_kafka_topic_t, Destroyer<rd_kafka_topic_destroy>>;
using Queue = std::unique_ptr<rd_kafka_queue_t, Destroyer<rd_kafka_queue_destroy>>;
using Message = std::unique_ptr<rd_kafka_message_t, Destroyer<rd_kafka_message_destroy>>;
using PartitionList =
    std::unique_ptr<rd_kafka_topic_partition_list_t, Destroyer<rd_kafka_topic_partition_list_destroy>>;

inline std::span<rd_kafka_topic_partition_t> itemsOf(rd_kafka_topic_partition_list_t* list) {
  return {list->elems, static_cast<size_t>(list->cnt)};
}

// Properties of the command, then those of -X. What librdkafka logs goes to stderr only with -v.
Conf makeConf(const Arguments& arguments, const Properties& own);
void printLibraryLog(const rd_kafka_t*, int level, const char* facility, const char* text);  // for -v
void setProperty(rd_kafka_conf_t* conf, const std::string& key, const std::string& value);
std::optional<std::string> propertyOf(const rd_kafka_conf_t* conf, const std::string& key);
Handle openHandle(rd_kafka_type_t type, Conf conf);
void renewLibraryToken(rd_kafka_t* handle);  // gives it the present token, if mq supplies one
// makeConf() and openHandle(). `opaque` is what callbacks get.
Handle makeHandle(rd_kafka_type_t type, const Arguments& arguments, const Properties& own, void* opaque,
                  void (*setCallbacks)(rd_kafka_conf_t*));
TopicHandle openTopic(rd_kafka_t* handle, const std::string& name);

Record& view(const rd_kafka_message_t& message, Record& into);  // valid as long as the message

int exitCodeOf(rd_kafka_resp_err_t error);
std::string describeError(rd_kafka_resp_err_t error, const char* detail);  // text, name and code in one line

// Counts SIGINT and SIGTERM from construction to destruction. The second one ends the process at once, unless it
// comes within a second of the first and not from the terminal.
class Interrupts {
 public:
  Interrupts();
  ~Interrupts();
  // For a process that is already stopping: because of a signal at that time, or else for another reason.
  static void expectSecond(std::optional<std::chrono::steady_clock::time_point> first);
  static bool any();
  static int signal();    // the first one received; 0: none
  static int exitCode();  // 130 for SIGINT, 143 for SIGTERM
};

}  // namespace mq::cli
