#!/usr/bin/env python3
"""Takes out the guards of the balancer, one at a time.

    test/sim/planted_balance.py [--list] [--seeds 100] [--build build] [NAME...]        in a tree without changes

A name begins with "seeds" if `mq_sim --balance` must notice, and with "unit" if the tests of a round must.
"""
import pathlib
import sys

import planting

ROUND, CLOCKS = "src/balance/balance_round.cc", "src/balance/balance_clocks.cc"
LAYOUT, GROWTH = "src/balance/replica_layout.cc", "src/balance/partition_growth.cc"
BALANCER, CUT_OFF = "src/controller/balancer.cc", "src/planner/cut_off_brokers.cc"
COPIES = "src/api/replaced_copies.cc"

FAULTS = {
    "seeds: no delay": (CLOCKS, "drainedDelay() : times.delay", "drainedDelay() : times.delay / 10"),
    "seeds: flapping prevents a repair": (CLOCKS, "clock.earlier += lasted;", "clock.earlier = 0s;"),
    "seeds: an outage is repaired": (CLOCKS, "3 * down.size() >= all", "down.size() >= all"),
    "seeds: an operator's move is replaced": (ROUND, "if (state.isMoving)\n      return waitFor(", "if (state.isStuck) return waitFor("),
    "seeds: off cancels nothing": (ROUND, "if (isAllowed && why.empty())", "if (why.empty())"),
    "seeds: a drained broker is a target": (ROUND, "!broker.isSpared && broker.isSettled", "broker.isSettled"),
    "seeds: a move loses a rack": (LAYOUT, "return rackOf(move.from) == rackOf(move.to) ||", "return move.from != move.to ||"),
    "unit: a survivor is filled": (LAYOUT, "return fitsOnDisk && !isAbove(node, percent, partition.bytes);", "return fitsOnDisk || percent > 0;"),
    "seeds: a runaway topic spreads": (ROUND, "partition.bytes + gainOf(partition) +", "partition.bytes +"),
    "seeds: a rack stays lost": (ROUND, "if (state.substitutes.empty() ||", "if (!state.substitutes.empty() ||"),
    "seeds: a broker's mode is ignored": (BALANCER, "elections::enforcedTopicDefaults(settings.topicDefaults, image)", "settings.topicDefaults"),
    "seeds: a cut-off leader stays": (CUT_OFF, "partition.isr.size() < rules.minInSync", "partition.isr.size() > rules.minInSync"),
    "seeds: a cut-off broker is a target": (ROUND, " && !broker.isCutOff", ""),
    "seeds: a replaced copy stays": (COPIES, "if (!isCovered) co_return", "if (isCovered) co_return"),
    "seeds: a copy is deleted against the answer": (COPIES, 'Offset(answer->value("covered", from.value()))', "run.end"),
    "seeds: a longer log covers a copy": (COPIES, "own.end == wanted.end && own.digest == wanted.digest;", "own.end >= wanted.end;"),
    "unit: a restart puts off a repair": (CLOCKS, "now - outageBegan_ >= times.round()", "now >= outageBegan_"),
    "unit: moves never end": (ROUND, "2 * partition.weight() > brokers_", "0 > brokers_"),
    "unit: spread ignores the leaders": (ROUND, "OfferRank(share, forLeaders,", "OfferRank(share, forLeaders / 2,"),
    "unit: empty replicas fill a broker": (ROUND, "lacksBytes && kind.isLarge", "lacksBytes && kind.isLarge && share > 1"),
    "unit: a copy that counts is cancelled": (ROUND, "state.leader >= 0 && !counts(state.to)", "state.leader >= 0"),
    "unit: a leaderless move is cancelled": (ROUND, "state.leader >= 0 && !counts(state.to)", "!counts(state.to)"),
    "unit: a runaway partition moves": (ROUND, "partition.bytes + gainOf(partition) +", "partition.bytes +"),
    "unit: growing partitions add up unseen": (ROUND, "growth_[move.to] += gainOf(partition);", ""),
    "unit: unknown growth counts as none": (ROUND, "return !stateOf(partition).growth || !bearsGrowth", "return !bearsGrowth"),
    "unit: a repair ignores growth": (ROUND, "anyLasts ? lasts(node)", "anyLasts ? suits(node)"),
    "unit: refusing writes counts as rest": (GROWTH, "beforePause_ = perDay_;", "perDay_ = 0;"),
    "unit: a replica in sync loses its rack": (ROUND, "from) && !hasBroker(stateOf(*partition).inSync, from)", "from)"),
    "unit: no pace": (ROUND, "return input_.isPreview || traffic", "return !input_.isPreview || traffic"),
}

TARGETS = ["test/sim/cluster/mq_sim", "test/unit/controller/controller_test"]


def hunt(directory: str, seeds: int) -> list[str]:
    if planting.planted_name(FAULTS).startswith("seeds"):
        return planting.broken_seeds(directory, "--balance", seeds)
    ran = planting.run([pathlib.Path(directory).resolve() / TARGETS[1], "--test-case=balance *"], timeout=600)
    return ["the tests of a round"] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 100, hunt))
