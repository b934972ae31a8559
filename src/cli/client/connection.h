// Connection: the thin client's socket to one broker. The timeout counts while no byte moves.
//
// Each failure is a CommandError that names the address. Half an answer may be left then: use it no more.
//
// This is the one place that checks who responds at an address. ApiVersions names the cluster and the node (KIP-1242).
// A broker without that version, or one whose node is not known, has to show the cluster's id in Metadata.
#pragma once
#include <netdb.h>

#include <deque>
#include <future>

#include <kj/io.h>

#include "cli/client/client.h"

namespace mq {
class TlsSession;
}

namespace mq::cli {

struct TlsRefusal : CommandError {
  bool hasSeenCertificate = false;
  bool distrustsServer = false;  // the client has refused the broker's certificate
};

// A broker closes the connection during a login that it cannot check, for example without its identity provider's keys.
struct UncheckedLogin : TransientError {};

bool onlyReads(int16_t apiKey);

class Connection {
 public:
  // Connects, completes the TLS handshake, asks for the versions, checks the broker and logs in. Node -1: any.
  Connection(const std::string& address, const ClientOptions& options, int32_t node = -1)
      : Connection(address, options, node, Purpose::requests) {}
  ~Connection();
  // Only checks the broker at this very address, and logs in only if that needs it. KnownCluster has the result.
  static void check(const std::string& address, const ClientOptions& options, int32_t node);

  const std::string& address() const { return address_; }  // the one that it has connected to
  int32_t node() const { return node_; }
  void expectNode(int32_t node);  // the check travels with the next request, which fails if it is another
  void learnCluster(const wire::MetadataResponse& metadata);  // of a response; throws if it is another cluster
  const std::map<int16_t, wire::VersionRange>& versions() const { return versions_; }  // by API key
  Bytes exchange(int16_t key, int16_t version, Bytes body);  // the answer's body, valid until the next
  // The same in parts. Responses come in the order of their requests. `waitMs`: how long the broker may hold it back.
  void send(int16_t key, int16_t version, Bytes body, int32_t waitMs = 0);
  std::optional<Bytes> receive(bool waits);                     // nullopt: more has to arrive at descriptor()
  Buffer takeResponse() { return std::exchange(answer_, {}); }  // the memory of what receive() has returned
  bool maySend() const;                                         // false: not before a response is read
  bool isReceiving() const { return received_ > 0; }
  int descriptor() const { return socket_; }
  // The broker will not read the next request for so long, which does not count against the timeout (KIP-219).
  void throttled(std::chrono::milliseconds time);
  std::chrono::nanoseconds idleFor() const { return Clock::now() - answeredAt_; }

 private:
  using Clock = std::chrono::steady_clock;
  enum class Purpose : uint8_t { requests, check };
  Connection(const std::string& address, ClientOptions options, int32_t node, Purpose purpose);
  void establish(const std::string& address, Purpose purpose);
  void establishOnce(Purpose purpose);
  void open();
  void notePass(int32_t node) const;
  // Takes the candidate that it connects to out of the list. Returns errno, or 0.
  int connectToAny(std::vector<const addrinfo*>& candidates);
  void shakeHands();
  [[noreturn]] void refusedByTls(std::string_view reason) const;
  void failIfTlsIsWanted() const;
  void learnVersions();
  struct Check {
    int16_t key, version;
    Buffer body;
  };
  Check nodeCheck() const;
  int16_t metadataVersion() const;
  bool checksNodes() const;
  void appendFrame(Buffer& frames, int16_t key, int16_t version, Bytes body, bool isCheck);
  void sendCheck(const Check& check);
  void receiveCheck(Bytes body, int16_t key, int16_t version);
  void awaitChecks();
  std::optional<Bytes> receiveNext(bool waits);
  [[noreturn]] void failAsWrongBroker(std::string_view found) const;
  struct Login;
  std::future<Login> prepareLogin() const;  // waits for the token or ticket; logIn() reports a failure
  void logIn(std::future<Login> prepared);
  void failIfLoginIsWanted() const;
  template <class Request>
  typename Request::Response call(const Request& request, int16_t version);
  void sendAll(Bytes bytes);
  // 0: the broker has closed the connection. nullopt: it would have to wait.
  std::optional<size_t> receiveSome(MutableBytes into, bool waits);
  // On the socket itself, below TLS.
  void sendRaw(Bytes bytes);
  std::optional<size_t> receiveRaw(MutableBytes into, bool waits);
  void wait(short events, std::string_view doing);
  void noteProgress();
  void failIfSilent(std::string_view doing);
  [[noreturn]] void broken(std::string_view doing, std::string_view reason) const;

  std::string address_;
  const ClientOptions options_;
  int32_t node_;
  std::string clusterId_;  // that the broker has yet to prove; empty: nothing is left to check
  bool isNodeCheckDue_ = false, isClusterCheckDue_ = false;  // with the next request
  kj::AutoCloseFd socket_;
  std::unique_ptr<TlsSession> tls_;  // null: plaintext
  int32_t correlation_ = 0;
  Clock::time_point establishedAt_, throttledUntil_, answeredAt_, deadline_;
  int unsentBytes_ = 0;  // in the kernel, at the last look
  struct Sent {
    int16_t key, version;
    int32_t correlation;
    size_t bytes;
    bool isCheck;  // the connection itself reads the response
  };
  std::deque<Sent> sent_;
  uint8_t length_[4] = {};
  size_t received_ = 0;                                        // of the next response, with its length
  Clock::time_point logInAgainAt_ = Clock::time_point::max();  // shortly before the login expires (KIP-368)
  bool mayLackLogin_ = false;                                  // the request under way is the first that would need one
  bool hasAsked_ = false;                                      // for more than versions
  std::map<int16_t, wire::VersionRange> versions_;
  Buffer answer_;
};

}  // namespace mq::cli
