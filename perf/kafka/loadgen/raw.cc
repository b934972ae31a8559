// Load over plain sockets. The producer sends the same few prepared batches again and again, one partition in each
// request. The consumer reads only batch headers. librdkafka is used only to find leaders and offsets.
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>

#include "client.h"
#include "measure.h"
#include "record/builder.h"
#include "wire/api_versions_request.h"
#include "wire/api_versions_response.h"
#include "wire/fetch_request.h"
#include "wire/fetch_response.h"
#include "wire/framing.h"
#include "wire/produce_request.h"
#include "wire/produce_response.h"

namespace mq::loadgen {
namespace {

constexpr int16_t kProduceVersion = 7;  // its last field is the batch, which is sent from where it is
constexpr int16_t kFetchVersion = 11;
constexpr int kRequestsInFlight = 5;

class Connection {
 public:
  explicit Connection(const std::string& address) {
    const size_t colon = address.rfind(':');
    const addrinfo hints{.ai_socktype = SOCK_STREAM};
    addrinfo* found = nullptr;
    if (getaddrinfo(address.substr(0, colon).c_str(), address.substr(colon + 1).c_str(), &hints, &found) != 0) {
      fail("cannot resolve " + address);
    }
    fd_ = socket(found->ai_family, SOCK_STREAM, 0);
    if (fd_ < 0 || connect(fd_, found->ai_addr, found->ai_addrlen) != 0) fail("cannot connect to " + address);
    freeaddrinfo(found);
    const int on = 1;
    const timeval timeout{.tv_sec = 60};
    setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    for (int option : {SO_RCVTIMEO, SO_SNDTIMEO}) setsockopt(fd_, SOL_SOCKET, option, &timeout, sizeof timeout);
  }
  ~Connection() { close(fd_); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  int inFlight() const { return sent_ - received_; }

  // `tail` holds the bytes of an external Blob at the end of the request.
  template <class Request>
  void send(const Request& request, int16_t version, Bytes tail = {}) {
    Buffer head(sizeof(int32_t));
    wire::Splices splices;
    const wire::RequestHeader header{Request::kApiKey, version, sent_++, "loadgen"};
    if (!wire::encodeRequestHeader(header, head) || !wire::encode(request, version, head, splices)) {
      fail("cannot encode a request");
    }
    storeBigEndian(head.data(), static_cast<int32_t>(head.size() - sizeof(int32_t) + tail.size()));
    std::array<iovec, 2> pieces{{{head.data(), head.size()}, {const_cast<uint8_t*>(tail.data()), tail.size()}}};
    const msghdr message{.msg_iov = pieces.data(), .msg_iovlen = pieces.size()};
    if (sendmsg(fd_, &message, MSG_NOSIGNAL) != static_cast<ssize_t>(head.size() + tail.size())) {
      fail("the broker closed the connection or stopped reading");
    }
  }

  // The response's Blobs are valid until the next call.
  template <class Response>
  Response receive(int16_t version) {
    const auto size = loadBigEndian<uint32_t>(read(sizeof(uint32_t)).data());
    ByteReader reader(read(size));
    const auto id = wire::decodeResponseHeader(Response::kApiKey, version, reader);
    if (!id || *id != received_++) fail("a response has the wrong correlation id");
    auto response = wire::decode<Response>(reader, version);
    if (!response) fail("cannot decode a response: " + response.failure().message);
    return std::move(*response);
  }

 private:
  Bytes read(size_t count) {
    if (buffer_.size() < count) buffer_.resize(count);
    if (recv(fd_, buffer_.data(), count, MSG_WAITALL) != static_cast<ssize_t>(count)) {
      fail("the broker closed the connection or stopped responding");
    }
    return {buffer_.data(), count};
  }

  int fd_ = -1;
  int32_t sent_ = 0;
  int32_t received_ = 0;
  Buffer buffer_;
};

struct Leader {
  std::string address;
  std::vector<int> partitions;
};

std::vector<Leader> leadersOf(const TopicLayout& layout) {
  std::vector<Leader> leaders;
  for (const auto& [id, address] : layout.addresses) {
    Leader leader{address, {}};
    for (int partition = 0; partition < std::ssize(layout.leaders); partition++) {
      if (layout.leaders[partition] == id) leader.partitions.push_back(partition);
    }
    if (!leader.partitions.empty()) leaders.push_back(std::move(leader));
  }
  return leaders;
}

std::vector<Buffer> prepareBatches(const Options& options, int64_t recordsEach) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const WallMs timestamp(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
  Payload payload(options);
  record::Workspace workspace;
  std::vector<Buffer> batches(4);
  for (Buffer& batch : batches) {
    record::BatchBuilder builder({.codec = record::codecNamed(options.compression).value()});
    for (int64_t i = 0; i < recordsEach; i++) builder.add({.timestamp = timestamp, .value = Bytes(payload.next())});
    batch = builder.build(workspace);
  }
  return batches;
}

// Advances `range.start` past the whole batches in `data`.
void skipBatches(Bytes data, PartitionOffsets& range) {
  while (data.size() >= record::Layout::kHeaderBytes) {
    const record::BatchView batch(data);
    if (!batch.isWhole()) break;
    range.start = batch.nextOffset().value();
    data = data.subspan(batch.sizeBytes());
  }
}

}  // namespace

Figures rawProduce(const Options& options) {
  const auto leaders = leadersOf(Client(RD_KAFKA_PRODUCER, options, {}).layout());
  const auto recordsEach = static_cast<int64_t>(std::max<size_t>(1, options.batchBytes / options.recordBytes));
  const std::vector<Buffer> batches = prepareBatches(options, recordsEach);
  std::atomic<int64_t> started = 0;
  std::atomic<int64_t> accepted = 0;
  std::atomic<int64_t> refused = 0;
  const Stopwatch watch;
  const auto deadline = after(watch.start(), options.seconds);
  inParallel(leaders.size() * options.connections, [&](size_t index) {
    const Leader& leader = leaders[index % leaders.size()];
    Connection connection(leader.address);
    auto receive = [&] {
      const auto response = connection.receive<wire::ProduceResponse>(kProduceVersion);
      (response.responses.at(0).partitionResponses.at(0).errorCode == Error::none ? accepted : refused)++;
    };
    wire::ProduceRequest request{.acks = static_cast<int16_t>(options.acks == "all" ? -1 : 1), .timeoutMs = 30'000};
    request.topicData.push_back({.name = options.topic});
    auto& target = request.topicData[0].partitionData.emplace_back();
    for (size_t turn = index / leaders.size(); Clock::now() < deadline; turn++) {
      if (started++ >= options.recordsMax() / recordsEach) break;
      const Buffer& batch = batches[turn % batches.size()];
      target.index = leader.partitions[turn % leader.partitions.size()];
      target.records = wire::Blob::external(batch.size());
      connection.send(request, kProduceVersion, batch);
      if (connection.inFlight() == kRequestsInFlight) receive();
    }
    while (connection.inFlight() > 0) receive();
  });
  // The leader of a new topic may refuse its first requests, which this mode does not retry.
  constexpr int64_t kRefusalsTolerated = 12;
  const int64_t records = accepted * recordsEach;
  return watch.throughput(records, records * static_cast<int64_t>(options.recordBytes),
                          refused > kRefusalsTolerated ? refused.load() : 0);
}

Figures rawConsume(const Options& options) {
  const Client client(RD_KAFKA_PRODUCER, options, {});
  const auto leaders = leadersOf(client.layout());
  const std::vector<PartitionOffsets> whole = client.offsets();
  std::atomic<int64_t> records = 0;
  std::atomic<int64_t> missing = 0;
  const Stopwatch watch;
  const auto deadline = after(watch.start(), options.seconds);
  inParallel(leaders.size() * options.consumers, [&](size_t index) {
    Leader leader = leaders[index % leaders.size()];
    Connection connection(leader.address);
    if (!options.software.empty()) {
      connection.send(wire::ApiVersionsRequest{.clientSoftwareName = options.software, .clientSoftwareVersion = "1"},
                      3);
      connection.receive<wire::ApiVersionsResponse>(3);
    }
    std::vector<PartitionOffsets> left = whole;
    wire::FetchRequest request{.maxWaitMs = 500, .minBytes = 1, .maxBytes = 50 << 20};
    request.topics.push_back({.topic = options.topic});
    auto& wanted = request.topics[0].partitions;
    while (Clock::now() < deadline) {
      wanted.clear();
      for (int partition : leader.partitions) {
        const auto [start, end] = left[partition];
        if (start < end) wanted.push_back({.partition = partition, .fetchOffset = start, .partitionMaxBytes = 1 << 20});
      }
      if (wanted.empty()) break;
      std::ranges::rotate(leader.partitions, leader.partitions.begin() + 1);  // no partition is always last
      connection.send(request, kFetchVersion);
      const auto response = connection.receive<wire::FetchResponse>(kFetchVersion);
      if (response.errorCode != Error::none || response.responses.empty()) fail("the broker refused a fetch");
      for (const auto& row : response.responses[0].partitions) {
        if (row.errorCode != Error::none)
          fail("the broker refused a fetch of partition " + std::to_string(row.partitionIndex));
        if (row.records) skipBatches(row.records->view(), left.at(row.partitionIndex));
      }
    }
    for (int partition : leader.partitions) {
      records += left[partition].start - whole[partition].start;
      missing += std::max<int64_t>(0, left[partition].end - left[partition].start);
    }
  });
  return watch.throughput(records, records * static_cast<int64_t>(options.recordBytes), missing);
}

}  // namespace mq::loadgen
