#include "cli/admin/explanation_text.h"

#include <algorithm>

#include "cli/admin/next_command.h"
#include "cli/output.h"
#include "monitor/finding_json.h"
#include "monitor/ranking.h"

namespace mq::cli {
namespace {

using monitor::Finding;
using TextLines = std::vector<std::string>;

constexpr size_t kScreenLines = 40;
// These apply to an explanation that is longer than that.
constexpr size_t kBriefEvidence = 10, kBriefSymptoms = 7, kBriefNotes = 2, kHeadlinesReserved = 8;
constexpr size_t kChangeBytesMax = 140, kUndoBytesMax = 1000;

// A finding with those that it stands for.
struct FindingBlock {
  const Finding* finding;
  size_t alike = 0;
  std::vector<const Finding*> symptoms = {};
};

std::vector<FindingBlock> blocksOf(const std::vector<Finding>& findings, bool joinsAlike) {
  std::vector<FindingBlock> blocks;
  std::vector<std::pair<const Finding*, size_t>> causes;  // with their blocks
  for (const Finding& one : findings) {
    const auto cause = std::ranges::find_if(causes, [&](const auto& other) { return isSymptomOf(one, *other.first); });
    if (cause != causes.end()) {
      blocks[cause->second].symptoms.push_back(&one);
      continue;
    }
    const auto first = std::ranges::find_if(blocks, [&](const FindingBlock& block) {
      const Finding& other = *block.finding;
      return joinsAlike && !one.like.empty() && one.like == other.like && one.cause == other.cause &&
             one.severity == other.severity;
    });
    causes.emplace_back(&one, first - blocks.begin());
    if (first == blocks.end())
      blocks.push_back({&one, one.similar});
    else
      first->alike += 1 + one.similar;
  }
  return blocks;
}

void addLabeled(TextLines& into, std::string_view label, const TextLines& lines) {
  for (const std::string& line : lines)
    if (!line.empty()) into.push_back(fmt::format("  {:<8}  {}", std::exchange(label, ""), line));
}

// The last lines stay, because they have the advice and its price.
TextLines shortened(TextLines lines, size_t linesMax) {
  if (lines.size() <= linesMax) return lines;
  const size_t more = lines.size() - linesMax + 1;
  const auto from = lines.begin() + static_cast<ptrdiff_t>(linesMax / 2);
  lines.insert(lines.erase(from, from + static_cast<ptrdiff_t>(more)), fmt::format("({} more)", more));
  return lines;
}

std::string changeLine(const formats::Json& event) {
  auto summary = event.at("summary").get<std::string>();
  if (summary.size() > kChangeBytesMax) summary = summary.substr(0, summary.rfind(' ', kChangeBytesMax)) + " ...";
  return fmt::format("{}  {}  {}", isoTime(event.at("time_ms").get<int64_t>()),
                     event.at("principal").is_null() ? "-" : event.at("principal").get<std::string>(), summary);
}

std::string headlineOf(const FindingBlock& block) {
  constexpr std::array<std::string_view, 3> kLabels = {"PROBLEM", "warning", "info"};
  return fmt::format("{:<7}  {}{}", kLabels.at(static_cast<size_t>(block.finding->severity)), block.finding->summary,
                     block.alike == 0 ? "" : fmt::format(" Likewise {} more: {}.", block.alike, block.finding->like));
}

// One line for each cause, unless `showsAll`.
TextLines symptomLines(const FindingBlock& block, bool showsAll) {
  std::map<std::string, size_t> counts;
  for (const Finding* one : block.symptoms) counts[one->cause] += 1 + one->similar;
  TextLines lines;
  for (const Finding* one : block.symptoms) {
    const size_t count = showsAll ? 1 + one->similar : std::exchange(counts[one->cause], 0);
    if (count > 0)
      lines.push_back(
          fmt::format("{}: {}{}", one->cause, one->summary, count == 1 ? "" : fmt::format(" ({} more)", count - 1)));
    if (!showsAll) continue;
    for (const std::string& line : one->evidence) lines.push_back("  " + line);
  }
  return lines;
}

struct ExplanationLayout {
  const formats::Json& answer;
  const std::string& flags;
  bool showsAll = false, isBrief = false;

  TextLines atMost(size_t linesMax, TextLines lines) const {
    return shortened(std::move(lines), isBrief ? linesMax : SIZE_MAX);
  }

  void addChange(TextLines& into, const Finding& finding, const std::string& lead) const {
    addLabeled(into, "follows", {lead + finding.change});
    addLabeled(into, "undo",
               {finding.undo.size() > kUndoBytesMax ? "the command is long; -J prints it"
                                                    : withConnectionFlags(finding.undo, flags)});
  }

