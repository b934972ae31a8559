// mq-causes(7): the causes of findings, the conditions that are causes too, and the resources.
#include <fmt/format.h>

#include "admin/conditions.h"
#include "cli/help/manual.h"
#include "monitor/causes.h"
#include "monitor/resources/resource_table.h"

namespace mq::cli {
namespace {

std::string codeWords(std::string_view list) {
  std::string text;
  for (const auto word : std::views::split(list, ' '))
    text += fmt::format("{}`{}`", text.empty() ? "" : ", ", std::string_view(word));
  return text;
}

std::string resourcesSection() {
  std::string text =
      "\n## Resources\n\nEach broker measures these. One that warns at a percentage warns earlier if it grows "
      "steadily; the forecast looks up to 30 times as far ahead as the growth has lasted. Groups and ids show an "
      "estimate of their [limit](../mq-sizing.7.md#what-clients-can-grow) only when they are near it.\n\n";
  for (size_t id = 0; id <= static_cast<size_t>(monitor::Resource::producerIds); ++id) {
    const monitor::ResourceRow& row = monitor::rowOf(static_cast<monitor::Resource>(id));
    text += fmt::format("- `{}`: {}{}{}.\n", row.name, row.noun, row.unit.empty() ? "" : ", in", row.unit);
    if (!row.atLimit.empty())
      text += fmt::format("  A broker warns from {} %. At the limit, {}.\n", row.warnsAtPercent, row.atLimit);
    if (row.unusualFrom > 0) text += fmt::format("  A broker warns from {}.\n", row.unusualFrom);
    if (!row.advice.empty()) text += fmt::format("  {}\n", row.advice);
  }
  return text;
}

constexpr char kEvidenceSection[] = R"(
## Limits of the evidence

An answer has up to 100 findings. If there are more, it keeps 10 of one pattern of names; `like` has the pattern, and
`similar` counts the rest. Up to 200 silences are in force, each for up to 30 days.

Events survive a restart. Rates, trends, and the last runs of retention and compaction do not. Leaders keep the evidence
of a share group until an hour after its last session.

A broker remembers 500 different incidents of clients, and until a restart 500 errors that clients usually recover from.
It keeps 50 of one kind from one principal and address, and the first 255 bytes of each name. After a crash, a count may
lack its last minute. An incident that is older than 15 minutes is info. All HTTP clients have the client id mq-api.
)";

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
  page += "\n## Conditions\n\nNodes report these of themselves. See [mq-health(7)](../mq-health.7.md).\n\n";
  for (size_t id = 0; id < admin::kConditionCount; ++id) {
    const admin::ConditionRow& row = admin::rowOf(static_cast<admin::ConditionId>(id));
    page += fmt::format("- `{}` ({}): {}.\n", row.name, row.isProblem ? "problem" : "warning", row.summary);
    if (!row.detail.empty()) page += fmt::format("  {}\n", row.detail);
    if (!row.isInMetadata) page += fmt::format("  What to do: {}.\n", row.advice);
  }
  return page + resourcesSection() + kEvidenceSection;
}

}  // namespace mq::cli
