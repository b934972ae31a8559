#include "boundary_client.h"

#include <kj/debug.h>

#include <array>
#include <cstring>
#include <functional>
#include <limits>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "kafka/apis.h"
#include "runtime/tasks.h"
#include "wire/framing.h"

namespace mq::sim {
namespace {

constexpr size_t kLongestString = 32'767;
constexpr Duration kResponseWithin = 400s;  // a new member of a classic group may wait for 300 s

using ValueVisitor = std::function<void(const wire::Field& field, void* value)>;

// Visits each string and number that the message has in that version, also inside lists.
void visitValues(const wire::Structure& structure, void* object, int16_t version, const ValueVisitor& visit) {
  for (const wire::Field& field : structure.fields) {
    const void* value = static_cast<uint8_t*>(object) + field.offset;
    if (field.optional != nullptr) value = field.optional->get(value);
    if (value == nullptr || !field.versions.contains(version)) continue;
    const size_t count = field.array != nullptr ? field.array->size(value) : 1;
    if (field.array != nullptr) value = field.array->data(value);
    for (size_t i = 0; i < count; ++i) {
      void* item = static_cast<uint8_t*>(const_cast<void*>(value)) + (i == 0 ? 0 : i * field.array->stride);
      if (field.structure != nullptr) {
        visitValues(*field.structure, item, version, visit);
      } else {
        visit(field, item);
      }
    }
  }
}

bool hasOverlongString(const wire::Message& descriptor, void* message, int16_t version) {
  bool found = false;
  visitValues(descriptor.body, message, version, [&](const wire::Field& field, void* value) {
    found |= field.type == wire::Type::string && static_cast<std::string*>(value)->size() > kLongestString;
  });
  return found;
}

template <class Number>
void setBoundaryNumber(void* value, Prng& random) {
  using Limits = std::numeric_limits<Number>;
  const std::array<Number, 7> numbers = {Limits::min(), -2, -1, 0, 1, Limits::max() - 1, Limits::max()};
  std::memcpy(value, &numbers[random.below(numbers.size())], sizeof(Number));
}

std::string boundaryString(Prng& random) {
  switch (random.below(5)) {
    case 0: return "";
    case 1: return longestString('x');
    case 2: return longestString('x') + "x";
    case 3: return {"\0\xff\n{}%s", 7};
    default: break;
  }
  std::string text;
  while (text.size() + 3 <= kLongestString) text += "\u20ac";
  return text;
}

}  // namespace

std::string longestString(char letter) {
  std::string text(kLongestString, letter);
  return text;
}

kj::Promise<void> BoundaryClient::pause(Duration atMost) {
  return shard_.after(Duration(random_.between(0, static_cast<uint64_t>(atMost.count()))));
}

int16_t BoundaryClient::between(int16_t first, int16_t last) {
  return static_cast<int16_t>(random_.between(static_cast<uint64_t>(first), static_cast<uint64_t>(last)));
}

void BoundaryClient::mutate(const wire::Message& descriptor, void* request, int16_t version) {
  std::vector<std::pair<wire::Type, void*>> values;
  visitValues(descriptor.body, request, version, [&](const wire::Field& field, void* value) {
    if (std::string_view(field.name) != "acks") values.emplace_back(field.type, value);  // acks=0 has no response
  });
  if (values.empty()) return;
  const auto [type, value] = values[random_.below(values.size())];
  switch (type) {
    case wire::Type::string: *static_cast<std::string*>(value) = boundaryString(random_); break;
    case wire::Type::int8: setBoundaryNumber<int8_t>(value, random_); break;
    case wire::Type::int16: setBoundaryNumber<int16_t>(value, random_); break;
    case wire::Type::int32: setBoundaryNumber<int32_t>(value, random_); break;
    case wire::Type::int64: setBoundaryNumber<int64_t>(value, random_); break;
    default: break;
  }
}

kj::Promise<bool> BoundaryClient::start(const wire::Message& descriptor, void* request,
                                        const wire::Message& responseDescriptor, void* response, int16_t version) {
  const wire::VersionRange served = kafka::findApi(descriptor.number)->versions;
  if (version == kAnyVersion) version = between(served.first, served.last);
  if (mutation_ == Mutation::sometimes && random_.chance(1, 6)) mutate(descriptor, request, version);
  target_.successes.try_emplace(descriptor.name, 0);
  for (; version <= served.last; ++version) {
    Buffer frame(sizeof(int32_t));
    const wire::RequestHeader header{
        .requestApiKey = descriptor.number, .requestApiVersion = version, .correlationId = 1, .clientId = clientId_};
    if (!wire::encodeRequestHeader(header, frame) || !wire::encodeFrom(descriptor, request, version, frame, nullptr))
      continue;
    storeBigEndian(frame.data(), static_cast<int32_t>(frame.size() - sizeof(int32_t)));
    return perform({.request = descriptor,
                    .response = responseDescriptor,
                    .into = response,
                    .version = version,
                    .hasOverlongString = hasOverlongString(descriptor, request, version),
                    .frame = std::move(frame)});
  }
  return false;
}

Co<Buffer> BoundaryClient::transfer(const Buffer& frame) {
  if (stream_.get() == nullptr) stream_ = co_await shard_.network().connect(target_.address);
  co_await stream_->write(frame.data(), frame.size());
  std::array<uint8_t, sizeof(int32_t)> size{};
  co_await stream_->read(size.data(), size.size());
  Buffer response(static_cast<size_t>(loadBigEndian<int32_t>(size.data())));
  co_await stream_->read(response.data(), response.size());
  co_return response;
}

Co<bool> BoundaryClient::perform(Exchange exchange) {
  while (!target_.isServing) co_await shard_.after(50ms);
  if (std::exchange(stopsAtConnect_, target_.stops) != target_.stops) stream_ = nullptr;
  std::optional<Buffer> frame;
  std::string problem;
  try {
    frame = co_await shard_.within(kResponseWithin, transfer(exchange.frame));
  } catch (...) {
    problem = describe(caughtException());
  }
  if (frame) {
    KJ_REQUIRE(!exchange.hasOverlongString, "a request with an overlong string was accepted", exchange.request.name);
    checkResponse(exchange, *frame);
    co_return true;
  }
  stream_ = nullptr;
  KJ_REQUIRE(exchange.hasOverlongString || stopsAtConnect_ != target_.stops, "a valid request got no response",
             exchange.request.name, exchange.version, problem.c_str());
  co_return false;
}

void BoundaryClient::checkResponse(const Exchange& exchange, Bytes frame) {
  const wire::Message& descriptor = exchange.response;
  const std::unique_ptr<void, void (*)(void*)> own(descriptor.create(), descriptor.destroy);
  void* response = exchange.into != nullptr ? exchange.into : own.get();
  ByteReader reader(frame);
  const bool isDecoded = wire::decodeResponseHeader(descriptor.number, exchange.version, reader) &&
                         wire::decodeInto(descriptor, reader, exchange.version, response) && reader.atEnd();
  KJ_REQUIRE(isDecoded, "a response cannot be decoded", descriptor.name, exchange.version);
  KJ_REQUIRE(!hasOverlongString(descriptor, response, exchange.version), "a response has an overlong string",
             descriptor.name, exchange.version);
  bool hasError = false;
  visitValues(descriptor.body, response, exchange.version, [&](const wire::Field& field, void* value) {
    hasError |= std::string_view(field.name).ends_with("rrorCode") && *static_cast<Error*>(value) != Error::none;
  });
  if (!hasError) ++target_.successes[exchange.request.name];
}

}  // namespace mq::sim
