"""Runs programs in a temporary folder, with the helpers of the system tests."""

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from house import House


@contextmanager
def open_house(kind: type[House] = House) -> Iterator[House]:
    """Stops the programs and removes the folder afterwards."""
    house = kind()
    house.setUp()
    try:
        yield house
    finally:
        house.doCleanups()


def measure_wall_time(function: Callable[..., object], *arguments: Any, **keywords: Any) -> float:
    start = time.perf_counter()
    function(*arguments, **keywords)
    return time.perf_counter() - start
