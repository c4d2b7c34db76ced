"""SciPy's sparse matrices in a traced function, at a cost proportional to their entries."""

import functools
import itertools
import operator
import sys
from collections.abc import Callable, Iterable
from typing import Any

import numpy as np

from hillsweep._trace import products
from hillsweep._trace.symbol import (
    Composite,
    Symbol,
    apply_matrix,
    has_symbols,
    to_numbers,
    to_objects,
    to_traced,
)

Entries = dict[tuple[int, int], Any]  # numbers and symbols, by row and column

_COPIES = {"copy", "asformat", "asfptype"}
_COPIES |= {f"to{name}" for name in ("csr", "csc", "coo", "lil", "dok", "dia", "bsr")}


def is_scipys(value: Any) -> bool:
    return hasattr(type(value), "tocoo") and hasattr(type(value), "toarray")


def list_entries(matrix: Any) -> tuple[Any, Any, Any]:
    """The rows, columns and values of one of SciPy's matrices, without duplicates."""
    entries = matrix.tocoo(copy=True)
    entries.sum_duplicates()
    return entries.row, entries.col, entries.data


def _multiply(matrix: Any, x: Any) -> Any:
    if not has_symbols(x):
        return to_traced(matrix @ to_numbers(x))
    return apply_matrix(products.from_entries(matrix.shape[0], *list_entries(matrix)), x)


def _add_up(pairs: Iterable[tuple[tuple[int, int], Any]]) -> Entries:
    entries: Entries = {}
    for place, x in pairs:
        entries[place] = entries[place] + x if place in entries else x
    return entries


def _to_plain(value: Any) -> Any:
    """An argument without symbols, as SciPy needs it."""
    if isinstance(value, SparseMatrix):
        return value.to_plain()
    if type(value) is tuple:
        return tuple(map(_to_plain, value))
    if isinstance(value, np.matrix):
        return np.asmatrix(to_numbers(value))
    return to_numbers(value) if isinstance(value, np.ndarray) else value


def _from_plain(value: Any) -> Any:
    if is_scipys(value):
        return SparseMatrix(value)
    return value.astype(object) if isinstance(value, np.matrix) else to_traced(value)


def _prefers_scipy(method: Callable[..., Any]) -> Callable[..., Any]:
    """Lets SciPy's method of the same name do the work, unless there are symbols."""

    @functools.wraps(method)
    def choose(self: SparseMatrix, *arguments: Any, **options: Any) -> Any:
        if has_symbols((self, arguments, options)):
            return method(self, *arguments, **options)
        return self.__getattr__(method.__name__)(*arguments, **options)

    return choose


