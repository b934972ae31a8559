// Co<T>: what a coroutine returns. It is a kj::Promise<T>. KJ 0.9 has no coroutines. Those of KJ 1 exist only if the
// library was compiled as C++20, and they resume in another order. So mq uses its own with both.
//
//   Co<size_t> copy(Stream& from, Stream& to) {
//     uint8_t block[4096];
//     size_t count = co_await from.tryRead(block, 1, sizeof block);
//     co_await to.write(block, count);
//     co_return count;
//   }
//
// A coroutine runs at once, inside the call, up to its first co_await; from then on each co_await goes through the
// event queue, even when the promise is ready. It can await any kj::Promise; the awaited promise is consumed. An
// exception, its own or an awaited one's, rejects its promise.
//
// Dropping the promise cancels: the frame is destroyed where it waits, innermost first, locals before parameters. So
//   - what must happen all the same belongs into a task of the owner (Tasks, Shard::spawn), not into the caller's
//   frame;
//   - take parameters by value, or by reference to what outlives the promise; a view of a temporary dies with the call;
//   - a lambda that is a coroutine keeps its captures in the lambda: the lambda must outlive its promise;
//   - a coroutine must not drop its own promise, not even through others: KJ ends the process.
//
// This is the only file that uses KJ's private names (kj::_). test/tidy/tidy.py checks that.
#pragma once
#include <kj/async.h>
#include <kj/exception.h>

#include <coroutine>
#include <utility>

namespace mq {

// The exception being handled, as KJ's: a std::exception keeps its what(). Only inside a catch block.
kj::Exception caughtException();

// What a fulfiller of T takes: T itself, or an empty value for void.
template <class T>
using PromisedValue = kj::_::FixVoid<T>;
// T itself, or the result of T if that is a promise.
template <class T>
using ResultOf = kj::_::UnwrapPromise<kj::_::ReducePromises<T> >;

// An event that can be armed again and again without an allocation.
class LoopEvent : public kj::_::Event {
 public:
#if defined(KJ_HAS_COROUTINE)  // KJ 1
  LoopEvent() : Event(kj::SourceLocation()) {}
  explicit LoopEvent(kj::EventLoop& loop) : Event(loop, kj::SourceLocation()) {}
#else
  LoopEvent() = default;
  explicit LoopEvent(kj::EventLoop& loop) : Event(loop) {}
#endif
  void traceEvent(kj::_::TraceBuilder&) override {}

 protected:
  using Fired = kj::Maybe<kj::Own<kj::_::Event> >;  // fire() returns nullptr
};

// A type of its own only for [[nodiscard]]: a promise forgotten is an operation cancelled.
template <class T>
class [[nodiscard]] Co : public kj::Promise<T> {
 public:
  using kj::Promise<T>::Promise;
  Co(kj::Promise<T>&& promise) noexcept : kj::Promise<T>(kj::mv(promise)) {}  // NOLINT: they are one
  // KJ asks for this name where a continuation returns a Co<T>, to flatten a promise of a promise.
  static kj::Promise<T> reducePromise(kj::Promise<Co<T> >&& promise) {
    return promise.then([](Co<T>&& inner) -> kj::Promise<T> { return kj::mv(inner); });
  }
};

namespace coro_detail {

using OwnNode = decltype(kj::_::PromiseNode::from(std::declval<kj::Promise<void> >()));
inline constexpr bool kOwnersNeverThrow = std::is_nothrow_destructible_v<OwnNode>;  // see old_gcc.h

// A promise node that lives inside another object. Dropping its promise calls destroy().
#if defined(KJ_HAS_COROUTINE)  // KJ 1
class EmbeddedNode : public kj::_::PromiseNode {
 protected:
  OwnNode own() { return OwnNode(this); }
};
#else
class EmbeddedNode : public kj::_::PromiseNode, private kj::Disposer {
 protected:
  OwnNode own() { return OwnNode(this, *this); }
  virtual void destroy() = 0;
  void disposeImpl(void*) const final { const_cast<EmbeddedNode*>(this)->destroy(); }
};
#endif

// A promise node that lives in a coroutine's frame. Its owner destroys the whole frame.
class FrameNode : public EmbeddedNode {
 protected:
  void destroy() final { frame_.destroy(); }
  std::coroutine_handle<> frame_;
};

// The state of one coroutine, placed in its frame. It is three things to KJ: the node behind the promise it returned,
// the event that the promise it awaits arms, and the disposer that frees the frame.
class CoroutineBase : public FrameNode, public LoopEvent {
 public:
  CoroutineBase(std::coroutine_handle<> frame, kj::_::ExceptionOrValue& result) : result_(result) { frame_ = frame; }

