// A broker that acknowledges every batch and keeps nothing. It shows the limit of a producer benchmark.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <mutex>
#include <thread>

#include "measure.h"
#include "modes.h"
#include "syncing_server.h"
#include "wire/api_versions_response.h"
#include "wire/create_topics_request.h"
#include "wire/create_topics_response.h"
#include "wire/delete_topics_request.h"
#include "wire/delete_topics_response.h"
#include "wire/framing.h"
#include "wire/init_producer_id_response.h"
#include "wire/metadata_response.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::loadgen {
namespace {

class DiscardingBroker {
 public:
  explicit DiscardingBroker(int port) : port_(port) {}

  void serve(int fd) {
    Buffer request, response;
    std::map<int32_t, int64_t> batches;  // by partition; a client wants its offsets to grow
    for (uint8_t size[4]; recv(fd, size, sizeof size, MSG_WAITALL) == sizeof size;) {
      const auto bytes = loadBigEndian<uint32_t>(size);
      if (request.size() < bytes) request.resize(bytes);
      if (recv(fd, request.data(), bytes, MSG_WAITALL) != bytes) break;
      response.clear();
      if (!respond(Bytes(request).first(bytes), batches, response)) break;
      if (send(fd, response.data(), response.size(), MSG_NOSIGNAL) != std::ssize(response)) break;
    }
    close(fd);
  }

  bool respond(Bytes request, std::map<int32_t, int64_t>& batches, Buffer& responses) {
    ByteReader reader(request);
    const Result<wire::RequestHeader> header = wire::decodeRequestHeader(reader);
    const size_t start = responses.size();
    responses.resize(start + 8);
    if (!header || !answer(*header, reader, batches, responses)) return false;
    storeBigEndian(responses.data() + start, static_cast<int32_t>(responses.size() - start - 4));
    storeBigEndian(responses.data() + start + 4, header->correlationId);
    return true;
  }

 private:
  // It offers only versions whose response header has no tags.
  Result<void> answer(const wire::RequestHeader& header, ByteReader& body, std::map<int32_t, int64_t>& batches,
                      Buffer& into) {
    const int16_t version = header.requestApiVersion;
    switch (header.requestApiKey) {
      case wire::ProduceResponse::kApiKey: {
        const auto asked = wire::decode<wire::ProduceRequest>(body, version);
        return asked ? wire::encode(acknowledge(*asked, batches), version, into) : asked.failure();
      }
      case wire::ApiVersionsResponse::kApiKey:
        return wire::encode(wire::ApiVersionsResponse{.apiKeys = {{wire::ProduceResponse::kApiKey, 3, 8},
                                                                  {wire::MetadataResponse::kApiKey, 1, 8},
                                                                  {wire::ApiVersionsResponse::kApiKey, 0, 4},
                                                                  {wire::InitProducerIdResponse::kApiKey, 0, 1}}},
                            version, into);
      case wire::MetadataResponse::kApiKey: return wire::encode(metadata(), version, into);
      case wire::InitProducerIdResponse::kApiKey:
        return wire::encode(wire::InitProducerIdResponse{.producerId = 1}, version, into);
      case wire::CreateTopicsResponse::kApiKey: {
        const auto asked = wire::decode<wire::CreateTopicsRequest>(body, version);
        if (!asked) return asked.failure();
        const std::lock_guard lock(mutex_);
        topic_ = asked->topics.at(0).name;
        partitions_ = asked->topics.at(0).numPartitions;
        return wire::encode(wire::CreateTopicsResponse{.topics = {{.name = topic_}}}, version, into);
      }
      case wire::DeleteTopicsResponse::kApiKey: {
        const std::lock_guard lock(mutex_);
        return wire::encode(wire::DeleteTopicsResponse{.responses = {{.name = topic_}}}, version, into);
      }
      default: return Error::unsupportedVersion;
    }
  }

  static wire::ProduceResponse acknowledge(const wire::ProduceRequest& asked, std::map<int32_t, int64_t>& batches) {
    constexpr int64_t kOffsetsPerBatch = 1 << 20;
    wire::ProduceResponse response;
    for (const auto& topic : asked.topicData) {
      response.responses.push_back({.name = topic.name});
      for (const auto& part : topic.partitionData)
        response.responses.back().partitionResponses.push_back(
            {.index = part.index, .baseOffset = batches[part.index]++ * kOffsetsPerBatch});
    }
    return response;
  }

  wire::MetadataResponse metadata() {
    wire::MetadataResponse response{.brokers = {{.nodeId = 1, .host = "127.0.0.1", .port = port_}}};
    const std::lock_guard lock(mutex_);
    if (partitions_ > 0) response.topics.push_back({.name = topic_});
    for (int32_t index = 0; index < partitions_; ++index)
      response.topics.back().partitions.push_back(
          {.partitionIndex = index, .leaderId = 1, .replicaNodes = {1}, .isrNodes = {1}});
    return response;
  }

  const int port_;
  std::mutex mutex_;
  std::string topic_;  // it knows only the newest
  int32_t partitions_ = 0;
};

}  // namespace

Figures discard(const Options& options) {
  const int port = std::stoi(options.brokers.substr(options.brokers.rfind(':') + 1));
  const sockaddr_in address{
      .sin_family = AF_INET, .sin_port = htons(static_cast<uint16_t>(port)), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  const int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  if (listener < 0) fail("cannot open a socket");
  setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);  // connections inherit it
  if (bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      listen(listener, SOMAXCONN) != 0)
    fail("cannot listen on " + options.brokers);
  DiscardingBroker broker(port);
  if (!options.syncFile.empty()) {
    std::map<int32_t, int64_t> batches;
    serveWithSyncs(listener, options.syncFile,
                   [&](Bytes request, Buffer& responses) { return broker.respond(request, batches, responses); });
  }
  for (;;) {
    const int fd = accept(listener, nullptr, nullptr);
    if (fd < 0) fail("cannot accept a connection");
    std::thread([&broker, fd] { broker.serve(fd); }).detach();
  }
}

}  // namespace mq::loadgen
