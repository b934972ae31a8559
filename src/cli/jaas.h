// Java's JAAS syntax, in which Kafka's clients name their login and its brokers list their PLAIN users.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace mq::cli {

// MODULE FLAG NAME=VALUE ...;
struct JaasLogin {
  std::string section;  // of a file
  std::string module;
  std::vector<std::pair<std::string, std::string>> options = {};

  std::string option(std::string_view name) const;  // the last one of that name; empty: there is none
  std::string keytab() const;                       // the path that a Krb5LoginModule reads, or empty
};

// The value of sasl.jaas.config, or a file of sections with such values. None: the text is not JAAS.
std::optional<JaasLogin> parseJaasSetting(std::string_view text);
std::optional<std::vector<JaasLogin>> parseJaasFile(std::string_view text);

}  // namespace mq::cli
