// Connection: one client, from accept to close.
//
//   receive    socket -> FrameReader -> request, in the order of arrival
//   pending    requests being served or waiting to be sent, oldest first
//   transmit   answers, in the order of the requests: what is ready in one turn goes out in one write
//
// Requests take effect in order: a request starts when all earlier ones have their responses. Only a Produce may start
// beside other Produce requests, because appends keep their order anyway. A request gets its memory when it may start,
// so one that waits for its turn holds none that others need. admission.h says when the shard has time for it.
//
// Until the client has logged in (login.h), it is served one small request at a time, within a deadline. A client that
// exceeds a quota gets its response at once, and then its next request waits for the throttle time (KIP-219).
//
// What a client can make us hold is bounded: frames by the BufferPool, requests by kInFlightMax, answers that
// it does not take by 256 KiB or, once the BufferPool is spent, both by one; then the socket is not read. Half a
// frame, a reader that takes nothing and silence all have a deadline (overdue()), checked by the Server's sweep.
//
// Ends: the peer closes (what is pending is still answered, long polls at once), the peer is no Kafka client (one line
// in the log), a deadline, an I/O error, or leave(). An exception from a handler is a broken world: it is logged and
// ends this connection alone.
#pragma once
#include <list>
#include <memory>

#include "kafka/apis.h"
#include "kafka/frame_reader.h"
#include "kafka/login.h"
#include "kafka/session.h"
#include "kafka/unwritten_frames.h"
#include "security/quota/client_quotas.h"

namespace mq::kafka {

class Server;

class Connection {
 public:
  static constexpr size_t kInFlightMax = 1024;  // a slow disk needs several batches of each partition for a sync

  Connection(Server& server, kj::Own<Stream> stream, const ListenerOptions& listener);
  ~Connection() noexcept(false) { quotas_.close(); }
  KJ_DISALLOW_COPY(Connection);

  // Resolves when the connection has ended, whatever the reason. Then destroy it, and the socket closes.
  kj::Promise<void> run();

  // Takes no more requests, lets long polls answer, ends when everything pending has been sent.
  void leave();
  // Ends it now.
  void abort(std::string reason);

  enum class Overdue : uint8_t { no, stalled, notReading, abandoned, idle };
  Overdue overdue(Instant now) const;
  Duration idleFor(Instant now) const;
  const Session& session() const { return session_; }
  void endIdleFetchSession(Instant now);  // each append to its partitions has to tell it

 private:
  struct Pending {
    explicit Pending(Request&& r) : request(std::move(r)) {}
    ~Pending() { count(0); }
    void count(size_t bytes);  // against the node's budget
    bool isProduce() const;
    Request request;
    kj::Promise<void> work = nullptr;
    Response response;
    size_t counted = 0;
    bool done = false;
  };

  Co<void> receive();
  Co<void> transmit();
  // False: the connection must end at once.
  bool start(Frame frame);
  void startBareLoginStep(Frame frame);
  void serve(Request request, Serve handler);
  void finished(Pending& pending, Response&& response);
  bool mayStart(int16_t key) const;
  kj::Promise<void> whenMayStart(int16_t key);
  void wakeReceiveIfDue();
  void followLogin(Instant began);
  bool updateQuotas();  // returns whether the client's quotas have changed
  Co<void> whenBacklogHasRoom();
  Co<void> whenUnthrottled();
  template <class Work>
  auto chargingTime(Work work);
  void watchPeer();
  void endLongPolls();
  void reject(const std::string& mistake, bool isRecorded = false);
  Co<void> send(std::vector<std::unique_ptr<Pending>>& answers);
  Co<void> sendWithSlices(Response& response);
  std::string describePeer() const;

  Server& server_;
  kj::Own<Stream> stream_;
  kj::Own<kj::PromiseFulfiller<void>> leave_;  // before session_, whose promise it makes
  Session session_;
  security::ClientQuotas quotas_;
  Login login_;
  FrameReader reader_;
  kj::Own<UnwrittenFrames> unwritten_;
  Loan backlog_;                                  // for the frame that is being read
  kj::Own<kj::PromiseFulfiller<size_t>> permit_;  // of the next frame, see admission.h

  kj::Own<kj::PromiseFulfiller<void>> abort_;
  kj::Promise<void> aborted_;
  kj::Own<kj::PromiseFulfiller<void>> wakeReceive_;   // waits until a request with waitingKey_ may start
  kj::Own<kj::PromiseFulfiller<void>> wakeTransmit_;  // waits for the oldest answer
  kj::Own<kj::PromiseFulfiller<void>> wakeEmpty_;     // waits for the last answer

  int16_t waitingKey_ = 0;
  bool isStopping_ = false;          // leave() was called
  bool isWaitingForMemory_ = false;  // the client is not idle meanwhile
  bool isLoggingIn_ = false;         // the login was not open when the last request started, or has been since
  Instant lastActive_;
  std::optional<Instant> throttledUntil_;
  Duration inheritedDelay_{0};           // of the next response
  std::optional<Instant> frameSince_;    // half a frame is here, and the peer owes the rest since then
  std::optional<Instant> writingSince_;  // the peer owes us room in its window since then

  std::list<std::unique_ptr<Pending>> pending_;    // in the order of arrival; answers leave at the front
  size_t unanswered_ = 0;                          // of them, without a response yet
  bool isProducing_ = false;                       // the unanswered ones are Produce requests
  size_t unsentBytes_ = 0;                         // encoded, and not yet taken by the socket
  std::optional<kj::Promise<void>> watchingPeer_;  // notices a close while the socket is not read
  std::optional<kj::Promise<void>> loginDeadline_;
  kj::Promise<void> transmitting_ = nullptr;
};

}  // namespace mq::kafka
