#include "peer/methods.h"

#include <capnp/message.h>
#include <doctest/doctest.h>

#include "peer/fields.h"
#include "peer/peer.capnp.h"

using namespace mq;
using namespace mq::peer;

namespace {

// The message as text, after it was written, read and written again.
template <class T>
std::string textAfterCopy(capnp::StructSchema type, void (*copy)(Fields&, T&), T value) {
  capnp::MallocMessageBuilder first, second;
  Fields sent(first.initRoot<capnp::DynamicStruct>(type)), again(second.initRoot<capnp::DynamicStruct>(type));
  copy(sent, value);
  if constexpr (requires { value.failure(); }) {
    if (value) sent.checkComplete();
  }
  Fields received(sent.reader());
  T got;
  copy(received, got);
  copy(again, got);
  return kj::str(again.reader()).cStr();
}

auto schemaOfMethod(const char* name) { return capnp::Schema::from<schema::Services>().getMethodByName(name); }

template <class Request, class Response>
std::string parametersText(const Method<Request, Response>& method, Request request) {
  return textAfterCopy(schemaOfMethod(method.name).getParamType(), method.parameters, std::move(request));
}

template <class Request, class Response>
std::string resultsText(const Method<Request, Response>& method, std::type_identity_t<Result<Response>> result) {
  return textAfterCopy(schemaOfMethod(method.name).getResultType(), method.results, std::move(result));
}

}  // namespace

TEST_CASE("methods: parameters and results arrive in their fields") {
  const TopicIdPartition id{Uuid::fromHalves(1, 2), 3};
  CHECK(parametersText(kCopy, {id, Offset(4)}) ==
        "(request = (topicHigh = 1, topicLow = 2, partition = 3, from = 4, includesUncommitted = false))");
  CHECK(resultsText(kCopy, Buffer{'a'}) == R"((batches = "a"))");
  CHECK(resultsText(kCopy, Buffer()) == "()");
  CHECK(parametersText(kLogSizes, {{id, Offset(4)}}).ends_with("partition = 3)], from = [4])"));
  CHECK(resultsText(kLogSizes, std::vector<int64_t>{7, -1}) == "(sizes = [7, -1])");
  // An older controller reads only the status.
  CHECK(resultsText(kPrepareHandOvers, ReadyHandOvers()).starts_with("(status = (error = 0"));
  const std::string partly = resultsText(
      kPrepareHandOvers, ReadyHandOvers(std::in_place, 1, elections::HandOver{id, LeaderEpoch(1), NodeId(2)}));
  CHECK((partly.starts_with("(status = (error = 7") && partly.contains("successor = 2")));
  CHECK(parametersText(kCallApi, {"r", "p", "h", "a", "b", true}) ==
        R"((route = "r", principal = "p", host = "h", arguments = "a", principalAlias = "b", isOnlooker = true))");
  CHECK(resultsText(kCallApi, std::string("{}")) == R"((result = "{}"))");
  CHECK(parametersText(kGroupOffsets, {"g", id.topic}) == R"((request = (group = "g", topicHigh = 1, topicLow = 2)))");
  CHECK(resultsText(kGroupOffsets, coordinator::GroupOffsets{{Offset(5), LeaderEpoch(6)}, {}}) ==
        "(offsets = [5, -1], leaderEpochs = [6, -1])");
  CHECK(parametersText(kShareStates, coordinator::ShareStateCalls(1)).starts_with("(calls = [(isStore = false"));
  CHECK(resultsText(kShareStates, coordinator::ShareStateResults(1)).starts_with("(results = [(error = 0"));
  CHECK(parametersText(kAppendLetters, {id, {'a'}}).ends_with(R"(batch = "a")))"));
  CHECK(parametersText(kInspectKept, {id.topic, true}).ends_with("spares = true)"));
  const KeptCopy copy{.partition = 3, .transactions = {{ProducerId(7), Offset(8)}}};
  CHECK(resultsText(kInspectKept, planner::KeptReport{NodeId(1), 2, {copy}}).contains("(producer = 7, first = 8)"));
  CHECK(resultsText(kAppendLetters, {}) == "(status = (error = 0))");
}

TEST_CASE("methods: a failure is sent without results") {
  const Failure why(Error::notController, "why");
  for (const std::string& text : {resultsText(kCopy, why), resultsText(kCallApi, why), resultsText(kGroupOffsets, why),
                                  resultsText(kShareStates, why), resultsText(kAppendLetters, why)})
    CHECK(text == R"((status = (error = 41, message = "why")))");
}

TEST_CASE("Fields: a field of the schema without a row is an error") {
  capnp::MallocMessageBuilder message;
  Fields field(capnp::toDynamic(message.initRoot<schema::Address>()));
  Address address;
  field("host", address.host);
  CHECK_THROWS_AS(field.checkComplete(), kj::Exception);
  field("port", address.port);
  CHECK_NOTHROW(field.checkComplete());
}
