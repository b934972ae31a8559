"""The last line of `./dev test` counts the tests inside each program, and never turns a failure or a skip into a pass."""
import json
import pathlib
import subprocess
import sys
import tempfile

TALLY = pathlib.Path(__file__).resolve().parents[1] / "tally.py"
DOCTEST = "[doctest] test cases:  12 |  12 passed | 0 failed | 1 skipped\n[doctest] assertions: 90 | 90 passed | 0 failed |\n"


def tally(*results, line=-1):
    """The exit code and a line, for these pairs of meson's verdict and a program's output."""
    with tempfile.TemporaryDirectory() as build:
        logs = pathlib.Path(build) / "meson-logs"
        logs.mkdir()
        (logs / "testlog-time.json").write_text("".join(json.dumps({"name": "mq:sim / t", "duration": 5, "result": r, "stdout": out}) + "\n"
                                                        for r, out in results))
        done = subprocess.run([sys.executable, TALLY, build], capture_output=True, text=True)
    return done.returncode, done.stdout.splitlines()[line]


def test_tests_and_skips_inside_programs_are_counted():
    assert tally(("OK", DOCTEST), ("OK", "3 passed, 0 failed, 2 skipped\n"), ("OK", ""), ("SKIP", ""),
                 ("OK", "Ran 5 tests in 0.1s\n\nOK (skipped=1)\n")) == (0, "20 passed, 0 failed, 5 skipped")


def test_the_times_of_a_suite_are_added():
    _, line = tally(("OK", "cpu-seconds:1.50+0.50\n"), ("OK", "no line endcpu-seconds:3.00+1.00\n"), line=1)
    assert line.split()[:2] == ["10", "6"] and line.endswith(": sim"), line


def test_every_kind_of_failure_is_counted():
    assert tally(("FAIL", "3 passed, 2 failed, 0 skipped\n")) == (1, "3 passed, 2 failed, 0 skipped")
    assert tally(("FAIL", DOCTEST + "LeakSanitizer\n")) == (1, "12 passed, 1 failed, 1 skipped")
    assert tally(("TIMEOUT", "")) == (1, "0 passed, 1 failed, 0 skipped")
    assert tally() == (1, "0 passed, 1 failed, 0 skipped")