class SparseMatrix(Composite):
    """A linear combination of SciPy's matrices, as in H0 + f(t)*H1, plus single entries.

    The factors and the single entries may be symbols. A matrix without symbols is always one term
    with the factor 1, and has all attributes of SciPy's matrix.
    """

    __array_ufunc__ = None  # NumPy then leaves its operators to this class
    __hash__ = None  # type: ignore[assignment]

    def __init__(self, matrix: Any) -> None:
        self.shape, self.ndim = matrix.shape, matrix.ndim
        self._is_array = type(matrix).__name__.endswith("array")  # whose * is elementwise
        self._terms: list[tuple[Any, Any]] = [(1, matrix)]
        self._entries: Entries = {}

    def replace(
        self, entries: Entries, terms: Iterable[tuple[Any, Any]] = (), shape: Any = None
    ) -> SparseMatrix:
        """A matrix of the same kind, with these contents."""
        new = SparseMatrix.__new__(SparseMatrix)
        vars(new).update(vars(self), shape=shape or self.shape, _terms=[*terms], _entries=entries)
        return new if has_symbols(new) else SparseMatrix(new.fill([*new.to_entries().values()]))

    def list_parts(self) -> Iterable[Any]:
        return itertools.chain((factor for factor, _ in self._terms), self._entries.values())

    def to_entries(self) -> Entries:
        pairs = list(self._entries.items())
        for factor, matrix in self._terms:
            rows, columns, values = (x.tolist() for x in list_entries(matrix))
            places = zip(rows, columns, strict=True)
            pairs += zip(places, (factor * x for x in values), strict=True)
        return _add_up(pairs)

    def fill(self, numbers: Any, places: Any = None) -> Any:
        """One of SciPy's matrices, with numbers in the places that `to_entries` lists."""
        places = np.array([*self.to_entries()], int).reshape(-1, 2) if places is None else places
        kind = getattr(sys.modules["scipy.sparse"], "csr_array" if self._is_array else "csr_matrix")
        return kind((np.asarray(numbers) + 0.0, tuple(places.T)), shape=self.shape)

    def to_plain(self) -> Any:
        """SciPy's matrix; the matrix itself if it has symbols."""
        return self if has_symbols(self) else self._terms[0][1]

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__array") or name in ("_terms", "_entries"):
            raise AttributeError(name)
        if not has_symbols(self):
            member = getattr(self.to_plain(), name)
            if callable(member):
                return lambda *x, **options: _from_plain(member(*_to_plain(x), **options))
            if isinstance(member := _from_plain(member), np.ndarray):
                member.flags.writeable = False  # an assignment would not reach the matrix
            return member
        if name in _COPIES:
            return lambda *_, **__: self.replace(dict(self._entries), self._copy_terms())
        return getattr(self.todense(), name)

    def __setattr__(self, name: str, value: Any) -> None:
        if name in ("data", "indices", "indptr", "row", "col"):
            raise AttributeError(
                f"{name} of a sparse matrix cannot be assigned; build a new matrix"
            )
        super().__setattr__(name, value)

    def _copy_terms(self) -> list[tuple[Any, Any]]:
        return [(factor, matrix.copy()) for factor, matrix in self._terms]

    def __deepcopy__(self, _: object) -> Any:
        return self.copy()

    # ---- dense forms and elements ----

    @_prefers_scipy
    def toarray(self) -> Any:
        array = np.full(self.shape, 0.0, object)
        for place, x in self.to_entries().items():
            array[place] = x
        return to_traced(array)

    def _to_result(self, array: Any) -> Any:
        return array if self._is_array else np.asmatrix(to_objects(array))

    @_prefers_scipy
    def todense(self) -> Any:
        return self._to_result(self.toarray())

    def _from_dense(self, array: Any) -> SparseMatrix:
        array = np.atleast_2d(to_objects(array))
        pairs = ((k, x) for k, x in np.ndenumerate(array) if isinstance(x, Symbol) or x != 0)
        return self.replace(dict(pairs), shape=array.shape)

    def _find_element(self, index: Any) -> tuple[int, int] | None:
        """The row and the column, if the index selects one element. Gives up the terms."""
        is_pair = type(index) is tuple and len(index) == 2
        if not is_pair or not all(isinstance(k, int | np.integer) for k in index):
            return None
        self._terms, self._entries = [], self.to_entries() if self._terms else self._entries
        return range(self.shape[0])[index[0]], range(self.shape[1])[index[1]]

    @_prefers_scipy
    def __getitem__(self, index: Any) -> Any:
        if place := self._find_element(index):
            return self._entries.get(place, 0.0)
        return self._from_dense(np.asmatrix(to_objects(self.toarray()))[_to_plain(index)])

    @_prefers_scipy
    def __setitem__(self, index: Any, value: Any) -> None:
        if place := self._find_element(index):
            self._entries[place] = value
            if not has_symbols(value) and not has_symbols(self):
                vars(self).update(vars(self.replace(self._entries)))
            return
        array = to_objects(self.toarray())
        array[_to_plain(index)] = value.toarray() if isinstance(value, SparseMatrix) else value
        vars(self).update(vars(self._from_dense(array)))

    @_prefers_scipy
    def setdiag(self, values: Any, k: int = 0) -> None:
        rows = range(max(-k, 0), min(self.shape[0], self.shape[1] - k))
        for i, x in zip(rows, values if np.ndim(values) else [values] * len(rows), strict=False):
            self[i, i + k] = x

    # ---- arithmetic ----

    @_prefers_scipy
    def transpose(self, axes: None = None, copy: bool = False) -> SparseMatrix:
        entries = {(j, i): x for (i, j), x in self._entries.items()}
        return self.replace(entries, ((f, x.T) for f, x in self._terms), self.shape[::-1])

    @_prefers_scipy
    def conj(self) -> SparseMatrix:
        entries = {place: np.conj(x) for place, x in self._entries.items()}
        return self.replace(entries, ((np.conj(f), x.conj()) for f, x in self._terms))

    @_prefers_scipy
    def astype(self, dtype: Any) -> SparseMatrix:
        entries = self.to_entries()
        values = to_traced(to_objects([*entries.values()])).astype(dtype)
        return self.replace(dict(zip(entries, values.tolist(), strict=True)))

    @_prefers_scipy
    def diagonal(self, k: int = 0) -> Any:
        return self.toarray().diagonal(k)

    @_prefers_scipy
    def sum(self, axis: int | None = None, dtype: None = None, out: None = None) -> Any:
        if dtype is not None or out is not None:
            raise NotImplementedError("dtype and out are not supported")
        if axis is None:
            return sum(self.to_entries().values())
        if axis % 2 == 0:
            return self._to_result(np.ones(self.shape[0]) @ self)
        return self._to_result(self @ np.ones(self.shape[1])).T

    @_prefers_scipy
    def multiply(self, x: Any) -> SparseMatrix:
        if np.ndim(x) == 0:
            entries = {place: y * x for place, y in self._entries.items()}
            return self.replace(entries, ((f * x, matrix) for f, matrix in self._copy_terms()))
        if isinstance(x, SparseMatrix) and x.shape == self.shape:
            own, other = self.to_entries(), x.to_entries()
            return self.replace({k: y * other[k] for k, y in own.items() if k in other})
        dense = to_objects(x.toarray() if isinstance(x, SparseMatrix) else x)
        dense = np.broadcast_to(dense, self.shape)
        return self.replace({place: y * dense[place] for place, y in self.to_entries().items()})

    def _multiply_sparse(self, x: SparseMatrix) -> SparseMatrix:
        shape = self.shape[0], x.shape[1]
        if not self._entries and not x._entries:
            terms = [(f * g, a @ b) for f, a in self._terms for g, b in x._terms]
            return self.replace({}, terms, shape)
        rows: dict[int, list[tuple[int, Any]]] = {}
        for (k, j), y in x.to_entries().items():
            rows.setdefault(k, []).append((j, y))
        own = self.to_entries().items()
        pairs = (((i, j), a * b) for (i, k), a in own for j, b in rows.get(k, ()))
        return self.replace(_add_up(pairs), shape=shape)

    @_prefers_scipy
    def __matmul__(self, x: Any) -> Any:
        if self.ndim == 1:  # a row of a sparse array is a vector
            return self.toarray() @ x
        if np.shape(x)[:1] != self.shape[1:]:
            raise ValueError(f"cannot multiply the shapes {self.shape} and {np.shape(x)}")
        if isinstance(x, SparseMatrix):
            return self._multiply_sparse(x)
        operand = to_traced(to_objects(x))
        result = to_traced(np.full((self.shape[0], *operand.shape[1:]), 0.0, object))
        for factor, matrix in self._terms:
            result = result + factor * _multiply(matrix, operand)
        result = to_traced(to_objects(result))
        for (i, j), y in self._entries.items():
            result[i] = result[i] + y * operand[j]
        return np.asmatrix(to_objects(result)) if isinstance(x, np.matrix) else result

    @_prefers_scipy
    def __rmatmul__(self, x: Any) -> Any:
        return (self.transpose() @ np.transpose(x)).T

    @_prefers_scipy
    def __mul__(self, x: Any) -> Any:
        return self.multiply(x) if self._is_array or np.ndim(x) == 0 else self @ x

    @_prefers_scipy
    def __rmul__(self, x: Any) -> Any:
        return self.multiply(x) if self._is_array or np.ndim(x) == 0 else self.__rmatmul__(x)

    @_prefers_scipy
    def __truediv__(self, x: Any) -> Any:
        if np.ndim(x) == 0:
            return self.multiply(1 / x)
        return self._to_result(self.toarray() / to_traced(to_objects(x)))

    @_prefers_scipy
    def __add__(self, x: Any) -> Any:
        if not isinstance(x, SparseMatrix):
            is_zero = np.ndim(x) == 0 and not has_symbols(x) and x == 0  # as sum() begins
            return self.copy() if is_zero else self._to_result(self.toarray() + to_objects(x))
        if x.shape != self.shape:
            raise ValueError(f"cannot add the shapes {self.shape} and {x.shape}")
        entries = _add_up([*self._entries.items(), *x._entries.items()])
        return self.replace(entries, self._copy_terms() + x._copy_terms())

    @_prefers_scipy
    def __pow__(self, n: Any) -> Any:
        if self._is_array:
            return self.replace({place: x**n for place, x in self.to_entries().items()})
        return functools.reduce(operator.matmul, [self] * n)

    def __neg__(self) -> Any:
        return self * -1

    def __sub__(self, x: Any) -> Any:
        return self + -x

    def __rsub__(self, x: Any) -> Any:
        return -self + x

    def __iter__(self) -> Any:
        return (self[i, :] for i in range(self.shape[0]))

    def dot(self, x: Any) -> Any:
        return self * x if np.ndim(x) == 0 else self @ x

    __radd__ = __add__
    conjugate = conj
    T = property(transpose)


def _forward(name: str) -> Callable[..., Any]:
    return lambda self, *arguments: self.__getattr__(name)(*arguments)


for _name in ("abs", "eq", "ne", "lt", "le", "gt", "ge"):  # Python looks these up in the type
    setattr(SparseMatrix, f"__{_name}__", _forward(f"__{_name}__"))
