#include "kafka/batches_in_flight.h"

#include "record/batch.h"

namespace mq::kafka {

BatchesInFlight::Ticket BatchesInFlight::add(std::string_view topic, int32_t partition, Bytes batch) {
  if (batch.size() < record::Layout::kHeaderBytes) return {};
  const record::BatchView view(batch);
  if (view.magic() != record::kMagic || !view.hasProducerId()) return {};
  auto place = [&](int32_t sequence) {
    const std::hash<std::string_view> hash;
    const int64_t fields[] = {static_cast<int64_t>(hash(topic)), partition, view.producerId().value(),
                              view.producerEpoch(), sequence};
    return hash({reinterpret_cast<const char*>(fields), sizeof fields});
  };
  const Ticket ticket{.hasPredecessor = ends_.erase(place(view.baseSequence())) > 0,
                      .end = place(record::sequenceAfter(view.lastSequence(), 1))};
  if (ends_.size() == kKeptMax) ends_.clear();
  ends_.insert(ticket.end);
  return ticket;
}

}  // namespace mq::kafka
