"""The commands of README.md and of the operators' pages work in their order, and print what the pages show."""
import pathlib
import re
import subprocess
import sys
import tempfile

from support.hosts import brokers_replicate, hosts_start
from support.manual import code_blocks, guide
from support.node import ROOT, Node
from support.session import PACKAGED_CLUSTER, Cue, Step, brokers_run, has_records, is_shown, page_steps, readme_steps, run_session, steps_in
from support.shell import Shell


def test_a_page_that_shows_something_else_fails():
    assert is_shown("a   1\nb\nc\n", "a 1\n...\n") and is_shown("lag 2.5\n", "lag 31\n", varies=True)
    assert not any(is_shown("a 1\nb\n", shown) for shown in ("", "a 1\n", "a 2\nb\n", "b\n...\n", "...\nc\n"))
    true = Step("true")
    for steps, cues in [([Step("echo a", "b")], []), ([Step("false | cat")], []), ([Step("false; true")], []),
                        ([true], [Cue("true", after="false\ntrue")]), ([true], [Cue("absent")])]:
        try:
            run_session([true, true, *steps], *cues)
        except AssertionError:
            continue
        raise AssertionError(f"passed: {steps} {cues}")


def test_readme():
    # A node finds its plugins beside its executable, so the example gets a copy of the build.
    checkout = """
        built=$(realpath bin/mq)
        mkdir -m 755 plugins build build/plugins
        install "$built" build/mq; install "${built%/*}"/plugins/retention-consumed.so build/plugins
        PATH=$PWD/build:$PATH"""
    run_session(readme_steps("Examples"), Cue("mq log stat", settles=True, varies=True), Cue("mq plugin new", before=checkout))


def test_compression():
    run_session([Step("mq serve --data-dir mq-data"), *page_steps("compression")],
                Cue("mq topic create", after="seq 1000 | mq produce logs; until mq log stat mq-data/logs-0 | grep zstd; do sleep 0.3; done"),
                Cue("seq 1000", after=has_records("logs", 2000)))


def test_deleted_by_mistake():
    an_hour_old = """seq 1000 | jq -c '{value: tostring, ts: (now - 3600 | floor * 1000)}' | mq produce orders -J --create"""
    run_session([Step("mq serve --data-dir mq-data --set log.retention.check.interval.ms=100"), *page_steps("deleted")],
                Cue("mq topic delete", before=an_hour_old), Cue("mq topic list", varies=True),
                Cue("mq topic restore", after=has_records("orders", 1000)),
                Cue("mq topic alter", after=f"until {has_records('orders', 0)}; do sleep 0.1; done"),
                Cue("mq topic restore", after=has_records("orders", 1000)))


def outage(start):
    """The cues of the section "Trying the cluster". `start` starts node 3 again."""
    return [Cue("mq doctor", before=brokers_run(1, 2, 3), settles=True), Cue("seq 51", before="kill %3; wait $!"),
            Cue("mq cluster health", before=f"{start} & NODE3=$!")]


def test_three_hosts():
    settings, = code_blocks(guide("cluster", "On three hosts"), "toml")
    steps = steps_in(guide("cluster", "On three hosts") + guide("cluster", "Trying the cluster"))
    run_session([*hosts_start(settings, 1, 2, 3), *steps, Step("curl -fsS 127.0.0.1:9644/console/")],
                *outage("mq serve --config 3.toml"))


def test_dedicated_controllers():
    controller, broker = code_blocks(guide("cluster", "With dedicated controllers"), "toml")
    run_session([*hosts_start(controller, 1, 2, 3), *hosts_start(broker, 4, 5, 6), *brokers_replicate(4, 5, 6)])


def voters_are(*ids):
    voters = "mq cluster quorum | awk '$1 ~ /^[0-9]+$/ && $2 !~ /observer/ {print $1}' | sort | xargs"
    return f'until test "$({voters})" = "{" ".join(map(str, ids))}"; do sleep 0.3; done'


def test_running_a_cluster():
    steps = steps_in(guide("cluster").replace(guide("cluster", "Across three zones"), ""))  # zones_test.py types that section
    start_third, = (step.command.rstrip("&") for step in steps if step.command.startswith("mq serve --node-id 3"))
    run_session(steps, *outage(start_third),
                Cue("mq cluster balance", before=brokers_run(4)),
                Cue("mq cluster join", settles=True),
                Cue("mq broker decommission", after="kill $NODE3; wait $NODE3"),
                Cue("mq broker decommission", after=voters_are(1, 2, 4)),
                Cue("mq cluster join", before=has_records("orders", 100), settles=True),
                Cue("mq cluster leave", after=voters_are(1, 2, 5)))


