"""Power cuts below ext4 and XFS. `power_cuts.py --cuts 200` is the long version."""
import unittest

import crash
import power_cuts


def test_acknowledged_records_survive_on_ext4():
    power_cuts.run("ext4", len(power_cuts.LOADS))


def test_acknowledged_records_survive_on_xfs():
    power_cuts.run("xfs", len(power_cuts.LOADS))


def test_a_disk_that_gets_no_flushes_loses_acknowledged_records():
    with power_cuts.new_machine("ext4") as machine:
        machine.volume.sync()
        machine.volume.tune("queue/write_cache", "write through")  # the kernel believes that the disk has no cache
        machine.cut_under("lone", {"an acknowledgement": lambda: machine.partitions["lone", 0].acked})
        with unittest.TestCase().assertRaisesRegex(crash.Loss, "lone-0 ends at 0 acknowledged was"):
            machine.recover(survival=0)
