// `mq kcat`: the letters, outputs and exit codes of kcat 1.7.1, for scripts that were written for it. Like kcat it is
// librdkafka with its defaults, and knows neither profiles nor MQ_BROKERS. One function for each mode.
#pragma once
#include "cli/client/kafka_client.h"
#include "cli/client/security.h"

namespace mq::cli {

struct Kcat {
  Arguments arguments;
  std::vector<std::string> words;  // files of -P, topics of -G
  Conf conf;                       // until the mode makes its handle of it
  Security security = {};
  int verbosity = 1;

  // As atoi() reads it, since scripts may count on that.
  int64_t number(std::string_view flag, int64_t otherwise) const;
  int timeoutMs() const;
  std::string topic() const;
  void tell(const std::string& line, int level = 1) const;  // "% line" on stderr
};

using Metadata = std::unique_ptr<const rd_kafka_metadata_t, Destroyer<rd_kafka_metadata_destroy>>;
Metadata kcatMetadata(const Kcat& kcat, rd_kafka_t* handle, rd_kafka_topic_t* topic);      // null topic: of all
void kcatOffsetsAtTimes(const Kcat& kcat, rd_kafka_t* handle, const PartitionList& list);  // in place

// They return the exit code or throw CommandError.
int kcatProduce(Kcat& kcat);
int kcatConsume(Kcat& kcat);  // -C and -G
int kcatList(Kcat& kcat);
int kcatQuery(Kcat& kcat);

}  // namespace mq::cli
