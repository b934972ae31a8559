// Takes the place of the console's files in a build without the console.
#include "http/console_files.h"

std::span<const mq::http::ConsoleFile> mq::http::consoleFiles() { return {}; }
