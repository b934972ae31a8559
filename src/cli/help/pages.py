#!/usr/bin/env python3
"""Converts the Markdown pages of man/ with lowdown.

pages.py embed LOWDOWN SOURCES OUTPUT DEPFILE   writes the guides as C++ initializers, for guides.cc
pages.py install LOWDOWN SOURCES MANDIR         installs every page as a man page, for `meson install`
"""
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator
from xml.etree import ElementTree

# Without its own extensions, lowdown reads a page as GitHub does.
AS_ON_GITHUB = ["--out-no-smarty", "--parse-no-autolink", "--parse-no-metadata", "--parse-no-super", "--parse-no-intraemph"]
TABLE_COLUMNS = 78
# The pages of man/reference/ that `mq help` cannot print from its tables of commands and topics.
EMBEDDED_REFERENCE = ["api-conventions", "api-routes", "authentication", "causes", "events", "failures", "image", "limits",
                      "link-rules", "plugin-settings", "balancing"]


def convert(lowdown: str, markdown: str, *options: str) -> str:
    return subprocess.run([lowdown, *AS_ON_GITHUB, *options], input=markdown, stdout=subprocess.PIPE, encoding="utf-8",
                          check=True).stdout


def parse(lowdown: str, page: pathlib.Path) -> ElementTree.Element:
    html = convert(lowdown, page.read_text(encoding="utf-8"), "-thtml", "--parse-no-deflists")
    return ElementTree.fromstring(f"<page>{html}</page>")


def text_of(element: ElementTree.Element) -> str:
    return " ".join("".join(element.itertext()).split())


def split_page(page: pathlib.Path) -> tuple[str, str]:
    """Returns the summary without its full stop, and the text after it."""
    parts = re.fullmatch(r"# \S+\(\d\)\n\n(.+)\.\n((?:\n.*)*)", page.read_text(encoding="utf-8"))
    if not parts:
        sys.exit(f"{page}: a page begins with the heading NAME(SECTION), a blank line, and a summary of one line")
    return parts[1], parts[2]


def aligned(rows: list[list[str]]) -> list[str]:
    """Empty if the table is too wide for a terminal. It then becomes a list of its rows."""
    widths = [max(map(len, column)) + 2 for column in zip(*rows, strict=True)]
    return ["".join(map(str.ljust, row, widths)).rstrip() for row in rows] if sum(widths) <= TABLE_COLUMNS else []


def table_lines(table: ElementTree.Element, indent: str) -> Iterator[str]:
    rows = [[text_of(cell) for cell in row] for row in table.iter("tr")]
    if lines := aligned(rows):
        yield from (f"{indent}  {line}" for line in lines)
        return
    headers, *rows = rows
    if len(headers) == 2:
        yield f"{indent}\t{headers[0]} / {headers[1]}"
    for first, *cells in rows:
        yield f"{indent}- \t{first}" if len(headers) == 2 else f"{indent}- \t{headers[0]}: {first}"
        for header, cell in zip(headers[1:], cells, strict=True):
            if cell:
                yield f"{indent}    \t{cell}" if len(headers) == 2 else f"{indent}  \t{header}: {cell}"


def item_lines(item: ElementTree.Element, indent: str, bullet: str) -> Iterator[str]:
    blocks = [child for child in item if child.tag in ("p", "pre", "ul", "ol", "table")]
    for block in blocks:
        item.remove(block)
    first = text_of(item) or text_of(blocks.pop(0))  # the items of a tight list have no paragraph around their text
    yield f"{indent}{bullet}\t{first}"
    for block in blocks:
        if block.tag not in ("ul", "ol"):
            yield ""
        yield from help_lines(block, indent + " " * len(bullet))


def help_lines(block: ElementTree.Element, indent: str = "") -> Iterator[str]:
    """Yields the lines of Guide::text (guides.h)."""
    if block.tag == "pre":
        yield from (f"{indent}  {line}".expandtabs(4).rstrip() for line in "".join(block.itertext()).splitlines())
    elif block.tag == "table":
        yield from table_lines(block, indent)
    elif block.tag in ("ul", "ol"):
        for number, item in enumerate(block, int(block.get("start", 1))):
            if item is not block[0] and item.find("p") is not None:
                yield ""
            yield from item_lines(item, indent, "- " if block.tag == "ul" else f"{number}. ")
    else:
        yield f"{indent}\t{text_of(block).upper() if block.tag == 'h2' else text_of(block)}"


