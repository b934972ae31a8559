#include "peer/methods.h"

#include "peer/controller_messages.h"
#include "peer/coordinator_messages.h"
#include "peer/replication_messages.h"

namespace mq::peer {

namespace {

template <class Request>
void requestField(Fields& field, Request& request) {
  field("request", request);
}
void statusField(Fields& field, Result<void>& status) { field("status", status); }

template <class Requests>
void requestsField(Fields& field, Requests& requests) {
  field("requests", requests);
}
void markersResults(Fields& field, Result<std::vector<Error>>& errors) {
  copyFailure(field, "status", errors);
  if (errors) field("errors", *errors);
}

void groupOffsetsResults(Fields& field, Result<coordinator::GroupOffsets>& result) {
  copyFailure(field, "status", result);
  if (!result) return;
  field.slot("offsets").copyList(result->size(), [&](Slot item, unsigned i) {
    item.copy((field.isReading() ? result->emplace_back() : (*result)[i]).offset);
  });
  field.slot("leaderEpochs").copyList(result->size(), [&](Slot item, unsigned i) {
    if (i < result->size()) item.copy((*result)[i].leaderEpoch);
  });
}

void shareStatesParameters(Fields& field, coordinator::ShareStateCalls& calls) { field("calls", calls); }
void shareStatesResults(Fields& field, Result<coordinator::ShareStateResults>& results) {
  copyFailure(field, "status", results);
  if (results) field("results", *results);
}

void copyParameters(Fields& field, replica::CopyRequest& request) {
  Fields inner = field.slot("request").fields();
  if (!field.isReading()) return write(inner.builder().as<schema::CopyRequest>(), request);
  request = read(inner.reader().as<schema::CopyRequest>());
}
void copyResults(Fields& field, Result<Buffer>& batches) {
  copyFailure(field, "status", batches);
  if (batches && field.isPresent("batches", !batches->empty())) field("batches", *batches);
}

void logSizesParameters(Fields& field, std::vector<replica::CopyRequest>& logs) {
  std::vector<TopicIdPartition> ids;
  std::vector<int64_t> offsets;
  for (const replica::CopyRequest& log : logs) {
    ids.push_back(log.id);
    offsets.push_back(log.from.value());
  }
  field("partitions", ids);
  field("from", offsets);
  if (!field.isReading()) return;
  offsets.resize(ids.size());
  for (size_t i = 0; i < ids.size(); ++i) logs.push_back({ids[i], Offset(std::max<int64_t>(offsets[i], 0))});
}
void logSizesResults(Fields& field, Result<std::vector<int64_t>>& sizes) {
  copyFailure(field, "status", sizes);
  if (sizes) field("sizes", *sizes);
}

void handOverParameters(Fields& field, std::vector<elections::HandOver>& handOvers) { field("handOvers", handOvers); }
void handOverResults(Fields& field, Result<ReadyHandOvers>& result) {
  Result<void> status = !result               ? result.failure()
                        : result->has_value() ? Result<void>(Error::requestTimedOut)
                                              : Result<void>();
  std::vector<elections::HandOver> ready =
      result ? result->value_or(std::vector<elections::HandOver>()) : std::vector<elections::HandOver>();
  field("status", status);
  field("ready", ready);
  if (field.isReading() && !status) result = ReadyHandOvers(std::move(ready));
}

void apiParameters(Fields& field, ApiCall& call) {
  MQ_FIELDS(call, route, principal, principalAlias, host, arguments, isOnlooker);
}
void apiResults(Fields& field, Result<std::string>& result) {
  copyFailure(field, "status", result);
  if (result) field("result", *result);
}

void keptParameters(Fields& field, KeptInspection& inspection) { MQ_FIELDS(inspection, topic, spares); }
void noParameters(Fields&, std::monostate&) {}
template <class Report>
void reportResults(Fields& field, Result<Report>& report) {
  copyFailure(field, "status", report);
  if (report) field("report", *report);
}

}  // namespace

const Method<coordinator::MarkerRequest, void> kWriteMarker = {"writeMarker", Channel::control, Error::networkException,
                                                               requestField, statusField};
const Method<coordinator::EntryRequest, void> kMayEnter = {"mayEnter", Channel::control, Error::coordinatorNotAvailable,
                                                           requestField, statusField};
const Method<coordinator::MarkerRequests, std::vector<Error>> kWriteMarkers = {
    "writeMarkers", Channel::control, std::nullopt, requestsField, markersResults};
const Method<coordinator::EntryRequests, void> kMayAllEnter = {"mayAllEnter", Channel::control, std::nullopt,
                                                               requestsField, statusField};
const Method<coordinator::LettersRequest, void> kAppendLetters = {"appendLetters", Channel::bulk,
                                                                  Error::networkException, requestField, statusField};
const Method<coordinator::GroupOffsetsRequest, coordinator::GroupOffsets> kGroupOffsets = {
    "groupOffsets", Channel::control, Error::coordinatorNotAvailable, requestField, groupOffsetsResults};
const Method<coordinator::ShareStateCalls, coordinator::ShareStateResults> kShareStates = {
    "shareStates", Channel::control, Error::coordinatorNotAvailable, shareStatesParameters, shareStatesResults};
const Method<replica::CopyRequest, Buffer> kCopy = {"copy", Channel::bulk, Error::networkException, copyParameters,
                                                    copyResults};
const Method<std::vector<replica::CopyRequest>, std::vector<int64_t>> kLogSizes = {
    "logSizes", Channel::control, std::nullopt, logSizesParameters, logSizesResults};
const Method<std::vector<elections::HandOver>, ReadyHandOvers> kPrepareHandOvers = {
    "prepareHandOvers", Channel::control, std::nullopt, handOverParameters, handOverResults};
const Method<ApiCall, std::string> kCallApi = {"callApi", Channel::bulk, std::nullopt, apiParameters, apiResults};
const Method<KeptInspection, planner::KeptReport> kInspectKept = {"inspectKept", Channel::bulk, std::nullopt,
                                                                  keptParameters, reportResults};
const Method<std::monostate, balance::SpaceReport> kMeasure = {"measure", Channel::bulk, std::nullopt, noParameters,
                                                               reportResults};

}  // namespace mq::peer
