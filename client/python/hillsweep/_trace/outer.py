"""Large matrices that are made from vectors and constant matrices, without forming their elements.

In g*A @ x, or in np.sum(A*np.sin(x - x[:, None]), axis=1), a matrix with n^2 symbols appears only
on the way to a vector. It is kept as a sum of terms of the form left[j]*A[j,k]*right[k], whose rows
add up to products of constant matrices with vectors. Any other use computes its elements.
"""

import copy
import functools
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

import numpy as np
from numpy.lib.mixins import NDArrayOperatorsMixin

from hillsweep._trace.branches import NODES_MAX
from hillsweep._trace.symbol import (
    NUMBERS,
    WRITABLE_MAX,
    Composite,
    Symbol,
    call_ufunc,
    compute_elements,
    find_symbols,
    has_symbols,
    to_numbers,
    to_objects,
    to_traced,
)

_TERMS_MAX = 16  # each may become a product with a matrix
_AWARE = ("sum", "mean", "dot", "transpose")  # functions of NumPy that need no elements


class _Term(NamedTuple):
    """left[j]*matrix[j,k]*right[k]. A factor may also be a scalar; the matrix None is all ones."""

    left: Any
    matrix: Any
    right: Any


Terms = list[_Term]


def _to_terms(x: Any, shape: tuple[int, ...]) -> Terms | None:
    """An operand that broadcasts to this shape; None if it has no such form."""
    if isinstance(x, OuterSum):
        return x.terms if x.shape == shape else None
    is_full = _get_shape(x) == shape
    if any(is_full or symbol.is_boolean for symbol in find_symbols(x)):
        return None
    if isinstance(x, (Symbol, *NUMBERS)):
        return [_Term(x, None, 1)] if has_symbols(x) or np.isfinite(x) else None
    if isinstance(x, np.matrix) or not isinstance(x, np.ndarray):
        return None
    if is_full:
        if (matrix := to_numbers(x)).dtype.kind not in "biufc":
            return None
        return [_Term(1, matrix + 0.0, 1)] if np.isfinite(matrix).all() else None
    vector = to_traced(to_objects(x).flatten())
    if not all(isinstance(y, Symbol) or np.isfinite(y) for y in vector.tolist()):
        return None
    return [_Term(vector, None, 1) if x.shape[-1:] == (1,) else _Term(1, None, vector)]


def _multiply(x: Terms, y: Terms) -> Terms:
    """The terms of a product. If both factors have several, these may cancel."""

    def multiply_matrices(a: Any, b: Any) -> Any:
        return b if a is None else a if b is None else a * b

    return [
        _Term(a.left * b.left, multiply_matrices(a.matrix, b.matrix), a.right * b.right)
        for a in x
        for b in y
    ]


def _negate(x: Terms) -> Terms:
    return [term._replace(left=-term.left) for term in x]


def _divide(x: Terms, y: Terms) -> Terms | None:
    left, matrix, right = y[0]
    factors = [*to_objects(left).flat, *to_objects(right).flat]
    has_zero = any(not isinstance(z, Symbol) and z == 0 for z in factors)
    if len(y) > 1 or has_zero or (matrix is not None and not matrix.all()):
        return None
    return _multiply(x, [_Term(1 / left, None if matrix is None else 1 / matrix, 1 / right)])


def _expand_wave(x: Terms, is_sine: bool) -> Terms | None:
    """The sine or cosine of a[j] + b[k] + C[j,k], by the addition theorems."""
    a, b, c = 0, 0, None
    for left, matrix, right in x:
        if matrix is not None:
            if np.ndim(left) or np.ndim(right) or has_symbols((left, right)):
                return None
            c = left * right * matrix + (0 if c is None else c)
        elif np.ndim(left) and np.ndim(right):
            return None
        elif np.ndim(right):
            b = b + left * right
        else:
            a = a + left * right
    parts: list[Any] = [*to_objects(a).flat, *to_objects(b).flat, c]
    if any(z.node.is_complex if isinstance(z, Symbol) else np.iscomplexobj(z) for z in parts):
        return None  # the terms would be exponentially large, and cancel
    sin_a, cos_a, sin_b, cos_b = np.sin(a), np.cos(a), np.sin(b), np.cos(b)
    sine = [_Term(sin_a, None, cos_b), _Term(cos_a, None, sin_b)]
    cosine = [_Term(cos_a, None, cos_b), _Term(-sin_a, None, sin_b)]
    same, other = (sine, cosine) if is_sine else (cosine, _negate(sine))
    if c is None:
        return same
    return _multiply(same, [_Term(1, np.cos(c), 1)]) + _multiply(other, [_Term(1, np.sin(c), 1)])


