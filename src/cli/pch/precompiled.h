// The headers that most files of cli/ include, precompiled. No file may rely on it for its includes.
#pragma once
#include "base/precompiled.h"
#include "cli/client/admin.h"
#include "cli/client/client.h"
#include "cli/commands.h"
#include "cli/flag_values.h"
#include "cli/output.h"