  TextLines linesOf(const FindingBlock& block) const {
    Finding finding = *block.finding;
    const std::string& command = finding.adviceCommand;
    for (std::string& line : finding.evidence)
      if (!command.empty() && line.ends_with(command))
        line.replace(line.size() - command.size(), command.size(), withConnectionFlags(command, flags));
    TextLines lines = {"", headlineOf(block)};
    const std::string subject = finding.subject.value_or(monitor::Subject()).toString();
    if (subject == "cluster" || answer.at("subject") != subject) addLabeled(lines, "subject", {subject});
    addLabeled(lines, "cause", {finding.cause});
    addChange(lines, finding, "");
    addLabeled(lines, "evidence", atMost(kBriefEvidence, finding.evidence));
    addLabeled(lines, "explains", atMost(kBriefSymptoms, symptomLines(block, showsAll)));
    const auto changed = std::ranges::find_if(block.symptoms, [](const Finding* one) { return !one->change.empty(); });
    if (finding.change.empty() && changed != block.symptoms.end())
      addChange(lines, **changed, fmt::format("for {}: ", (*changed)->cause));
    addLabeled(lines, "next", {withConnectionFlags(finding.next, flags)});
    return lines;
  }

  TextLines footer() const {
    TextLines lines, changes, silenced;
    for (const formats::Json& event : answer.value("changes", formats::Json::array()))
      changes.push_back(changeLine(event));
    for (const formats::Json& silence : answer.value("silenced", formats::Json::array()))
      silenced.push_back(silenceText(silence));
    if (!changes.empty()) lines = {"", "recent changes"};
    if (isBrief) monitor::cutEvidence(changes, kBriefNotes + 1);
    for (const std::string& change : changes) lines.push_back("  " + change);
    lines.emplace_back();
    addLabeled(lines, "silenced", atMost(kBriefNotes, silenced));
    if (!isBrief) addLabeled(lines, "checked", answer.value("checked", TextLines()));
    addLabeled(lines, "unknown", atMost(kBriefNotes, answer.value("unknown", TextLines())));
    if (isBrief) addLabeled(lines, "more", {"--all shows all evidence, and what was checked"});
    return lines;
  }

  // In brief, the findings that do not fit keep only their headlines.
  TextLines linesOf(const std::string& title, const std::vector<FindingBlock>& blocks) const {
    const TextLines last = footer();
    const size_t room = isBrief ? kScreenLines - last.size() : SIZE_MAX;
    TextLines lines = {title};
    size_t at = 0;
    for (; at < blocks.size(); ++at) {
      const TextLines whole = linesOf(blocks[at]);
      const size_t reserved = at + 1 == blocks.size() ? 0 : std::min(blocks.size() - at, kHeadlinesReserved);
      if (at > 0 && lines.size() + whole.size() + reserved > room) break;
      lines.insert(lines.end(), whole.begin(), whole.end());
    }
    if (at < blocks.size()) lines.emplace_back();
    for (; at < blocks.size() && (lines.size() + 1 < room || at + 1 == blocks.size()); ++at)
      lines.push_back(fmt::format("{} ({})", headlineOf(blocks[at]), blocks[at].finding->cause));
    if (at < blocks.size()) lines.push_back(fmt::format("and {} more findings", blocks.size() - at));
    lines.insert(lines.end(), last.begin(), last.end());
    return lines;
  }
};

}  // namespace

std::string silenceText(const formats::Json& silence) {
  return fmt::format("{} of {} until {}", silence.at("cause").get<std::string>(),
                     monitor::subjectOf(silence.at("subject")).toString(),
                     isoTime(silence.at("until_ms").get<int64_t>()));
}

std::vector<std::string> explanationLines(const formats::Json& answer, const std::string& flags, bool showsAll) {
  const std::vector<Finding> findings = monitor::findingsIn(answer);
  const std::vector<FindingBlock> blocks = blocksOf(findings, !showsAll);
  auto omitted = answer.value("omitted", size_t{0});
  for (const Finding& finding : findings) omitted -= std::min(omitted, finding.similar);
  size_t concerns = omitted;
  for (const FindingBlock& block : blocks) concerns += block.finding->isConcern() ? 1 : 0;
  const size_t silenced = answer.value("silenced", formats::Json::array()).size();
  const std::string title =
      fmt::format("{}: {}{}{}", answer.at("subject").get<std::string>(),
                  concerns == 0 ? "the checks raised no warning"
                                : counted(concerns, "finding needs attention", "findings need attention"),
                  omitted == 0 ? "" : fmt::format(" ({} not shown)", omitted),
                  silenced == 0 ? "" : fmt::format(" ({} silenced)", silenced));
  ExplanationLayout layout{answer, flags, showsAll};
  layout.isBrief = !showsAll && layout.linesOf(title, blocks).size() > kScreenLines;
  return layout.linesOf(title, blocks);
}

}  // namespace mq::cli
