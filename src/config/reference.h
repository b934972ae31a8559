// The pages that are printed from the tables: etc/mq.toml and mq.toml(5). A test compares them with the files.
#pragma once
#include <string>
#include <string_view>

namespace mq::config {

std::string exampleToml();     // every setting, documented and commented out, with its default
std::string manualMarkdown();  // mq.toml(5)

// A paragraph or a list item for man/reference/, wrapped. `lead` is Markdown, such as "- `term`:"; `text` is escaped.
std::string markdownLines(std::string_view lead, std::string_view text);

}  // namespace mq::config
