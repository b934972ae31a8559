// The headers that most files of kafka/ include, precompiled. No file may rely on it for its includes.
#pragma once
#include "admin/context.h"
#include "kafka/handlers/handlers.h"
#include "kafka/server.h"
#include "runtime/precompiled.h"
