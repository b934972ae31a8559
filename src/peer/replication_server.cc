#include "peer/replication_server.h"

#include <kj/debug.h>

#include <cstring>
#include <map>
#include <optional>
#include <utility>

#include "peer/handshake.h"
#include "peer/replication_messages.h"
#include "peer/rpc_stream.h"
#include "peer/silence.h"
#include "runtime/tasks.h"

namespace mq::peer {
namespace {

// One connection's side of replica/, and what it was asked. Whatever waits here ends before the session does.
class Conversation {
 public:
  Conversation(Shard& shard, kj::Own<replica::FollowerSession> session, RpcStream& stream, FileParts& files)
      : shard_(shard), stream_(stream), files_(files), session_(kj::mv(session)), heard_(shard.now()) {}

  // An exception ends the connection.
  void take(capnp::rpc::Message::Reader message) {
    if (message.isFinish() || message.isRelease()) return;
    if (message.isBootstrap()) return answerBootstrap(message.getBootstrap().getQuestionId());
    KJ_REQUIRE(message.isCall(), "the follower sent an unexpected RPC message");
    heard_ = shard_.now();
    const auto call = message.getCall();
    const auto params = call.getParams().getContent();
    const auto is = [&](ReplicationMethod method) {
      return call.getInterfaceId() == capnp::typeId<schema::Replication>() &&
             call.getMethodId() == std::to_underlying(method);
    };
    if (is(ReplicationMethod::follow)) {
      KJ_REQUIRE(!std::exchange(isFollowing_, true), "the follower sent a second fetch before the first was answered");
      auto news = session_->follow(read(params.getAs<schema::Replication::FollowParams>().getRequest()));
      answering_ = answer(kj::mv(news), call.getQuestionId());
    } else if (is(ReplicationMethod::report)) {
      session_->report(read(params.getAs<schema::Replication::ReportParams>().getReports()));
      answerEmpty(call.getQuestionId());
    } else if (is(ReplicationMethod::ping)) {
      answerEmpty(call.getQuestionId());
      stream_.flush();
    } else {
      answerError(call.getQuestionId(), KJ_EXCEPTION(UNIMPLEMENTED, "the leader does not know this method"));
    }
  }

  Instant heard() const { return heard_; }

 private:
  static capnp::rpc::Return::Builder returnTo(uint32_t question, capnp::rpc::Message::Builder message) {
    auto result = message.initReturn();
    result.setAnswerId(question);
    return result;
  }

  // The result is a pointer to the first capability of its table. Every call goes to that one.
  void answerBootstrap(uint32_t question) {
    stream_.queue([&](capnp::rpc::Message::Builder message) {
      auto results = returnTo(question, message).initResults();
      capnp::BuilderCapabilityTable table;
      table.imbue(results.getContent()).setAs<capnp::Capability>(capnp::Capability::Client(capnp::newBrokenCap("")));
      results.initCapTable(1)[0].setSenderHosted(0);
    });
    stream_.flush();
  }

  void answerEmpty(uint32_t question) {
    stream_.queue([&](capnp::rpc::Message::Builder message) { returnTo(question, message).initResults(); });
    if (stream_.queuedMessages() > kHeldResultsMax) stream_.flush();
  }

  void answerError(uint32_t question, const kj::Exception& reason) {
    stream_.queue([&](capnp::rpc::Message::Builder message) {
      auto error = returnTo(question, message).initException();
      error.setReason(reason.getDescription());
      error.setType(static_cast<capnp::rpc::Exception::Type>(reason.getType()));
    });
    stream_.flush();
  }

