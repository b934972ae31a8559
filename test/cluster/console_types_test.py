"""The types of the console are those of /openapi.json. With MQ_UPDATE_GOLDEN=1, the test rewrites them."""
import os
import pathlib
import runpy

from support.api import api_node

GENERATOR = pathlib.Path(__file__).resolve().parents[2] / "src/http/console/route_types.py"


def test_the_types_are_fresh():
    generator = runpy.run_path(str(GENERATOR))
    with api_node() as node:
        text = generator["declarations"](node.api.get("/openapi.json"))
    if os.environ.get("MQ_UPDATE_GOLDEN") == "1":
        generator["PATH"].write_text(text)
    is_fresh = generator["PATH"].read_text() == text
    assert is_fresh, f"{generator['PATH']} is stale: ./dev test --update"
