// A controller's response as bytes, for the receipts in the metadata log (controller/receipts.h).
#pragma once
#include "base/bytes.h"
#include "controller/requests.h"

namespace mq::peer {

// Both throw kj::Exception as the functions of controller_messages.h do.
Buffer encodeAnswer(const Result<controller::Answered>& answer);
Result<controller::Answered> decodeAnswer(Bytes bytes);

}  // namespace mq::peer