  Co<void> answer(kj::Promise<replica::FollowResponse> news, uint32_t question) {
    try {
      replica::FollowResponse response = co_await news;
      uint64_t words = 32;
      files_.forget();
      std::vector<std::optional<FileParts::Piece>> standIns;
      for (const replica::Followed& one : response.partitions) {
        standIns.push_back(one.file ? files_.standIn(one.file, one.position, one.length) : std::nullopt);
        words += 16 + (standIns.back() ? 0 : one.length / sizeof(capnp::word));
      }
      auto message = std::make_unique<capnp::MallocMessageBuilder>(static_cast<unsigned>(words));
      auto results = returnTo(question, message->initRoot<capnp::rpc::Message>())
                         .initResults()
                         .getContent()
                         .initAs<schema::Replication::FollowResults>()
                         .initResponse();
      results.setIsRotated(true);
      auto partitions = results.initPartitions(static_cast<unsigned>(response.partitions.size()));
      for (unsigned i = 0; i < partitions.size(); ++i) {
        replica::Followed& one = response.partitions[i];
        if (standIns[i]) {
          partitions[i].adoptBytes(
              capnp::Orphanage::getForMessageContaining(partitions).referenceExternalData(*standIns[i]));
        } else if (one.length > 0 && one.file) {
          if (!fill(initBatches(partitions[i], one.length), one)) {
            partitions[i].disownBytes();
            partitions[i].disownWideBytes();
            one.error = Error::kafkaStorageError;
          }
        }
        write(partitions[i], one);
      }
      isFollowing_ = false;
      heard_ = shard_.now();  // it may have waited for longer than the other side was to stay silent
      stream_.flush(std::move(message));
    } catch (...) {
      isFollowing_ = false;
      answerError(question, caughtException());
    }
  }

  // The session has seen to it that the bytes are in memory.
  bool fill(MutableBytes into, const replica::Followed& slice) {
    try {
      if (slice.file->read(slice.position, into) == into.size()) return true;
      shard_.log().warning("replication-read-failed", "{}: the file ends before the {} bytes at position {}",
                           slice.file->path(), slice.length, slice.position);
    } catch (...) {
      shard_.log().error("replication-read-failed", "{}", describe(caughtException()));
    }
    return false;
  }

  Shard& shard_;
  RpcStream& stream_;
  FileParts& files_;
  kj::Own<replica::FollowerSession> session_;
  bool isFollowing_ = false;
  Instant heard_;
  kj::Promise<void> answering_ = nullptr;  // last: uses what is above
};

}  // namespace

class ReplicationServer::Impl {
 public:
  Impl(Shard& shard, Sessions sessions, ServerOptions options)
      : shard_(shard),
        makeSession_(std::move(sessions)),
        options_(options),
        tasks_(shard.log(), "replication-failed") {}

  size_t connectionCount() const { return connections_; }
  const Figures& figures() const { return figures_; }

  void serve(MovedStream moved, Greeting caller, Identity self) {
    kj::Own<Stream> stream;
    auto gone = kj::runCatchingExceptions([&] { stream = adoptStream(shard_, std::move(moved)); });
    KJ_IF_MAYBE (why, gone) {
      shard_.log().debug("replication-ended", "node {}: {}", caller.identity.node, describe(*why));
      return;
    }
    ++connections_;
    NodeId node = caller.identity.node;
    tasks_.add(serve(kj::mv(stream), std::move(caller), std::move(self))
                   .catch_([this, node](kj::Exception&& reason) {
                     shard_.log().debug("replication-ended", "node {}: {}", node, describe(reason));
                   })
                   .attach(kj::defer([this] { --connections_; })));
  }

 private:
  using Key = std::pair<NodeId, int32_t>;  // and its shard
  // On the frame of its serve().
  struct Session {
    Uuid directory;
    std::string address;
    std::optional<Conversation>* conversation;
    kj::Own<kj::PromiseFulfiller<void>> replaced;
  };
  // Keeps the table right, and ends the conversation before its connection, however a session ends.
  class Entry {
   public:
    Entry(Impl& server, Key key, Session& session) : server_(server), key_(key), session_(session) {
      server_.sessions_[key_] = &session_;
    }
    ~Entry() noexcept(false) {
      ++server_.figures_.ended;
      auto at = server_.sessions_.find(key_);
      if (at != server_.sessions_.end() && at->second == &session_) server_.sessions_.erase(at);
      session_.conversation->reset();
    }
    KJ_DISALLOW_COPY(Entry);