def embed(lowdown: str, sources: pathlib.Path, output: pathlib.Path, depfile: pathlib.Path) -> None:
    pages = [*sources.glob("mq-*.7.md"), *(sources / f"reference/mq-{name}.7.md" for name in EMBEDDED_REFERENCE)]
    rows = []
    for name, page in sorted((page.name.removeprefix("mq-").removesuffix(".7.md"), page) for page in pages):
        summary = split_page(page)[0]
        blocks = ["\n".join(help_lines(block)) for block in parse(lowdown, page)[2:]]
        text = "\n\n".join([f"\tmq-{name} - {summary}", *blocks])
        is_reference = "true" if name in EMBEDDED_REFERENCE else "false"
        rows.append(f'{{"{name}", {is_reference}, R"page({summary})page", R"page({text})page"}},\n')
    if not output.exists() or output.read_text(encoding="utf-8") != "".join(rows):
        output.write_text("".join(rows), encoding="utf-8")
    # The directory is an input too: its modification time changes when a page is added.
    inputs = " ".join(str(path).replace(" ", "\\ ") for path in [sources, *pages])
    depfile.write_text(f"{output}: {inputs}\n", encoding="utf-8")


def as_man_table(table: re.Match[str]) -> str:
    """In lowdown's own tables, a long name overflows its cell."""
    headers, _, *rows = ([cell.strip() for cell in line.strip("|").split("|")] for line in table[0].splitlines())
    if lines := aligned([[cell.replace("`", "") for cell in row] for row in [headers, *rows]]):
        return "\n".join(["```", *lines, "```\n"])
    if len(headers) > 2:
        rows = [[row[0], "; ".join(map("{}: {}".format, headers[1:], row[1:]))] for row in rows]
    return "".join(f"{term}\n: {text}\n\n" for term, text in [[f"*{headers[0]}*", f"*{', '.join(headers[1:])}*"], *rows])


def as_man_prose(markdown: str) -> str:
    """Adapts text outside code blocks to the conventions of man pages."""
    markdown = re.sub(r"\[([^\[\]]+)\]\([^()\s]+\)", r"\1", markdown)
    markdown = re.sub(r"(?m)(?:^\|.*\n)+", as_man_table, markdown)
    markdown = re.sub(r"(?m)^## (.*)", lambda heading: f"# {heading[1].upper()}", markdown).replace("\n### ", "\n## ")
    return re.sub(r"(?m)^- ((?:`[^`\n]+`(?:, )?)+): ", r"\n\1\n: ", markdown)  # a term and its definition


def man_page(lowdown: str, page: pathlib.Path) -> str:
    name, _, section = page.stem.rpartition(".")
    summary, body = split_page(page)
    if not body.lstrip().startswith("## "):
        body = "\n## Description\n" + body
    parts = re.split(r"(?ms)(^ *```.*?^ *```$)", f"## Name\n\n{name} - {summary[0].lower()}{summary[1:]}\n{body}")
    parts[::2] = map(as_man_prose, parts[::2])
    roff = convert(lowdown, "".join(parts), "-s", "-tman", "-M", f"title={name}", "-M", f"section={section}")
    for pattern, replacement in [(r"\\fC|\\f\(CR|\\f\[CR\]", r"\\fB"),  # a terminal has no other font for code
                                 (r'(?m)^\.IP "(\d+\.) *"$', r".IP \1 4"),
                                 (r"(?ms)^\.EX$.*?^\.EE$", r".RS 4\n\g<0>\n.RE"),
                                 (r"(?m)^\.TH .*", r"\g<0>\n.nr HY 0\n.nh\n.ad l")]:
        roff = re.sub(pattern, replacement, roff)
    return roff


def install(lowdown: str, sources: pathlib.Path, mandir: str) -> None:
    top = os.environ.get("DESTDIR", "") + mandir if os.path.isabs(mandir) else f"{os.environ['MESON_INSTALL_DESTDIR_PREFIX']}/{mandir}"
    os.umask(0o022)
    for page in sources.rglob("mq*.md"):
        target = pathlib.Path(top, f"man{page.stem[-1]}", page.stem)
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(man_page(lowdown, page), encoding="utf-8")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["embed", program, *paths]:
            embed(program, *map(pathlib.Path, paths))
        case ["install", program, directory, destination]:
            install(program, pathlib.Path(directory), destination)
        case _:
            sys.exit(__doc__)
