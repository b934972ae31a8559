// EventStream: a response of server-sent events. The result follows as the event `end`, and a failure as `error`.
#pragma once
#include <string>

#include "api/quota_charge.h"
#include "http/exchange.h"

namespace mq::http {

inline constexpr std::string_view kEventStreamType = "text/event-stream";

class EventStream final : public api::EventSink {
 public:
  // `head` has the status and the headers of the response.
  EventStream(api::RequestTime time, Exchange& exchange, Answer head);
  ~EventStream() noexcept override = default;

  kj::Promise<void> open() override;
  kj::Promise<void> send(std::string_view event, api::Json data, std::string id = {}) override;
  kj::Promise<void> queue(std::string_view event, std::string json, std::string_view id = {}) override;

  bool isOpen() const { return isOpen_; }
  // Sends comments, so that proxies keep a quiet stream open. Never resolves.
  Co<void> keepAlive();

 private:
  Co<void> sendEvent(std::string event, api::Json data, std::string id);
  void append(std::string_view event, std::string json, std::string_view id);
  // Writes stay in order, and a caller that is cancelled leaves no half event.
  kj::Promise<void> enqueue(std::string text);
  Co<void> writeAfter(kj::Promise<void> earlier, std::string text);

  const api::RequestTime time_;
  Exchange& exchange_;
  const Answer head_;
  bool isOpen_ = false;
  std::string queued_;  // whole events
  kj::ForkedPromise<void> written_;
};

}  // namespace mq::http
