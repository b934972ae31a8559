"""The parts of test/cluster that the benchmark uses."""
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "test/cluster"))
from certificates import Authority
from node import MQ, free_port
from records import Client, batch, produce, produced, string
from wire import read_metadata

__all__ = ["MQ", "ROOT", "Authority", "Client", "batch", "free_port", "produce", "produced", "read_metadata", "string"]