def test_troubleshooting():
    small_disks = "mount -t tmpfs disks /mnt; cd /mnt; for n in 1 2 3; do mkdir n$n; mount -t tmpfs -o size=64M disk n$n; done"
    fill_them = """
        mq topic create orders -p 1 -r 3
        seq 100 | mq produce orders
        mq topic create clicks -p 1 -r 3 -c segment.bytes=4M
        if head -c 70M /dev/urandom | mq produce clicks --chunk 512K --timeout 3s; then false; fi
        until [[ $(mq cluster health || true) = *writes-refused* ]]; do sleep 0.3; done"""
    fail_at_a_record = "if mq consume orders -g billing -e --exec 'grep -vx 42'; then false; fi"
    hot_key = "mq topic create visits -p 6; (seq -f acme=%g 9000; seq -f shop-%g=x 1000) | mq produce visits -K ="
    run_session(page_steps("troubleshooting"),
                Cue("mq broker disks", before=small_disks + PACKAGED_CLUSTER + fill_them, varies=True),
                Cue("mq topic list", varies=True),
                Cue("mq topic trim", varies=True),
                Cue("mq cluster health --wait", after="echo resumed | mq produce clicks"),
                Cue("mq cluster health", before="NODE=3; crash 3", code=10, settles=True, varies=True),
                Cue("mq cluster health --wait"),
                Cue("mq cluster health", before="crash 2; crash 3", code=10, settles=True,
                    after="start 2; start 3; mq cluster health --wait 60"),
                Cue("mq group lag", before=fail_at_a_record, varies=True),
                Cue("mq topic keys", before=hot_key),
                Cue("mq consume", after='test "$(jq -r .value bad.json)" = 42'),
                Cue("mq group seek", after="mq consume orders -g billing -e | cmp - <(seq 43 100)"),
                Cue("mq doctor"))


# One node in the directory `node`, with 1,000 tiered records, and a backup of it.
TIERED_NODE = """
    mount -t tmpfs store /mnt
    start() {
      mq serve --data-dir $1 --listen $2:9092 --peer-listen $2:9093 --set remote.log.storage.url=file:///mnt/store \\
        --set remote.log.manager.task.interval.ms=50 --set broker.session.timeout.ms=3000 --set shards=1 >>$1.log 2>&1 &
      PID=$!
      until mq broker list -b $2:9092; do sleep 0.1; done
    }
    stop() { kill $1; wait $1; }
    upload() {
      seq 1000 | mq produce orders
      until test "$(mq tier status -J | jq .localStart)" = $1; do sleep 0.2; done
    }
    start node 127.0.0.1
    mq topic create orders -c remote.storage.enable=true -c local.retention.ms=500
    upload 1000; stop $PID; cp -a node backup; start node 127.0.0.1
    """


def test_two_clusters_use_the_same_objects():
    run_session(steps_in(guide("tiering", "Two clusters use the same objects")),
                Cue("mq cluster health", before=TIERED_NODE + "upload 2000; start backup 127.0.0.2", code=10, settles=True,
                    after="stop $PID"))


def test_the_metadata_of_a_tiered_topic_was_rolled_back():
    roll_back = """
        rm -r node /mnt/store; cp -a backup node; cp -a store /mnt
        mq cluster recover node --yes; start node 127.0.0.1
        """
    conflict = """
        seq 500 | mq produce orders
        until [[ $(mq tier status 2>&1) = *rollback* ]]; do sleep 0.3; done
        mq tier claim --yes"""
    run_session(steps_in(guide("tiering", "The metadata was rolled back") + guide("tiering", "If the uploads cannot be taken back")),
                Cue("mq tier status", before=TIERED_NODE + "upload 2000; stop $PID; cp -a /mnt/store ." + roll_back, settles=True),
                Cue("mq tier status", settles=True, after=has_records("orders", 2000)),
                Cue("mq tier status", before="stop $PID" + roll_back + conflict, settles=True),
                Cue("mq tier restore", before="start rescue 127.0.0.2"),
                Cue("mq tier discard", after=f"{has_records('orders', 1500)}; {has_records('orders', 2000, '-b 127.0.0.2:9092')}"),
                rewrite=lambda command: command.replace("rescue:", "127.0.0.2:"))


def test_the_api():
    run_session(page_steps("api"), Cue("next=", before="mq topic create returns"))


def test_upgrading():
    with Node() as node, Shell(node.address) as sh:
        for step in page_steps("upgrading"):
            sh(step.command)


def test_every_page_becomes_a_man_page():
    with tempfile.TemporaryDirectory() as top:
        subprocess.run([sys.executable, ROOT / "src/cli/help/pages.py", "install", "lowdown", ROOT / "man", top], check=True)
        for page in (ROOT / "man").rglob("mq*.md"):
            roff = pathlib.Path(top, f"man{page.stem[-1]}", page.stem).read_text()
            assert "NAME" in roff and not re.search(r"```|\.md\b|\|---\||\n: ", roff), page.name
