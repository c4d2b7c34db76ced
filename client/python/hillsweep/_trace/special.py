"""Functions of SciPy and NumPy that have elementary formulas, on arrays of symbols."""

import math
from collections.abc import Callable
from typing import Any

import numpy as np

from hillsweep._trace.symbol import UFUNCS, elementwise, to_objects, to_traced, where

Function = Callable[..., Any]


def _to_array(x: Any) -> Any:
    return to_traced(to_objects(x))


def _shift(x: Any, axis: Any) -> tuple[Any, Any]:
    """The array minus its maximum, so that exp cannot overflow, and that maximum."""
    largest = _to_array(x).max(axis, keepdims=True)
    return _to_array(x) - largest, largest


def _softmax(x: Any, axis: Any = None) -> Any:
    powers = np.exp(_shift(x, axis)[0])
    return powers / powers.sum(axis, keepdims=True)


def _log_sum_exp(a: Any, axis: Any = None, b: Any = 1, keepdims: bool = False) -> Any:
    shifted, largest = _shift(a, axis)
    result = np.log((_to_array(b) * np.exp(shifted)).sum(axis, keepdims=True)) + largest
    return result if keepdims else result.squeeze(axis)[()]


def _is_known(a: Any) -> Any:
    """Where the elements are not NaN. A symbol counts as finite, or else the integration fails."""
    return ~np.asarray(elementwise(UFUNCS["isnan"], a)).astype(bool)


def _skip_nan(name: str, neutral: float) -> Function:
    def reduce(a: Any, axis: Any = None, *, keepdims: bool = False) -> Any:
        known = _to_array(np.where(_is_known(a), to_objects(a), neutral))
        return getattr(known, name)(axis, keepdims=keepdims)

    return reduce


def _nanmean(a: Any, axis: Any = None, *, keepdims: bool = False) -> Any:
    total = _skip_nan("sum", 0)(a, axis, keepdims=keepdims)
    return total / _is_known(a).sum(axis, keepdims=keepdims)


def _average(a: Any, axis: Any = None, weights: Any = 1, *, keepdims: bool = False) -> Any:
    values, factors = _to_array(a), _to_array(weights)
    if factors.ndim == 1 < values.ndim:
        factors = np.moveaxis(factors.reshape(-1, *[1] * (values.ndim - 1)), 0, axis)
    factors = _to_array(np.broadcast_to(factors, values.shape))
    return (values * factors).sum(axis, keepdims=keepdims) / factors.sum(axis, keepdims=keepdims)


def _nan_to_num(x: Any, nan: float = 0.0, posinf: Any = None, neginf: Any = None) -> Any:
    def replace(y: Any) -> Any:
        return y if UFUNCS["isfinite"](y) else np.nan_to_num(y, True, nan, posinf, neginf)

    return elementwise(replace, x)


_DISTANCES: dict[str, Function] = {
    "euclidean": lambda d: np.sqrt((d**2).sum(-1)),
    "sqeuclidean": lambda d: (d**2).sum(-1),
    "cityblock": lambda d: abs(d).sum(-1),
    "chebyshev": lambda d: abs(d).max(-1),
}


def _measure(differences: Any, metric: str) -> Any:
    if metric not in _DISTANCES:
        raise NotImplementedError(f"only the metrics {', '.join(_DISTANCES)} are supported")
    return _DISTANCES[metric](differences)


def _pdist(X: Any, metric: str = "euclidean") -> Any:  # noqa: N803
    rows, columns = np.triu_indices(len(X), 1)
    return _measure(_to_array(X)[rows] - _to_array(X)[columns], metric)


def _cdist(XA: Any, XB: Any, metric: str = "euclidean") -> Any:  # noqa: N803
    return _measure(_to_array(XA)[:, None] - _to_array(XB), metric)