_RULES: dict[str, Callable[..., Terms | None]] = {
    "add": lambda x, y: x + y,
    "subtract": lambda x, y: x + _negate(y),
    "negative": _negate,
    "multiply": lambda x, y: _multiply(x, y) if min(len(x), len(y)) == 1 else None,
    **dict.fromkeys(("divide", "true_divide"), _divide),
    "sin": functools.partial(_expand_wave, is_sine=True),
    "cos": functools.partial(_expand_wave, is_sine=False),
}


def _get_shape(x: Any) -> tuple[int, ...]:
    return x.shape if isinstance(x, np.ndarray | OuterSum) else ()


def _take_snapshot(x: Any) -> Any:
    """A copy of an operand, which the function may change before the elements are needed."""
    if isinstance(x, OuterSum):
        return copy.copy(x)
    return x.copy() if isinstance(x, np.ndarray) and x.flags.writeable else x


def defer(ufunc: np.ufunc, method: str, inputs: Any) -> Any:
    """The result of a ufunc, without the elements of a large matrix; None if they are needed."""
    name = ufunc.__name__
    if name == "matmul" and any(isinstance(x, OuterSum) for x in inputs):
        return _multiply_vector(*inputs)
    if name not in _RULES or method not in ("__call__", "outer"):
        return None
    if method == "outer":
        if not all(isinstance(x, np.ndarray) and x.ndim == 1 for x in inputs):
            return None
        inputs = inputs[0][:, None], inputs[1]
    shapes = list(map(_get_shape, inputs))
    if max(map(len, shapes)) != 2:
        return None
    shape = np.broadcast_shapes(*shapes)
    if min(shape) == 1 or shape[0] * shape[1] <= WRITABLE_MAX:
        return None
    operands = [_to_terms(x, shape) for x in inputs]
    terms = _RULES[name](*operands) if all(operands) else None
    if terms is None or len(terms) > _TERMS_MAX or not has_symbols(terms):
        return None
    snapshots = list(map(_take_snapshot, inputs))
    return OuterSum(shape, terms, lambda: compute_elements(ufunc, expand(snapshots)))


def _multiply_vector(x: Any, y: Any) -> Any:
    """x @ y, where the other operand is a vector, or a matrix that may be a state."""
    is_first = isinstance(x, OuterSum)
    matrix, other = (x, y) if is_first else (y, x)
    if isinstance(other, OuterSum) or not matrix.terms:
        return None
    other = to_traced(to_objects(other))
    matrix, other = (matrix, other) if is_first else (matrix.T, other.T)
    if other.shape[:1] != matrix.shape[1:] or other.ndim > 2 or other.size > WRITABLE_MAX:
        return None
    if other.ndim == 1:
        return matrix.add_columns(other)
    rows = to_traced(to_objects([matrix.add_columns(column).tolist() for column in other.T]))
    return rows.T if is_first else rows


def expand(value: Any) -> Any:
    """The value, with an array in place of each OuterSum."""
    if isinstance(value, OuterSum):
        return value.elements
    if type(value) in (list, tuple) and any(type(x) in (OuterSum, list, tuple) for x in value):
        return type(value)(map(expand, value))
    return {k: expand(x) for k, x in value.items()} if type(value) is dict else value


def is_aware(function: Any) -> bool:
    """Whether a library's function leaves the work to the methods of an OuterSum."""
    is_ufunc = isinstance(getattr(function, "__self__", function), np.ufunc)
    return is_ufunc or any(function is getattr(np, name) for name in _AWARE)


