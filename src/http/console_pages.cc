#include "http/console_pages.h"

#include <algorithm>

#include "base/check.h"
#include "http/console_files.h"
#include "record/compression.h"

namespace mq::http {
namespace {

constexpr std::string_view kConsolePath = "/console/";
constexpr const char* kConsolePolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

std::string gunzipped(std::string_view gzipped) {
  record::Scratch plain;
  const Result<void> done =
      record::Decompressor().decompress(record::Codec::gzip, asBytes(gzipped), record::kPlainBytesMax, plain);
  MQ_CHECK(done.has_value());  // the build has compressed it
  return std::string(asText(plain.bytes()));
}

Answer filePage(const ConsoleFile& file, const Request& request) {
  const std::string etag = fmt::format("\"{}\"", file.etag);
  Answer page{.type = file.contentType,
              .headers = {{"ETag", "W/" + etag},  // weak, because both encodings have it
                          {"Cache-Control", "no-cache"},
                          {"Vary", "Accept-Encoding"},
                          {"Content-Security-Policy", kConsolePolicy},
                          {"X-Content-Type-Options", "nosniff"},
                          {"Referrer-Policy", "same-origin"}}};
  if (request.header("if-none-match").contains(etag)) {
    page.status = 304;
  } else if (acceptWeight(request.header("accept-encoding"), "gzip") > 0) {
    page.headers.emplace_back("Content-Encoding", "gzip");
    page.body = file.gzipped;
  } else {
    page.body = gunzipped(file.gzipped);
  }
  return page;
}

}  // namespace

std::optional<Answer> consolePage(const Request& request) {
  // The location is relative, so that it also works below a proxy's prefix.
  if (request.path == "/" || request.path == "/console")
    return Answer{302,
                  kPlainType,
                  "The console is at /console/, and /openapi.json describes the API.\n",
                  {{"Location", "console/"}}};
  if (!request.path.starts_with(kConsolePath)) return std::nullopt;
  const std::string_view name = std::string_view(request.path).substr(kConsolePath.size());
  const auto files = consoleFiles();
  if (files.empty())
    return Answer{404, kPlainType, "This executable was built without the console. Build it with -Dconsole=enabled.\n"};
  const auto file = std::ranges::find(files, name.empty() ? "index.html" : name, &ConsoleFile::name);
  if (file == files.end()) return std::nullopt;
  return filePage(*file, request);
}

}  // namespace mq::http
