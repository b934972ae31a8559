// Comes before every file that g++ 14 compiles. That compiler crashes on a coroutine if a parameter or an awaited
// temporary has a destructor that may throw (GCC bug 102051), and every promise has one through kj::Own.
// Here kj::Own loses that permission. An exception from such a destructor then ends the process.
#pragma once
#include <kj/common.h>

#define noexcept(condition) noexcept
#include <kj/memory.h>
#undef noexcept
