// The files of the web console. The build compresses them and generates the table.
#pragma once
#include <span>
#include <string_view>

namespace mq::http {

struct ConsoleFile {
  std::string_view name;  // below /console/, as in "index.html"
  std::string_view contentType;
  std::string_view etag;  // a hash of the content, without quotes
  std::string_view gzipped;
};

std::span<const ConsoleFile> consoleFiles();

}  // namespace mq::http
