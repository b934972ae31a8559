#!/usr/bin/env python3
"""Takes out the rules for the hidden records of live topics, one at a time; `mq_sim --hiding` must notice.

    test/sim/planted_hiding.py [--list] [--seeds 64] [--build build] [NAME...]        in a tree without changes
"""
import sys

import planting

HIDDEN, PLANNER = "src/replica/hidden_records.cc", "src/planner/planner_hidden.cc"
ERASURE = "src/api/erasure.cc"

FAULTS = {
    "a stale follower serves hidden records": (HIDDEN, "std::max(committedEnd(), leadersEnd_)", "committedEnd()"),
    "offsets stay hidden after an unclean election": (HIDDEN, "if (record_ == nullptr || replica_.log_ == nullptr) return Offset(0);",
                                                      "if (record_ == nullptr || replica_.log_ == nullptr) return Offset(0);\n  if (record_) return Offset(INT64_MAX);"),
    "the present retention removes": (HIDDEN, "former != nullptr ? std::optional", "former != nullptr && isRemoving_ ? std::optional"),
    "a leader removes what is kept": (HIDDEN, "record_->start : record_->removeBelow;", "record_->start : record_->start;"),
    "removed segments wait for their delay": (HIDDEN, "record_ ? record_->start : Offset(0));", "Offset(0));"),
    "a search by time finds hidden records": ("src/replica/partition_remote.cc", "tiered.first);", "Offset(0));"),
    "an erasure removes nothing": (PLANNER, "raiseRemoval(next, next.start, HiddenRemoval::erased);", ""),
    "a full disk keeps hidden records": ("src/broker/kept_space.cc", "evictHidden(kept.id, *kept.hiddenEnd);", "{}"),
    "a restore conceals a loss": ("src/planner/keeping.cc", "return {wanted, available,", "return {available, available,"),
    "a trim without a controller is not reported": (HIDDEN, "unreported_ = {offsets, cause};", ""),
    "one trim too many is kept": (PLANNER, "keptEnds.size() > metadata::kTrimsKept", "keptEnds.size() > metadata::kTrimsKept + 1"),
    "one trim too few is kept": (PLANNER, "keptEnds.size() > metadata::kTrimsKept", "keptEnds.size() >= metadata::kTrimsKept"),
    "a restored topic forgets its former retention": ("src/planner/kept_topics.cc", "if (plan->formerRetention) {", "if (false) {"),
    "compaction joins hidden segments with later ones": (  # past both guards
        "src/storage/log_clean.cc", "plan.hiddenEnd = log_.start.hiddenEnd();", "log_.start.setHiddenEnd(Offset(0));"),
    "an upload joins hidden records with later ones": ("src/tier/upload.cc", "segment.hiddenEnd = manifest.hiddenEnd;", ""),
    "an erasure conceals a file that also has later records": (ERASURE, "erased.mixed.push_back(offsets);", "{}"),
    "an erasure does not wait for the store": (ERASURE, "tiered == nullptr || !tiered->hasRemovedBelow(below);", "false;"),
    "an erasure leaves the cache of tiered records": (ERASURE, "if (tier::Tiering* tiering = context.tieringOf(shard))",
                                                      "if (tier::Tiering* tiering = nullptr)"),
    "a diverged replica sets hidden records aside": (PLANNER, "partition.cutHidden.push_back({asked.epochEnd, records});", "{}"),
    "a manifest drops hidden objects": ("src/tier/tiered_partition.cc", "dropBelow(next, partition_->storedStart());",
                                        "dropBelow(next, metadata::StoredStart(partition_->logStart()));"),
}

TARGETS = ["test/sim/cluster/mq_sim"]

if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 64, lambda directory, seeds: planting.broken_seeds(directory, "--hiding", seeds)))
