"""Linear systems whose matrix has symbols. The formulas have no branches, so they stay smooth."""

import functools
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep._trace.symbol import Symbol, apply, find_symbols

_CRAMER_MAX = 6  # rows; Cramer's rule costs n^2 2^n operations
_UPDATES_MAX = 12_000  # of pairs of elements by rotations; a full matrix may have 32 rows

Array = NDArray[Any]
_Row = dict[int, Any]  # the nonzero elements by column; the right-hand sides follow the matrix


def _check_square(matrix: Array) -> None:
    if matrix.ndim != 2 or matrix.shape[0] != matrix.shape[1]:
        raise np.linalg.LinAlgError("the argument must be a single square matrix")


def compute_determinant(matrix: Array) -> Any:
    """By Laplace's expansion."""
    _check_square(matrix)
    if len(matrix) > _CRAMER_MAX:
        text = f"a matrix that is not constant may have at most {_CRAMER_MAX} rows here"
        next(find_symbols(matrix)).recorder.fail(text)

    @functools.cache
    def minor(columns: tuple[int, ...]) -> Any:
        total = 0 if columns else 1
        for k, column in enumerate(columns):
            term = matrix[-len(columns), column] * minor(columns[:k] + columns[k + 1 :])
            total = total - term if k % 2 else total + term
        return total

    return minor(tuple(range(len(matrix))))


def _solve_by_cramer(matrix: Array, right: Array) -> Array:
    denominator, solution = compute_determinant(matrix), np.empty(right.shape, object)
    for k, column in np.ndindex(right.shape):
        replaced = matrix.copy()
        replaced[:, k] = right[:, column]
        solution[k, column] = compute_determinant(replaced) / denominator
    return solution


def _is_zero(x: Any) -> bool:
    return not isinstance(x, Symbol) and x == 0


def _rotate(upper: _Row, lower: _Row, column: int) -> None:
    """A Givens rotation, which removes the column from the lower row."""
    a, b = upper.pop(column), lower.pop(column)
    length = apply("sqrt", a.real**2 + a.imag**2 + b.real**2 + b.imag**2)
    c, s = apply("div", a, length), apply("div", b, length)
    for k in sorted(upper.keys() | lower.keys()):
        x, y = upper.pop(k, 0), lower.pop(k, 0)
        rotated = apply("conj", c) * x + apply("conj", s) * y, c * y - s * x
        for row, value in zip((upper, lower), rotated, strict=True):
            if not _is_zero(value):
                row[k] = value
    upper[column] = length


def _triangulate(rows: list[_Row], recorder: Any) -> list[_Row]:
    """The rows of R in the QR decomposition. Unlike elimination, it is stable without pivoting."""
    triangle, updates = [], 0
    for column in range(len(rows)):
        holders = [row for row in rows if column in row]
        if not holders:
            raise np.linalg.LinAlgError("the matrix is singular")
        # A rotation is 0/0 where both its elements vanish, which a constant one never does.
        pivot = min(holders, key=lambda row: isinstance(row[column], Symbol))
        for row in (x for x in holders if x is not pivot):
            _rotate(pivot, row, column)
            updates += len(pivot)
            if updates > _UPDATES_MAX:
                text = (
                    "the matrix is not constant, and has too many entries to be solved as a formula"
                )
                hint = "use fewer rows, or invert the matrix beforehand for each parameter value"
                recorder.fail(text, hint)
        triangle.append(pivot)
        rows = [row for row in rows if row is not pivot]
    return triangle


def _solve_by_rotations(matrix: Array, right: Array) -> Array:
    n, augmented = len(matrix), np.hstack([matrix, right]).tolist()
    rows = [{k: x for k, x in enumerate(row) if not _is_zero(x)} for row in augmented]
    triangle = _triangulate(rows, next(find_symbols(matrix)).recorder)
    solution = np.empty(right.shape, object)
    for k in reversed(range(n)):
        row = triangle[k]
        for column in range(right.shape[1]):
            known = sum(x * solution[j, column] for j, x in row.items() if k < j < n)
            solution[k, column] = apply("div", row.get(n + column, 0) - known, row[k])
    return solution


def solve(matrix: Array, right: Array) -> Array:
    """The solution for a vector, or for each column of a matrix."""
    _check_square(matrix)
    if right.ndim not in (1, 2) or len(right) != len(matrix):
        raise ValueError(f"the shapes {matrix.shape} and {right.shape} do not match")
    method = _solve_by_cramer if len(matrix) <= _CRAMER_MAX else _solve_by_rotations
    return method(matrix, right.reshape(len(right), -1)).reshape(right.shape)
