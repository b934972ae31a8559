// libcurl, loaded when the first S3 store opens. mq loads this plugin at every start, and libcurl brings some thirty
// libraries with it. A broker without S3 should not need them, nor pay for them in memory and start time.
#pragma once
#include <curl/curl.h>

namespace mq::stores {

// clang-format off
#define MQ_CURL_FUNCTIONS(X) \
  X(global_init) X(free) X(slist_append) X(slist_free_all) \
  X(easy_init) X(easy_cleanup) X(easy_reset) X(easy_setopt) X(easy_getinfo) X(easy_strerror) \
  X(multi_init) X(multi_cleanup) X(multi_add_handle) X(multi_remove_handle) X(multi_perform) X(multi_poll) \
  X(multi_info_read) X(multi_strerror) \
  X(url) X(url_cleanup) X(url_set) X(url_get)
// clang-format on

// The functions, without the prefix "curl_".
struct Libcurl {
#define MQ_CURL_DECLARE(name) decltype(&curl_##name) name;  // NOLINT(bugprone-macro-parentheses): it declares a field
  MQ_CURL_FUNCTIONS(MQ_CURL_DECLARE)
#undef MQ_CURL_DECLARE
};

// Throws if the library is not installed.
const Libcurl& curl();

}  // namespace mq::stores
