#include "http.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <array>
#include <exception>

#include "runtime/libcurl.h"

namespace mq::support {
namespace {

const Libcurl& curl() {
  if (!libcurl().isUsable) fail(MQ_REFUSED, "{}", kNoLibcurl);
  return libcurl();
}

constexpr size_t kBodyBytesMax = 8 << 20;  // a page of 1,000 keys of the largest size has about 3 MiB
constexpr size_t kHeadersMax = 200;
constexpr long kSocketBufferBytes = 256 << 10;
constexpr uint64_t kProgressBytes = 16 << 10;  // a transfer that moves less within its time limit has stalled
constexpr std::chrono::milliseconds kConnectTimeout = 10s;
constexpr long kStallSeconds = 30;  // a connection without traffic for this long counts as dead
constexpr long kLocalConnectTimeoutMs = 1000;
constexpr long kLocalTimeoutMs = 5000;

// The state of one request, for libcurl's callbacks. They must not throw, so they keep the exception here.
struct Transfer {
  const HttpRequest& request;
  CURL* easy;
  HttpResponse response;
  uint64_t sent = 0;
  bool isBufferFull = false;
  std::exception_ptr exception;

  size_t guarded(size_t onFailure, auto step) noexcept {
    try {
      return step();
    } catch (...) {
      exception = std::current_exception();
      return onFailure;
    }
  }

  size_t receiveHeader(std::string_view line) {
    if (line.starts_with("HTTP/")) response.headers.clear();  // those of a "100 Continue" or of a proxy
    curl().easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &response.status);
    const size_t colon = line.find(':');
    if (colon != std::string_view::npos && response.headers.size() < kHeadersMax) {
      response.headers[lowerCase(line.substr(0, colon))] = trimmed(line.substr(colon + 1));
    }
    return line.size();
  }

  size_t receiveBody(std::string_view bytes) {
    if (response.isSuccess() && !request.buffer.empty()) {
      const std::span<char> room = request.buffer.subspan(response.buffered);
      const size_t copied = bytes.copy(room.data(), room.size());
      response.buffered += copied;
      isBufferFull = copied < bytes.size();
      return copied;
    }
    if (response.body.size() + bytes.size() > kBodyBytesMax)
      fail(MQ_TRY_AGAIN, "the response is longer than {} bytes; check the endpoint", kBodyBytesMax);
    response.body += bytes;
    return bytes.size();
  }

  size_t sendBody(std::span<char> room) {
    room = room.first(std::min<uint64_t>(room.size(), request.content->size - sent));
    if (!room.empty()) request.content->read(sent, room);
    sent += room.size();
    return room.size();
  }

  static size_t onHeader(char* data, size_t, size_t size, Transfer* self) {
    return self->guarded(0, [&] { return self->receiveHeader({data, size}); });
  }
  static size_t onBody(char* data, size_t, size_t size, Transfer* self) {
    return self->guarded(0, [&] { return self->receiveBody({data, size}); });
  }
  static size_t onRead(char* data, size_t, size_t size, Transfer* self) {
    return self->guarded(CURL_READFUNC_ABORT, [&] { return self->sendBody({data, size}); });
  }
  // libcurl sends the body again if the server has closed a connection that was kept open.
  static int onSeek(Transfer* self, curl_off_t offset, int) {
    self->sent = static_cast<uint64_t>(offset);
    return CURL_SEEKFUNC_OK;
  }
};

// Without this limit the kernel accepts megabytes at once, and a put on a slow line seems stalled while they drain.
int limitUnsentBytes(void*, curl_socket_t socket, curlsocktype) {
  const int bytes = kSocketBufferBytes / 2;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof bytes);  // a put also works without it
  return CURL_SOCKOPT_OK;
}

using HeaderList = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

HeaderList headerListOf(const Headers& headers) {
  HeaderList list(nullptr, curl().slist_free_all);
  for (const auto& [name, value] : headers) {
    if (value.find_first_of("\r\n") != std::string::npos)
      fail(MQ_REFUSED, "the value for the header {} has a line break; check the credentials", name);
    curl_slist* first = curl().slist_append(list.get(), fmt::format("{}: {}", name, value).c_str());
    if (first == nullptr) throw std::bad_alloc();
    if (!list) list.reset(first);
  }
  return list;
}

std::string originOf(const std::string& url) { return url.substr(0, url.find('/', url.find("//") + 2)); }

