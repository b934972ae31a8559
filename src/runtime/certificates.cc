#include "runtime/certificates.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <array>
#include <cctype>
#include <cstring>
#include <ctime>

#include <fmt/chrono.h>
#include <fmt/ranges.h>
#include <kj/common.h>

#include "base/bytes.h"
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

Bytes bytesOfAsn1(const ASN1_STRING* value) {
  return {ASN1_STRING_get0_data(value), static_cast<size_t>(ASN1_STRING_length(value))};
}

// Empty: Java writes the attribute's number.
std::string_view javaKeywordOf(int attribute) {
  switch (attribute) {
    case NID_streetAddress: return "STREET";
    case NID_commonName:
    case NID_countryName:
    case NID_domainComponent:
    case NID_localityName:
    case NID_organizationName:
    case NID_organizationalUnitName:
    case NID_stateOrProvinceName:
    case NID_userId: return OBJ_nid2sn(attribute);
    default: return "";
  }
}

std::string escapedAsInJava(std::string_view text) {
  const size_t first = text.find_first_not_of(" \r"), last = text.find_last_not_of(" \r");
  std::string escaped;
  for (size_t i = 0; i < text.size(); ++i) {
    if (i < first || i > last || std::string_view(R"(,=+<>#;"\)").contains(text[i])) escaped += '\\';
    escaped += text[i] == '\0' ? "\\00" : text.substr(i, 1);
  }
  return escaped;
}

std::string javaAttributeOf(const X509_NAME_ENTRY* entry) {
  constexpr unsigned long kTextTypes = B_ASN1_PRINTABLESTRING | B_ASN1_T61STRING | B_ASN1_IA5STRING |
                                       B_ASN1_GENERALSTRING | B_ASN1_BMPSTRING | B_ASN1_UTF8STRING;
  const ASN1_OBJECT* type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  const std::string_view keyword = javaKeywordOf(OBJ_obj2nid(type));
  const bool isText = !keyword.empty() && (ASN1_tag2bit(ASN1_STRING_type(value)) & kTextTypes) != 0;
  unsigned char* data = nullptr;
  KJ_DEFER(OPENSSL_free(data));
  const int size = isText ? ASN1_STRING_to_UTF8(&data, value) : i2d_ASN1_PRINTABLE(value, &data);
  const Bytes bytes(data, static_cast<size_t>(std::max(size, 0)));
  if (isText) return fmt::format("{}={}", keyword, escapedAsInJava(asText(bytes)));
  std::array<char, 256> number{};
  OBJ_obj2txt(number.data(), number.size(), type, /*no_name=*/1);
  return fmt::format("{}=#{:02x}", keyword.empty() ? number.data() : keyword, fmt::join(bytes, ""));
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
  while (X509* next = PEM_read_bio_X509_AUX(bio.get(), nullptr, givePassword, nullptr)) certificates.emplace_back(next);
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
  const auto write = X509_trusted(&certificate) == 1 ? PEM_write_bio_X509_AUX : PEM_write_bio_X509;
  return printedBy([&](BIO* bio) { return write(bio, &certificate) == 1; });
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

// Java reverses the sets of attributes, but keeps the order within a set.
std::string javaSubjectOf(const X509& certificate) {
  const X509_NAME* name = X509_get_subject_name(&certificate);
  std::vector<std::string> sets;
  for (int i = 0, set = -1; i < X509_NAME_entry_count(name); ++i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(name, i);
    if (std::exchange(set, X509_NAME_ENTRY_set(entry)) != X509_NAME_ENTRY_set(entry)) sets.emplace_back();
    sets.back().append(sets.back().empty() ? "" : "+").append(javaAttributeOf(entry));
  }
  return fmt::format("{}", fmt::join(sets.rbegin(), sets.rend(), ","));
}

std::vector<std::string> hostsOf(const X509& certificate) {
  const OpenSslOwned<GENERAL_NAMES, GENERAL_NAMES_free> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type == GEN_DNS) hosts.emplace_back(asText(bytesOfAsn1(name->d.dNSName)));
    const Bytes address = name->type == GEN_IPADD ? bytesOfAsn1(name->d.iPAddress) : Bytes();
    if (address.size() != sizeof(in_addr) && address.size() != sizeof(in6_addr)) continue;
    std::array<char, INET6_ADDRSTRLEN> text{};
    inet_ntop(address.size() == sizeof(in_addr) ? AF_INET : AF_INET6, address.data(), text.data(), text.size());
    hosts.emplace_back(text.data());
  }
  return hosts;
}

std::string titleOf(const X509& certificate) {
  if (std::string subject = subjectOf(certificate); !subject.empty()) return subject;
  const std::vector<std::string> hosts = hostsOf(certificate);
  return hosts.empty() ? "(no subject)" : hosts.front();
}

bool isForHost(X509& certificate, const std::string& host) {
  return (isIpAddress(host) ? X509_check_ip_asc(&certificate, host.c_str(), 0)
                            : X509_check_host(&certificate, host.c_str(), host.size(), 0, nullptr)) == 1;
}

bool hasIssued(const X509& issuer, X509& certificate) {
  KJ_DEFER(ERR_clear_error());
  return X509_NAME_cmp(X509_get_subject_name(&issuer), X509_get_issuer_name(&certificate)) == 0 &&
         X509_verify(&certificate, X509_get0_pubkey(&issuer)) == 1;
}

bool haveSameKey(const X509& a, const X509& b) {
  KJ_DEFER(ERR_clear_error());
  return EVP_PKEY_eq(X509_get0_pubkey(&a), X509_get0_pubkey(&b)) == 1;
}

Validity validityOf(const X509& certificate) {
  return {wallMsOf(X509_get0_notBefore(&certificate)), wallMsOf(X509_get0_notAfter(&certificate))};
}

std::string certificateTime(WallMs time) {
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(static_cast<std::time_t>(time.value() / 1000)));
}

}  // namespace mq
