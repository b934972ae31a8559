"""What a share worker owes its jobs: none waits beside an idle worker, loses an attempt by another's fault, or arrives in part."""
import os
import signal

from support.acls import Guarded
from support.explanations import expect, explain
from support.metrics import Watched
from support.node import Node
from support.queues import GATED, SETTINGS, lines, queue
from support.shell import Shell
from support.wire import eventually

DEAD_LETTERS = """set -e; mq topic create dlq.$T -p 1 -c errors.deadletterqueue.group.enable=true
    mq config set --group $G errors.deadletterqueue.topic.name=dlq.$T errors.deadletterqueue.copy.record.enable=true"""
# Each job is a line of shell. `hold` runs until the file `go` exists.
EVAL = """--exec 'hold() { until test -e go; do sleep 0.1; done; }; echo $MQ_OFFSET:$MQ_DELIVERY_COUNT >> started; eval "$(cat)"'"""


def reaches(sh, name, wanted):
    assert eventually(lambda: lines(sh, name) == sorted(wanted), 60), lines(sh, name)


def members(sh):
    return len(sh("mq group members $G -J || true").splitlines())


def kill_a_worker_of(sh, job):
    """Leaves the job at its last attempt, and so a suspect."""
    # The sleep lets the last fetch of a stopped worker end.
    sh(f"set -e; mq config set --group $G share.delivery.count.limit=2; sleep 1; echo '{job}' | mq produce $T")
    sh("$W --exec 'kill -9 $PPID' || true")
    assert eventually(lambda: "available" in sh("mq share locks $G || true"), 60)


def test_an_idle_worker_takes_the_jobs_of_every_topic_and_partition():
    with queue() as sh:
        sh("set -e; mq topic create more -p 3; mq consume $T more --share $G -e")
        for _ in range(2):
            sh.start(f"exec mq consume $T more --share $G {EVAL}")
        assert eventually(lambda: members(sh) == 2, 60)
        sh("echo hold | mq produce $T")
        reaches(sh, "started", ["0:1"])
        sh("echo 'echo $MQ_TOPIC >> done' | mq produce $T; for p in 0 1 2; do echo 'echo $MQ_TOPIC >> done' | mq produce more -p $p; done")
        reaches(sh, "done", ["jobs", "more", "more", "more"])


def test_a_draining_worker_leaves_the_group_and_keeps_its_lock():
    with queue() as sh:
        sh("echo job | mq produce $T")
        worker = sh.start(f"exec $W {GATED}")
        reaches(sh, "started", ["0:1"])
        worker.terminate()
        assert eventually(lambda: members(sh) == 0, 60) and "acquired" in sh("mq share locks $G; touch go")
        assert "waiting for 1 running job" in worker.communicate(timeout=60)[1] and sh("$W -e") == ""


def test_a_suspect_waits_for_a_worker_without_jobs_and_holds_up_no_other():
    with queue() as sh:
        sh("echo hold | mq produce $T")
        worker = sh.start(f"exec $W --jobs 3 {EVAL}")
        reaches(sh, "started", ["0:1"])
        worker.send_signal(signal.SIGSTOP)
        kill_a_worker_of(sh, "exit 75")
        worker.send_signal(signal.SIGCONT)
        sh("sleep 3; echo true | mq produce $T")
        reaches(sh, "started", ["0:1", "2:1"])
        sh("touch go")
        reaches(sh, "started", ["0:1", "2:1", "1:2"])
        assert "gave up" in next(line for line in worker.stderr if "2 of 2" in line)


def test_a_worker_that_always_has_jobs_makes_room_for_a_suspect():
    with queue() as sh:
        sh("""mq topic create more -p 2
              for p in 0 1; do for n in $(seq 2000); do echo sleep 0.$((n % 5 + 3)); done | mq produce more -p $p; done""")
        worker = sh.start(f"exec mq consume $T more --share $G --jobs 4 {EVAL}")
        assert eventually(lambda: lines(sh, "started"), 60)
        worker.send_signal(signal.SIGSTOP)
        kill_a_worker_of(sh, "mq share locks $G -J > held; echo yes > done")
        worker.send_signal(signal.SIGCONT)
        reaches(sh, "done", ["yes"])
        assert sh("grep -c acquired held") == "1\n"


