// The parts of plugins/tiered-storage that send nothing. test/cluster/store_test.py has those that do.
#include <doctest/doctest.h>
#include <openssl/evp.h>
#include <openssl/provider.h>

#include "credential_chain.h"
#include "s3_location.h"
#include "sigv4.h"

namespace mq::stores {
namespace {

// The key, time and bucket of the examples in Amazon S3's API reference.
std::string exampleSignature(RequestToSign request) {
  request.headers["host"] = "examplebucket.s3.amazonaws.com";
  const AccessKey key{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  const std::string header = sign(request, key, "us-east-1", *parseIsoTime("2013-05-24T00:00:00Z")).at("authorization");
  CHECK(header.starts_with("AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request,"));
  return header.substr(header.rfind('=') + 1);
}

std::string addressOf(std::string_view url, Values settings, Values environment = {}) {
  const S3Location location = S3Location::resolve(url, {std::move(settings), std::move(environment)});
  return location.base.origin() + location.objectPath("k");
}

}  // namespace

TEST_CASE("A put has its MD5 although OpenSSL is limited to FIPS algorithms") {
  for (const char* name : {"default", "base"}) {  // the second has no digests
    CAPTURE(name);
    const std::unique_ptr<OSSL_LIB_CTX, void (*)(OSSL_LIB_CTX*)> library(OSSL_LIB_CTX_new(), OSSL_LIB_CTX_free);
    const std::unique_ptr<OSSL_PROVIDER, int (*)(OSSL_PROVIDER*)> provider(OSSL_PROVIDER_load(library.get(), name),
                                                                           OSSL_PROVIDER_unload);
    REQUIRE(EVP_default_properties_enable_fips(library.get(), 1) == 1);
    OSSL_LIB_CTX* const before = OSSL_LIB_CTX_set0_default(library.get());
    mq_call call{};
    CHECK(EVP_MD_fetch(nullptr, "MD5", nullptr) == nullptr);
    CHECK(contentMd5(Deadline(call), {}).hex == "d41d8cd98f00b204e9800998ecf8427e");
    OSSL_LIB_CTX_set0_default(before);
  }
}

TEST_CASE("Signatures match AWS's examples") {
  CHECK(exampleSignature({"GET", "/test.txt", {}, {{"range", "bytes=0-9"}}, kEmptyPayloadHash}) ==
        "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  CHECK(exampleSignature({"PUT",
                          percentEncode("/test$file.text", "/"),
                          {},
                          {{"date", "Fri, 24 May 2013 00:00:00 GMT"}, {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
                          "44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072"}) ==
        "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
  CHECK(exampleSignature({"GET", "/", {{"lifecycle", ""}}, {}, kEmptyPayloadHash}) ==
        "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  CHECK(exampleSignature({"GET", "/", {{"prefix", "J"}, {"max-keys", "2"}}, {}, kEmptyPayloadHash}) ==
        "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST_CASE("A query is encoded once and sorted by its encoded names") {
  CHECK(encodeQuery({{"b", "1+/= ~%"}, {"a", ""}, {"\xC3\xA4", "x"}}) == "%C3%A4=x&a=&b=1%2B%2F%3D%20~%25");
}

TEST_CASE("AWS gets the bucket in the host; other endpoints and buckets with dots get it in the path") {
  CHECK(addressOf("s3://b/p/", {}) == "https://b.s3.us-east-1.amazonaws.com/p/k");
  CHECK(addressOf("s3://b.c/a b+", {}, {{"AWS_REGION", "eu-west-1"}}) ==
        "https://s3.eu-west-1.amazonaws.com/b.c/a%20b%2B/k");
  CHECK(addressOf("s3://b", {{"region", "cn-north-1"}}) == "https://b.s3.cn-north-1.amazonaws.com.cn/k");
  CHECK(addressOf("s3://b", {{"endpoint", "http://[::1]:9000/s3/"}}) == "http://[::1]:9000/s3/b/k");
  CHECK(addressOf("s3://b", {{"endpoint", "https://s3.test:443"}, {"path.style", "false"}}) == "https://b.s3.test/k");
  const Values both = {{"AWS_ENDPOINT_URL", "http://all.test"}, {"AWS_ENDPOINT_URL_S3", "http://s3.test"}};
  CHECK(addressOf("s3://b", {}, both) == "http://s3.test/b/k");
  CHECK(addressOf("s3://b", {{"endpoint", "http://set.test"}}, both) == "http://set.test/b/k");
}

TEST_CASE("The container's token travels without TLS only to this host or to AWS's agents") {
  for (const char* url :
       {"https://issuer.test/x", "http://127.0.0.9:1/x", "http://[::1]/x", "http://169.254.170.23/v1"})
    CHECK_MESSAGE(isTrustedContainerEndpoint(*Url::parse(url)), url);
  for (const char* url : {"http://issuer.test/x", "http://127.0.0.1.test/x", "http://192.0.2.1/x"})
    CHECK_MESSAGE(!isTrustedContainerEndpoint(*Url::parse(url)), url);
  CHECK(!Url::parse("http://127.0.0.1@issuer.test/x"));
}

TEST_CASE("Times are read with fractions and zones") {
  const Time expected = std::chrono::system_clock::from_time_t(1369353600);
  CHECK(parseIsoTime("2013-05-24T00:00:00.123Z") == expected);
  CHECK(parseIsoTime("2013-05-24T02:00:00+02:00") == expected);
  CHECK(parseHttpTime("Fri, 24 May 2013 00:00:00 GMT") == expected);
  CHECK(parseIsoTime("9999-12-31T23:59:59Z") > expected);
  CHECK(!parseIsoTime("tomorrow"));
}

TEST_CASE("Each partition of AWS has its own domain") {
  const Values domains = {{"us-gov-west-1", "amazonaws.com"},   {"eusc-de-east-1", "amazonaws.eu"},
                          {"us-iso-east-1", "c2s.ic.gov"},      {"us-isob-east-1", "sc2s.sgov.gov"},
                          {"eu-isoe-west-1", "cloud.adc-e.uk"}, {"us-isof-south-1", "csp.hci.ic.gov"}};
  for (const auto& [region, domain] : domains) CHECK(awsHost("s3", region) == fmt::format("s3.{}.{}", region, domain));
}

TEST_CASE("A relative URI of a container names the agent of ECS, and goes before a full one") {
  Values variables = {{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "https://issuer.test/x?y"}};
  CHECK(containerEndpoint({{}, variables}) == "https://issuer.test/x?y");
  variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "/v2/id";
  CHECK(containerEndpoint({{}, variables}) == "http://169.254.170.2/v2/id");
  variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = ".issuer.test/x";
  CHECK_THROWS(containerEndpoint({{}, variables}));
}

TEST_CASE("A redirect is followed only to the same key, and never away from TLS") {
  const auto targetOf = [](long status, const char* location) {
    const auto url = redirectTarget(*Url::parse("https://s3.test/b/k"), {status, {{"location", location}}}, "k");
    return url ? url->origin() + url->path : "";
  };
  CHECK(targetOf(307, "https://b.other.test/a%20b/k?x=1") == "https://b.other.test/a%20b/k");
  CHECK(targetOf(308, "/c/k") == "https://s3.test/c/k");
  CHECK(targetOf(301, "/c/k").empty());
  for (const char* location : {"http://s3.test/b/k", "/login", ""}) CHECK(targetOf(307, location).empty());
}

TEST_CASE("A services section goes after AWS's variables and before the profile's endpoint") {
  // NOLINTNEXTLINE(clang-analyzer-unix.Stream): the unique_ptr closes it
  const std::unique_ptr<FILE, int (*)(FILE*)> file(std::tmpfile(), std::fclose);
  fmt::print(file.get(),
             "[default]\nendpoint_url = http://all.test\nservices = own\n[profile lost]\nservices = none\n"
             "[services own]\nsqs =\n  endpoint_url = http://sqs.test\ns3 =\n  endpoint_url = http://s3.test\n");
  REQUIRE(std::fflush(file.get()) == 0);
  Values variables = {{"AWS_CONFIG_FILE", fmt::format("/proc/self/fd/{}", ::fileno(file.get()))}};
  CHECK(addressOf("s3://b", {}, variables) == "http://s3.test/b/k");
  CHECK(AwsConfig{{}, variables}.endpointOf("sts") == "http://all.test");
  CHECK_THROWS(addressOf("s3://b", {{"profile", "lost"}}, variables));
  variables["AWS_ENDPOINT_URL"] = "http://variable.test";
  CHECK(addressOf("s3://b", {}, variables) == "http://variable.test/b/k");
  variables["AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"] = "true";
  CHECK(AwsConfig{{}, variables}.endpointOf("s3").empty());
}

}  // namespace mq::stores
