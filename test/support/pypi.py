"""Test tools from PyPI. Each gets a virtual environment beside the mq binary, at its first use."""
import fcntl
import importlib
import pathlib
import pkgutil
import subprocess
import sys

from support.node import MQ


def environment_with(name, requirements):
    """The directory of the virtual environment."""
    folder = pathlib.Path(MQ).resolve().parent / name
    folder.mkdir(exist_ok=True)
    wanted = " ".join([sys.implementation.cache_tag, *requirements])
    with open(folder / "installed", "a+") as stamp:
        fcntl.flock(stamp, fcntl.LOCK_EX)  # test files run side by side
        stamp.seek(0)
        if stamp.read() != wanted:
            print(f"installing {name} into {folder}", file=sys.stderr, flush=True)
            subprocess.run([sys.executable, "-m", "venv", "--clear", folder / "venv"], check=True, timeout=120)
            subprocess.run([folder / "venv/bin/python", "-m", "pip", "install", "--quiet", "--no-compile", "--disable-pip-version-check", *requirements],
                           check=True, timeout=480)
            stamp.truncate(0)
            stamp.write(wanted)
    return folder / "venv"


def import_from(environment, module):
    """Imports a module of a virtual environment into this process. Its packages take precedence over the system's."""
    packages = str(next(environment.glob("lib/python*/site-packages")))
    if packages not in sys.path:
        sys.path.insert(0, packages)
        own = {found.name for found in pkgutil.iter_modules([packages])}
        for name in [name for name in sys.modules if name.partition(".")[0] in own]:
            del sys.modules[name]  # pytest has imported the system's version, for example of attrs
    return importlib.import_module(module)