def test_released_jobs_run_side_by_side_and_lose_no_last_attempt_with_their_worker():
    with queue() as sh:
        sh("mq config set --group $G share.retry.backoff.ms=0; seq 4 | mq produce $T")
        worker = sh.start("exec $W --jobs 4 --exec 'test $MQ_DELIVERY_COUNT = 5 || exit 75; echo $MQ_OFFSET >> started; sleep 600'")
        reaches(sh, "started", list("0123"))
        os.killpg(worker.pid, signal.SIGKILL)
        assert sh("$W -e --jobs 4 --exec 'mkdir alone && sleep 0.2 && rmdir alone && echo $MQ_DELIVERY_COUNT'") == "5\n" * 4


def test_the_fault_of_a_worker_uses_up_no_attempt():
    with queue() as sh:
        sh("seq 3 | mq produce $T")
        sh.run("$W -e --exec ./misspelt", 1)
        sh.run("$W -e > /dev/full", 1)
        worker = sh.start(f"exec $W {GATED}")
        reaches(sh, "started", ["0:1"])
        os.killpg(worker.pid, signal.SIGTERM)
        assert worker.wait(60) == 143 and sh("$W -e --exec 'echo $MQ_DELIVERY_COUNT'") == "1\n1\n1\n"


def test_a_misspelt_or_removed_program_stops_the_worker_of_a_long_or_short_queue():
    with queue() as sh:
        sh("seq 150 | mq produce $T; printf '#!/bin/sh\nrm job' > job; chmod +x job")
        for words in "", "--jobs 8", "-n 1", "--on-error stop":
            assert "check --exec" in sh.run(f"$W {words} --exec ./misspelt", 1)[1]
        assert sh("$W -n 147 --exec 'echo $MQ_DELIVERY_COUNT'") == "1\n" * 147
        assert "1 more job; check --exec" in sh.run("$W --exec ./job", 1)[1]
        assert sh("$W -e --exec 'echo $MQ_DELIVERY_COUNT'") == "1\n1\n"


def test_a_job_that_names_a_missing_program_uses_its_attempts_and_holds_up_no_other():
    with queue() as sh:
        sh("printf '%s\n' ./missing /dev/null 'echo 2 >> done' 'echo 3 >> done' ./missing | mq produce $T")
        for group, words in ("one", "-e"), ("many", "-e --jobs 3"):
            sh(f"rm -f started done; mq config set --group {group} share.delivery.count.limit=2 share.retry.backoff.ms=0")
            assert "gave up 3 jobs" in sh.run(f"mq consume $T --share {group} {words} {EVAL}")[1]
            assert lines(sh, "started") == ["0:1", "0:2", "1:1", "1:2", "2:1", "3:1", "4:1", "4:2"] and lines(sh, "done") == ["2", "3"]
        for words, code in ("-n 1", 0), ("--on-error stop", 1):
            sh(f"rm done; mq config set --group g{code} share.retry.backoff.ms=600000")
            assert "released jobs-0 offset 0" in sh.run(f"mq consume $T --share g{code} {words} {EVAL}", code)[1]
            assert lines(sh, "done") == ["2"]


def test_one_command_stands_for_all_deliveries_of_its_record():
    with Node(*SETTINGS) as node, Shell(node.address) as sh:
        sh("echo job | mq produce jobs --create")
        for group, jobs in ("free", 2), ("full", 1):
            sh("rm -f go started done")
            worker = sh.start(f"exec mq consume jobs --share {group} -e --jobs {jobs} {GATED}")
            reaches(sh, "started", ["0:1"])
            node.stop()
            node.start()
            assert jobs == 1 or eventually(lambda group=group: "acquired" in sh(f"mq share locks {group} || true"), 60)
            sh("touch go")
            assert worker.wait(60) == 0 and (lines(sh, "started"), lines(sh, "done")) == (["0:1"], ["job"])


