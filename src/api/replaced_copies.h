// A broker that returns after a repair sets its replaced replicas aside, if the one replica that they were copied from
// may have been a backup. It deletes such a copy once the leader confirms that it has all its records.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "runtime/coro.h"

namespace mq::api {

class Service;

// Runs until it is cancelled. `setAside` returns what health reports, which changes with quarantine/.
Co<void> deleteReplacedCopies(Service& service, std::function<std::vector<std::string>()> setAside);

}  // namespace mq::api