[[noreturn]] void failTransfer(CURLcode result, const std::string& url, const char* detail, const std::string& plugin) {
  const std::string reason = excerpt(*detail != '\0' ? detail : curl().easy_strerror(result));
  if (result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE)
    fail(MQ_REFUSED, "cannot verify {}: {}; set ca.file in [plugins.{}]", originOf(url), reason, plugin);
  fail(MQ_TRY_AGAIN, "no complete response from {}: {}; check the endpoint and the network", originOf(url), reason);
}

}  // namespace

// The multi interface lets a transfer look at its deadline often. curl_easy_perform() would do so once a second.
class HttpClient::Connection {
 public:
  Connection() : easy_(curl().easy_init(), curl().easy_cleanup), multi_(curl().multi_init(), curl().multi_cleanup) {
    if (!easy_ || !multi_) fail(MQ_TRY_AGAIN, "libcurl has no memory or file descriptors for a connection");
  }
  Connection(const Connection&) = delete;
  ~Connection() { curl().multi_remove_handle(multi_.get(), easy_.get()); }

  // After an exception the connection must be destroyed.
  HttpResponse send(Deadline deadline, const HttpRequest& request, const HttpClient& client) {
    curl().easy_reset(easy_.get());
    error_[0] = '\0';
    headers_ = headerListOf(request.headers);
    transfer_.emplace(Transfer{.request = request, .easy = easy_.get()});
    setTransport(request, client.caFile_);
    setMessage(request, *transfer_);
    const CURLcode result = perform(deadline, request);
    if (transfer_->exception) std::rethrow_exception(transfer_->exception);
    // A server may reject a put and close the connection while the body is still being sent.
    const bool isRejected = result == CURLE_SEND_ERROR && transfer_->response.status >= 300;
    if (result != CURLE_OK && !transfer_->isBufferFull && !isRejected)
      failTransfer(result, request.url, error_.data(), client.plugin_);
    return std::move(transfer_->response);
  }

 private:
  void set(CURLoption option, auto value) {
    const CURLcode result = curl().easy_setopt(easy_.get(), option, value);
    if (result != CURLE_OK)
      fail(MQ_TRY_AGAIN, "libcurl rejects option {}: {}", static_cast<int>(option), curl().easy_strerror(result));
  }

  void setTransport(const HttpRequest& request, const std::string& caFile) {
    set(CURLOPT_ERRORBUFFER, error_.data());
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_TCP_KEEPALIVE, 1L);
    set(CURLOPT_TCP_KEEPIDLE, 120L);
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_BUFFERSIZE, kSocketBufferBytes);
    set(CURLOPT_UPLOAD_BUFFERSIZE, kSocketBufferBytes);
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_LOW_SPEED_TIME, kStallSeconds);
    set(CURLOPT_SOCKOPTFUNCTION, &limitUnsentBytes);
#if CURL_AT_LEAST_VERSION(7, 87, 0)
    // A cancelled transfer does not wait for its name look-up. An older library rejects the option, and waits.
    curl().easy_setopt(easy_.get(), CURLOPT_QUICK_EXIT, 1L);
