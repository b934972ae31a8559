// Java's JKS keystore format. A failure's message completes a sentence whose subject is the file.
#pragma once
#include "runtime/certificates.h"

namespace mq {

inline constexpr std::string_view kJksMagic = "\xfe\xed\xfe\xed";

// It has views into the bytes of the file.
struct JksStore {
  struct KeyEntry {
    std::string_view encrypted;
    std::vector<Certificate> chain = {};  // not empty; the key's certificate first

    PrivateKey decrypt(const std::string& password) const;  // null: the password is wrong
  };

  static Result<JksStore> parse(std::string_view bytes);
  bool matchesPassword(const std::string& password) const;  // false also for a changed file

  std::vector<KeyEntry> keys;
  std::vector<Certificate> trusted;
  std::string_view content, digest;
};

}  // namespace mq
