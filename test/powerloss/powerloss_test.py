"""The power-loss library against short programs whose syncs are known."""
import os
import pathlib
import subprocess
import sys
import tempfile

TOOLS = pathlib.Path(os.environ.get("MQ_POWERLOSS") or pathlib.Path(__file__).resolve().parents[2] / "build/test/powerloss").resolve()
PRELUDE = """
import os, subprocess
def write(name, data, at=0, flags=0): os.pwrite(os.open(name, os.O_WRONLY | os.O_CREAT | flags), data.encode(), at)
def sync(*names): [os.fsync(os.open(name, os.O_RDONLY)) for name in names]
def fault(text): subprocess.run([os.environ["TOOL"], "set", os.environ["POWERLOSS_STATE"], text], check=True)
def errno(action):
    try: action()
    except OSError as error: return error.errno
"""


def after(program, *options):
    """name -> content of the files that survive. The directory starts with the file `old`."""
    with tempfile.TemporaryDirectory() as base:
        data, state = pathlib.Path(base) / "data", pathlib.Path(base) / "state"
        data.mkdir()
        (data / "old").write_text("0123")
        environment = dict(os.environ, LD_PRELOAD=TOOLS / "powerloss.so", POWERLOSS_DIR=data, POWERLOSS_STATE=state, TOOL=TOOLS / "powerloss")
        subprocess.run([sys.executable, "-c", PRELUDE + program], cwd=data, env=environment, check=True, timeout=60)
        subprocess.run([sys.executable, TOOLS / "powerloss", "apply", data, state, *options], check=True, stdout=subprocess.DEVNULL)
        return {str(path.relative_to(data)): path.read_text() for path in data.rglob("*") if path.is_file()}


def test_only_synced_data_survives():
    assert after("write('old', 'ab', 4); sync('old'); write('old', 'cd', 6)") == {"old": "0123ab"}
    assert after("write('old', 'xx', 1); write('old', 'yyyy', 2)") == {"old": "0123"}
    assert after("os.ftruncate(os.open('old', os.O_WRONLY), 1)") == {"old": "0123"}
    assert after("write('old', 'x', flags=os.O_TRUNC)") == {"old": "0123"}
    assert after("write('old', 'x', flags=os.O_TRUNC); sync('old')") == {"old": "x"}


def test_a_name_survives_once_its_directory_is_synced():
    assert after("write('new', 'x'); sync('new')") == {"old": "0123"}
    assert after("write('new', 'x'); sync('.')") == {"old": "0123", "new": ""}
    assert after("os.mkdir('d'); write('d/f', 'x'); sync('d/f', 'd')") == {"old": "0123"}
    assert after("os.mkdir('d'); write('d/f', 'x'); sync('d/f', 'd', '.')") == {"old": "0123", "d/f": "x"}
    assert after("os.unlink('old')") == {"old": "0123"}
    assert after("os.unlink('old'); sync('.')") == {}


def test_renames_are_undone():
    replace = "write('new', 'x'); sync('new'); os.rename('new', 'old')"
    assert after(replace) == {"old": "0123"}
    assert after(replace + "; sync('.')") == {"old": "x"}
    tree = "os.mkdir('d'); write('d/f', 'x'); sync('d/f', 'd', '.'); os.rename('d', 'e'); os.unlink('e/f'); os.rmdir('e'); os.mkdir('g')"
    assert after(tree) == {"old": "0123", "d/f": "x"}


def test_random_modes_keep_a_part_of_the_tail():
    def results(mode):
        return {after("write('old', 'x' * 100, 4)", "--mode", mode, "--seed", str(seed))["old"] for seed in range(4)}

    prefixes, torn = results("random"), results("torn")
    assert len(prefixes) > 1 and all(text.rstrip("x") == "0123" for text in prefixes), prefixes
    assert any(text.endswith("\0") for text in torn) and all(text.rstrip("x\0") == "0123" for text in torn), torn


def test_injected_failures():
    assert after("sync('.'); fault('fail_write=28'); assert errno(lambda: write('old', 'x')) == 28; sync('old')") == {"old": "0123"}
    retried = "write('old', 'x', 4); fault('fail_sync=5'); assert errno(lambda: sync('old')) == 5; fault('fail_sync=0'); sync('old')"
    assert after(retried) == {"old": "0123"}
