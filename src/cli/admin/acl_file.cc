#include "cli/admin/acl_file.h"

#include <algorithm>
#include <set>

#include "base/text_file.h"
#include "cli/json_output.h"
#include "cli/output.h"
#include "formats/json_error.h"
#include "security/acl/acl_checks.h"

namespace mq::cli {
namespace {

template <class Enum>
Result<void> readAclEnum(Enum& into, std::string_view text) {
  const Result<Enum> value = security::parseAclName<Enum>(text);
  if (!value) return value.failure();
  into = *value;
  return {};
}

Result<void> readAclField(metadata::Acl& acl, std::string_view field, std::string text) {
  if (field == "permission") return readAclEnum(acl.permission, text);
  if (field == "operation") return readAclEnum(acl.operation, text);
  if (field == "resourceType") return readAclEnum(acl.resource, text);
  if (field == "patternType") return readAclEnum(acl.pattern, text);
  if (text.size() > INT16_MAX) return failure(Error::invalidRequest, "longer than {} bytes", INT16_MAX);
  if (field == "principal") {
    acl.principal = std::move(text);
  } else if (field == "host") {
    acl.host = std::move(text);
  } else if (field == "resourceName") {
    acl.name = std::move(text);
  } else {
    return failure(Error::invalidRequest,
                   "unknown field; the fields are permission, principal, host, operation, resourceType, patternType "
                   "and resourceName");
  }
  return {};
}

Result<metadata::Acl> parseAclLine(std::string_view line) {
  size_t fields = 0;
  const auto countFields = [&](int depth, nlohmann::json::parse_event_t event, const nlohmann::json&) {
    if (depth == 1 && event == nlohmann::json::parse_event_t::key) ++fields;
    return true;
  };
  const auto json = nlohmann::json::parse(line, countFields, /*allow_exceptions=*/false);
  if (json.is_discarded())
    return failure(Error::invalidRequest, "{}; the file needs one object per line", whyNotJsonLine(line));
  if (!json.is_object()) return failure(Error::invalidRequest, "not a JSON object; the file needs one object per line");
  if (fields > json.size()) return failure(Error::invalidRequest, "a field is given twice");
  metadata::Acl acl;
  for (const auto& [field, value] : json.items()) {
    std::optional<std::string> text = bytesOfJson(value);
    if (!text) return failure(Error::invalidRequest, "{} must be a string", quoteShort(field));
    if (auto read = readAclField(acl, field, std::move(*text)); !read)
      return failure(Error::invalidRequest, "{}: {}", quoteShort(field), read.failure().message);
  }
  for (const char* field : {"permission", "principal", "operation", "resourceType", "resourceName"})
    if (!json.contains(field)) return failure(Error::invalidRequest, "'{}' is missing", field);
  if (auto valid = security::checkAcl(acl); !valid) return valid.failure();
  return acl;
}

}  // namespace

std::string aclLine(const metadata::Acl& acl) {
  return jsonLine({{"permission", nameOf(acl.permission)},
                   {"principal", acl.principal},
                   {"host", acl.host},
                   {"operation", nameOf(acl.operation)},
                   {"resourceType", nameOf(acl.resource)},
                   {"patternType", nameOf(acl.pattern)},
                   {"resourceName", acl.name}});
}

Result<std::vector<metadata::Acl>> parseAclFile(std::string_view text, const AclCheck& check) {
  std::set<metadata::Acl> acls;
  for (size_t number = 1; !text.empty(); ++number) {
    const size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (trimBlanks(line).empty()) continue;
    auto acl = parseAclLine(line);
    if (acl && check)
      if (const Result<void> checked = check(*acl); !checked) acl = checked.failure();
    if (!acl) return failure(Error::invalidRequest, "line {}: {}", number, acl.failure().message);
    acls.insert(std::move(*acl));
  }
  return std::vector(acls.begin(), acls.end());
}

}  // namespace mq::cli
