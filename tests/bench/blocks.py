"""The Markdown that benchmarks contribute to the documentation; see report.py."""

import math

# Lines of text, by the name of the block to which they are added.
Blocks = dict[str, list[str]]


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


def format_headline(problem: str, peer: str, ratio: float) -> str:
    """Returns a row of the main README. The ratio is hillsweep's time divided by the peer's."""
    factor = format_number(max(ratio, 1 / ratio))
    verdict = f"{factor} times {'slower' if ratio > 1 else 'faster'}"
    return format_row(problem, peer, {"1.0": "equally fast", "-": "not measured"}.get(factor, verdict))


def print_blocks(blocks: Blocks) -> None:
    for name, lines in blocks.items():
        if name != "headlines":
            print(*lines, sep="\n", end="\n\n", flush=True)
