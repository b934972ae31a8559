// A JKS store, read as a keystore and as a truststore. Without a store password, no digest stops a changed input.
#include "base/check.h"
#include "fuzz.h"
#include "runtime/key_store.h"

namespace mq::fuzz {
namespace {

// From keytool, in base64: an EC key with the password hunter2, and its certificate as a trusted entry.
constexpr std::string_view kSeed =
    "/u3+7QAAAAIAAAACAAAAAgABYgAAAaLP6jB4AAVYLjUwOQAAATQwggEwMIHWoAMCAQICCQCT57qcCa966zAKBggqhkjOPQQDAjAMMQowCAYDVQQD"
    "EwFhMB4XDTI3MDEwMTA2MjIzOFoXDTI3MDQwMTA2MjIzOFowDDEKMAgGA1UEAxMBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABP7+F+kDr7rJ"
    "STjoXFFxKMY1BJUV83QYoD0BzbBpvbQjn1JEHNXqFGcBO0P8BQGrAIdLUajdV673Z5HnrRNVAs6jITAfMB0GA1UdDgQWBBTjci6zIAagZQ0tq4SY"
    "HUqaZxsvADAKBggqhkjOPQQDAgNJADBGAiEAthLKasyxTz0msTQgrmBhewtlUFyzgYYPdsM0QKlEr50CIQCnn/sKdyBnu72p9A/6B1AZSgF5M2V/"
    "FZLN9VPXItOWZAAAAAEAAWEAAAGiz+onVAAAAH8wfTAOBgorBgEEASoCEQEBBQAEa0Aw6S4nY7vLLmqJ4ljV25CAaj75O9xleT1B79pX5kL4pQKh"
    "Qa6QfmwMnTPLMv17pp3igRrAPt3XTKTjd5vc3UE3XmjNIBI1IHF56H+2O+j3dk8JNM8E9PZB8i5+ZdhcV1NnzqnU4oxhm1XJAAAAAQAFWC41MDkA"
    "AAE0MIIBMDCB1qADAgECAgkAk+e6nAmveuswCgYIKoZIzj0EAwIwDDEKMAgGA1UEAxMBYTAeFw0yNzAxMDEwNjIyMzhaFw0yNzA0MDEwNjIyMzha"
    "MAwxCjAIBgNVBAMTAWEwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAT+/hfpA6+6yUk46FxRcSjGNQSVFfN0GKA9Ac2wab20I59SRBzV6hRnATtD"
    "/AUBqwCHS1Go3Veu92eR560TVQLOoyEwHzAdBgNVHQ4EFgQU43IusyAGoGUNLauEmB1KmmcbLwAwCgYIKoZIzj0EAwIDSQAwRgIhALYSymrMsU89"
    "JrE0IK5gYXsLZVBcs4GGD3bDNECpRK+dAiEAp5/7CncgZ7u9qfQP+gdQGUoBeTNlfxWSzfVT1yLTlmROigRUAUigyu0xz7yhl82XYHNODg==";

}  // namespace

void fuzzOne(Bytes input) {
  for (const char* password : {"", "hunter2"}) {
    const KeyStore store{std::string(asText(input)), "store", password};
    const Result<KeyAndChain> own = readKeyAndChain(store, store, "hunter2");
    MQ_CHECK(own ? own->key != nullptr && !own->chain.empty() : own.failure().message.starts_with("store "));
    const Result<std::vector<Certificate>> authorities = readAuthorities(store);
    MQ_CHECK(!authorities || !authorities->empty());
  }
}

std::vector<Buffer> fuzzSeeds() {
  Buffer seed(kSeed.size() / 4 * 3);
  EVP_DecodeBlock(seed.data(), asBytes(kSeed).data(), static_cast<int>(kSeed.size()));
  const KeyStore store{std::string(asText(seed)), "seed", "hunter2"};
  MQ_CHECK(readKeyAndChain(store, store, "").has_value());
  return {seed};
}

}  // namespace mq::fuzz
