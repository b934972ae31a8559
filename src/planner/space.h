// Whether the metadata log has room. The log reports it, and the planner refuses requests by it.
#pragma once

namespace mq::planner {

enum class Space {
  plenty,  // the next frame has room, whatever happens to the disk
  low,     // written, but the disk is full and the reserve is being used up: write only what frees space
  none,    // not written
};

}  // namespace mq::planner
