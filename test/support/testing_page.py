"""The code blocks of mq-testing(7)."""
from support.manual import code_blocks, guide


def code_under(heading):
    return code_blocks(guide("testing", heading))[0]
