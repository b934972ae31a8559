// The fence: ACLs at the source that deny Write on a topic to every user.
#pragma once
#include "link/cutover/source_requests.h"
#include "metadata/links.h"

namespace mq::link {

using Fences = std::map<std::string, metadata::SourceFence>;  // by topic

// Under allow.everyone.if.no.acl.found, a topic's first ACL locks out its readers, so it also needs an Allow.
// `allowsEveryone` is that setting, for a source that hides it. `broker` is any broker of the source. A topic that has
// the Deny already gets `inherited`.
Co<Result<Fences>> planFences(Source& source, int32_t broker, std::vector<std::string> topics,
                              std::optional<bool> allowsEveryone);
// Whether the link's login may create and delete fences, as far as the source tells. `advice` ends a refusal.
Co<Result<void>> checkMayFence(Source& source, std::string advice);
Co<Result<Fences>> missingFences(Source& source, Fences fences);
Co<Result<void>> createFences(Source& source, Fences fences);
Co<Result<void>> deleteFences(Source& source, Fences fences);
// Pending unless each leader shows the fence of its topics, or with `isFenced` false, none does.
Co<Result<void>> checkFences(Source& source, SourceLeaders leaders, bool isFenced);
// Whether each topic's leaders let the link's login write to it. It lacks the topics whose rights are not reported.
Co<Result<std::map<std::string, bool>>> mayWriteAtSource(Source& source, SourceLeaders leaders);

}  // namespace mq::link
