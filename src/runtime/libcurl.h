// libcurl, loaded at its first use, because it brings some thirty libraries that most brokers do not need. This header
// needs no library of mq, so that the shipped plugins can include it.
#pragma once
#include <curl/curl.h>
#include <dlfcn.h>

#include "runtime/system_ca_file.h"

namespace mq {

// clang-format off
#define MQ_CURL_FUNCTIONS(X) \
  X(global_init) X(free) X(slist_append) X(slist_free_all) \
  X(easy_init) X(easy_cleanup) X(easy_reset) X(easy_setopt) X(easy_getinfo) X(easy_strerror) X(easy_perform) \
  X(multi_init) X(multi_cleanup) X(multi_add_handle) X(multi_remove_handle) X(multi_perform) X(multi_poll) \
  X(multi_info_read) X(multi_strerror) \
  X(url) X(url_cleanup) X(url_set) X(url_get)
// clang-format on

// The functions, without the prefix "curl_".
struct Libcurl {
  void* library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  bool isLoaded = library != nullptr;
  void* find(const char* name) {
    void* function = isLoaded ? ::dlsym(library, name) : nullptr;
    isLoaded = function != nullptr;
    return function;
  }
// NOLINTNEXTLINE(bugprone-macro-parentheses): it declares a field
#define MQ_CURL_FIELD(name) decltype(&curl_##name) name = reinterpret_cast<decltype(&curl_##name)>(find("curl_" #name));
  MQ_CURL_FUNCTIONS(MQ_CURL_FIELD)
  bool isUsable = isLoaded && global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
};
inline constexpr const char* kNoLibcurl = "cannot load libcurl.so.4; install libcurl 7.66 or later (Debian: libcurl4)";

// Call its functions only if it is usable.
inline const Libcurl& libcurl() {
  static const Libcurl functions;
  return functions;
}

inline void trustSystemCas(CURL* handle) {
  const char* file = systemCaFile();
  if (file == nullptr) return;
  libcurl().easy_setopt(handle, CURLOPT_CAINFO, file);
  libcurl().easy_setopt(handle, CURLOPT_PROXY_CAINFO, file);
}

}  // namespace mq
