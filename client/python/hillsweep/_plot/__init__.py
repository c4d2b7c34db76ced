"""The figures of Chart.plot. This package imports matplotlib, so it is loaded only for them."""