def _squareform(X: Any, *, checks: bool = True) -> Any:  # noqa: N803
    values = to_objects(X)
    if values.ndim == 2:
        return values[np.triu_indices(len(values), 1)]
    n = math.ceil(math.sqrt(2 * values.size))
    rows, columns = np.triu_indices(n, 1)
    square = np.full((n, n), 0.0, object)
    square[rows, columns] = square[columns, rows] = values
    return square


def _sort(a: Any, axis: int | None = -1, kind: Any = None, *, stable: Any = None) -> Any:
    """By Batcher's merge exchange (Knuth, TAOCP 5.2.2, algorithm M), with min and max."""
    values = _to_array(a).ravel().copy() if axis is None else _to_array(a).copy()
    line = np.moveaxis(values, axis or 0, 0)
    top = p = 1 << max(len(line) - 1, 1).bit_length() - 1
    while p > 0:
        q, r, d = top, 0, p
        while d > 0:
            low = np.flatnonzero(np.arange(len(line) - d) & p == r)
            x, y = line[low], line[low + d]
            line[low], line[low + d] = np.minimum(x, y), np.maximum(x, y)
            q, r, d = q // 2, p, q - p
        p //= 2
    return values


def _median(a: Any, axis: int | None = None) -> Any:
    line = np.moveaxis(_sort(a, axis), axis or 0, 0)
    middle = len(line) // 2
    return line[middle] if len(line) % 2 else (line[middle - 1] + line[middle]) / 2


FUNCTIONS: dict[str, Function] = {
    "softmax": _softmax,
    "log_softmax": lambda x, axis=None: _to_array(x) - _log_sum_exp(x, axis, keepdims=True),
    "softplus": lambda x: np.logaddexp(0, _to_array(x)),
    "logsumexp": _log_sum_exp,
    "average": _average,
    "nansum": _skip_nan("sum", 0),
    "nanmax": _skip_nan("max", -math.inf),
    "nanmin": _skip_nan("min", math.inf),
    "nanmean": _nanmean,
    "nan_to_num": _nan_to_num,
    "pdist": _pdist,
    "cdist": _cdist,
    "distance_matrix": lambda x, y: _cdist(x, y),
    "euclidean": lambda u, v: _measure(_to_array(u) - _to_array(v), "euclidean"),
    "squareform": _squareform,
    "sort": _sort,
    "median": _median,
}

# The methods of distributions of scipy.stats, as functions of (x - loc)/scale and of the scale.
_NORMAL: dict[str, Function] = {
    "pdf": lambda z, scale: UFUNCS["exp"](-(z**2) / 2) / (math.sqrt(math.tau) * scale),
    "logpdf": lambda z, scale: -(z**2) / 2 - UFUNCS["log"](math.sqrt(math.tau) * scale),
    "cdf": lambda z, _: UFUNCS["ndtr"](z),
    "sf": lambda z, _: UFUNCS["ndtr"](-z),
}
_UNIFORM: dict[str, Function] = {
    "pdf": lambda z, scale: where(z < 0, 0, where(z > 1, 0, 1 / scale)),
    "cdf": lambda z, _: UFUNCS["clip"](z, 0, 1),
    "sf": lambda z, _: 1 - UFUNCS["clip"](z, 0, 1),
}
_DISTRIBUTIONS = {"norm_gen": _NORMAL, "uniform_gen": _UNIFORM}


def find_distribution(method: Any) -> Function | None:
    """The formula for a method of a distribution, which may be frozen."""
    owner, name = getattr(method, "__self__", None), getattr(method, "__name__", "")
    formulas = _DISTRIBUTIONS.get(type(getattr(owner, "dist", owner)).__name__, {})
    if name not in formulas:
        return None

    def evaluate_one(x: Any, loc: Any, scale: Any) -> Any:
        return formulas[name]((x - loc) / scale, scale) + where(scale > 0, 0, math.nan)

    def evaluate(x: Any, loc: Any = 0, scale: Any = 1) -> Any:
        return elementwise(evaluate_one, x, loc, scale)

    if hasattr(owner, "dist"):
        return lambda x: evaluate(x, *owner.args, **owner.kwds)  # type: ignore[union-attr]
    return evaluate
