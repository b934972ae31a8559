// Before a change of a listener's keystore or truststore is stored, each broker that it concerns tries the files.
#pragma once
#include "api/route.h"
#include "metadata/image.h"

namespace mq::api {

inline constexpr std::string_view kTryKeyStoresRoute = "cluster.try-key-stores";
Reply tryKeyStoresHere(Call& call);

// `next`: the resource's settings after the change. A broker that does not answer checks the files when it loads them.
Co<Result<void>> tryKeyStores(Service& service, security::Principal principal, metadata::ConfigResource resource,
                              metadata::Configs next);

}  // namespace mq::api
