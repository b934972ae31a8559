// Problem: a failure as an HTTP client sees it (RFC 9457), with Kafka's error name and what to try.
#pragma once
#include <expected>
#include <span>
#include <string>

#include "api/mismatch.h"
#include "http/exchange.h"

namespace mq::http {

inline constexpr std::string_view kProblemType = "application/problem+json";

struct Problem {
  Problem(Failure cause);  // the status and the hint follow from the error
  explicit Problem(api::Mismatch wrong);
  Problem(unsigned httpStatus, Failure cause, std::string advice = {});

  unsigned status;
  Failure failure;
  std::string hint;
  std::string_view see;  // a route that helps; a constant
  std::optional<api::Mismatch> mismatch;
  std::string allowedMethods;  // of a 405
};

template <class T>
using OrProblem = std::expected<T, Problem>;

api::Json problemJson(const Problem& problem);
Answer problemAnswer(const Problem& problem);
std::span<const api::Field> problemFields();

}  // namespace mq::http
