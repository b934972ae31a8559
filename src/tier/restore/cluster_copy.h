// The copies of a cluster's metadata and group offsets in the store, from which `mq tier restore` works.
//
// The attempt in a copy's key is the position, in the metadata log or in __consumer_offsets, that the copy reflects.
#pragma once
#include "config/broker_settings.h"
#include "metadata/image.h"
#include "tier/metadata_copy.h"
#include "tier/offsets_copy.h"
#include "tier/store_client.h"

namespace mq::tier {

// The copy's time is left at 0.
MetadataCopy copyOfMetadata(const metadata::Image& image, const config::BrokerSettings& settings);
// The value of each topic setting that a topic without an override has on a broker with these settings.
config::Overrides topicDefaultsOf(const metadata::Image& image, const config::BrokerSettings& settings);
// Refuses if a broker with these settings would admit clients that the copied cluster kept out.
Result<void> checkAsSecureAs(const MetadataCopy& copy, const config::BrokerSettings& settings);

Buffer encodeCopy(const MetadataCopy& copy);
Buffer encodeCopy(const OffsetsCopy& copy);
Result<MetadataCopy> decodeMetadataCopy(Bytes object);
Result<OffsetsCopy> decodeOffsetsCopy(Bytes object);

// The keys of the copies in a listing, newest first.
std::vector<std::string> copiesByAge(const std::vector<plugin::ObjectInfo>& listing);

}  // namespace mq::tier
