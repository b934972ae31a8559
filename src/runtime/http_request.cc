#include "runtime/http_request.h"

#include <kj/common.h>

#include "runtime/libcurl.h"

namespace mq {

namespace {

struct Transfer {
  const HttpRequest& request;
  std::string body;
  bool isTooLarge = false;
};

size_t appendToBody(char* bytes, size_t, size_t count, void* state) {
  auto& transfer = *static_cast<Transfer*>(state);
  transfer.isTooLarge = transfer.body.size() + count > transfer.request.responseBytesMax;
  if (transfer.isTooLarge) return 0;
  transfer.body.append(bytes, count);
  return count;
}

int isCancelled(void* state, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& cancel = static_cast<Transfer*>(state)->request.cancel;
  return cancel && cancel->load() ? 1 : 0;
}

}  // namespace

Result<std::string> perform(const HttpRequest& request) {
  const Libcurl& curl = libcurl();
  CURL* handle = curl.isUsable ? curl.easy_init() : nullptr;
  if (handle == nullptr) return Failure(Error::networkException, kNoLibcurl);
  Transfer transfer{request};
  char reason[CURL_ERROR_SIZE] = "the request failed";
  KJ_DEFER(curl.easy_cleanup(handle));

  curl.easy_setopt(handle, CURLOPT_URL, request.url.c_str());
  curl.easy_setopt(handle, CURLOPT_PROTOCOLS_STR, "http,https");
  curl.easy_setopt(handle, CURLOPT_USERAGENT, "mq");
  curl.easy_setopt(handle, CURLOPT_FOLLOWLOCATION, request.form.empty() ? 1L : 0L);
  curl.easy_setopt(handle, CURLOPT_MAXREDIRS, 5L);
  curl.easy_setopt(handle, CURLOPT_REDIR_PROTOCOLS_STR, request.url.starts_with("http:") ? "http,https" : "https");
  curl.easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
  curl.easy_setopt(handle, CURLOPT_TCP_KEEPALIVE, 1L);
  curl.easy_setopt(handle, CURLOPT_TCP_KEEPIDLE, 120L);
  curl.easy_setopt(handle, CURLOPT_TIMEOUT_MS, static_cast<long>(request.timeout / 1ms));
  curl.easy_setopt(handle, CURLOPT_ERRORBUFFER, reason);
  curl.easy_setopt(handle, CURLOPT_WRITEFUNCTION, appendToBody);
  curl.easy_setopt(handle, CURLOPT_WRITEDATA, &transfer);
  curl.easy_setopt(handle, CURLOPT_XFERINFOFUNCTION, isCancelled);
  curl.easy_setopt(handle, CURLOPT_XFERINFODATA, &transfer);
  curl.easy_setopt(handle, CURLOPT_NOPROGRESS, 0L);
  if (request.isProbe) curl.easy_setopt(handle, CURLOPT_PROXY, "");
  trustSystemCas(handle);
  if (!request.caFile.empty()) {
    curl.easy_setopt(handle, CURLOPT_CAINFO, request.caFile.c_str());
    curl.easy_setopt(handle, CURLOPT_CAPATH, nullptr);
  }
  if (!request.form.empty()) curl.easy_setopt(handle, CURLOPT_POSTFIELDS, request.form.c_str());
  if (!request.user.empty()) {
    curl.easy_setopt(handle, CURLOPT_USERNAME, request.user.c_str());
    curl.easy_setopt(handle, CURLOPT_PASSWORD, request.password.c_str());
  }

  const CURLcode code = curl.easy_perform(handle);
  if (transfer.isTooLarge) {
    return failure(Error::networkException, "the response is larger than {} bytes", request.responseBytesMax);
  }
  if (code != CURLE_OK) return Failure(Error::networkException, reason);
  long status = 0;
  curl.easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
  const bool isRefused = status == 400 || status == 401 || status == 403;
  if (status != 200 && !(request.isProbe && status == 503))
    return failure(isRefused ? Error::saslAuthenticationFailed : Error::networkException,
                   "the server answered with HTTP status {}", status);
  return std::move(transfer.body);
}

}  // namespace mq
