#include "plugin/names.h"

namespace mq::plugin {

std::vector<std::string> providedBy(const PluginInfo& info) {
  std::vector<std::string> words;
  words.reserve(info.storeSchemes.size());
  for (const std::string& scheme : info.storeSchemes) words.push_back("segment-store:" + scheme);
  if (!info.retentionPolicy.empty()) words.push_back("retention-policy:" + info.retentionPolicy);
  if (!info.recordDecoder.empty()) words.push_back("record-decoder:" + info.recordDecoder);
  if (info.checksPasswords) words.emplace_back("password-check");
  if (info.checksTokens) words.emplace_back("token-check");
  return words;
}

bool isValidPluginName(std::string_view name) {
  return !name.empty() && name.size() <= 64 &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string_view::npos;
}

PolicyChoice parsePolicyChoice(std::string_view setting) {
  const size_t colon = setting.find(':');
  if (colon == std::string_view::npos) return {std::string(setting), ""};
  return {std::string(setting.substr(0, colon)), std::string(setting.substr(colon + 1))};
}

}  // namespace mq::plugin
