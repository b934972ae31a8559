// Connection: one client, from accept to close.
//
//   receive    socket -> FrameReader -> request, in the order of arrival
//   pending    requests being served or waiting to be sent, oldest first
//   transmit   answers, in the order of the requests: what is ready in one turn goes out in one write
//
// Requests take effect in order, and waits.h says when the next one starts. A request gets its memory when it may
// start, so one that waits for its turn holds none that others need.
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
#include "security/quota/client_quotas.h"

namespace mq::kafka {

class Server;

class Connection {
 public:
  Connection(Server& server, kj::Own<Stream> stream, const ListenerOptions& listener);
  ~Connection() noexcept(false) = default;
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

  // Performs one wait for the request of that permit, and counts its time. The client's deadlines stand still
  // meanwhile.
  Co<void> wait(Wait reason, Permit& permit);

 private:
  struct Pending final : Awaiting<Response> {
    explicit Pending(Request&& r) : request(std::move(r)) {}
    ~Pending() noexcept(false);
    using Awaiting::await;
    void resolved(Response&& answer) override { request.connection.finished(*this, std::move(answer)); }
    void rejected(kj::Exception&& e) override { request.connection.abort_->reject(kj::mv(e)); }
    void count(size_t bytes);  // against the node's budget
    Request request;
    Response response;
    size_t counted = 0;
    bool done = false;
  };

  Co<void> receive();
  kj::Promise<size_t> whenBytesArrive(MutableBytes space);
  ClientState state();
  std::optional<Wait> tryAdmit();  // the next request, which may borrow memory; returns what it must wait for
  kj::Promise<void> whenOver(Wait reason, Permit& permit);
  Co<void> transmit();
  // False: the connection must end at once.
  bool start(Frame frame);
  void startBareLoginStep(Frame frame);
  void serve(Request request, Serve handler);
  void finished(Pending& pending, Response&& response);
  bool followLogin(Instant began);  // false: it has failed
  bool updateQuotas();              // returns whether the client's quotas have changed
  Co<void> whenNoLongerAhead();
  Co<void> whenUnthrottled();
  template <class Work>
  auto chargingTime(Work work);
  void watchPeer();
  void endLongPolls();
  void rejectGarbage();
  void reject(const std::string& mistake, bool isRecorded = false);
  kj::Promise<void> send(std::list<Pending>& answers);
  std::string describePeer() const;

  Server& server_;
  kj::Own<Stream> stream_;
  kj::Own<kj::PromiseFulfiller<void>> leave_;  // before session_, whose promise it makes
  Session session_;
  security::ClientQuotas quotas_;
  Login login_;
  FrameReader reader_;
  const std::shared_ptr<UnwrittenFrames> unwritten_ = std::make_shared<UnwrittenFrames>();
  Permit permit_;                                     // of the frame that is being read
  std::vector<kj::ArrayPtr<const kj::byte>> pieces_;  // of the write that is under way

  kj::Own<kj::PromiseFulfiller<void>> abort_;
  kj::Promise<void> aborted_;
  Signal progress_;  // a request has its response, or responses have been sent
  Signal oldestAnswered_;

  int waits_ = 0;             // calls of wait() that are under way
  bool isAdmitted_ = false;   // the next frame starts as soon as it is whole
  bool isStopping_ = false;   // leave() was called
  bool lacksMemory_ = false;  // the reader has asked for room
  bool isLoggingIn_ = false;  // the login was not open when the last request started, or has been since
  Instant lastActive_;
  std::optional<Instant> throttledUntil_;
  std::optional<Instant> frameSince_;    // half a frame is here, and the peer owes the rest since then
  std::optional<Instant> writingSince_;  // the peer owes us room in its window since then

  std::list<Pending> pending_;                     // in the order of arrival; answers leave at the front
  size_t unanswered_ = 0;                          // of them, without a response yet
  bool isProducing_ = false;                       // the unanswered ones are Produce requests
  size_t unsentBytes_ = 0;                         // encoded, and not yet taken by the socket
  std::optional<kj::Promise<void>> watchingPeer_;  // notices a close while the socket is not read
  std::optional<kj::Promise<void>> loginDeadline_;
  kj::Promise<void> transmitting_ = nullptr;
};

}  // namespace mq::kafka
