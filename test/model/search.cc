#include "search.h"

#include <cstdlib>

#include <fmt/ranges.h>

#include "base/check.h"
#include "hidden.h"
#include "promises.h"
#include "steps.h"

namespace mq::model {
namespace {

static_assert(sizeof(State) <= MODEL_STATE_WORDS * sizeof(int) && std::has_unique_object_representations_v<State>);

std::vector<Step> allowedSteps;
bool printsSteps = false;

std::string textOf(const Log& log, int visible) {
  std::string text;
  for (int offset = 0; offset <= log.end; ++offset) {
    if (offset == log.highWatermark) text += '|';
    if (offset == log.end) break;
    const Record record = log.records[offset];
    const char first = offset < visible ? 'A' : 'a';
    text += offset < log.start ? "_" : fmt::format("{}{}", static_cast<char>(first + record.name), int{record.epoch});
  }
  return text;
}

void printStep(const std::string& step, const State& state) {
  const Metadata& now = state.metadata();
  fmt::print("> {:52}{:7}", step, now.leader == kNobody ? "-" : fmt::to_string(now.leader));
  for (const Set set : {now.isr, now.eligible, now.unverified, now.diverged})
    fmt::print("{:6}", set.isEmpty() ? "-" : fmt::to_string(fmt::join(set.nodes(), "")));
  for (const Node node : options.brokers) fmt::print("{:9}", textOf(state.disks[node].log, visibleStart(state, node)));
  fmt::print("\n");
}

}  // namespace

extern "C" void modelBegin(int* state) {
  const char* words = std::getenv("MODEL_SEARCH");
  MQ_CHECK(words != nullptr);
  options = Options(words);
  allowedSteps = stepsOfSearch();
  options.checkAllUsed();
  MQ_CHECK(allowedSteps.size() <= MODEL_STEPS_MAX, allowedSteps.size());
  const State& first = *new (state) State(firstState());
  MQ_CHECK(std::atexit([] { fmt::print("digest: {:016x}\n", digestOfDecisions()); }) == 0);
  printsSteps = std::getenv("MODEL_PRINT") != nullptr;
  if (!printsSteps) return;
  fmt::print("> {:52}leader isr   elig  unver diver logs\n", "");
  printStep("the topic is created", first);
}

extern "C" int modelAllows(const int* words, int number) {
  const auto& state = *reinterpret_cast<const State*>(words);
  return number < std::ssize(allowedSteps) && !state.isOver && allowedSteps[number].isAllowed(state);
}

extern "C" int modelTake(int* words, int number) {
  auto& state = *reinterpret_cast<State*>(words);
  const State before = state;
  take(allowedSteps[number], state);
  const char* broken = state.isOver ? nullptr : brokenPromise(before, state);
  if (printsSteps) printStep(allowedSteps[number].text, state);
  if (broken != nullptr) fmt::print("broken promise: {}\n", broken);
  if (state.isOver) state = {.isOver = true};
  return broken == nullptr;
}

}  // namespace mq::model
