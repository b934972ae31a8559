// mq-causes(7): the causes of findings, and the conditions that are causes too.
#include <fmt/format.h>

#include "admin/conditions.h"
#include "cli/help/manual.h"
#include "monitor/causes.h"

namespace mq::cli {
namespace {

std::string codeWords(std::string_view list) {
  std::string text;
  for (const auto word : std::views::split(list, ' '))
    text += fmt::format("{}`{}`", text.empty() ? "" : ", ", std::string_view(word));
  return text;
}

}  // namespace

std::string causesPage() {
  std::string page =
      "# mq-causes(7)\n\nEvery cause that a finding can have.\n\n"
      "[mq-explain(7)](../mq-explain.7.md) shows how to read a finding.\n";
  for (const monitor::Cause& cause : monitor::kCauseTable) {
    if (!cause.section.empty()) page += fmt::format("\n## {}\n\n", cause.section);
    page += fmt::format("- {} ({}): {}\n", codeWords(cause.names), cause.severities, cause.meaning);
    if (!cause.explains.empty()) page += fmt::format("  It can explain {}.\n", codeWords(cause.explains));
    if (cause.role == monitor::Cause::Role::hidden) page += "  It is a problem if it explains one.\n";
  }
  page += "\n## Conditions\n\n[mq-health(7)](../mq-health.7.md) says what to do about these.\n\n";
  for (size_t id = 0; id < admin::kConditionCount; ++id) {
    const admin::ConditionRow& row = admin::rowOf(static_cast<admin::ConditionId>(id));
    if (monitor::causeNamed(row.name).names.empty())
      page += fmt::format("- `{}` ({}): {}.\n", row.name, row.isProblem ? "problem" : "warning", row.summary);
  }
  return page;
}

}  // namespace mq::cli
