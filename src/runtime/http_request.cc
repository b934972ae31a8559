#include "runtime/http_request.h"

#include <chrono>

#include <kj/common.h>

#include "runtime/libcurl.h"

namespace mq {

namespace {

constexpr Duration kLookUpWithin = 30s;  // the resolver waits 5 s for each dead server, in each search domain

struct Transfer {
  const HttpRequest& request;
  CURL* handle;
  std::string body;
  bool isTooLarge = false, isLate = false;
  std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
};

size_t appendToBody(char* bytes, size_t, size_t count, void* state) {
  auto& transfer = *static_cast<Transfer*>(state);
  transfer.isTooLarge = transfer.body.size() + count > transfer.request.responseBytesMax;
  if (transfer.isTooLarge) return 0;
  transfer.body.append(bytes, count);
  return count;
}

// libcurl calls it at least once a second. Its own time limits include the look-up.
int mustEnd(void* state, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  auto& transfer = *static_cast<Transfer*>(state);
  curl_off_t lookUpUs = 0;  // 0: it has not ended
  libcurl().easy_getinfo(transfer.handle, CURLINFO_NAMELOOKUP_TIME_T, &lookUpUs);
  const Duration spent = std::chrono::steady_clock::now() - transfer.began;
  transfer.isLate = lookUpUs > 0 && spent - std::chrono::microseconds(lookUpUs) > transfer.request.timeout;
  const auto& cancel = transfer.request.cancel;
  return transfer.isLate || (cancel && cancel->load()) ? 1 : 0;
}

}  // namespace

Result<std::string> perform(const HttpRequest& request) {
  const Libcurl& curl = libcurl();
  CURL* handle = curl.isUsable ? curl.easy_init() : nullptr;
  if (handle == nullptr) return Failure(Error::networkException, kNoLibcurl);
  Transfer transfer{request, handle};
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
  const Duration limit = request.isProbe ? request.timeout : request.timeout + kLookUpWithin;
  curl.easy_setopt(handle, CURLOPT_TIMEOUT_MS, static_cast<long>(limit / 1ms));
  curl.easy_setopt(handle, CURLOPT_ERRORBUFFER, reason);
  curl.easy_setopt(handle, CURLOPT_WRITEFUNCTION, appendToBody);
  curl.easy_setopt(handle, CURLOPT_WRITEDATA, &transfer);
  curl.easy_setopt(handle, CURLOPT_XFERINFOFUNCTION, mustEnd);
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
  if (code != CURLE_OK && transfer.isLate)
    return failure(Error::networkException, "the request timed out after {} ms", request.timeout / 1ms);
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
