// Looks for the bytes of records in every file of every broker, and in every object of the store.
#pragma once
#include "fleet.h"
#include "sim_store.h"

namespace mq::sim {

// A tag is a text that only one record has. It begins with '<' and ends with '>'.
using Tags = std::set<std::string, std::less<>>;

// Each place is named once, with the first of the tags that it has.
std::vector<std::string> placesWith(const Tags& tags, Fleet& fleet, const SimStore& store);

// Does what a failed erasure asks of the operator: deletes the .cut files and the quarantine's folders that it names.
void deleteNamedFiles(std::string_view refusal, Fleet& fleet);

}  // namespace mq::sim
