"""Runs `mq apply` on files of declarations."""
from support.acls import PASSWORD, Guarded
from support.node import ROOT

SAMPLES = ROOT / "test/cluster/declarations"
SHOP = (SAMPLES / "shop.toml").read_text()
PRUNE_ALL = " ".join(f"--prune {kind}=*" for kind in ("topics", "settings", "users", "acls", "quotas"))
DRIFT = 6


def apply(node, text, flags="", code=0, **options):
    if isinstance(node, Guarded):
        result = node.run(f"apply - {flags}", input=text, check=False, **options)
    else:
        result = node.mq("apply", "-", *flags.split(), input=text, check=False)
    assert result.returncode == code and PASSWORD not in result.stdout + result.stderr, result
    return result


def topic(name, *lines):
    return "\n".join(["[[topic]]", f"name = '{name}'", *lines, ""])