   private:
    Impl& server_;
    Key key_;
    Session& session_;
  };

  Co<void> serve(kj::Own<Stream> stream, Greeting caller, Identity self) {
    std::optional<std::string> refusal;
    if (connections_ > options_.connectionsMax)
      refusal = fmt::format("{} connections for replication are open, which is the limit", connections_ - 1);
    if (!refusal) refusal = collision(caller);
    if (refusal) {
      ++figures_.refused;
      shard_.log().warning("peer-refused", "{}: {}", stream->peer().toString(), *refusal);
      co_return co_await shard_.within(options_.greetingTimeout, refuse(*stream, std::move(*refusal)));
    }
    co_await shard_.within(options_.greetingTimeout, accept(*stream, std::move(self), shard_.count()));
    if (collision(caller)) co_return;  // another one was quicker; the next attempt hears why
    Key key{caller.identity.node, caller.callerShard};
    if (auto before = sessions_.find(key); before != sessions_.end()) {
      before->second->conversation->reset();  // before the new one begins
      before->second->replaced->fulfill();
    }
    auto replaced = kj::newPromiseAndFulfiller<void>();
    const std::string address = stream->peer().toString();
    FileParts files(*stream);
    RpcStream rpc(kj::mv(stream), options_.messageBytesMax, &files);
    std::optional<Conversation> conversation;
    conversation.emplace(shard_, makeSession_({caller.identity.node, caller.identity.incarnation, caller.callerShard}),
                         rpc, files);
    Session session{caller.identity.directory, address, &conversation, kj::mv(replaced.fulfiller)};
    ++figures_.accepted;
    Entry entry(*this, key, session);
    auto receiving = rpc.receive([&](capnp::rpc::Message::Reader message, const auto&) {
      KJ_REQUIRE(rpc.queuedBytes() <= options_.unansweredBytesMax, "the follower does not read its responses");
      if (conversation) conversation->take(message);
    });
    co_await receiving.exclusiveJoin(kj::mv(replaced.promise)).exclusiveJoin(silence(key.first, session));
  }

  Co<void> silence(NodeId node, const Session& session) {
    auto heard = [&] { return session.conversation->has_value() ? (*session.conversation)->heard() : Instant(); };
    const Duration silence = co_await whenSilent(shard_, options_.idleTimeout, heard);
    if (!session.conversation->has_value()) co_return;
    shard_.log().warning("peer-silent", "node {} at {} has sent nothing for {} s", node, session.address, silence / 1s);
  }

  // Somebody with the same node id and other data is connected.
  std::optional<std::string> collision(const Greeting& caller) const {
    auto there = sessions_.find({caller.identity.node, caller.callerShard});
    if (there == sessions_.end() || there->second->directory == caller.identity.directory) return std::nullopt;
    return fmt::format("node id {} is in use by the node at {} (directory {}, the caller's is {})",
                       caller.identity.node, there->second->address, there->second->directory,
                       caller.identity.directory);
  }

  Shard& shard_;
  Sessions makeSession_;
  ServerOptions options_;
  Figures figures_;
  size_t connections_ = 0;
  std::map<Key, Session*> sessions_;
  Tasks tasks_;  // last: uses what is above
};

ReplicationServer::ReplicationServer(Shard& shard, Sessions sessions, ServerOptions options)
    : impl_(std::make_unique<Impl>(shard, std::move(sessions), options)) {}
ReplicationServer::~ReplicationServer() noexcept(false) {}

void ReplicationServer::serve(MovedStream moved, Greeting caller, Identity self) {
  impl_->serve(std::move(moved), std::move(caller), std::move(self));
}
size_t ReplicationServer::connectionCount() const { return impl_->connectionCount(); }
const ReplicationServer::Figures& ReplicationServer::figures() const { return impl_->figures(); }

}  // namespace mq::peer
