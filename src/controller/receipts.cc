#include "controller/receipts.h"

namespace mq::controller {
namespace {

constexpr uint32_t kReceiptTag = 1000;
constexpr size_t kReceiptBytesMax = 1_MiB;

}  // namespace

Result<Answered> Receipt::answer(const Peers& peers) const {
  try {
    return peers.decode(response);
  } catch (const kj::Exception&) {
    return failure(Error::requestTimedOut, "the request has taken effect, but the controller's response was lost");
  }
}

void addReceipt(metadata::Record& record, Ticket ticket, const Result<Answered>& answer, const Peers& peers) {
  Buffer value;
  ByteWriter out(value);
  out.int64(static_cast<int64_t>(ticket.id));
  Buffer response;
  const bool isEncoded = kj::runCatchingExceptions([&] { response = peers.encode(answer); }) == nullptr;
  if (isEncoded && response.size() <= kReceiptBytesMax) out.bytes(response);
  auto* tags = std::visit([](auto& kind) { return &kind.unknownTags; }, static_cast<metadata::AnyRecord&>(record));
  tags->assign({{kReceiptTag, std::move(value)}});
}

std::optional<Receipt> receiptIn(const metadata::Record& record) {
  const auto tags = std::visit([](const auto& kind) { return kind.unknownTags.list(); },
                               static_cast<const metadata::AnyRecord&>(record));
  for (const wire::UnknownTag& field : tags) {
    ByteReader in(field.value);
    const auto ticket = static_cast<uint64_t>(in.int64());
    if (field.tag == kReceiptTag && in.ok()) return Receipt{ticket, Bytes(field.value).subspan(in.position())};
  }
  return std::nullopt;
}

}  // namespace mq::controller
