"""Solves jobs in other processes and on other machines.

| module | purpose |
| --- | --- |
| broker, zeromq | connections to a broker, and their jobs; ZeroMQ for the extension |
| submission | the keyword `broker` |
| executor, task_sizes | the keyword `executor`; the sizes of its tasks |
| machines | the keywords `on` and `folder` |
"""
