"""The rules by which a run of Kafka's tests fails."""
import contextlib
import io
import pathlib
import unittest

from results import Results, expected_failures, lines
from run import select

HERE = pathlib.Path(__file__).resolve().parent


def totals(outcome, test, required=()):
    results = Results({"4.4/A.listed": "a reason", "4.4/A.racy": "By chance: a reason"})
    with contextlib.redirect_stdout(io.StringIO()) as output:
        results.add(outcome, test)
        results.require(required)
        return results.finish(), [int(count) for count in output.getvalue().splitlines()[-1].split()[::2]]


class Rules(unittest.TestCase):
    def test_only_a_listed_failure_is_excused(self):
        self.assertEqual(totals("failed", "4.4/A.listed#2"), (0, [0, 0, 1]))
        for outcome, test in [("failed", "4.4/A.listedToo"), ("failed", "4.0/A.listed"), ("passed", "4.4/A.listed"), ("broken", "4.4/A.listed")]:
            self.assertEqual(totals(outcome, test), (1, [0, 1, 0]), (outcome, test))

    def test_a_failure_by_chance_may_pass_but_must_run_and_not_crash(self):
        self.assertEqual(totals("passed", "4.4/A.racy"), (0, [1, 0, 0]))
        self.assertEqual(totals("failed", "4.4/A.racy"), (0, [0, 0, 1]))
        self.assertEqual(totals("broken", "4.4/A.racy"), (1, [0, 1, 0]))
        self.assertEqual(totals("passed", "4.4/A.other", ["4.4/A.racy"]), (1, [1, 1, 0]))

    def test_what_did_not_run_has_not_passed(self):
        self.assertEqual(totals("n/a", "4.4/A.other"), (0, [0, 0, 1]))
        self.assertEqual(totals("passed", "4.4/A.other#1", ["A", "A.other", "A.absent"]), (1, [1, 1, 0]))

    def test_tests_that_must_apply_cannot_all_be_skipped(self):
        for rule in lambda results: results.require_applicable(["A"]), lambda results: results.require_passes(1):
            for outcome, code in ("passed", 0), ("n/a", 1):
                results = Results({})
                with contextlib.redirect_stdout(io.StringIO()):
                    results.add(outcome, "4.4/A.one")
                    rule(results)
                    self.assertEqual(results.finish(), code)

    def test_a_part_counts_only_its_classes(self):
        results = Results({})
        with contextlib.redirect_stdout(io.StringIO()) as output:
            for outcome, test in [("passed", "4.4/A.one#1"), ("n/a", "4.4/A.two"), ("passed", "4.4/B.one")]:
                results.add(outcome, test)
            results.print_part("list", {"4.4/A"})
        self.assertIn("list: 1 of 2 passed", output.getvalue())

    def test_the_lists_name_known_classes(self):
        self.assertTrue(list(select([*expected_failures(HERE / "expected_failures.txt"), *lines(HERE / "short.txt")])))


if __name__ == "__main__":
    unittest.main()
