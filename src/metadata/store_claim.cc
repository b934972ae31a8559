#include "metadata/store_claim.h"

#include <charconv>

namespace mq::metadata {

StoreClaim storeClaimOf(const Image& image) {
  StoreClaim claim;
  const ConfigsRef configs = image.configs({ResourceType::tierStore, ""});
  for (const auto& [name, value] : *configs) {
    if (name == "store") claim.store = Uuid::parse(value).value_or(Uuid());
    if (name == "token") claim.token = Uuid::parse(value).value_or(Uuid());
    if (name == "generation") std::from_chars(value.data(), value.data() + value.size(), claim.generation);
  }
  return claim;
}

std::vector<Record> recordsOf(const StoreClaim& claim) {
  const auto field = [](const char* name, const auto& value) {
    return ConfigRecord{static_cast<int8_t>(ResourceType::tierStore), "", name, fmt::to_string(value), {}};
  };
  return {field("store", claim.store), field("generation", claim.generation), field("token", claim.token)};
}

}  // namespace mq::metadata
