// The effects of a change of settings (admin/plans/effects.h), as the warnings of a route.
#pragma once
#include <string>
#include <vector>

#include "api/route.h"
#include "metadata/image.h"

namespace mq::api {

inline constexpr Field kEffectsResult = optional(
    "warnings", listOf(text()), "Present if the change can delete or reorder records. A dry run has them too.");

// `settings` maps names to values, or to null. Ask before the change is made.
Co<std::vector<std::string>> effectsOfSettings(Call& call, metadata::ConfigResource resource, Json settings);

// Brokers differ in their static settings, so each judges a change of its defaults itself.
inline constexpr std::string_view kOwnEffectsRoute = "settings.own-effects";
Reply answerOwnEffects(Call& call);

}  // namespace mq::api