def test_a_new_group_gets_a_retry_delay_that_outlives_its_workers():
    with queue() as sh:
        def delay(group):
            return sh(f"mq consume $T --share {group} -e; mq config get --group {group} share.retry.backoff.ms").split()[-1]
        sh("""set -e; mq config set --group own share.retry.backoff.ms=0; mq config set --group late share.auto.offset.reset=latest
              mq consume $T --share old -e; mq config unset --group old share.retry.backoff.ms""")
        assert [delay(group) for group in ("new", "late", "own", "old")] == ["1000", "1000", "0", "0"]
        sh("mq config set --group $G share.retry.backoff.ms=600000; echo job | mq produce $T; $W -n 1 --exec 'exit 75'")
        assert sh("$W --idle-timeout 1s") == ""


def test_jobs_that_are_given_up_are_named_and_counted():
    with Node(*SETTINGS) as node, Shell(node.address) as sh:
        sh("""mq config set --group g share.delivery.count.limit=2 share.retry.backoff.ms=0
              printf '%s\n' 'exit 75' true false | mq produce jobs --create""")
        said = sh.run(f"mq consume jobs --share g -e {EVAL}")[1].splitlines()
        assert [line.split()[1] for line in said] == ["released", "gave", "rejected", "gave"], said
        assert "no dead letter" in said[1] and said[-1].endswith("2 jobs in total, 2 without a dead letter"), said
        assert "2 records in total: 1 rejected" in str(explain(node, "group g"))


def test_on_error_stop_ends_the_worker_and_keeps_the_job():
    with queue() as sh:
        sh("seq 2 | mq produce $T")
        assert "--on-error stop" in sh.run("$W --on-error stop --exec false", 1)[1]
        assert sorted(sh("$W -e --exec 'echo $(cat):$MQ_DELIVERY_COUNT'").split()) == ["1:2", "2:1"]


def test_a_record_that_cannot_be_decoded_uses_its_attempts_and_its_neighbours_do_not():
    with queue() as sh:
        sh("mq config set --group $G share.delivery.count.limit=2 share.retry.backoff.ms=0; printf '%s\n' x abcd | mq produce $T")
        assert "released it (delivery 1 of 2)" in sh.run("$W -e --decode int32be", 1)[1]
        said = sh.run("$W -e --decode int32be", 1)[1]
        assert "gave it up (delivery 2 of 2)" in said and "1 job in total" in said, said
        assert sh("$W -e --decode int32be --exec 'echo $(cat):$MQ_DELIVERY_COUNT'") == "1633837924:1\n"


def test_a_worker_whose_parent_ignores_sigchld_gets_the_exit_codes():
    with queue() as sh:
        assert sh("echo job | mq produce $T; env --ignore-signal=CHLD $W -e --exec cat") == "job\n"


def test_a_command_gets_its_whole_job_although_its_worker_is_killed():
    with queue() as sh:
        sh("mq config set --topic $T max.message.bytes=9000000")
        for size in 500_000, 3_000_000:
            sh(f"rm -f go started done; head -c {size} /dev/zero | mq produce $T --chunk {size}")
            worker = sh.start(f"exec $W --raw {GATED}")
            assert eventually(lambda: lines(sh, "started"), 60)
            worker.kill()
            sh("touch go; $W -e > /dev/null")
            assert eventually(lambda size=size: sh("cat done 2> /dev/null | wc -c || true") == f"{size}\n", 60)


def test_a_binary_job_that_fails_points_to_raw():
    with queue() as sh:
        sh("echo job | gzip | mq produce $T --chunk 1K; echo text | mq produce $T")
        assert sh.run("$W -e --exec false")[1].count("--raw") == 1
        assert sh("mq consume $T --share other -n 1 --raw --exec gunzip") == "job\n"


