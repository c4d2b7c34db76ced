"""The Markdown that benchmarks contribute to the documentation; see report.py."""

import math
from statistics import geometric_mean
from typing import Any

# Lines of text, by the name of the block to which they are added. The block "headlines" takes headlines.Ratio.
Blocks = dict[str, list[Any]]


def format_number(value: float, digits: int = 2) -> str:
    """Rounds to significant digits. A value that is not finite becomes a dash."""
    if not math.isfinite(value):
        return "-"
    rounded = f"{value:.{digits - 1}e}"
    decimals = max(0, digits - 1 - int(rounded.partition("e")[2]))
    return f"{float(rounded):,.{decimals}f}"


def format_row(*cells: object) -> str:
    texts = [format_number(cell) if isinstance(cell, float) else str(cell) for cell in cells]
    return f"| {' | '.join(texts)} |"


def format_header(*titles: str) -> list[str]:
    return [format_row(*titles), "| --- |" + " ---: |" * (len(titles) - 1)]


def format_means(models: list[dict[str, float]], columns: list[str]) -> list[str]:
    """Returns the geometric mean of each column's ratios, with a remark if it leaves out any model."""
    cells = []
    for column in columns:
        known = [ratios[column] for ratios in models if column in ratios]
        remark = f" ({len(known)} of {len(models)} models)" if len(known) < len(models) else ""
        cells.append(f"**{format_number(geometric_mean(known or [math.nan]), 3)}**{remark}")
    return cells


def summarize_ratios(ratios: list[float], mark: str = "") -> tuple[str, str]:
    """Returns the cells of the geometric mean and of the worst case."""
    if not (known := list(filter(math.isfinite, ratios))):
        return "-", "-"
    remark = f" ({len(known)} of {len(ratios)})" * (len(known) < len(ratios))
    return f"**{mark}{format_number(geometric_mean(known))}**{remark}", mark + format_number(max(known))


def print_blocks(blocks: Blocks) -> None:
    for name, lines in blocks.items():
        if name != "headlines":
            print(*lines, sep="\n", end="\n\n", flush=True)
