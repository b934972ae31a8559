"""`mq consume --share` and `mq share redrive`."""
import os
import signal

from support.queues import GATED, SETTINGS, lines, queue
from support.quorum import Quorum
from support.session import Cue, page_steps, run_session
from support.shell import Shell
from support.wire import eventually


def test_the_guide():
    poison = '[[ $(mq explain group workers || true) = *share-poison-record* ]]'
    run_session(page_steps("queues"),
                Cue("seq 3", before="mq serve --dev & mq cluster health --wait 60"),
                Cue("mq consume jobs --share workers -e", after=f"mq share locks workers; {poison}"))


def test_the_exit_code_decides_about_each_record():
    with queue() as sh:
        sh("""mq config set --group $G share.delivery.count.limit=3
              printf '%s\n' 'exit 0' 'exit 1' 'exit 75' 'test $MQ_DELIVERY_COUNT = 2 || kill -9 $$' 'exit 255' | mq produce $T""")
        out, err = sh.run("""$W -e --jobs 3 --exec 'echo $MQ_OFFSET:$MQ_DELIVERY_COUNT; eval "$(cat)"'""")
        assert sorted(out.split()) == ["0:1", "1:1", "2:1", "2:2", "2:3", "3:1", "3:2", "4:1"] and err.count("rejected") == 2, (out, err)
        sh("seq 3 | mq produce $T")
        assert "check --exec" in sh.run("$W -e --exec ./misspelt", 1)[1]
        assert sorted(sh("$W -e").split()) == ["1", "2", "3"]


def test_records_are_printed_whole_and_accepted_only_when_written():
    with queue() as sh:
        sh("seq 1200 | mq produce $T -z zstd -k key -H a=b; printf 'x\n\n' | mq produce $T -Z --txn $T")
        sh.refuses("$W -n 2 > /dev/full", 1, "stdout")
        first, rest = sh("$W -n 7 -J").splitlines(), sh("$W -e -J").splitlines()
        assert len(first) == 7 and sorted(first + rest) == sorted(sh("mq consume $T -e -J").splitlines())
        sh("head -c 900K /dev/zero | mq produce $T --chunk 900K")
        assert sh("mq consume $T -g $G --protocol share -e --raw --exec 'wc -c' --jobs 2") == "921600\n"


def test_a_worker_holds_only_what_it_runs_renews_it_and_finishes_it_after_a_signal():
    with queue() as sh:
        sh("mq config set --group $G share.record.lock.duration.ms=4000; seq 5 | mq produce $T")
        worker = sh.start(f"exec $W --jobs 2 {GATED}")
        assert eventually(lambda: lines(sh, "started") == ["0:1", "1:1"], 60)
        assert sh("$W -n 3 --exec 'echo $MQ_OFFSET:$MQ_DELIVERY_COUNT'").split() == ["2:1", "3:1", "4:1"]
        worker.terminate()
        assert sh("$W --idle-timeout 5s") == ""
        sh("touch go")
        assert worker.wait(60) == 143 and lines(sh, "done") == ["1", "2"] and sh("$W -e") == ""


def test_the_records_of_a_killed_or_frozen_worker_go_to_another():
    with queue() as sh:
        sh("mq config set --group $G share.record.lock.duration.ms=1000")
        for fault in signal.SIGKILL, signal.SIGSTOP:
            sh("rm -f started; echo job | mq produce $T")
            worker = sh.start(f"exec $W -n 1 {GATED}")
            assert eventually(lambda: lines(sh, "started"), 60)
            os.killpg(worker.pid, fault)
            assert set(sh("$W -e").split()) == {"job"}


def test_redrive_takes_each_letter_once_from_its_copy_or_its_source():
    with queue() as sh:
        sh.refuses("mq share redrive $G", 5, "does not exist")
        sh("$W -e")
        sh.refuses("mq share redrive $G", 5, "--from")
        sh("""set -e
            mq topic create dlq.$T -p 1 -c errors.deadletterqueue.group.enable=true
            mq config set --group $G errors.deadletterqueue.topic.name=dlq.$T
            seq 3 | mq produce $T -k key -H a=b; $W -e --exec false
            mq config set --group $G errors.deadletterqueue.copy.record.enable=true
            echo 4 | mq produce $T -k key -H a=b; $W -e --exec false""")
        originals = sorted(sh("mq consume $T -e -f '%k %v %h\n'").splitlines())
        assert "would redrive 4" in sh("mq share redrive $G --dry-run")
        assert "redrove 4" in sh("mq share redrive $G") and "redrove 0" in sh("mq share redrive $G")
        assert sorted(sh("$W -e -f '%k %v %h\n'").splitlines()) == originals
        sh("""mq topic empty $T --yes; H='-H __dlq.errors'
              for g in $G other; do echo forged | mq produce dlq.$T $H.group=$g $H.topic=dlq.$T $H.partition=0 $H.offset=0; done""")
        out, err = sh.run("mq share redrive $G -o start", 1)
        assert "redrove 1" in out and err.count("has no copy") == 3 and err.count("names no partition") == 1, (out, err)
        assert "the original is deleted" in err
        assert sh("$W -e") == "4\n"