class OuterSum(NDArrayOperatorsMixin, Composite):
    """A matrix as a sum of terms. It has none once its elements exist, since those may change."""

    ndim, dtype = 2, np.dtype(object)

    def __init__(self, shape: tuple[int, ...], terms: Terms, compute: Callable[[], Any]) -> None:
        self.shape, self.size, self.terms = shape, shape[0] * shape[1], terms
        self._compute = functools.cache(compute)  # its copies share the result
        self._elements: Any = None

    def _count_distinct(self) -> int:
        """Roughly the number of elements that differ from each other and from 0."""
        lefts, matrices, rights = zip(*self.terms, strict=True)
        values = max(1 if x is None else np.unique(x).size for x in matrices)
        entries = max(self.size if x is None else np.count_nonzero(x) for x in matrices)
        return int(min(entries, values * max(map(np.size, lefts)) * max(map(np.size, rights))))

    @property
    def elements(self) -> Any:
        if self._elements is None:
            if self.size >= NODES_MAX and self._count_distinct() >= NODES_MAX:
                next(find_symbols(self)).recorder.fail(
                    f"this needs each of the {self.size:,} elements of a matrix as a formula",
                    "write the coupling as a product with a constant matrix, as in A @ f(x)",
                )
            self._elements, self.terms = self._compute().copy(), []
        return self._elements

    def list_parts(self) -> Iterable[Any]:
        factors = [(x.left, x.right) for x in self.terms]
        return find_symbols(factors if self.terms else self._elements)

    def __array__(self, dtype: Any = None, copy: Any = None) -> Any:
        return np.array(self.elements, dtype) if copy else np.asarray(self.elements, dtype)

    def __array_ufunc__(self, ufunc: np.ufunc, method: str, *inputs: Any, **options: Any) -> Any:
        if len(options) == 1 and options.get("out", (None,))[0] is self and self.terms:
            result = getattr(ufunc, method)(*inputs)
            if isinstance(result, OuterSum):
                vars(self).update(vars(result))
            else:
                self[...] = result
            return self
        operands = (x.elements if isinstance(x, OuterSum) and not x.terms else x for x in inputs)
        return call_ufunc(ufunc, method, *operands, **options)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or name == "elements":
            raise AttributeError(name)
        return getattr(self.elements, name)

    def __len__(self) -> int:
        return self.shape[0]

    def __getitem__(self, index: Any) -> Any:
        return self.elements[index]

    def __setitem__(self, index: Any, value: Any) -> None:
        self.elements[index] = value

    def transpose(self, *axes: Any) -> Any:
        if not self.terms or axes not in ((), (None,)):
            return self.elements.transpose(*axes)
        terms = [_Term(z, None if y is None else y.T, x) for x, y, z in self.terms]
        compute = self._compute
        return OuterSum(self.shape[::-1], terms, lambda: compute().T)

    T = property(transpose)

    def add_columns(self, weights: Any) -> Any:
        """The product with a vector."""
        total = to_traced(np.full(self.shape[0], 0.0, object))
        for left, matrix, right in self.terms:
            vector = to_traced(to_objects(right * weights))
            if matrix is None:
                total = total + left * vector.sum()
            else:
                total = total + left * to_traced(matrix @ vector)
        return total

    def dot(self, other: Any) -> Any:
        return self @ other if np.ndim(other) in (1, 2) else self.elements.dot(other)

    def sum(self, axis: Any = None, *, keepdims: bool = False, **options: Any) -> Any:
        if not self.terms or any(options.values()) or axis not in (None, -2, -1, 0, 1):
            return self.elements.sum(axis, keepdims=keepdims, **options)
        matrix = self.T if axis in (0, -2) else self
        sums = matrix.add_columns(np.ones(matrix.shape[1]))
        if axis is None:
            return sums[:, None].sum(keepdims=keepdims)
        return np.expand_dims(sums, axis) if keepdims else sums

    def mean(self, axis: Any = None, **options: Any) -> Any:
        sums = self.sum(axis, **options)
        return sums / (self.size // np.size(sums))
