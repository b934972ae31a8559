#!/usr/bin/env python3
"""embed_pages.py MAN_DIR OUTPUT DEPFILE: writes each mq-NAME.7.scd as a C++ initializer, for guides.cc."""
import pathlib
import sys


def main(directory: pathlib.Path, output: pathlib.Path, depfile: pathlib.Path) -> None:
    pages = sorted(directory.glob("mq-*.7.scd"))
    rows = [f'{{"{page.name[3:-6]}", R"scdoc({page.read_text(encoding="utf-8")})scdoc"}},\n' for page in pages]
    text = "".join(rows)
    if not output.exists() or output.read_text(encoding="utf-8") != text:
        output.write_text(text, encoding="utf-8")
    # The directory is an input too: its modification time changes when a page is added.
    inputs = " ".join(str(path).replace(" ", "\\ ") for path in [directory, *pages])
    depfile.write_text(f"{output}: {inputs}\n", encoding="utf-8")


if __name__ == "__main__":
    main(*map(pathlib.Path, sys.argv[1:]))
