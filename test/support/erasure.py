"""Looks for deleted records in files."""
import contextlib
import os


def has_bytes(folder, wanted, but=None):
    """`but` names folders that are left out."""
    for top, folders, names in os.walk(folder):
        folders[:] = set(folders) - {but}
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                if name != "reserve" and wanted in folder.joinpath(top, name).read_bytes():
                    return True
    return False
