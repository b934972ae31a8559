"""The results as a Markdown table."""
import statistics

from load import Figures
from scenarios import Scenario

# scenario -> target -> the figures of each round; empty for a round that failed
Results = dict[str, dict[str, list[Figures]]]


def number(value: float) -> str:
    return f"{value:.{next((digits for digits, least in enumerate((100, 10, 1)) if abs(value) >= least), 3)}f}"


def spread(rounds: list[Figures], name: str) -> str:
    values = [figures[name] for figures in rounds if figures]
    return f"{number(statistics.median(values))} [{number(min(values))}..{number(max(values))}]" if values else "-"


def ratio(rounds: list[Figures], base_rounds: list[Figures], name: str) -> str:
    """The median of the ratios within each round, so that a drift of the machine's speed cancels out."""
    ratios = [figures[name] / base[name] for figures, base in zip(rounds, base_rounds) if figures and base.get(name)]
    return f"{statistics.median(ratios):.2f}" if ratios else "-"


def table(results: Results, scenarios: list[Scenario], labels: list[str]) -> str:
    """Cells are `median [min..max]`. Ratios are to the last target."""
    *others, base = labels
    header = ["scenario", "figure", *labels, *(f"{label}/{base}" for label in others)]
    rows = [header, ["---"] * len(header)]
    for scenario in scenarios:
        rounds = results.get(scenario.name, {})
        for name in scenario.shown:
            rows.append([scenario.name, name, *(spread(rounds.get(label, []), name) for label in labels),
                         *(ratio(rounds.get(label, []), rounds.get(base, []), name) for label in others)])
    return "\n".join("| " + " | ".join(row) + " |" for row in rows)
