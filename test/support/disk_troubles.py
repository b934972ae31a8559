"""A disk whose syncs wait for the test, and one that fills up."""
import os
import subprocess
import tempfile

# Each sync waits while the test holds a lock on the file $GATE, and takes 1.6 s while the file $SLOW exists.
GATED_SYNCS = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>
int fdatasync(int file) {
  const int gate = open(getenv("GATE"), O_RDONLY);
  flock(gate, LOCK_SH);
  close(gate);
  if (access(getenv("SLOW"), F_OK) == 0) usleep(1600000);
  return ((int (*)(int))dlsym(RTLD_NEXT, "fdatasync"))(file);
}
"""


def with_gated_syncs(_, node):
    library = node.base / "gate.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library, "-ldl"], input=GATED_SYNCS, text=True, check=True)
    node.arguments += ["--set", "io.uring.enable=false"]
    node.prefix = ["env", f"LD_PRELOAD={library}", f"GATE={node.base}/gate", f"SLOW={node.base}/slow",
                   "ASAN_OPTIONS=verify_asan_link_order=0"]


class SmallDisk:
    """A file system of its own of so many MB; None where it may not be mounted."""

    def __init__(self, megabytes):
        self.path = tempfile.mkdtemp(prefix="mq-disk-")
        self.mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "tmpfs", self.path], capture_output=True).returncode == 0

    def __enter__(self):
        return self.path if self.mounted else None

    def __exit__(self, *_):
        if self.mounted:
            subprocess.run(["umount", "-l", self.path], check=True)
        os.rmdir(self.path)
