// A receipt tells the sender of a request what became of it, even if the controller dies before it responds. It is
// committed with the request's own entry, as a tagged field of the first record. Images and snapshots do not keep it,
// and older nodes skip it.
//
//   tag 1000   the ticket's id as int64, then the response (Peers::encode), unless that is too large
#pragma once
#include <optional>

#include "controller/peers.h"
#include "metadata/record.h"

namespace mq::controller {

struct Receipt {
  uint64_t ticket = 0;
  Bytes response;  // points into the record

  Result<Answered> answer(const Peers& peers) const;
};

void addReceipt(metadata::Record& record, Ticket ticket, const Result<Answered>& answer, const Peers& peers);
std::optional<Receipt> receiptIn(const metadata::Record& record);

}  // namespace mq::controller
