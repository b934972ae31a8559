"""etc/compose.yaml under podman-compose, and the image with a mounted configuration."""
import functools
import os
import pathlib

from images import attempt, mq_image, sh, until
from node import ROOT

COMPOSE = "podman-compose -p mq -f etc/compose.yaml"


@functools.cache
def load_image():
    attempt("umount /sys/fs/cgroup/unified")  # crun refuses to see both versions of cgroups, even if it uses neither
    pathlib.Path("containers.conf").write_text(f"""
        [containers]
        default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
        log_driver = "k8s-file"
        cgroups = "disabled"
        pids_limit = 0
        [network]
        network_backend = "netavark"
        network_config_dir = "{os.getcwd()}/networks"
        [engine]
        cgroup_manager = "cgroupfs"
        events_logger = "file"
        lock_type = "file"
        runtime = "crun"
        helper_binaries_dir = ["{ROOT}/build-tools/containers/debian/usr/lib/podman"]
        """)
    os.environ["CONTAINERS_CONF"] = os.path.abspath("containers.conf")
    sh(f"podman load -i {mq_image('/bin/sh')}")  # podman-compose runs health checks through a shell


def up():
    started = attempt(f"{COMPOSE} up -d")
    assert len(sh("podman ps -q").split()) == 3, started.stderr
    for number in 1, 2, 3:
        until(f"podman healthcheck run mq_mq{number}_1", 60)


def test_the_host_and_other_containers_reach_three_nodes_that_keep_their_data():
    load_image()
    up()
    sh("mq topic create t -p 3 -r 3; for p in 0 1 2; do seq 10 | mq produce t -p $p; done")
    assert sh("podman run --rm --network mq mq consume t --count -b mq1:9092") == "30"
    sh("curl -fsS --fail-early http://localhost:9644/console/ http://localhost:9644/topics/t")
    assert "0.0.0.0" not in sh("podman port --all")
    sh("podman stop -t 45 mq_mq1_1; echo more | podman exec -i mq_mq2_1 mq produce t")
    sh(f"{COMPOSE} down")
    up()
    assert sh("mq consume t --count") == "31"
    sh(f"{COMPOSE} down")


def test_the_image_takes_a_mounted_file_of_security_init():
    load_image()
    sh("""mq security init localhost:9500 --install-dir /etc/mq; chown -R 9092 mq-security/node-1
          podman run -d --network host -v ./mq-security/node-1:/etc/mq:ro mq""")
    until("mq broker list --profile secure | grep localhost:9500", 60)
