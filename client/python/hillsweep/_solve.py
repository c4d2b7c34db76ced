"""hs.solve: a whole grid, solved here or on other machines."""

import contextlib
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep import _arrays, _core, _labels, _table
from hillsweep._adviser import Adviser
from hillsweep._chart import Chart
from hillsweep._grid_results import GridResults, continue_or_create
from hillsweep._job.files import copy_samples
from hillsweep._job.hints import check_broker_options, extra_arguments
from hillsweep._job.reading import JobLike, add_keywords, noting_order, read
from hillsweep._job.text import has_errors
from hillsweep._points import (
    to_threads,
)
from hillsweep._progress import Monitor, Progress
from hillsweep._setup_progress import show_setup
from hillsweep._source import Source
from hillsweep._tracebacks import with_short_traceback
lazy from hillsweep import _reuse
lazy from hillsweep._remote import executor as _executor
lazy from hillsweep._remote import machines, submission

_OPTIONS = "broker", "executor", "folder", "on", "priority", "reuse"


@with_short_traceback
@noting_order
def solve(
    job: JobLike = None,
    /,
    *args: object,
    start: Any = None,
    t: Any = None,
    output: Any = None,
    events: Any = None,
    steady: Any = None,
    threads: int = 0,
    progress: Progress = None,
    **keywords: Any,
) -> Chart:
    """Solve a job for its whole grid.

    Parameters
    ----------
    job : str, path, dict, equations or callable, optional
        A job file, its text, or a dictionary of the same form; keywords modify it, or define the
        whole job. Or the equations: text such as ``"x'' + k*x = 0"``, a list of them, SymPy's
        equations, or a function ``f(y, t, ...)`` that returns the derivatives. The function is
        traced, as by `odeint`. Of its first two arguments, the time is the one called t or time, or
        else the one that the function does not index or unpack; ``tfirst`` overrides this choice.
        The other arguments are given as keywords. If one called ``past`` has no value,
        ``past(t - tau)`` returns the state at that earlier time. For the variables that the keyword
        ``algebraic`` names, the function returns the residual g of a constraint 0 = g instead.
    start, t, output : optional
        The initial conditions, the final time or an array of times, and the quantities to store.
        An array of initial values for a scalar variable x is swept, as the axis ``x_start``.
        Without `output`, all variables are stored at all times.
    events : dict, callable or list of callables, optional
        As in a job file, such as ``{"hit": {"when": "x < 0", "stop": True}}``; or SciPy's event
        functions, with their attributes ``terminal`` and ``direction``.
    steady : bool, str or dict, optional
        As in a job file: True finds the steady state on which the solution settles, and "before"
        starts from the rest before a stimulus.
    threads : int
        The default, 0, uses every core that is available to the process.
    progress : callable or bool, optional
        Called periodically with the numbers of finished points and of all points. True prints them.
        By default, a terminal or a notebook shows the progress and the remaining time after three
        seconds; False turns that off.
    folder : str or path, optional
        Stores the results in this folder while they are solved, as ``hillsweep run -o`` does.
        Repeating the call resumes the job, or loads its results. A folder with another job or with
        other files is refused. It needs Linux and the command ``hillsweep``.
    on : list of str, optional
        Machines such as ``["lab1", "me@lab2"]``, which then solve the job together with this one.
        They need only Linux and a login by ssh, and ``threads`` applies to each. After Ctrl-C,
        repeating the call resumes the job.
    broker : Broker or str, optional
        A connection from `connect`, or a broker's address. Its workers then solve the job, and a
        progress bar is shown unless `progress` is False or a function. After Ctrl-C, the job
        continues there, and repeating the call attaches to it.
    executor : concurrent.futures.Executor or dask.distributed.Client, optional
        The executor's workers then solve the job. If you give ``threads``, there are enough tasks
        for at least that many workers.
    priority : int, optional
        With `broker`, as for `Broker.submit`.
    reuse : Chart, str or path, optional
        An earlier chart of the same problem, or a folder of results. The points that it has solved
        are copied instead of solved again. With `broker`, as for `Broker.submit`.
    **keywords
        Parameters of the equations, and further keys of the job.

        A parameter that is an array becomes an axis of the grid. One that is a number or an
        expression is a constant. ``points`` gives a table with one set of parameters in each row,
        as a dictionary of arrays, a data frame or a file. Its rows form the first dimension of the
        results, and its columns replace entries of ``let``.

        If the equations contain a function of time such as ``W(t)``, the keyword ``W`` defines it
        by a pair of arrays (t, values), the path of a file, or a Python function of t. Such a
        function is traced if possible, and otherwise sampled. Samples can miss a pulse that is
        narrower than 1/20,000 of the time span, unless ``breaks`` lists its edges.

        Keys such as ``equations``, ``let`` and ``tolerance`` have the same meaning as
        in a job file. ``find`` and ``such_that`` solve for unknown
        parameters, and ``carry`` follows a hysteresis loop. ``noise="xi"`` makes the name xi a
        white noise, and an event with a ``rate`` occurs at random. ``max_steps`` is the number of
        integration steps after which a point fails. With ``error_control="local"``, the tolerance
        limits the error of each step; that is faster, but the chart has no errors.
        ``error_control="statistical"`` integrates in the same way, and gives time averages the
        error bar of their long-time limit.

    Notes
    -----
    After Ctrl-C, the process keeps the finished points of a local call, and an identical call
    continues from them.

    If your equations use a name such as ``events``, ``points`` or ``broker``, that keyword sets the
    parameter and loses its usual meaning.

    Arguments may also be objects of pandas, xarray and SymPy. A SymPy initial condition such as
    ``start={x(1): 2}`` must refer to the first time in ``t``.

    If the equations are a Python function, the keys of ``start`` name the elements of y in order.
    If ``start`` is a list, they are named y0, y1 and so on. Matrices and other objects are passed
    to the function unchanged. ``chart.job`` holds the traced equations as a job that the command
    line can solve.

    A Python function may stand for a formula in `start`, ``let``, `output` and `events`. It takes
    the arguments of the right-hand side, or those of them that it names, as in
    ``let={"E": lambda y, k: y[1]**2 + k*y[0]**2}``. A function in `start` takes only parameters; if
    it cannot be traced, it is called with numbers at each point.

    A Python function of time that cannot be traced is sampled over the range that its argument
    covers. If the job has a ``period`` and no time span, as for Floquet outputs, one period is
    sampled. To set the range yourself, write ``W={"is": f, "t": [0, 50]}``. A plan needs this if
    its times depend on parameters. Such a function is refused if it has more than about 40,000
    jumps and kinks, or if its values scatter by more than 20 times the tolerance.

    Examples
    --------
    >>> import numpy as np
    >>> import hillsweep as hs
    >>> chart = hs.solve("z'' + c*z' + k*z = 0", start={"z": 1, "z'": 0}, t=50,
    ...                  output={"x": "z(50)"}, k=np.linspace(1, 4, 7), c=0.1)
    >>> chart
    <Chart: x over k = 1 .. 4 (7)>
    >>> def spring(y, t, k):
    ...     return [y[1], -k * y[0]]
    >>> hs.solve(spring, start={"x": 1, "v": 0}, t=np.pi, k=[1, 4], output="x(pi)")["F"].round(6)
    array([-1.,  1.])
    >>> hs.solve("z' = -z", start={"z": 1}, t=10, output={"F": "z(10"})
    Traceback (most recent call last):
        ...
    hillsweep.JobError: output.F: this "(" is never closed
    hint: add the closing ")"
    """
    if args:
        raise extra_arguments()
    keywords = add_keywords(keywords, start=start, t=t, output=output, events=events, steady=steady)
    with show_setup() if progress is True else contextlib.nullcontext():
        source = read(job, keywords, options=_OPTIONS)
        check_broker_options(source.options.get("broker"), source.options)
        if (executor := source.options.get("executor")) is not None:
            _executor.check_executor(executor, source.options.get("broker"))
        core = source.create()
    return solve_prepared(source, core, threads, progress)


