#include "http/event_stream.h"

#include "http/bodies.h"

namespace mq::http {
namespace {

constexpr Duration kKeepAliveInterval = 15s;
constexpr size_t kQueuedBytesMax = 60_KiB;  // with the last event, usually one write of the connection

}  // namespace

EventStream::EventStream(api::RequestTime time, Exchange& exchange, Answer head)
    : time_(time), exchange_(exchange), head_(std::move(head)), written_(kj::Promise<void>(kj::READY_NOW).fork()) {}

// KJ sends the head only with the first bytes of the body.
// NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the analyzer does not follow kj::Own
kj::Promise<void> EventStream::open() { return isOpen() ? written_.addBranch() : enqueue(": open\n\n"); }

kj::Promise<void> EventStream::send(std::string_view event, api::Json data, std::string id) {
  return sendEvent(std::string(event), std::move(data), std::move(id));
}

Co<void> EventStream::sendEvent(std::string event, api::Json data, std::string id) {
  std::string json = co_await printJson(time_, std::move(data));
  append(event, std::move(json), id);
  co_await enqueue(std::exchange(queued_, {}));
}

kj::Promise<void> EventStream::queue(std::string_view event, std::string json, std::string_view id) {
  append(event, std::move(json), id);
  if (queued_.size() < kQueuedBytesMax) return kj::READY_NOW;
  return enqueue(std::exchange(queued_, {}));
}

void EventStream::append(std::string_view event, std::string json, std::string_view id) {
  queued_.append("event: ").append(event);
  if (!id.empty()) queued_.append("\nid: ").append(id);  // a cursor, which has no line break
  queued_ += "\ndata: ";
  if (json.size() < kQueuedBytesMax)
    queued_ += json;
  else
    queued_ = std::move(json.insert(0, queued_));  // in place, because it may be very large
  queued_ += "\n\n";
}

Co<void> EventStream::keepAlive() {
  while (true) {
    co_await time_.shard().after(kKeepAliveInterval);
    co_await enqueue(": keep-alive\n\n");
  }
}

kj::Promise<void> EventStream::enqueue(std::string text) {
  if (!std::exchange(isOpen_, true)) written_ = exchange_.sendHead(head_).fork();
  written_ = writeAfter(written_.addBranch(), std::move(text)).fork();
  return written_.addBranch();
}

Co<void> EventStream::writeAfter(kj::Promise<void> earlier, std::string text) {
  co_await earlier;
  co_await exchange_.write(text);
  exchange_.renewDeadline();  // so the connection ends only when its reader stops reading
}

}  // namespace mq::http
