"""What planted*.py share: plant one fault of a list after the other, build, hunt, put the file back.

A fault is name -> (file below the root, a text that is in it once, what takes its place).
"""
import argparse
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time

from relinking import Relinker

ROOT = pathlib.Path(__file__).resolve().parents[2]


def run(command, **options):
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, **options)


def is_there(fault):
    path, before, _ = fault
    return (ROOT / path).read_text().count(before) == 1


def planted_name(faults):
    """Of the fault that is in the tree now."""
    def is_planted(path, before, after):
        return (ROOT / path).read_text() == run(["git", "show", f"HEAD:{path}"], check=True).stdout.replace(before, after)

    return next(name for name, fault in faults.items() if is_planted(*fault))


def build(directory, targets):
    built = run(["ninja", "-C", directory, "-j", run([ROOT / "etc/scripts/jobs"], check=True).stdout.strip(), *targets])
    if built.returncode != 0:
        print(built.stdout[-3000:], built.stderr[-1000:], sep="\n", file=sys.stderr)
    return built.returncode == 0


def in_time(command, seconds):
    """What it came to; None: it did not end."""
    try:
        return run(command, timeout=seconds)
    except subprocess.TimeoutExpired:
        return None


def broken_seeds(directory, flag, seeds):
    ran = run([pathlib.Path(directory).resolve() / "test/sim/cluster/mq_sim", flag, "--runs", str(seeds)], timeout=3600)
    return [(ran.stdout or ran.stderr).partition("\n")[0][:120]] if ran.returncode != 0 else []


def broken_scenarios(directory, folder):
    program = str(pathlib.Path(directory).resolve() / f"test/scenario/{folder}_scenario")
    names = []
    for path in sorted((ROOT / "test/scenario" / folder).glob("*.txt")):
        ran = in_time([program, str(path)], 30)
        if ran is None or ran.returncode != 0:
            names.append(path.stem)
    return [f"scenarios ({' '.join(names)})"] if names else []


def broken_processes(directory, file, *tests):
    assert all(f"def {name}(" in (ROOT / file).read_text() for name in tests), tests  # a wrong name would fail too
    environment = dict(os.environ, MQ_BIN=str(pathlib.Path(directory).resolve() / "mq"))
    ran = run([sys.executable, "test/cluster/run.py", file, *tests], env=environment, timeout=600)
    return re.findall(r"^FAILED +(\S+)", ran.stdout, re.M)


def main(doc, faults, targets, seeds, hunt):
    """`hunt(build directory, seeds)`: what found the fault, in words, a list; empty: nothing did. 1: one was missed."""
    parser = argparse.ArgumentParser(description=doc, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--seeds", type=int, default=seeds)
    parser.add_argument("--build", default=str(ROOT / "build"))
    parser.add_argument("names", nargs="*", help="parts of names")
    options = parser.parse_args()
    chosen = [name for name in faults if not options.names or any(part in name for part in options.names)]
    if options.list:
        stale = [name for name in chosen if not is_there(faults[name])]
        print("\n".join(f"{name}{': STALE, its text is not once in its file' if name in stale else ''}" for name in chosen))
        return 1 if stale else 0
    if changed := run(["git", "status", "--porcelain", "src"]).stdout:
        print(f"src/ has changes, and would be put back without them:\n{changed}", file=sys.stderr)
        return 2
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # the file is put back on the way
    if not build(options.build, targets):
        return 2
    with tempfile.TemporaryDirectory() as scratch:
        relinker = Relinker(pathlib.Path(options.build).resolve(), pathlib.Path(scratch))
        missed = plant_each({name: faults[name] for name in chosen}, relinker, targets, lambda: hunt(options.build, options.seeds))
    build(options.build, targets)
    print(f"{len(chosen)} faults, {missed} missed")
    return 1 if missed else 0


def plant_each(faults, relinker, targets, hunt):
    missed = 0
    for name in faults:
        path, before, after = faults[name]
        file = ROOT / path
        if not is_there(faults[name]):
            print(f"{name}: STALE, {path} has not its text once", flush=True)
            missed += 1
            continue
        text = file.read_text()
        began = time.monotonic()
        relinker.prepare(file)
        file.write_text(text.replace(before, after))
        try:
            relinker.link(targets)
            compiles, found = True, hunt()
        except subprocess.CalledProcessError:
            compiles, found = False, []
        finally:
            file.write_text(text)
            for target in targets:
                (relinker.build / target).unlink(missing_ok=True)
        missed += not found
        said = f"found by {', '.join(found)}" if found else "MISSED" if compiles else "does not compile"
        print(f"{name}: {said} ({time.monotonic() - began:.0f} s)", flush=True)
    return missed
