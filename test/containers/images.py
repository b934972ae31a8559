"""Commands and container images for the tests that `isolated` runs."""
import hashlib
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess

from support.node import MQ, ROOT
from support.wire import eventually

assert os.getppid() == 1 and socket.gethostname() == "node1", "run this file through test/containers/isolated"


def attempt(line, text=""):
    return subprocess.run(["bash", "-eo", "pipefail", "-c", line], input=text, capture_output=True, text=True, timeout=900)


def sh(line, text=""):
    result = attempt(line, text)
    assert result.returncode == 0, f"{line}: exit {result.returncode}\n{result.stdout[-2000:]}{result.stderr[-3000:]}"
    return result.stdout.strip()


def refused(line, saying, text=""):
    result = attempt(line, text)
    assert result.returncode != 0 and saying in result.stderr + result.stdout, f"{line}\n{result.stdout[-1000:]}{result.stderr}"


def until(line, within=180):
    eventually(lambda: attempt(line).returncode == 0, within, 2) or sh(line)


def image(name, programs, config):
    """Writes an archive of localhost/NAME:latest, with the programs (by path in the image) and their libraries."""
    tree = pathlib.Path(f"image-{name}")
    for inside, source in programs.items():
        libraries = re.findall(r"(/\S+) \(0x", attempt(f"ldd {source}").stdout)
        for target, file in {inside: source, **{path: path for path in libraries}}.items():
            (tree / target[1:]).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, tree / target[1:])
    for volume in config.get("Volumes", ()):
        sh(f"mkdir -p {tree}{volume}; chown {config['User']} {tree}{volume}")
    sh(f"chmod -R a+rX {tree}; tar -C {tree} -cf layer.tar .")
    layers = {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(pathlib.Path("layer.tar").read_bytes()).hexdigest()]}
    described = {"architecture": sh("dpkg --print-architecture"), "os": "linux", "config": config, "rootfs": layers}
    pathlib.Path("config.json").write_text(json.dumps(described))
    manifest = {"Config": "config.json", "RepoTags": [f"localhost/{name}:latest"], "Layers": ["layer.tar"]}
    pathlib.Path("manifest.json").write_text(json.dumps([manifest]))
    sh(f"tar -cf {name}.tar layer.tar config.json manifest.json")
    return f"{name}.tar"


def mq_image():
    """The settings of etc/Containerfile around the built binary. The package test and the Compose test build the real image."""
    def instruction(word):
        return " ".join(re.findall(rf"^{word} (.*)", (ROOT / "etc/Containerfile").read_text(), re.M))
    sh(f"strip -o stripped {MQ}")
    curl = re.search(r"/\S+/libcurl.so.4", sh("ldconfig -p"))[0]
    store = next(pathlib.Path(MQ).parent.glob("plugins/**/tiered-storage.so"))
    programs = {"/usr/bin/mq": "stripped", "/usr/lib/mq/plugins/tiered-storage.so": store, curl: curl, "/bin/sh": "/bin/sh",
                **{f"/usr/share/mq/image/{name}": ROOT / "etc/image" / name for name in ("entrypoint", "common")}}
    return image("mq", programs, {"Env": ["PATH=/usr/bin", *instruction("ENV").split()], "User": instruction("USER"),
                                  "Volumes": {instruction("VOLUME"): {}}, "Entrypoint": json.loads(instruction("ENTRYPOINT")),
                                  "Cmd": json.loads(instruction("CMD"))})