#endif
    trustSystemCas(easy_.get());
    if (!caFile.empty()) {
      set(CURLOPT_CAINFO, caFile.c_str());
      // The file replaces the system's folder of certificates. A TLS library without such a folder rejects the option.
      curl().easy_setopt(easy_.get(), CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    }
    if (request.isLocal) {
      set(CURLOPT_NOPROXY, "*");
      set(CURLOPT_CONNECTTIMEOUT_MS, kLocalConnectTimeoutMs);
      set(CURLOPT_TIMEOUT_MS, kLocalTimeoutMs);
    }
  }

  // libcurl's limits include the look-up, so they move while it lasts. They cannot be long from the start, because
  // libcurl divides the time for connecting among the host's addresses.
  void setTimeLimits(const HttpRequest& request, std::chrono::steady_clock::duration spent) {
    curl_off_t lookedUpUs = 0, connectedUs = 0;  // 0: not yet
    curl().easy_getinfo(easy_.get(), CURLINFO_NAMELOOKUP_TIME_T, &lookedUpUs);
    curl().easy_getinfo(easy_.get(), CURLINFO_PRETRANSFER_TIME_T, &connectedUs);
    if (request.isLocal || lookedUpUs > 0 || connectedUs > 0) return;
    const auto grace = std::min(std::chrono::floor<std::chrono::milliseconds>(spent), request.lookUpGrace);
    set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>((kConnectTimeout + grace).count()));
    if (request.timeout > 0s) set(CURLOPT_TIMEOUT_MS, static_cast<long>((request.timeout + grace).count()));
  }

  void setMessage(const HttpRequest& request, Transfer& transfer) {
    set(CURLOPT_URL, request.url.c_str());
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_USERAGENT, "mq");
    set(CURLOPT_HTTPHEADER, headers_.get());
    set(CURLOPT_HEADERFUNCTION, &Transfer::onHeader);
    set(CURLOPT_HEADERDATA, &transfer);
    set(CURLOPT_WRITEFUNCTION, &Transfer::onBody);
    set(CURLOPT_WRITEDATA, &transfer);
    if (request.method == "HEAD") set(CURLOPT_NOBODY, 1L);
    if (request.content != nullptr) {
      set(CURLOPT_UPLOAD, 1L);
      set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request.content->size));
      set(CURLOPT_READFUNCTION, &Transfer::onRead);
      set(CURLOPT_READDATA, &transfer);
      set(CURLOPT_SEEKFUNCTION, &Transfer::onSeek);
      set(CURLOPT_SEEKDATA, &transfer);
    }
    set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  }

  uint64_t transferredBytes() const {
    curl_off_t sent = 0, received = 0;
    curl().easy_getinfo(easy_.get(), CURLINFO_SIZE_UPLOAD_T, &sent);
    curl().easy_getinfo(easy_.get(), CURLINFO_SIZE_DOWNLOAD_T, &received);
    return static_cast<uint64_t>(sent + received);
  }

  CURLcode perform(Deadline deadline, const HttpRequest& request) {
    auto require = [](CURLMcode result) {
      if (result != CURLM_OK) fail(MQ_TRY_AGAIN, "libcurl failed: {}", curl().multi_strerror(result));
    };
    require(curl().multi_add_handle(multi_.get(), easy_.get()));
    const auto began = std::chrono::steady_clock::now();
    for (uint64_t reported = 0;;) {
      setTimeLimits(request, std::chrono::steady_clock::now() - began);
      int count = 0;
      require(curl().multi_perform(multi_.get(), &count));
      if (const CURLMsg* done = curl().multi_info_read(multi_.get(), &count)) {
        const CURLcode result = done->data.result;
        require(curl().multi_remove_handle(multi_.get(), easy_.get()));
        return result;
      }
      if (const uint64_t moved = transferredBytes(); moved >= reported + kProgressBytes) {
        reported = moved;
        deadline.noteProgress();
      }
      if (deadline.hasExpired())
        fail(MQ_TRY_AGAIN, "timed out waiting for {}; check its load and the network", originOf(request.url));
      require(curl().multi_poll(multi_.get(), nullptr, 0, Deadline::kPollInterval.count(), nullptr));
    }
  }

  // The handles point to these three, so they are destroyed first.
  std::array<char, CURL_ERROR_SIZE> error_{};
  HeaderList headers_{nullptr, nullptr};
  std::optional<Transfer> transfer_;
  std::unique_ptr<CURL, decltype(Libcurl::easy_cleanup)> easy_;
  std::unique_ptr<CURLM, decltype(Libcurl::multi_cleanup)> multi_;
};

HttpClient::HttpClient(std::string plugin, std::string caFile)
    : plugin_(std::move(plugin)), caFile_(std::move(caFile)) {}
HttpClient::~HttpClient() = default;

HttpResponse HttpClient::send(Deadline deadline, const HttpRequest& request) {
  deadline.check();
  std::unique_ptr<Connection> connection;
  if (const std::lock_guard lock(mutex_); !idle_.empty()) {
    connection = std::move(idle_.back());
    idle_.pop_back();
  }
  if (!connection) connection = std::make_unique<Connection>();
  HttpResponse response = connection->send(deadline, request, *this);
  const std::lock_guard lock(mutex_);
  idle_.push_back(std::move(connection));
  return response;
}

std::optional<Url> Url::parse(const std::string& text) {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> parsed(curl().url(), curl().url_cleanup);
  if (!parsed || curl().url_set(parsed.get(), CURLUPART_URL, text.c_str(), 0) != CURLUE_OK) return std::nullopt;
  auto part = [&](CURLUPart which) {
    char* value = nullptr;
    curl().url_get(parsed.get(), which, &value, CURLU_NO_DEFAULT_PORT);
    const std::unique_ptr<char, void (*)(void*)> owner(value, curl().free);
    return std::string(value == nullptr ? "" : value);
  };
  Url url{part(CURLUPART_SCHEME), part(CURLUPART_HOST), part(CURLUPART_PORT), part(CURLUPART_PATH)};
  while (url.path.ends_with('/')) url.path.pop_back();
  if ((url.scheme != "http" && url.scheme != "https") || !part(CURLUPART_USER).empty()) return std::nullopt;
  return url;
}

}  // namespace mq::support
