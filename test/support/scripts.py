"""Imports a Python file that belongs to no package, such as a script of the build."""
import importlib.util
import pathlib
import sys
import types


def import_file(path: pathlib.Path) -> types.ModuleType:
    spec = importlib.util.spec_from_file_location(path.stem, path)
    assert spec and spec.loader, path
    module = sys.modules[spec.name] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module
