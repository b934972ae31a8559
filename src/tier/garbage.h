// What `mq tier gc` does on a broker. It needs only the metadata and the store, so any broker can serve it.
#pragma once
#include "tier/restore/source.h"
#include "tier/work_context.h"
#include "wire/tier_response.h"

namespace mq::tier {

// Lists the whole store and deletes objects that this cluster owns and can never need again; at most `limit` of them.
// It reports the objects of other owners and leaves them alone. A stale image only makes it find less.
Co<Result<wire::TierResponse>> collectGarbage(WorkContext& context, RestoreSource& source, bool validateOnly,
                                              size_t limit);

}  // namespace mq::tier
