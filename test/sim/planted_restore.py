#!/usr/bin/env python3
"""Takes out the protections of a restore, one at a time; the simulation must notice.

    test/sim/planted_restore.py [--list] [--seeds 20] [--build build] [NAME...]        in a tree without changes
"""
import pathlib
import sys

import planting

FAULTS = {
    "the new cluster's defaults apply": (
        "src/tier/restore/settings.cc", "  reconcileSettings(settings, defaults);", "  for (const auto& entry : inherited) settings.erase(entry.first);"),
    "a restore always adopts": ("src/tier/restore/partition.cc", "if (!target.adopts) manifest.adopted.clear();", ""),
    "a later adoption is ignored": ("src/tier/restore/restore.cc", "if (!request_.adopt || unadopted.empty())", "if (topic != nullptr)"),
}

TARGETS = ["test/sim/cluster/mq_sim"]


def hunt(directory, seeds):
    ran = planting.run([str(pathlib.Path(directory).resolve() / TARGETS[0]), "--restores", "--runs", str(seeds)], timeout=3600)
    return [(ran.stdout or ran.stderr).partition("\n")[0][:140]] if ran.returncode != 0 else []


if __name__ == "__main__":
    sys.exit(planting.main(__doc__, FAULTS, TARGETS, 20, hunt))