def test_redrive_tells_apart_records_that_had_the_same_offset():
    with queue() as sh:
        sh("""set -e; echo later | mq produce $T; $W -e; mq topic create dlq.$T -p 1 -c retention.ms=-1
              H='-H __dlq.errors'; P="mq produce dlq.$T $H.group=$G $H.topic=$T $H.partition=0 $H.offset=0"
              echo '{"value": null, "timestamp": 1000}' | $P -J
              printf '%s\n' first first second | $P""")
        out, err = sh.run("mq share redrive $G --from dlq.$T", 1)
        assert "redrove 0" in out and "newer than the letter" in err and err.count("another producer") == 3, (out, err)
        assert "redrove 2" in sh("mq share redrive $G --from dlq.$T --offset 1: --force")
        assert sh("$W -e").split() == ["first", "second"]
        sh("H='-H __dlq.errors'; echo ahead | mq produce dlq.$T -H a=b $H.group=$G $H.topic=$T $H.partition=0 $H.offset=99")
        assert "another producer" in sh.run("mq share redrive $G --from dlq.$T", 1)[1]


def test_a_run_on_an_empty_topic_fixes_the_start_for_the_next_run():
    with queue() as sh:
        sh("$W -e; mq topic create more -p 1; mq consume more --share $G -e")
        assert sh("echo job | mq produce more; mq consume more --share $G -e") == "job\n"


def test_a_timeout_waits_for_the_assignment_and_the_first_fetch():
    with queue() as sh:
        sh("mq topic create more -p 1; mq config set --group $G share.assignment.interval.ms=2000")
        sh.start("echo job | mq produce $T; exec $W --exec 'cat > done'")
        assert eventually(lambda: lines(sh, "done"), 60)
        sh("mq consume more --share $G --idle-timeout 1ms")
        assert sh("echo job | mq produce more; mq consume more --share $G -e") == "job\n"


def test_the_starts_on_all_leaders_are_fixed_before_the_first_job():
    with Quorum(1, *SETTINGS, brokers=2) as cluster, Shell(cluster.brokers) as sh:
        for topic in "old", "new":
            cluster.create(topic, partitions=2, replicas=1)
            cluster.wait_in_sync(topic, replicas=1)
        sh("set -e; mq consume old --share g -e; for p in 0 1; do echo job | mq produce old -p $p; done")
        _, err = sh.run("mq consume old new --share g -n 1 --exec 'for p in 0 1; do echo $p | mq produce new -p $p; done'")
        assert sorted(sh("mq consume new --share g -e").split()) == ["0", "1"] or "no start yet" in err  # on a stalled machine


def test_a_signal_before_the_assignment_does_not_skip_records_silently():
    with queue() as sh:
        sh("mq topic create more -p 1; mq config set --group $G share.assignment.interval.ms=2000")
        sh.start("echo job | mq produce $T; exec $W --exec 'cat > done'")
        assert eventually(lambda: lines(sh, "done"), 60)
        worker = sh.start("exec mq consume more --share $G")
        assert eventually(lambda: len(sh("mq group members $G").splitlines()) == 3, 60)
        worker.terminate()
        err = worker.communicate(timeout=60)[1]
        assert sh("echo job | mq produce more; mq consume more --share $G -e") == "job\n" or "no start yet" in err


def test_a_running_job_keeps_its_lock_when_the_lock_duration_changes():
    with queue() as sh:
        sh("echo job | mq produce $T")
        for group, before, after, jobs in ("raised", 4000, 60000, 2), ("lowered", 20000, 4000, 1):
            sh(f"rm -f started; mq config set --group {group} share.record.lock.duration.ms={before}")
            sh.start(f"exec mq consume $T --share {group} --jobs {jobs} {GATED} 2>> complaints")
            assert eventually(lambda: lines(sh, "started"), 60)
            sh(f"mq config set --group {group} share.record.lock.duration.ms={after}")
        assert (sh("mq consume $T --share lowered --idle-timeout 10s"), sh("cat complaints")) == ("", "")


