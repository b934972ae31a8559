// `mq kcat -P`.
#include "cli/flag_values.h"
#include "cli/formats/input_warnings.h"
#include "cli/kcat/kcat.h"
#include "cli/output.h"
#include "cli/pipes/producer.h"

namespace mq::cli {
namespace {

class KcatProducer {
 public:
  explicit KcatProducer(Kcat& kcat)
      : kcat_(kcat),
        topic_(kcat.topic()),
        bytesMax_(std::stoul(*propertyOf(kcat.conf.get(), "message.max.bytes"))),
        isTransactional_(propertyOf(kcat.conf.get(), "transactional.id")),
        client_{.brokers = splitAt(*propertyOf(kcat.conf.get(), "metadata.broker.list"), ','),
                .security = kcat.security},
        producer_(std::move(kcat.conf), client_, Producer::LibraryLog::asConfigured,
                  [this](const Delivery& delivery) { delivered(delivery); }) {
    record_.topic = topic_;
    record_.partition = static_cast<int32_t>(kcat.number("partition", -1));
    if (kcat.arguments.has("key")) key_ = asBytes(kcat.arguments.all("key").back());
    for (std::string_view text : kcat.arguments.all("header")) {
      size_t equals = text.find('=');
      record_.headers.emplace_back(asBytes(text.substr(0, equals)), std::nullopt);
      if (equals != text.npos) record_.headers.back().second = asBytes(text.substr(equals + 1));
    }
  }

  int run() {
    const bool isSplit = kcat_.words.empty() || kcat_.arguments.has("lines");
    if (isSplit && kcat_.words.size() > 1) fail(exitUsage, "-l takes only one file");
    if (isTransactional_) producer_.initTransactions(std::chrono::milliseconds(kcat_.timeoutMs()));
    Interrupts interrupts;
    KJ_DEFER(producer_.abort());
    isSplit ? sendLines(kcat_.words.empty() ? "-" : kcat_.words[0]) : sendFiles();
    out_.flush();
    producer_.flush([&] { tend(); });
    if (isTransactional_ && !hasFailed_ && !Interrupts::any()) producer_.commit();
    return hasFailed_ ? exitFailed : exitDone;
  }

 private:
  void delivered(const Delivery& delivery) {
    hasFailed_ |= delivery.error != RD_KAFKA_RESP_ERR_NO_ERROR;
    if (delivery.error) {
      kcat_.tell(fmt::format("Delivery failed for message: {}", rd_kafka_err2str(delivery.error)));
    } else if (const auto* message = delivery.message; kcat_.verbosity >= 3) {
      kcat_.tell(fmt::format("Message delivered to partition {} (offset {}) on broker {}", message->partition,
                             message->offset, rd_kafka_message_broker_id(message)));
    }
  }

  bool tend() {
    producer_.poll();
    out_.flush();
    if (producer_.hasLostAllBrokers() && !kcat_.arguments.has("keep-going"))
      fail(exitFailed, "all brokers are down: {}; pass -E to wait for them", producer_.trouble());
    return true;
  }

  void send(std::optional<Bytes> key, std::optional<Bytes> value) {
    record_.key = key ? key : key_;
    record_.value = value;
    producer_.send(record_, 0, [this] { tend(); });
  }

  void sendLines(const std::string& path) {
    const Arguments& arguments = kcat_.arguments;
    InputOptions options{.delimiter = kcatUnescaped(arguments.text("delimiter", "\n")),
                         .recordBytesMax = bytesMax_,
                         .emptyIsNull = arguments.has("null"),
                         .whileIdle = [this] { return tend(); }};
    if (options.delimiter.empty()) fail(exitUsage, "-D cannot be empty");
    if (auto text = arguments.text("key-delimiter", ""); !text.empty()) options.keyDelimiter = kcatUnescaped(text);
    const bool isTee = arguments.has("tee");
    kj::AutoCloseFd descriptor = openInput(path);
    Input input(descriptor, path, options);
    InputWarnings warnings(options);  // the bytes are sent as kcat sends them
    int64_t sent = 0, limit = kcat_.number("count", 0);
    for (InputRecord given; input.next(given);) {
      if (given.oversize > 0) return delivered({0, RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE, nullptr});
      if (auto warning = warnings.check(given)) kcat_.tell(fmt::format("line {}: {}", given.number, *warning));
      std::string_view line = asText(given.raw);
      if (line.ends_with(options.delimiter)) line.remove_suffix(options.delimiter.size());
      if (line.empty()) continue;
      if (options.emptyIsNull && given.key && given.key->empty()) given.key.reset();
      send(given.key, given.value);
      if (isTee) out_.write(line);
      if (++sent == limit) return;
    }
  }

  void sendFiles() {
    size_t unread = 0;
    for (const std::string& path : kcat_.words) {
      kj::AutoCloseFd descriptor;
      try {
        descriptor = openInput(path);
      } catch (const CommandError& error) {
        kcat_.tell(error.message);
        ++unread;
        continue;
      }
      // One byte more than can be sent: a file that is too large is refused, not cut.
      Input input(descriptor, path, {.framing = Framing::chunks, .chunkBytes = bytesMax_ + 1});
      if (InputRecord whole; input.next(whole)) send(std::nullopt, whole.value);
    }
    hasFailed_ |= unread == kcat_.words.size();  // to kcat some are enough
  }

  const Kcat& kcat_;
  const std::string topic_;
  const size_t bytesMax_;
  const bool isTransactional_;
  std::optional<Bytes> key_;
  Record record_;
  Output out_;
  bool hasFailed_ = false;
  const ClientOptions client_;
  Producer producer_;
};

}  // namespace

int kcatProduce(Kcat& kcat) { return KcatProducer(kcat).run(); }

}  // namespace mq::cli
