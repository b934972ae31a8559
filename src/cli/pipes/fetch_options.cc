#include "cli/pipes/fetch_options.h"

#include <algorithm>

#include "cli/client/kafka_client.h"
#include "cli/flag_values.h"

namespace mq::cli {

FetchOptions fetchOptions(const Arguments& arguments, Read read) {
  FetchOptions options{.client = clientOptions(arguments),
                       .read = read,
                       .withControl = arguments.has("control"),
                       .reset = arguments.has("group") ? OffsetReset::earliest : OffsetReset::error,
                       .rack = arguments.text("rack", "")};
  for (const std::string& given : arguments.all("property")) {
    if (isThinClientProperty(given)) continue;
    auto [key, text] = keyValue(given, "-X");
    const Conf conf(rd_kafka_conf_new());
    setProperty(conf.get(), key, text);
    if (key == "topic.auto.offset.reset") key = "auto.offset.reset";
    const std::string value = propertyOf(conf.get(), key).value_or(text);  // in the library's first spelling
    const auto number = static_cast<int32_t>(integerOf(value).value_or(0));
    if (key == "client.rack") options.rack = value;
    if (key == "check.crcs") options.checksCrcs = value == "true";
    if (key == "isolation.level") options.read = value == "read_committed" ? Read::committed : Read::uncommitted;
    if (key == "fetch.min.bytes") options.bytesMin = number;
    if (key == "fetch.max.bytes") options.bytesMax = std::max(number, 1);
    if (key == "max.partition.fetch.bytes" || key == "fetch.message.max.bytes") options.partitionBytesMax = number;
    if (key == "fetch.wait.max.ms") options.waitMax = std::chrono::milliseconds(number);
    if (key == "socket.timeout.ms") options.client.timeout = std::chrono::milliseconds(number);
    if (key == "auto.offset.reset")
      options.reset = value == "error"     ? OffsetReset::error
                      : value == "largest" ? OffsetReset::latest
                                           : OffsetReset::earliest;
  }
  return options;
}

OffsetReset resetOfNewGroup(Arguments arguments) {
  if (arguments.has("from-beginning")) return OffsetReset::earliest;
  std::vector<std::string> typed = arguments.typed("property");
  std::erase_if(typed, [](const std::string& text) { return !text.contains("auto.offset.reset"); });
  arguments.set("property", std::move(typed));
  return fetchOptions(arguments, Read::committed).reset;
}

}  // namespace mq::cli
