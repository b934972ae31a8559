#include "http/event_stream.h"

#include "base/escape.h"
#include "http/bodies.h"

namespace mq::http {
namespace {

constexpr Duration kKeepAliveInterval = 15s;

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
  std::string text = co_await printJson(time_, std::move(data));
  const std::string idLine = id.empty() ? "" : fmt::format("id: {}\n", escapeText(id));
  text.insert(0, fmt::format("event: {}\n{}data: ", event, idLine))
      .append("\n\n");  // in place, because it may be large
  co_await enqueue(std::move(text));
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
