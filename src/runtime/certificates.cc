#include "runtime/certificates.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <cctype>
#include <cstring>
#include <ctime>

#include <fmt/chrono.h>

#include "base/check.h"

namespace mq {
namespace {

using MemoryBio = OpenSslOwned<BIO, BIO_free>;

MemoryBio bioOver(std::string_view text) {
  return MemoryBio(BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size())));
}

template <class Print>
std::string printedBy(Print print) {
  const MemoryBio bio(BIO_new(BIO_s_mem()));
  MQ_CHECK(bio != nullptr && print(bio.get()));
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return size > 0 ? std::string(data, static_cast<size_t>(size)) : std::string();
}

// Without a callback, OpenSSL would prompt on the terminal.
int givePassword(char* into, int capacity, int /*isWriting*/, void* password) {
  const auto* text = static_cast<const std::string*>(password);
  if (text == nullptr || std::ssize(*text) > capacity) return -1;
  return static_cast<int>(text->copy(into, text->size()));
}

WallMs wallMsOf(const ASN1_TIME* time) {
  tm parts{};
  return WallMs(ASN1_TIME_to_tm(time, &parts) == 1 ? int64_t{::timegm(&parts)} * 1000 : 0);
}

}  // namespace

std::string takeOpenSslError() {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason != nullptr ? reason : "unknown OpenSSL error";
}

Result<std::vector<Certificate>> readCertificates(std::string_view pem) {
  ERR_clear_error();
  const MemoryBio bio = bioOver(pem);
  std::vector<Certificate> certificates;
  while (X509* next = PEM_read_bio_X509(bio.get(), nullptr, givePassword, nullptr)) certificates.emplace_back(next);
  const bool isAtEnd = ERR_GET_REASON(ERR_peek_error()) == PEM_R_NO_START_LINE;
  const std::string reason = takeOpenSslError();
  if (!isAtEnd) return failure(Error::invalidConfig, "is incomplete or not valid PEM ({})", reason);
  if (certificates.empty()) return failure(Error::invalidConfig, "contains no certificate in PEM format");
  return certificates;
}

Result<PrivateKey> readPrivateKey(std::string_view pem, const std::string& password) {
  if (!pem.contains("PRIVATE KEY-----")) return failure(Error::invalidConfig, "contains no private key in PEM format");
  ERR_clear_error();
  std::string copy = password;
  PrivateKey key(PEM_read_bio_PrivateKey(bioOver(pem).get(), nullptr, givePassword, &copy));
  const std::string reason = takeOpenSslError();
  if (key != nullptr) return key;
  if (pem.contains("ENCRYPTED"))
    return failure(Error::invalidConfig, "has an encrypted private key, and ssl.key.password is missing or wrong");
  return failure(Error::invalidConfig, "has a private key that cannot be read ({})", reason);
}

std::string pemOf(const X509& certificate) {
  return printedBy([&](BIO* bio) { return PEM_write_bio_X509(bio, &certificate) == 1; });
}

std::string pemOf(const EVP_PKEY& key) {
  return printedBy(
      [&](BIO* bio) { return PEM_write_bio_PrivateKey(bio, &key, nullptr, nullptr, 0, nullptr, nullptr) == 1; });
}

std::string rewrappedPem(std::string_view pem) {
  constexpr std::string_view kDashes = "-----";
  constexpr size_t kLineLength = 64;
  if (pem.contains("Proc-Type:")) return std::string(pem);  // its header lines cannot be told from the body
  std::string wrapped;
  size_t column = 0;
  while (!pem.empty()) {
    if (const size_t end = pem.starts_with(kDashes) ? pem.find(kDashes, kDashes.size()) : pem.npos; end != pem.npos) {
      if (std::exchange(column, 0) > 0) wrapped += '\n';
      wrapped.append(pem.substr(0, end + kDashes.size())) += '\n';
      pem.remove_prefix(end + kDashes.size());
      continue;
    }
    if (std::isspace(static_cast<unsigned char>(pem.front())) == 0) {
      wrapped += pem.front();
      column = (column + 1) % kLineLength;
      if (column == 0) wrapped += '\n';
    }
    pem.remove_prefix(1);
  }
  return wrapped;
}

bool isIpAddress(const std::string& host) {
  return OpenSslOwned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free>(a2i_IPADDRESS(host.c_str())) != nullptr;
}

std::string subjectOf(const X509& certificate) {
  constexpr unsigned long kFlags = XN_FLAG_RFC2253 & ~static_cast<unsigned long>(ASN1_STRFLGS_ESC_MSB);
  bool isPrintable = false;
  std::string subject = printedBy([&](BIO* bio) {
    isPrintable = X509_NAME_print_ex(bio, X509_get_subject_name(&certificate), 0, kFlags) >= 0;
    return true;
  });
  return isPrintable ? subject : std::string();
}

Validity validityOf(const X509& certificate) {
  return {wallMsOf(X509_get0_notBefore(&certificate)), wallMsOf(X509_get0_notAfter(&certificate))};
}

std::string certificateTime(WallMs time) {
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(static_cast<std::time_t>(time.value() / 1000)));
}

}  // namespace mq
