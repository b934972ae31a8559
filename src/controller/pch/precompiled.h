// The headers that most files of controller/ include, precompiled. No file may rely on it for its includes.
#pragma once
#include "controller/elections.h"
#include "controller/planner.h"
#include "runtime/precompiled.h"
