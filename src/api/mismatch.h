// Why a JSON object does not fit the fields of a route.
#pragma once
#include <optional>
#include <string>

#include "api/schema.h"

namespace mq::api {

struct Mismatch {
  std::string problem;    // "must be an integer"
  std::string path = {};  // "records[0].partition"; empty: the object itself
  std::string name = {};  // the last name in the path

  Failure toFailure() const;  // that of checkFields()
};

std::optional<Mismatch> findMismatch(std::span<const Field> fields, const Json& object);

}  // namespace mq::api
