# cython: cdivision=True
"""The right-hand side of odeint_cython.py. It interpolates w linearly."""

cdef class Response:
    cdef double[40000] w
    cdef double step

    def __init__(self, w, step):
        self.w = w
        self.step = step

    def rates(self, z, double t, double a, double q):
        cdef int i = <int>(t / self.step)
        cdef double x = t / self.step - i
        return z[1], -(a + q * ((1 - x) * self.w[i] + x * self.w[i + 1])) * <double>z[0]
