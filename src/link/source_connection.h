// SourceConnection: one connection to a broker of a link's source, with one request at a time. It fails as Source does,
// and must not be used after a failure or a cancelled call.
#pragma once
#include "link/source.h"
#include "link/source_settings.h"

namespace mq::link {

using ServedVersions = std::map<int16_t, wire::VersionRange>;                                           // by API key
int16_t commonVersion(const ServedVersions& served, const wire::Message& request, int16_t versionMax);  // -1: none

class SourceConnection {
 public:
  SourceConnection(Shard& shard, const SourceSettings& settings, security::KeptToken& token, Address address)
      : shard_(shard), settings_(settings), token_(token), address_(std::move(address)) {}

  // Connects and logs in. The response has the cluster id and the brokers.
  Co<Result<wire::MetadataResponse>> open();
  Co<Result<ResponseFrame>> send(Exchange exchange, CallOptions options);

  const Address& address() const { return address_; }
  const ServedVersions& versions() const { return versions_; }
  // False once the broker has closed it, or its login is about to expire (KIP-368). A new connection logs in again.
  bool isReusable();

 private:
  Co<Result<void>> connect();
  Co<Result<void>> startTls();
  Co<Result<void>> learnVersions();
  Co<Result<void>> logIn();
  Co<Result<ResponseFrame>> transfer(Exchange exchange, int16_t version, size_t responseBytesMax);
  Co<Result<ResponseFrame>> failWhenSilent(Duration limit);
  template <class Request>
  Co<Result<ResponseFrame>> sendSmall(const Request& request, typename Request::Response& response);
  Failure failed(Error error, std::string_view why) const;
  Failure failed(const kj::Exception& exception) const;
  Failure loginFailed(std::string_view why) const;

  Shard& shard_;
  const SourceSettings& settings_;
  security::KeptToken& token_;  // shared by the connections to a source
  const Address address_;
  kj::Own<Stream> stream_;
  ServedVersions versions_;
  int32_t correlation_ = 0;
  Instant lastUsed_;  // a request was begun, or bytes have arrived
  std::optional<Instant> loginEnds_;
};

}  // namespace mq::link
