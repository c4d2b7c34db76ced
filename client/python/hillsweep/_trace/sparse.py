"""Large sparse matrices of SciPy in a traced function, at a cost proportional to their entries."""

from __future__ import annotations

from typing import Any

import numpy as np

from hillsweep._trace import products
from hillsweep._trace.symbol import apply_matrix, has_symbols, to_numbers, to_traced

_QUERIES = frozenset(
    {"col", "data", "diagonal", "indices", "indptr", "nnz", "nonzero", "row", "sum"}
)


def _multiply(matrix: Any, x: Any) -> Any:
    if np.shape(x)[:1] != matrix.shape[1:]:
        raise ValueError(f"cannot multiply the shapes {matrix.shape} and {np.shape(x)}")
    if not has_symbols(x):
        return to_traced(matrix @ to_numbers(np.asarray(x)))
    entries = matrix.tocoo(copy=True)
    entries.sum_duplicates()
    rows = products.from_entries(matrix.shape[0], entries.row, entries.col, entries.data)
    return apply_matrix(rows, x)


class SparseSum:
    """A linear combination of sparse matrices, whose factors may be symbols, as in H0 + f(t)*H1."""

    __array_ufunc__ = None  # NumPy then leaves its operators to this class
    ndim = 2

    def __init__(self, terms: list[tuple[Any, Any]]) -> None:
        self._terms = terms  # factors and matrices
        self.shape = terms[0][1].shape
        self._star_is_product = not type(terms[0][1]).__name__.endswith("array")

    def __getattr__(self, name: str) -> Any:
        if name not in _QUERIES or len(self._terms) > 1 or type(self._terms[0][0]) is not int:
            raise AttributeError(f"{name} of this large sparse matrix cannot be traced")
        factor, matrix = self._terms[0]
        return getattr(factor * matrix, name)

    def transpose(self) -> SparseSum:
        return SparseSum([(factor, matrix.T) for factor, matrix in self._terms])

    def conj(self) -> SparseSum:
        return SparseSum([(np.conj(factor), matrix.conj()) for factor, matrix in self._terms])

    def __matmul__(self, x: Any) -> Any:
        if isinstance(x, SparseSum):
            return SparseSum([(f * g, a @ b) for f, a in self._terms for g, b in x._terms])
        return sum(factor * _multiply(matrix, x) for factor, matrix in self._terms)

    def __rmatmul__(self, x: Any) -> Any:
        return (self.transpose() @ np.transpose(x)).T

    def __mul__(self, x: Any) -> Any:
        if np.ndim(x) == 0:
            return SparseSum([(factor * x, matrix) for factor, matrix in self._terms])
        return self @ x if self._star_is_product else NotImplemented

    def __rmul__(self, x: Any) -> Any:
        if np.ndim(x) == 0:
            return self * x
        return self.__rmatmul__(x) if self._star_is_product else NotImplemented

    def __truediv__(self, x: Any) -> Any:
        return self * (1 / x) if np.ndim(x) == 0 else NotImplemented

    def __add__(self, x: Any) -> Any:
        return SparseSum(self._terms + x._terms) if isinstance(x, SparseSum) else NotImplemented

    def __sub__(self, x: Any) -> Any:
        return self + -x

    def __neg__(self) -> Any:
        return self * -1

    dot = __matmul__
    T = property(transpose)
