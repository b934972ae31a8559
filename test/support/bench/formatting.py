"""Formats the figures of the benchmarks."""
import statistics

from support.bench.load import Figures


def number(value: float) -> str:
    return f"{value:.{next((digits for digits, least in enumerate((100, 10, 1)) if abs(value) >= least), 3)}f}"


def ratio(rounds: list[Figures], base_rounds: list[Figures], name: str) -> str:
    """The median of the ratios within each round, so that a drift of the machine's speed cancels out."""
    ratios = [figures[name] / base[name] for figures, base in zip(rounds, base_rounds) if figures and base.get(name)]
    return f"{statistics.median(ratios):.2f}" if ratios else "-"
