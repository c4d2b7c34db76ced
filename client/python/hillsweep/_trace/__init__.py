"""Converts a Python function into the equations of a job, by calling it with symbols.

| module | purpose |
| --- | --- |
| tracer | runs the steps below for one function |
| sandbox, classes, stores | copy the function and what it uses; detect state |
| symbol, graph, branches | record operations, on every path through the function |
| blocks, joins | join the paths after each simple conditional, if there are many |
| products, outer, sparse | products with constant matrices; large and sparse matrices of symbols |
| history | the argument `past` of a delay equation |
| budget | limits the work of tracing, if SciPy can take over |
| calls, functions, tables, sampling | library functions, interpolants, other functions of time |
| linear, elimination, special | linear library functions; linear systems; elementary formulas |
| searches, pointwise | searches for a symbol; calls that are made for each parameter value |
| marks, inspection | detect uses of text made from symbols; tests of types, and unread arguments |
| handlers, domains | detect exceptions that only symbols cause, and those that only numbers cause |
| staircase | finds the jumps of piecewise constant functions of time |
| verify, coverage | compare the trace with the function; choose samples in all branches |
| scalar, batches | evaluate a trace quickly: at one point; if it is large |
| text, matrices | write the job's expressions and arrays |
| guards, inputs | decide whether a later call can reuse the trace; read its changing numbers |
| lookups | replaces the data of its interpolants |
"""