def test_a_compressed_job_survives_its_dead_letter_and_the_redrive():
    with queue() as sh:
        sh(DEAD_LETTERS + """
            mq config set --topic $T max.message.bytes=9000000
            seq 1000 | tr -d '\\n' > part; for n in $(seq 1000); do cat part; done > large; echo >> large
            echo first | mq produce $T; mq produce $T -z gzip < large; echo last | mq produce $T
            mq config unset --topic $T max.message.bytes; $W -e --exec false; mq topic empty $T --yes""")
        assert "redrove 3" in sh("mq share redrive $G") and "redrove 0" in sh("mq share redrive $G")
        sh("$W -e | sort | cmp - <(printf '%s\n' first last | sort - large)")


def test_a_letter_that_is_too_large_keeps_its_record_open_and_holds_up_no_other():
    with Node(*SETTINGS) as node, Shell(node.address) as sh:
        sh.environment.update(T="jobs", G="workers", W="mq consume jobs --share workers")
        sh(DEAD_LETTERS + """
            mq config set --topic dlq.$T max.message.bytes=5000
            head -c 9000 /dev/urandom | mq produce $T --create --chunk 9000; echo small | mq produce $T; $W -n 2 --exec false""")
        assert sh("mq consume dlq.$T -n 1") == "small\n"
        expect(node, "group workers", "share-dead-letters-failing", "max.message.bytes")
        sh("set -e; mq config unset --topic dlq.$T max.message.bytes; $W -e; mq config set --topic $T max.message.bytes=5000")
        assert sh("mq consume dlq.$T -e -f '%S\n'").split() == ["5", "9000"]

        out, err = sh.run("mq share redrive $G", 1)
        assert "redrove 1" in out and "skipped the dead letter at" in err and "redrove 0" in sh("mq share redrive $G"), (out, err)
        sh("$W -e --exec false")
        assert eventually(lambda: [one["cause"] for one in explain(node, "group workers.redrive")] == ["share-redrive-progress"], 60)


def test_a_redrive_names_the_letters_that_were_deleted_since_the_last_one():
    with queue() as sh:
        sh(DEAD_LETTERS + "; echo job | mq produce $T; $W -e --exec false")
        assert "deleted" not in sh.run("mq share redrive $G")[1]
        sh("set -e; seq 2 | mq produce $T; $W -e --exec false; mq topic empty dlq.$T --yes")
        assert "offsets 1 to 3 of dlq.jobs-0 were deleted" in sh.run("mq share redrive $G")[1]
        assert "deleted" not in sh.run("mq share redrive $G")[1]


def test_a_worker_gets_each_batch_once():
    with Watched(*SETTINGS) as node, Shell(node.address) as sh:
        sh("head -c 100K /dev/urandom | base64 -w 1000 | tee jobs | mq produce jobs --create")
        sh("mq consume jobs --share g -e --exec cat | cmp - jobs")
        assert 100_000 < node.total("mq_share_sent_bytes") < 200_000


def test_a_worker_with_only_read_obeys_the_start_of_its_group():
    with Guarded() as node:
        node.add_users("app")
        node.run("topic create jobs -p 1")
        node.run("produce jobs", input="old\n")
        node.run("acl add --allow app --op read -t jobs --group late --group new")
        node.run("config set --group late share.auto.offset.reset=latest")
        assert node.run("consume jobs --share late -e", "app").stdout == ""
        new = node.run("consume jobs --share new -e --exec cat", "app")
        assert new.stdout == "old\n" and "share.retry.backoff.ms" in new.stderr, new
        assert "--from" in node.denied("share redrive new", "app")


def test_a_topic_that_is_created_again_is_reported():
    with Node(*SETTINGS) as node, Shell(node.address) as sh:
        worker = sh.start("echo old | mq produce jobs --create; exec mq consume jobs --share g --exec 'cat >> done' 2> said")
        assert eventually(lambda: lines(sh, "done") and sh("mq share locks g -J") == "", 60)
        worker.send_signal(signal.SIGSTOP)
        sh("set -e; mq topic delete jobs --yes; echo skipped | mq produce jobs --create")
        worker.send_signal(signal.SIGCONT)
        expect(node, "group g", "share-started-late", "offset 0 of jobs:0")
        assert "created again" in sh("cat said")
