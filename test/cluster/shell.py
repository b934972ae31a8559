"""Lines as a person types them: bash with mq on its PATH, in a home of its own, with or without a terminal."""
import fcntl
import os
import pathlib
import re
import select
import signal
import subprocess
import tempfile
import termios
import time

from support.endings import judge
from support.node import MQ


class Shell:
    def __init__(self, brokers=None):
        self.scratch = tempfile.TemporaryDirectory(prefix="mq-shell-")
        self.home = pathlib.Path(self.scratch.name)
        (self.home / "bin").mkdir()
        (self.home / "bin/mq").symlink_to(os.path.abspath(MQ))
        self.environment = {"PATH": f"{self.home}/bin:{os.environ['PATH']}", "HOME": str(self.home), "TERM": "vt100", "LANG": "C.UTF-8"}
        self.environment |= {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
        if brokers:
            self.environment["MQ_BROKERS"] = brokers
        self.processes = []

    def start(self, line, **options):
        options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **options}
        self.processes.append(subprocess.Popen(["bash", "-o", "pipefail", "-c", line], cwd=self.home, env=self.environment, text=True,
                                               start_new_session=True, **options))
        return self.processes[-1]

    def run(self, line, code=0):
        """stdout and stderr, of a line that must end with that code."""
        process = self.start(line)
        out, err = process.communicate(timeout=90)
        judge(line, process.returncode, err)
        assert process.returncode == code, f"{line}: exit {process.returncode}, not {code}\n{out}{err}"
        return out, err

    def __call__(self, line, code=0):
        return self.run(line, code)[0]

    def refuses(self, line, code, saying=""):
        """Nothing on stdout and one line on stderr, which is returned."""
        out, err = self.run(line, code)
        assert out == "" and err.count("\n") == 1 and saying in err, (line, out, err)
        return err

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.processes:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        self.scratch.cleanup()
        for process in self.processes:
            judge(process.args[-1], process.returncode)


class Terminal:
    """One line of a Shell on a terminal of its own."""

    def __init__(self, shell, line, columns=200):
        master, slave = os.openpty()
        self.file = open(master, "r+b", buffering=0)
        termios.tcsetwinsize(slave, (24, columns))
        self.process = shell.start(line, stdin=slave, stdout=slave, stderr=slave, preexec_fn=self.take_over)
        os.close(slave)
        self.text = ""

    @staticmethod
    def take_over():
        fcntl.ioctl(0, termios.TIOCSCTTY, 0)
        signal.signal(signal.SIGINT, signal.SIG_DFL)  # ignored where the tests were started in the background

    def type(self, keys):
        self.file.write(keys.encode())

    def shows(self, pattern, within=60):
        """Reads until the pattern is there (True) or the line has ended (False)."""
        deadline = time.monotonic() + within
        while pattern is None or not re.search(pattern, self.text):
            left = deadline - time.monotonic()
            assert left > 0 and select.select([self.file], [], [], left)[0], f"{self.process.args[-1]}: stuck at {self.text[-1000:]!r}"
            try:
                self.text += self.file.read(65536).decode(errors="replace").replace("\r", "")
            except OSError:
                return False
        return True

    def end(self):
        self.shows(None)
        return self.process.wait(60)

    def agree(self):
        """Says yes if it asks; the exit code."""
        if self.shows(r"\[y/N\] "):
            self.type("y\n")
        return self.end()
