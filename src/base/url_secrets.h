// The user information and the query of a URL may hold credentials. These functions keep them out of messages.
#pragma once
#include <string>
#include <string_view>

namespace mq {

// The URL with "(secret)" in place of both parts.
std::string maskedUrl(std::string_view url);

// `text` with "(secret)" wherever it quotes the URL's user information, password, query or a value of the query.
std::string maskUrlSecrets(std::string text, std::string_view url);

}  // namespace mq
