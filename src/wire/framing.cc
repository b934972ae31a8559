#include "wire/framing.h"

#include "base/check.h"
#include "base/wording.h"
#include "wire/api.h"
#include "wire/response_header.h"

namespace mq::wire {

Result<RequestHeader> decodeRequestHeader(ByteReader& from) {
  ByteReader ahead = from;
  int16_t key = ahead.int16();
  int16_t version = ahead.int16();
  if (!ahead.ok())
    return failure(Error::invalidRequest, "the request has only {}, too few for a header",
                   counted(from.left(), "byte"));
  const Api* api = findApi(key);
  if (!api) return failure(Error::unsupportedVersion, "unknown API key {}", key);
  return decode<RequestHeader>(from, api->requestHeaderVersion(version));
}

Result<void> encodeRequestHeader(const RequestHeader& header, Buffer& into) {
  const Api* api = findApi(header.requestApiKey);
  if (!api) return failure(Error::unsupportedVersion, "unknown API key {}", header.requestApiKey);
  return encode(header, api->requestHeaderVersion(header.requestApiVersion), into);
}

Result<int32_t> decodeResponseHeader(int16_t apiKey, int16_t version, ByteReader& from) {
  const Api* api = findApi(apiKey);
  MQ_CHECK(api, apiKey);
  auto header = decode<ResponseHeader>(from, api->responseHeaderVersion(version));
  if (!header) return header.failure();
  return header->correlationId;
}

}  // namespace mq::wire
