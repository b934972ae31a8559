"""The results as a Markdown table."""
import statistics

from scenarios import Scenario
from support.bench.formatting import number, ratio
from support.bench.load import Figures

# scenario -> target -> the figures of each round; empty for a round that failed
Results = dict[str, dict[str, list[Figures]]]


def spread(rounds: list[Figures], name: str) -> str:
    values = [figures[name] for figures in rounds if figures]
    return f"{number(statistics.median(values))} [{number(min(values))}..{number(max(values))}]" if values else "-"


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
