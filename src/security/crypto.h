// The few primitives that logins need, from OpenSSL. Any thread may call them. Binary values are held in strings.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace mq::security {

enum class Digest : uint8_t { sha256, sha512 };

size_t sizeOf(Digest digest);
std::string hash(Digest digest, std::string_view data);
std::string hmac(Digest digest, std::string_view key, std::string_view data);
// Takes milliseconds, so a broker calls it on Pool::login.
std::string pbkdf2(Digest digest, std::string_view password, std::string_view salt, int32_t iterations);

// The time that this takes depends only on the lengths.
bool equalInConstantTime(std::string_view a, std::string_view b);

std::string secretBytes(size_t count);
// 32 letters and digits, for nonces and generated passwords.
std::string secretText();

}  // namespace mq::security
