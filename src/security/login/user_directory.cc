#include "security/login/user_directory.h"

namespace mq::security {

namespace {

constexpr size_t kUserNameBytesMax = 1024;
constexpr int8_t kEitherMechanism = 0;

// The salts of mq and those of Kafka's Java client, the narrower alphabet first.
constexpr std::string_view kSaltAlphabets[] = {"abcdefghijklmnopqrstuvwxyz234567",
                                               "abcdefghijklmnopqrstuvwxyz0123456789"};

}  // namespace

Result<void> checkUserName(std::string_view name) {
  if (!name.empty() && name.size() <= kUserNameBytesMax && !name.contains('\0')) return {};
  return failure(Error::unacceptableCredential, "a user name must have 1 to {} bytes and no NUL", kUserNameBytesMax);
}

UserDirectory::Shape UserDirectory::shapeOf(int8_t mechanism, const metadata::ScramCredential& credential) {
  Shape shape{mechanism, credential.iterations, credential.salt.size()};
  for (const std::string_view alphabet : kSaltAlphabets) {
    if (shape.saltAlphabet.empty() && credential.salt.find_first_not_of(alphabet) == std::string::npos) {
      shape.saltAlphabet = alphabet;
    }
  }
  return shape;
}

void UserDirectory::survey(const metadata::ScramUsers& users) {
  std::map<std::pair<int8_t, Shape>, size_t> counts;
  for (const auto& [name, credentials] : users) {
    for (const auto& [mechanism, credential] : credentials) ++counts[{mechanism, shapeOf(mechanism, credential)}];
    const auto& [mechanism, credential] = *credentials.begin();
    ++counts[{kEitherMechanism, shapeOf(mechanism, credential)}];
  }
  commonShapes_ = {{kEitherMechanism, Shape{}}};
  for (const ScramMechanism& each : kScramMechanisms) commonShapes_[each.id] = {.mechanism = each.id};
  std::map<int8_t, size_t> highest;
  for (const auto& [key, count] : counts) {
    if (count <= highest[key.first]) continue;
    highest[key.first] = count;
    commonShapes_[key.first] = key.second;
  }
}

StoredCredential UserDirectory::decoy(std::string_view secret, const std::string& user, int8_t mechanism) const {
  const Shape& shape = commonShapes_.at(mechanism);
  StoredCredential stored{.mechanism = *findScramMechanism(shape.mechanism), .isDecoy = true};
  std::string& salt = stored.credential.salt;
  while (salt.size() < shape.saltBytes) {
    salt += hmac(Digest::sha512, secret, fmt::format("{} {} {}", shape.mechanism, salt.size(), user));
  }
  salt.resize(shape.saltBytes);
  if (const std::string_view alphabet = shape.saltAlphabet; !alphabet.empty()) {
    for (char& c : salt) c = alphabet[static_cast<uint8_t>(c) % alphabet.size()];
  }
  stored.credential.storedKey = stored.credential.serverKey = secretBytes(sizeOf(stored.mechanism.digest));
  stored.credential.iterations = shape.iterations;
  return stored;
}

StoredCredential UserDirectory::find(const metadata::SecurityState& state, const std::string& user,
                                     const ScramMechanism* mechanism) {
  if (surveyed_ != state.users) {
    survey(*state.users);
    surveyed_ = state.users;
  }
  // Computed for known users too, so that both take the same time.
  StoredCredential stored = decoy(state.loginSecret, user, mechanism ? mechanism->id : kEitherMechanism);
  if (const metadata::ScramCredentials* credentials = state.users->find(user)) {
    const auto found = mechanism ? credentials->find(mechanism->id) : credentials->begin();
    if (found != credentials->end()) stored = {*findScramMechanism(found->first), found->second};
  }
  return stored;
}

}  // namespace mq::security
