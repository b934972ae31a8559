// Lifts and restores fences, and undoes a promotion or a return that gives up, so that one side takes writes.
#pragma once
#include "link/cutover/steps.h"

namespace mq::link {

// These three work on cutover.topics.
StepResult liftFences(Cutover& cutover);
StepResult forgetFences(Cutover& cutover);
StepResult checkStoredFences(Cutover& cutover, bool isFenced);

StepResult unfenceCopies(Cutover& cutover);  // of the requested topics
// Creates the missing fences of cutover.topics, which are promoted. A failure is only a warning.
StepResult restoreFences(Cutover& cutover);

// Each adds a warning that says what it has done.
StepResult undoPromotion(Cutover& cutover);
StepResult undoReturn(Cutover& cutover);
// Cutover::finish(), but a refusal is undone first, and its message says so.
Co<Result<CutoverReport>> finishOrUndo(Cutover& cutover, Result<void> outcome, StepResult (*undo)(Cutover&));

}  // namespace mq::link