def solve_prepared(source: Source, core: _core.Plan, threads: int, progress: Progress) -> Chart:
    """Solve a job where its options say, and warn of doubtful results."""
    source.issue_warnings(core.list_warnings())
    if source.options.get("on") is not None or source.options.get("folder") is not None:
        chart, reason = machines.solve(source, core, threads, progress)
    elif (broker := source.options.get("broker")) is not None:
        chart, reason = submission.solve(source, broker, progress, Adviser(source, core))
    else:
        return _solve_locally(source, core, threads, progress)
    chart._formulas.update(source.formulas)
    chart._inputs = _list_inputs(source, core)
    chart._warn(reason)
    return chart


def _list_inputs(source: Source, core: _core.Plan) -> str:
    return core.inputs + source.job_file_record


def _solve_locally(source: Source, core: _core.Plan, threads: int, progress: Progress) -> Chart:
    written, reused = source.read_job(core.outputs[0]), None
    shape = tuple(np.frombuffer(values).size for _, values in core.axes)
    if source.options.get("reuse") is not None:
        reused = GridResults(core, shape, has_errors(written))
        source, core = _reuse.collect(source, core, reused)
        written = source.read_job(core.outputs[0])
    axes = {name: np.frombuffer(values).copy() for name, values in core.axes}
    layout, threads = (core, shape, has_errors(written)), to_threads(threads)
    monitor = Monitor(progress, Adviser(source, core))
    if (executor := source.options.get("executor")) is not None:
        results = GridResults(*layout)
        with monitor:
            reason = _executor.solve(executor, core, results.arrays, threads, monitor)
        chart = _assemble_chart(source, core, written, axes, results)
        chart._warn(reason)
        return chart
    with continue_or_create(*layout) as results, monitor:
        if reused is not None:
            results.take_points(reused)
        monitor.adviser.restart(results.kept)
        is_rare, record = not monitor.is_requested, results.continuation
        reason = core.solve(*results.arrays, threads, monitor, is_rare, record, results.kept)
        causes = _core.get_last_causes()
        if reused is not None:  # a method that solves whole tiles may have replaced some points
            results.take_points(reused)
        chart = _assemble_chart(source, core, written, axes, results)
        chart._warn(reason, causes)
    return chart


def _assemble_chart(
    source: Source,
    core: _core.Plan,
    written: dict[str, Any],
    axes: dict[str, NDArray[np.float64]],
    results: GridResults,
) -> Chart:
    values, error, status = results.values, results.error, results.status
    times = None
    if core.series_times:
        shape, numbers = core.series_times
        times = np.frombuffer(numbers).reshape(*shape, -1)
    chart = Chart(
        values, error, status, axes, written, times, core.sections, _table.from_plan(core)
    )
    chart._set_labels(source.labels or _labels.decode(core.labels(), chart.points))
    chart._formulas.update(source.formulas)
    chart.indices = _arrays.name_indices(core)
    chart._samples = copy_samples(written, core)
    chart._inputs = _list_inputs(source, core)
    chart._revisions = f"solver revisions: {_core.revision}\n"
    return chart
