// The store for file:///DIR: one file for each key, in a directory that all brokers share.
#pragma once
#include "store.h"

namespace mq::stores {

// Checks the URL without touching the directory, which may be on a network file system that is down.
std::unique_ptr<Store> openDirectoryStore(std::string_view url);

}  // namespace mq::stores
