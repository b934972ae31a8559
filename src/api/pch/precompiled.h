// The headers that most files of api/ include, precompiled. No file may rely on it for its includes.
#pragma once
#include "admin/context.h"
#include "api/cluster_access.h"
#include "api/route.h"
#include "api/service.h"
#include "runtime/precompiled.h"
