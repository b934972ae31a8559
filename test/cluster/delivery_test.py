"""The commands of mq-delivery.7 do what the page says."""
from support.session import Cue, has_records, page_steps, run_session


def prints(count, command):
    return f'test "$({command} | wc -l)" = {count}'


def test_every_command_does_what_the_page_says():
    node = "mq serve --set group.initial.rebalance.delay.ms=0 & mq cluster health --wait 60"
    run_session(page_steps("delivery"),
                Cue("mq topic create", before=node),
                Cue("seq 300", after=prints(300, "mq consume orders -e | sort -u")),
                Cue("seq 100", after=prints(100, "mq consume payments -n 100")),
                Cue("mq consume orders -g billing", before="mq consume orders -g billing -n 150 --exec 'cat >> charged.txt'",
                    after=prints(300, "sort -u charged.txt")),
                Cue("mq consume orders -g sampled", rewrite=lambda line: prints(3, line), after=has_records("orders", 290, "-g sampled")),
                Cue("mq group reset", after=prints(300, "mq consume orders -o @-1h -e")),
                Cue("mq consume orders -g billing --instance", rewrite=lambda line: prints(300, line),
                    after="mq group members billing | grep billing-1"),
                Cue("mq group kick", after="mq group reset billing --to start --yes"),
                Cue("mq consume orders -g files", rewrite=lambda line: f"{line}; mq group reset files --to start --execute; {line}",
                    after=prints(300, "ls out")))
