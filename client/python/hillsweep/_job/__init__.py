"""Turns the arguments of a call into the text of a job.

| module | purpose |
| --- | --- |
| reading | runs the steps below for one call |
| equations, writer | put equations and keywords where a job has them |
| notation, renamed, label_order | spellings of keywords; identifiers of models; orders of labels |
| convert, from_sympy, dates | Python's objects as the values of a job |
| drive, files, sparse_points | tabulated functions; their samples; sparse matrices in "points" |
| names | asks the library for the names in a job |
| text | a job as JSON text, and back |
| migration | translates the jobs of earlier releases |
| hints | advice in terms of Python calls |
"""

lazy from hillsweep._source import Source

__all__ = ["Source"]  # stored pickles name it here; see hillsweep._pickles
