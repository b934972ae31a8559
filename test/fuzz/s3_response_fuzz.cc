// What the S3 store reads from servers and files: any bytes are accepted or throw a Failure, and messages are one line.
#include "base/check.h"
#include "credential_chain.h"
#include "fuzz.h"
#include "s3_responses.h"

namespace mq::fuzz {

void fuzzOne(Bytes input) {
  const std::string text(asText(input));
  auto attempt = [](auto parse) {
    try {
      parse();
    } catch (const stores::Failure& failure) {
      MQ_CHECK(failure.status() != MQ_OK && !std::string_view(failure.what()).contains('\n'), failure.what());
    }
  };
  attempt([&] { throw stores::explain({.status = 400, .body = text}, "a test", "us-east-1"); });
  attempt([&] { MQ_CHECK(stores::ListPage::parse(text).nextToken != ""); });
  attempt([&] { MQ_CHECK(!stores::parseCredentialsJson(text, "a test").key.secret.empty()); });
  attempt([&] {
    const stores::HttpResponse response{.status = 206, .headers = {{"content-range", text}}, .buffered = 10};
    const stores::Copied copied = stores::checkRange(response, 10, 10);
    MQ_CHECK(copied.bytes == 10 || copied.objectSize <= 10);
  });
  stores::parseProfileSection(text, "default");
  stores::parseHttpTime(text);
  MQ_CHECK(stores::percentDecode(stores::percentEncode(text)) == text);
}

std::vector<Buffer> fuzzSeeds() {
  constexpr const char* kPage =
      "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>"
      "<EncodingType>url</EncodingType><Contents><Key>a+%2B</Key><Size>1</Size>"
      "<LastModified>2013-05-24T00:00:00.000Z</LastModified></Contents></ListBucketResult>";
  std::vector<Buffer> seeds;
  for (const std::string_view text : {
           "<Error><Code>AuthorizationHeaderMalformed</Code><Message>m.</Message><Region>eu-west-1</Region></Error>",
           kPage,
           R"({"AccessKeyId":"a","SecretAccessKey":"b","Token":"c","Expiration":"2013-05-24T00:00:00+01:00"})",
           "bytes 10-19/100",
           "# comment\n[default]\na = b ; c\ns3 =\n  d = e\r\n[other]\n",
           "Fri, 24 May 2013 00:00:00 GMT",
       })
    seeds.emplace_back(text.begin(), text.end());
  return seeds;
}

}  // namespace mq::fuzz