  std::suspend_never initial_suspend() noexcept { return {}; }
  std::suspend_always final_suspend() noexcept { return {}; }  // the frame holds the result until the consumer took it
  void unhandled_exception() noexcept {
    result_.addException(caughtException());
    finish();
  }

  void onReady(kj::_::Event* event) noexcept override { consumer_.init(event); }
  void tracePromise(kj::_::TraceBuilder& builder, bool stopAtNextEvent) override {
    if (stopAtNextEvent) return;
    if (awaited_ != nullptr) awaited_->tracePromise(builder, false);
    builder.add(resumeAddress());
  }
  void traceEvent(kj::_::TraceBuilder& builder) override {
    if (awaited_ != nullptr) awaited_->tracePromise(builder, true);
    builder.add(resumeAddress());
    consumer_.traceEvent(builder);
  }

 protected:
  ~CoroutineBase() noexcept(false) {}
  bool finished() const { return finished_; }
  // Arms the consumer, once: a local whose destructor throws after co_return comes here a second time.
  void finish() {
    if (finished_) return;
    finished_ = true;
    consumer_.arm();
  }

 private:
  friend class AwaiterBase;
  Fired fire() override {
    awaited_ = nullptr;
    frame_.resume();
    return nullptr;
  }
  // Where the frame continues: the first word of a frame, which addr2line turns into the coroutine's name.
  void* resumeAddress() const { return *static_cast<void**>(frame_.address()); }

  kj::_::ExceptionOrValue& result_;
  OnReadyEvent consumer_;
  kj::_::PromiseNode* awaited_ = nullptr;
  bool finished_ = false;
};

class AwaiterBase {
 public:
  explicit AwaiterBase(OwnNode&& node) : node_(kj::mv(node)) {}
  AwaiterBase(const AwaiterBase&) = delete;
  AwaiterBase& operator=(const AwaiterBase&) = delete;
  ~AwaiterBase() noexcept(kOwnersNeverThrow) {
    forget();
    // A destructor in the awaited chain may throw; it must not while this frame unwinds already.
    unwind_.catchExceptionsIfUnwinding([this] { node_ = nullptr; });
  }
  bool await_ready() const noexcept { return false; }

 protected:
  void waitFor(CoroutineBase& coroutine) {
    coroutine_ = &coroutine;
    node_->setSelfPointer(&node_);
    coroutine.awaited_ = node_.get();
    node_->onReady(&coroutine);
  }
  void take(kj::_::ExceptionOrValue& result) {
    forget();
    node_->get(result);
  }

 private:
  void forget() {
    if (coroutine_ != nullptr) coroutine_->awaited_ = nullptr;
  }
  OwnNode node_;
  CoroutineBase* coroutine_ = nullptr;
  kj::UnwindDetector unwind_;
};

template <class T>
class Awaiter final : public AwaiterBase {
 public:
  explicit Awaiter(kj::Promise<T>&& promise) : AwaiterBase(kj::_::PromiseNode::from(kj::mv(promise))) {}
  template <class P>
  void await_suspend(std::coroutine_handle<P> frame) {
    waitFor(frame.promise());
  }
  T await_resume() {
    kj::_::ExceptionOr<kj::_::FixVoid<T> > result;
    take(result);
    return kj::_::convertToReturn(kj::mv(result));
  }
};

template <class T>
class Coroutine;

template <class T>
struct Returns {
  void return_value(T value) { static_cast<Coroutine<T>*>(this)->fulfill(kj::mv(value)); }
};
template <>
struct Returns<void> {
  inline void return_void();
};

template <class T>
class Coroutine final : public CoroutineBase, public Returns<T> {
 public:
  using Value = kj::_::FixVoid<T>;

