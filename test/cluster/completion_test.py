"""TAB in real shells, with the names of a real broker."""
import socket

from support.node import Node
from support.shell import Shell, Terminal

SHELLS = {"bash --norc": "source <(mq completion bash)",
          "zsh -f": "autoload compinit; compinit -uD; source <(mq completion zsh)",
          "fish --no-config": "mq completion fish | source"}


def test_tab_completes_in_each_shell():
    with Node() as node, Shell() as sh:
        node.mq("topic", "create", "orders")
        node.mq("group", "seek", "billing", "orders=start")
        (sh.home / "settings.toml").touch()
        at = f"-b {node.address}"
        cases = {"mq top\tdescr\t": "mq topic describe", "mq topic list --form\tya\t": "mq topic list --format yaml",
                 "mq topic list --format=cs\t": "mq topic list --format=csv", "mq help exit\t": "mq help exit-codes",
                 "mq topic alter t -c cleanup.p\tcompact": "mq topic alter t -c cleanup.policy=compact",
                 "mq serve --config sett\t": "mq serve --config settings.toml",
                 f"mq consume {at} ord\t": f"mq consume {at} orders", f"mq group lag {at} bil\t": f"mq group lag {at} billing"}
        for program, setup in SHELLS.items():
            terminal = Terminal(sh, program)
            terminal.type(f"{setup}; echo be''gun\n")
            assert terminal.shows("begun")

            def completed(keys):
                terminal.text = ""
                terminal.type(f"{keys} > line; echo do''ne\x01echo \n")  # Ctrl-A: the line is printed, not run
                assert terminal.shows("done")
                return (sh.home / "line").read_text().strip()

            for keys, line in cases.items():
                # On a loaded machine the broker may miss the budget of a TAB.
                assert any(completed(keys) == line for _ in range(20)), (program, keys, completed(keys))


def test_a_silent_broker_does_not_hold_the_shell():
    with socket.create_server(("127.0.0.1", 0)) as silent, Shell() as sh:
        sh(f"mq profile add slow -b 127.0.0.1:{silent.getsockname()[1]} -X request-timeout=3600000")
        assert sh.run("mq completion words -- consume --profile slow ''") == ("", "")
