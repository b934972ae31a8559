"""Every link in the repository's Markdown leads to a file, and to a heading if it names one."""
import functools
import os
import pathlib
import re
import tempfile
import urllib.parse

from support.node import ROOT
from support.scripts import import_file

converter = import_file(ROOT / "src/cli/help/pages.py")
parsed = functools.cache(functools.partial(converter.parse, "lowdown"))


def markdown_files(root):
    for directory, folders, files in os.walk(root):
        folders[:] = [name for name in folders if not re.match(r"build|mq-data|node_modules|\.(?!github$)", name)]
        yield from (pathlib.Path(directory, name) for name in files if name.endswith(".md"))


def anchors(page):
    """As GitHub names them: a repeated heading gets -1, -2 and so on."""
    headings = [converter.text_of(block) for block in parsed(page) if re.fullmatch(r"h\d", block.tag)]
    names = [re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings]
    return {f"{name}-{names[:at].count(name)}" if name in names[:at] else name for at, name in enumerate(names)}


def targets(page):
    for element in parsed(page).iter():
        link = urllib.parse.urlsplit(element.get("href") or element.get("src") or "")
        if not link.scheme and (link.path or link.fragment):
            yield (page.parent / urllib.parse.unquote(link.path)).resolve() if link.path else page, link


def dead_links(root):
    return [f"{page.relative_to(root)}: {link.geturl()}" for page in markdown_files(root) for target, link in targets(page)
            if not target.exists() or not target.is_relative_to(root)
            or (link.fragment and target.suffix == ".md" and link.fragment not in anchors(target))]


def test_dead_links_are_found():
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory).resolve()
        (root / "a.md").write_text("# Kafka's `x.y`\n\n## Z\n\n## Z\n\n[a](#kafkas-xy) [b](a.md#z-1) `[c](code.md)` [d](https://example.org)\n"
                                   "[e](#z-2) [f](b.md) ![g](c.png) [h](..)\n")
        assert dead_links(root) == ["a.md: #z-2", "a.md: b.md", "a.md: c.png", "a.md: .."]


def test_no_link_is_dead():
    dead = dead_links(ROOT)
    assert not dead, "\n".join(dead)


def test_the_index_lists_every_guide():
    missing = set((ROOT / "man").glob("mq-*.md")) - {target for target, _ in targets(ROOT / "man/README.md")}
    assert not missing, missing
