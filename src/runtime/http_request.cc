#include "runtime/http_request.h"

#include <curl/curl.h>
#include <dlfcn.h>

#include <kj/common.h>

namespace mq {

namespace {

struct Curl {
  template <class Function>
  Function* load(const char* name) const {
    return library == nullptr ? nullptr : reinterpret_cast<Function*>(dlsym(library, name));
  }
  void* library = dlopen("libcurl.so.4", RTLD_NOW);
  decltype(curl_easy_init)* init = load<decltype(curl_easy_init)>("curl_easy_init");
  decltype(curl_easy_setopt)* set = load<decltype(curl_easy_setopt)>("curl_easy_setopt");
  decltype(curl_easy_perform)* perform = load<decltype(curl_easy_perform)>("curl_easy_perform");
  decltype(curl_easy_getinfo)* get = load<decltype(curl_easy_getinfo)>("curl_easy_getinfo");
  decltype(curl_easy_cleanup)* cleanup = load<decltype(curl_easy_cleanup)>("curl_easy_cleanup");
};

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
  static const Curl curl;
  CURL* handle = curl.init == nullptr ? nullptr : curl.init();
  if (handle == nullptr) return failure(Error::networkException, "libcurl.so.4 cannot be loaded; install libcurl4");
  Transfer transfer{request};
  char reason[CURL_ERROR_SIZE] = "the request failed";
  KJ_DEFER(curl.cleanup(handle));

  curl.set(handle, CURLOPT_URL, request.url.c_str());
  curl.set(handle, CURLOPT_PROTOCOLS_STR, "http,https");
  curl.set(handle, CURLOPT_USERAGENT, "mq");
  curl.set(handle, CURLOPT_FOLLOWLOCATION, request.form.empty() ? 1L : 0L);
  curl.set(handle, CURLOPT_MAXREDIRS, 5L);
  curl.set(handle, CURLOPT_REDIR_PROTOCOLS_STR, request.url.starts_with("http:") ? "http,https" : "https");
  curl.set(handle, CURLOPT_NOSIGNAL, 1L);
  curl.set(handle, CURLOPT_TIMEOUT_MS, static_cast<long>(request.timeout / 1ms));
  curl.set(handle, CURLOPT_ERRORBUFFER, reason);
  curl.set(handle, CURLOPT_WRITEFUNCTION, appendToBody);
  curl.set(handle, CURLOPT_WRITEDATA, &transfer);
  curl.set(handle, CURLOPT_XFERINFOFUNCTION, isCancelled);
  curl.set(handle, CURLOPT_XFERINFODATA, &transfer);
  curl.set(handle, CURLOPT_NOPROGRESS, 0L);
  if (request.isProbe) curl.set(handle, CURLOPT_PROXY, "");
  if (!request.caFile.empty()) {
    curl.set(handle, CURLOPT_CAINFO, request.caFile.c_str());
    curl.set(handle, CURLOPT_CAPATH, nullptr);
  }
  if (!request.form.empty()) curl.set(handle, CURLOPT_POSTFIELDS, request.form.c_str());
  if (!request.user.empty()) {
    curl.set(handle, CURLOPT_USERNAME, request.user.c_str());
    curl.set(handle, CURLOPT_PASSWORD, request.password.c_str());
  }

  const CURLcode code = curl.perform(handle);
  if (transfer.isTooLarge) {
    return failure(Error::networkException, "the response is larger than {} bytes", request.responseBytesMax);
  }
  if (code != CURLE_OK) return Failure(Error::networkException, reason);
  long status = 0;
  curl.get(handle, CURLINFO_RESPONSE_CODE, &status);
  if (status != 200 && !(request.isProbe && status == 503))
    return failure(Error::networkException, "the server answered with HTTP status {}", status);
  return std::move(transfer.body);
}

}  // namespace mq
