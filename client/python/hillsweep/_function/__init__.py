"""The Python functions of a job: what they stand for, and how their traces enter the job.

| module | purpose |
| --- | --- |
| writer, slots | trace the functions of a job, and put their formulas in their places |
| function, formula_function | the right-hand side; a function that stands for a formula |
| event_functions, conditions | SciPy's event functions; truth values as conditions of events |
| layout, containers | the state vector; axes inside dictionaries, lists and records |
| frozen, outer_numbers | the constants that a trace builds in; numbers from globals and closures |
| point_values | tabulates a function of the parameters that has no trace |
| traced_drive, sample | a function of time as a formula, or as a piecewise polynomial |
| check | compares a trace with its function along solutions |
| advice, brackets, bytecode | refusals and hints, and what they read from a function's code |

Every job with keywords passes through writer and slots, which therefore import the others lazily.
"""
