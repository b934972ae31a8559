// The return to a source that is mq: the returning cluster calls the route links.follow there.
#pragma once
#include "link/cutover/steps.h"

namespace mq::link {

Co<Result<bool>> isSourceMq(Source& source);

enum class FollowStage : uint8_t {
  check,   // changes nothing
  copy,    // pending until the source has all records
  finish,  // the source becomes writable; leaves in cutover.topics those that it has copied
};
StepResult askSourceToFollow(Cutover& cutover, FollowStage stage);

}  // namespace mq::link
