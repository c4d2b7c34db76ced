"""The loop of odeint_numba.py, with the right-hand side in Cython (response.pyx)."""

import numpy as np
from response import Response
from scipy.integrate import odeint

nq = 100
na = 100
t = np.linspace(0, 10, 201)
knots = np.arange(0, 20, 0.0005)
y = odeint(lambda y, t: [y[1], -(1 + 0.3 * np.cos(1.7 * t)) * y[0]], [1, 0], knots, rtol=1e-10, atol=1e-10)
fun = Response(y[:, 0].tolist(), knots[1]).rates
np.savetxt("rows.txt", [(q, a, 1 + odeint(fun, [1, 0], t, args=(a, q))[157, 0])
                        for q in np.linspace(0, 4, nq) for a in np.linspace(-2, 7, na)])