def test_a_run_to_the_end_fits_the_start_to_the_log():
    with queue() as sh:
        sh("set -e; $W -e; seq 3 | mq produce $T; mq topic empty $T --yes; $W -e")
        assert eventually(lambda: sh("mq group lag $G").splitlines()[1].split()[2] == "3", 30)


def test_a_run_to_the_end_reports_dead_letters_that_cannot_be_written():
    with queue() as sh:
        sh("mq config set --group $G errors.deadletterqueue.topic.name=dlq.$T; echo job | mq produce $T; $W -n 1 --exec false")
        assert "dead-letter topic: the topic does not exist" in sh.run("$W -e --request-timeout 3s", 1)[1]
        sh("mq topic create dlq.$T -c errors.deadletterqueue.group.enable=true; $W -e")


def test_redrive_takes_a_record_that_was_stamped_ahead_only_by_force():
    with queue() as sh:
        sh("""set -e
            mq topic create dlq.$T -p 1 -c errors.deadletterqueue.group.enable=true
            mq config set --group $G errors.deadletterqueue.topic.name=dlq.$T
            printf '{"value": "job", "timestamp": %s000}' $(date -d 30min +%s) | mq produce $T -J; $W -e --exec false""")
        assert "--force" in sh.run("mq share redrive $G", 1)[1] and sh("$W -e") == ""
        assert sh("mq share redrive $G --offset : --force >&2; $W -e") == "job\n"


def test_the_group_commands_take_a_share_group():
    with queue() as sh:
        sh("set -e; seq 3 | mq produce $T; $W -n 1; mq group clone $G copy")
        assert sh("mq consume $T --share copy -e").split() == ["2", "3"]
        assert sh("echo $G,$T,0,2 | mq group import >&2; $W -e") == "3\n"
        worker = sh.start(f"echo 4 | mq produce $T; exec $W {GATED}")
        assert eventually(lambda: lines(sh, "started"), 60)
        sh.refuses("mq group delete-offsets $G $T --dry-run", 6, "member")
        os.killpg(worker.pid, signal.SIGKILL)
        sh("mq group kick $G --yes -- $(mq group members $G | awk 'NR == 2 { print $1 }')")
        sh.refuses("mq group delete-offsets $G $T:0 --yes", 2, "whole topics")
        assert sh("mq group delete-offsets $G $T --yes") == "deleted jobs 0 3\n"
        sh.refuses("mq group delete-offsets $G $T --yes", 3, "no committed offsets")


def test_mistakes_are_refused_before_a_record_is_taken():
    with queue() as sh:
        sh("seq 3 | mq produce $T; mq group seek other-$G $T=start")
        for flags in "-o end", "--count", "--no-commit", "--jobs 2", "--jobs 0 --exec cat", "--exec ''", "--isolation committed":
            sh.refuses(f"$W {flags}", 2, flags.split()[0])
        sh.refuses("mq consume absent --share $G", 5, "absent")
        sh.refuses("mq consume $T --share other-$G", 6, "not a share group")
        assert sh("$W -e --exec 'echo $MQ_DELIVERY_COUNT'") == "1\n1\n1\n"
        assert sh("mq config set --group late-$G share.auto.offset.reset=latest >&2; mq consume $T --share late-$G -e") == ""


def test_workers_finish_every_job_although_the_coordinator_and_a_leader_are_killed():
    with Quorum(3, *SETTINGS) as cluster, Shell(cluster.brokers) as sh:
        cluster.create("t", partitions=3)
        cluster.wait_in_sync("t")
        sh("for p in 0 1 2; do seq -f $p-%g 20 | mq produce t -p $p; done")
        workers = [sh.start(f"exec mq consume t --share g -e --jobs 2 {GATED}") for _ in range(4)]
        assert eventually(lambda: len(lines(sh, "started")) >= 8, 60)
        cluster.wait_in_sync("__consumer_offsets")
        cluster.leader("__consumer_offsets").kill()
        sh("touch go")
        for worker in workers:
            assert worker.wait(120) == 0, worker.stderr.read()
        assert len(set(lines(sh, "done"))) == 60
