#include "libcurl.h"

#include <dlfcn.h>

#include "store.h"

namespace mq::stores {
namespace {

[[noreturn]] void failToLoadCurl(const char* reason) {
  fail(MQ_REFUSED, "cannot load libcurl: {}; install libcurl 7.66 or later (Debian: libcurl4)", reason);
}

// The library stays loaded until the process ends.
Libcurl loadCurl() {
  void* library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) failToLoadCurl(::dlerror());
  Libcurl functions{};
#define MQ_CURL_RESOLVE(name)                                                                   \
  functions.name = reinterpret_cast<decltype(functions.name)>(::dlsym(library, "curl_" #name)); \
  if (functions.name == nullptr) failToLoadCurl("it has no curl_" #name);
  MQ_CURL_FUNCTIONS(MQ_CURL_RESOLVE)
#undef MQ_CURL_RESOLVE
  const CURLcode result = functions.global_init(CURL_GLOBAL_DEFAULT);
  if (result != CURLE_OK) failToLoadCurl(functions.easy_strerror(result));
  return functions;
}

}  // namespace

const Libcurl& curl() {
  static const Libcurl functions = loadCurl();
  return functions;
}

}  // namespace mq::stores