  Coroutine() : CoroutineBase(std::coroutine_handle<Coroutine>::from_promise(*this), result_) {}
  ~Coroutine() noexcept(kOwnersNeverThrow) {}

  Co<T> get_return_object() { return Co<T>(kj::_::PromiseNode::to<kj::Promise<T> >(own())); }
  void get(kj::_::ExceptionOrValue& output) noexcept override { output.as<Value>() = kj::mv(result_); }

  template <class U>
  Awaiter<U> await_transform(kj::Promise<U>&& promise) {
    return Awaiter<U>(kj::mv(promise));
  }
  template <class U>
  Awaiter<U> await_transform(kj::Promise<U>& promise) {
    return Awaiter<U>(kj::mv(promise));
  }

  void fulfill(Value&& value) {
    if (finished()) return;
    result_ = kj::_::ExceptionOr<Value>(kj::mv(value));
    finish();
  }

 private:
  kj::_::ExceptionOr<Value> result_;
};

inline void Returns<void>::return_void() { static_cast<Coroutine<void>*>(this)->fulfill(kj::_::Void()); }

}  // namespace coro_detail

// Wakes one waiter, any number of times, without an allocation. It must outlive the promise of next().
class Signal final : private coro_detail::EmbeddedNode {
 public:
  Signal() = default;
  KJ_DISALLOW_COPY(Signal);

  // Resolves at the next notify(). One such promise at a time.
  kj::Promise<void> next();
  void notify() { wake(&kj::_::Event::armDepthFirst); }
  void notifyLast() { wake(&kj::_::Event::armLast); }  // at the end of the turn, as kj::evalLast()

 private:
  void wake(void (kj::_::Event::*arm)()) {
    if (!std::exchange(isNotified_, true) && waiter_ != nullptr) (waiter_->*arm)();
  }
  kj::Promise<void> promise() { return to<kj::Promise<void> >(own()); }
  void onReady(kj::_::Event* event) noexcept override {
    waiter_ = event;
    if (isNotified_ && event != nullptr) event->armBreadthFirst();
  }
  void get(kj::_::ExceptionOrValue& output) noexcept override { output.as<kj::_::Void>() = kj::_::Void(); }
  void tracePromise(kj::_::TraceBuilder&, bool) override {}
  void destroy() override {
    waiter_ = nullptr;
    isAwaited_ = false;
  }

  kj::_::Event* waiter_ = nullptr;
  bool isAwaited_ = false, isNotified_ = false;
};

// The base of an object that awaits a promise itself, in place of then() and eagerlyEvaluate(), which allocate.
template <class T>
class Awaiting : private LoopEvent {
 protected:
  ~Awaiting() noexcept(false) {}

  void await(kj::Promise<T> promise) {  // cancels the previous one
    cancel();
    node_ = kj::_::PromiseNode::from(kj::mv(promise));
    node_->setSelfPointer(&node_);
    node_->onReady(this);
  }
  // The derived destructor calls it if the promise uses its members.
  void cancel() {
    node_ = nullptr;
    disarm();
  }
  // Neither may destroy this object. An exception of resolved() goes to rejected().
  virtual void resolved(PromisedValue<T>&& value) = 0;
  virtual void rejected(kj::Exception&& exception) = 0;

 private:
  Fired fire() final {
    kj::_::ExceptionOr<PromisedValue<T> > result;
    node_->get(result);
    try {
      node_ = nullptr;
      KJ_IF_MAYBE (exception, result.exception) kj::throwFatalException(kj::mv(*exception));
      KJ_IF_MAYBE (value, result.value) resolved(kj::mv(*value));
    } catch (...) {
      rejected(caughtException());
    }
    return nullptr;
  }

  coro_detail::OwnNode node_;
};

}  // namespace mq

template <class T, class... Args>
struct std::coroutine_traits<mq::Co<T>, Args...> {
  using promise_type = mq::coro_detail::Coroutine<T>;
};
