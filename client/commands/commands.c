/* The table of commands, and what is made of it. See command.h. */
#include "client/commands/command.h"
#include "client/terminal/shell_word.h"

#include "common/cli/completion.h"
#include "common/expr/expr.h"
#include "common/cli/manual.h"

#include <string.h>

static const struct option_spec GLOBAL[] = {
    {"broker", 0, "ENDPOINT", "the broker (default $HILLSWEEP_BROKER, else tcp://127.0.0.1:7117)"},
    {"keys", 0, "FILE|DIR", "your key for the broker (default $HILLSWEEP_KEYS)"},
    {"connect-timeout", 0, "TIME", "how long to try to reach the broker (default 3s)"},
    {"json", 0, NULL, "print the answer and errors as JSON"},
    {"quiet", 'q', NULL, "print only data and errors"},
    {"help", 'h', NULL, "show this help"},
    {"version", 'V', NULL, "show the version"},
    {"man", 0, NULL, NULL},
    {"completion", 0, "bash|zsh|fish", NULL},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec RUN[] = {
    {"output", 'o', "DIR", "the folder for the results (default: the job file without .json)"},
    {"jobs", 'j', "N", "solver threads (default: all cores, one less on a desktop)"},
    {"limit", 0, "P%", "use at most this share of each core"},
    {"full", 0, NULL, "run at normal instead of low priority"},
    {"force", 0, NULL, "replace another job's results in the folder"},
    {"watch", 'w', NULL, "show a live chart as well as the progress line"},
    {"verbose", 'v', NULL, "show the log of the broker and the worker"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec SUBMIT[] = {
    {"wait", 'w', NULL, "wait until the job ends; exit codes as for wait"},
    {"watch", 0, NULL, "like --wait, and show a live chart"},
    {"priority", 'p', "N", "from -1000 to 1000; a higher priority runs first (default 0)"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec ALL_UNFINISHED[] = {
    {"all", 0, NULL, "all your unfinished jobs"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec PAUSE[] = {
    {"all", 0, NULL, "all your queued and running jobs"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec RESUME[] = {
    {"all", 0, NULL, "all your paused jobs"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec DELETE[] = {
    {"all", 0, NULL, "all your jobs that have ended"},
    {"yes", 'y', NULL, "do not ask for confirmation"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec LIST[] = {
    {"state", 0, "STATE,...", "only jobs in these states"},
    {"owner", 0, "USER", "only this user's jobs"},
    {"mine", 0, NULL, "only your own jobs"},
    {"name", 0, "NAME", "only names with this prefix, or that match a pattern with * and ?"},
    {"names", 0, NULL, NULL}, /* numbers and names alone, for completion */
    {NULL, 0, NULL, NULL},
};

static const struct option_spec STATUS[] = {
    {"metrics", 0, NULL, "print the broker's jobs and workers as Prometheus metrics"},
    {"output", 'o', "FILE", "the file for the metrics (default -, standard output)"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec WAIT[] = {
    {"all", 0, NULL, "all your unfinished jobs"},
    {"timeout", 't', "TIME", "give up after 30s, 10min, 2h, ... with exit code 6"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec VERIFY[] = {
    {"timeout", 't', "TIME", "give up after 30s, 10min, 2h, ... with exit code 6"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec WATCH[] = {
    {"field", 'f', "NAME", "the output to show (default: the first)"},
    {"timeout", 't', "TIME", "give up after 30s, 10min, 2h, ... with exit code 6"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec RESULTS[] = {
    {"output", 'o', "FILE", "the output file (default -, standard output)"},
    {"format", 0, "FORMAT", "npy, csv, txt, dat or nc (default: by the file extension, else txt)"},
    {"field", 'f', "NAME", "only this output; may be repeated, except for npy"},
    {"partial", 0, NULL, "do not wait for a running job; unsolved points are nan"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec PLOT[] = {
    {"output", 'o', "FILE", "chart.png (the default), .svg or .pdf; - is standard output"},
    {"field", 'f', "NAME", "the output (default: the first); repeat it for several panels"},
    {"log", 0, NULL, "logarithmic colour scale (default: chosen from the values)"},
    {"linear", 0, NULL, "linear colour scale"},
    {"range", 0, "LOW:HIGH", "the limits of the colour bar, or of a curve's vertical axis"},
    {"colours", 0, "MAP", "viridis, cividis, blues-reds, stability, chaos (default: by output)"},
    {"boundaries", 0, NULL, "draw the exact stability boundaries (requires a period)"},
    {"title", 0, "TEXT", "the title (default: the job's name)"},
    {"xlabel", 0, "TEXT", "the label of the horizontal axis (default: its parameter)"},
    {"ylabel", 0, "TEXT", "the label of the vertical axis (default: its parameter or output)"},
    {"clabel", 0, "TEXT",
     "the label of the colour bar (default: the output); labels may use $\\Omega_0$"},
    {"transpose", 0, NULL, "swap the horizontal and vertical axes"},
    {"size", 0, "WxH", "in pixels (default 960x720), or in mm, cm or in for print: 85x64mm"},
    {"dpi", 0, "N", "resolution (default: 96 for a --size in pixels, else 300)"},
    {"format", 0, "FORMAT", "png, svg or pdf (default: by the file extension)"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec EXPLORE[] = {
    {"output", 'o', "FILE",
     "the output file (default: the job file with .html; - is standard output)"},
    {"no-open", 0, NULL, "write the page without opening it"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec BOUNDARIES[] = {
    {"output", 'o', "FILE", "curves.csv, .json or .txt (default -, standard output)"},
    {"q", 0, "FROM:TO:COUNT", "the values of q to use (default: those of the grid)"},
    {"format", 0, "FORMAT", "csv, json or txt (default: by the file extension, else txt)"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec CROSSCHECK[] = {
    {"points", 0, "N", "the number of random points (default 50)"},
    {"seed", 0, "N", "the seed for the choice of random points (default 0)"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec CURVE[] = {
    {"output", 'o', "FILE",
     "z.csv, .nc, .json, .txt, .png, .svg or .pdf (default -, standard output)"},
    {"t", 't', "FROM:TO:COUNT", "the output times (default: those of the job)"},
    {"variable", 0, "NAME", "only this variable of a job with \"equations\"; may be repeated"},
    {"format", 0, "FORMAT", "csv, nc, json, txt, png, svg or pdf (default: by the extension)"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec KEYS[] = {
    {"prepare", 0, NULL, "with rotate: create the broker's next key, but do not switch to it yet"},
    {NULL, 0, NULL, NULL},
};

#define SELECT_JOBS                                                                                \
    "JOB is a number, a range of numbers such as 5-8, last, a name, or a unique prefix of a "      \
    "name. If one JOB selects nothing, the command does nothing.\n"
#define CHANGE_JOBS                                                                                \
    SELECT_JOBS "If the command fails for one job, it still processes the others, and exits with " \
                "the code of the first failure.\n"

static const struct command COMMANDS[] = {
    {"run", "JOB.json", "solve a job locally and store the results in a folder",
     "  hillsweep run driven.json                 results in driven/\n"
     "  hillsweep run driven.json -o out -j 2     results in out/, two solver threads\n"
     "  hillsweep run driven.json --limit 20%     leave most of each core to others\n",
     "Starts a private broker and one worker, shows the progress, and stops both at the end. "
     "Ctrl-C stops cleanly, and the same command resumes the job. If the job file's folder is not "
     "writable, the results go into the current folder.\n\n"
     "Running a changed job replaces the old results. On a terminal, results that took less than a "
     "minute are replaced at once and others after confirmation; elsewhere --force is required. "
     "Other files in the folder are kept.\n",
     RUN, 1, 1, command_run},
    {"check", "JOB.json", "validate a job and estimate its run time and disk space",
     "  hillsweep check driven.json\n"
     "  hillsweep check driven.json --json\n",
     "Nothing is queued. The run time is estimated by solving a few sample points.\n", NULL, 1, 1,
     command_check},
    {"submit", "JOB.json", "queue a job and print its number",
     "  hillsweep submit driven.json\n"
     "  hillsweep submit driven.json --wait && hillsweep results last -o F.npy\n",
     "The job's number is printed on a line of its own once the broker has stored the job.\n",
     SUBMIT, 1, 1, command_submit},
    {"status", "[JOB]", "show a job's progress (default: last)",
     "  hillsweep status\n"
     "  hillsweep status 7 --json\n"
     "  hillsweep status --metrics -o /var/lib/prometheus/node-exporter/hillsweep.prom\n",
     "JOB is a number, last, a name, or a unique prefix of a name. Your own jobs are preferred.\n\n"
     "--metrics describes the whole broker in the Prometheus text format. If the broker cannot be "
     "queried, hillsweep_up is 0.\n",
     STATUS, 0, 1, command_status},
    {"watch", "[JOB]", "follow a job with a live chart",
     "  hillsweep watch last\n"
     "  hillsweep watch 7 --field F               show the output F\n"
     "  hillsweep watch 7 --json                  a line of JSON for each change\n",
     "Ctrl-C detaches while the job continues. Each cell shows the point at its centre, so a chart "
     "of any size can be watched over a slow network. Without a terminal, a progress line is "
     "printed periodically. The exit codes are those of wait.\n",
     WATCH, 0, 1, command_watch},
    {"wait", "JOB...", "wait until jobs have ended",
     "  hillsweep wait last\n"
     "  hillsweep wait 5-8 --timeout 10min\n"
     "  hillsweep wait --all\n",
     "The exit code is that of the worst outcome: 6 timed out, 1 failed, 10 cancelled, 3 done "
     "with\n"
     "failed points, 0 done. The command keeps waiting while the broker is "
     "unreachable.\n\n" SELECT_JOBS,
     WAIT, 1, ARGS_WORDS_MAX, command_wait},
    {"why", "[JOB]", "explain why a job is waiting or slow",
     "  hillsweep why last\n"
     "  hillsweep why 7 --json\n",
     "Lists the causes, the most important first: no workers, a pause, a full disk, jobs of higher "
     "priority, or a few slow tiles at the end. For a running job it names the bottleneck: the "
     "solver, the network, the disk, or other programs on the workers' machines.\n",
     NULL, 0, 1, command_why},
    {"list", "", "list the broker's jobs",
     "  hillsweep list\n"
     "  hillsweep list --mine --state queued,running\n"
     "  hillsweep list --owner ann --name 'scan*' --json\n",
     "The states are queued, running, paused, done, failed and cancelled. A job is listed only if\n"
     "it matches all filters.\n",
     LIST, 0, 0, command_list},
    {"top", "", "show all jobs and workers live on one screen",
     "  hillsweep top\n"
     "  hillsweep top --json                      print the current state once\n",
     "Shows each job's owner, progress, rate and ETA, which worker runs which job, and why a\n"
     "worker is idle. When there are more workers than lines, those with the same state and job\n"
     "share a line. If the broker restarts, the command waits for it. Press q to quit. Without a "
     "terminal it prints "
     "once.\n",
     NULL, 0, 0, command_top},
    {"usage", "", "show each user's disk usage on the broker",
     "  hillsweep usage\n"
     "  hillsweep usage --json\n",
     "hillsweep list shows the size of each job.\n", NULL, 0, 0, command_usage},
    {"cancel", "JOB...", "stop jobs and keep their results so far",
     "  hillsweep cancel 7\n"
     "  hillsweep cancel 5-8 12\n"
     "  hillsweep cancel --all\n",
     CHANGE_JOBS, ALL_UNFINISHED, 1, ARGS_WORDS_MAX, command_cancel},
    {"pause", "JOB...", "pause jobs", "  hillsweep pause 7\n",
     "Workers stop solving a paused job within a second.\n\n" CHANGE_JOBS, PAUSE, 1, ARGS_WORDS_MAX,
     command_pause},
    {"resume", "JOB...", "continue paused, cancelled or failed jobs", "  hillsweep resume 7\n",
     "Only the points that are not stored yet are solved.\n\n" CHANGE_JOBS, RESUME, 1,
     ARGS_WORDS_MAX, command_resume},
    {"delete", "JOB...", "remove jobs that have ended, with their results",
     "  hillsweep delete 7\n"
     "  hillsweep delete 5-8 12\n"
     "  hillsweep delete 7 --yes                  without confirmation\n",
     "On a terminal the command asks for confirmation. Downloaded results and the folders of run\n"
     "are not affected.\n\n" CHANGE_JOBS,
     DELETE, 1, ARGS_WORDS_MAX, command_delete},
    {"priority", "JOB... N", "set the priority of jobs",
     "  hillsweep priority 7 10                   before jobs of priority 0\n"
     "  hillsweep priority --all -5\n",
     "N is between -1000 and 1000. Jobs of equal priority share the workers.\n\n" CHANGE_JOBS,
     ALL_UNFINISHED, 2, ARGS_WORDS_MAX, command_priority},
    {"results", "JOB|DIR|JOB.json", "export results as .npy, .csv, .txt, .dat or .nc",
     "  hillsweep results 7 -o F.npy              for numpy.load\n"
     "  hillsweep results out -o chart.nc         from a run's folder, for xarray.open_dataset\n"
     "  hillsweep results out -o F.dat            for gnuplot: splot \"F.dat\"\n"
     "  hillsweep results last | head             rows \"q a F\"; streamed while the job runs\n",
     "Numbers are written with the fewest digits that read back as the same double. Failed points "
     "are nan. If a folder could be mistaken for a job, write it with a slash: ./7.\n\n"
     "An interrupted download leaves FILE.XXXXXXXX.part, and the same command resumes it.\n",
     RESULTS, 1, 2, command_results},
    {"plot", "JOB|DIR|JOB.json [NAME=NUMBER ...]", "draw a chart as .png, .svg or .pdf",
     "  hillsweep plot driven -o chart.png        from the folder of a run\n"
     "  hillsweep plot 7 -f F --range -2:2        one output, colours from -2 to 2\n"
     "  hillsweep plot last -o chart.pdf          also while the job runs\n"
     "  hillsweep plot driven --size 85x64mm      for a column of a paper\n"
     "  hillsweep plot driven q=1.2               a curve over a\n"
     "  hillsweep plot beats t=30                 a time series at t = 30\n",
     "The horizontal axis is q and the vertical axis is a. With more parameters, the two longest "
     "axes are drawn in their order; each other axis is held at the value given as NAME=NUMBER, or "
     "else at its first value. A pixel shows the mean of the points that it covers. Unsolved "
     "points are hatched and failed points are magenta.\n\n"
     "If trace, stable or mu is an output, stability boundaries are interpolated from the grid. "
     "With --boundaries the solver traces them instead.\n\n"
     "A sweep of one parameter is drawn as a curve, with pale error bars where they are large "
     "enough to see. A time series has t as an additional axis; over two parameters it is drawn at "
     "its last time, or at t=NUMBER.\n\n"
     "A --size in mm, cm or in makes a figure for print, with an 8-point font and no title unless "
     "--title is given. --title '' removes the title from any figure.\n",
     PLOT, 1, 1 + JOB_GRID_AXES_MAX, command_plot},
    {"explore", "JOB.json", "write a page that solves the chart in a browser",
     "  hillsweep explore strutt.json             writes strutt.html and opens it\n"
     "  hillsweep explore driven.json -o page.html --no-open\n",
     "The page is a single file that contains the solver. It needs no server and no network, so it "
     "can be sent by mail or published with a paper. Pan and zoom the chart, edit the equation, or "
     "click a point to see its solution over time.\n",
     EXPLORE, 1, 1, command_explore},
    {"boundaries", "JOB.json|JOB|DIR [NAME=RANGE] [NAME=NUMBER ...]",
     "trace the stability boundaries as curves a(q)",
     "  hillsweep boundaries strutt.json                   rows \"a_1 q a error\"\n"
     "  hillsweep boundaries strutt.json --q 0:25:200 -o curves.csv\n"
     "  hillsweep boundaries axion.json phi0=0.1:3:200\n"
     "  hillsweep boundaries 7 -o curves.json              for the equation of job 7\n",
     "Requires Hill's equation with a period, but no results. The boundaries (characteristic "
     "curves) "
     "are computed as eigenvalues to about 14 digits, each with its error, within the grid's range "
     "of a. A curve that leaves this range is cut, and an empty line ends each piece.\n\n"
     "If w, u and v are even about some time, the curves are called a_m (even solution) and b_m "
     "(odd solution), where m counts the zeros in a period (DLMF 28.2; Mathieu's q corresponds to "
     "w = -2*cos(2*t)). Otherwise lower_m and upper_m bound the m-th instability tongue. The "
     "solution is periodic for even m and antiperiodic for odd m.\n\n"
     "With damping, the boundaries lie where the larger Floquet multiplier is 1 or -1.\n",
     BOUNDARIES, 1, 1 + JOB_GRID_AXES_MAX, command_boundaries},
    {"curve", "JOB.json|JOB|DIR [q=NUMBER] [a=NUMBER]",
     "solve one point over time, with error estimates",
     "  hillsweep curve driven.json q=1.2 a=3     a plot; in a pipe, rows \"t z dz error\"\n"
     "  hillsweep curve driven.json q=1.2 a=3 -o z.png\n"
     "  hillsweep curve 7 a=3 --t 0:50:500        for the equation of job 7, at 500 times\n",
     "The point may lie off the grid, and no results are required. A parameter that is not given "
     "takes the first value of its axis. The times are those of z.t; if z.t gives only the ends, "
     "enough times for a smooth curve are chosen. The error column refers to z; .nc and .json "
     "files also contain the error of dz.\n\n"
     "For a job with \"equations\", a row has the time, the variables, and then their errors. A "
     "figure shows the first variable.\n",
     CURVE, 1, ARGS_WORDS_MAX, command_curve},
    {"verify", "JOB|DIR|JOB.json", "check stored results and repair damage",
     "  hillsweep verify last\n"
     "  hillsweep verify out/                     the folder of a run\n"
     "  hillsweep verify 7 --json\n",
     "Damaged data that can be derived from the job (file headers, axes, job.json, w, statuses, "
     "checksums) are rewritten at once. Damaged blocks of results are solved again in place. Exit "
     "code 0 means that the results are intact now, 11 that data are lost.\n",
     VERIFY, 1, 1, command_verify},
    {"crosscheck", "JOB|DIR|JOB.json", "compare results with an independent solver",
     "  hillsweep crosscheck out/                 the folder of a run\n"
     "  hillsweep crosscheck last --points 200\n",
     "Solves random points, and those with the largest errors, again with the GNU Scientific "
     "Library. For each output it prints the largest difference beside the stated error. Exit "
     "code 0 means agreement, 12 disagreement, and 13 that nothing could be checked. Numbers that "
     "could not be checked are listed and never count as agreement.\n",
     CROSSCHECK, 1, 1, command_crosscheck},
    {"workers", "[pause|resume|limit WORKER [P%]]", "list, pause, resume or limit workers",
     "  hillsweep workers\n"
     "  hillsweep workers pause lab-pc            returns its work within a second\n"
     "  hillsweep workers resume all\n"
     "  hillsweep workers limit 3 20%             at most 20% of each thread's time\n",
     "WORKER is a worker's number, a host name (all workers on that host), or all. A pause or "
     "limit lasts until the worker is restarted.\n",
     NULL, 0, 3, command_workers},
    {"keys", "new|list|revoke|rotate|pin ...", "manage the keys that give access to a broker",
     "  hillsweep keys new admin me --keys /etc/hillsweep/keys      the first key creates the "
     "folder\n"
     "  hillsweep keys new worker lab3 --keys /etc/hillsweep/keys   copy lab3.key to that machine\n"
     "  hillsweep keys list --keys /etc/hillsweep/keys\n"
     "  hillsweep keys revoke lab3 --keys /etc/hillsweep/keys       takes effect within a second\n"
     "  hillsweep keys rotate --prepare --keys /etc/hillsweep/keys   creates the broker's next "
     "key\n"
     "  hillsweep keys pin KEY --keys lab3.key                      makes a key file trust that "
     "key\n"
     "  hillsweep keys rotate --keys /etc/hillsweep/keys            switches the broker to that "
     "key\n",
     "ROLE is client (submits jobs and reads results), worker (solves) or admin (a client that may "
     "also change any job and control workers). --keys names the broker's key folder. A running "
     "broker picks up changes automatically.\n",
     KEYS, 1, 3, command_keys},
    {"completion", "bash|zsh|fish", "print a shell completion script",
     "  hillsweep completion bash > ~/.local/share/bash-completion/completions/hillsweep\n"
     "  hillsweep completion fish > ~/.config/fish/completions/hillsweep.fish\n"
     "  hillsweep completion zsh > ~/.zfunc/_hillsweep   (a folder of $fpath)\n",
     "An installed hillsweep already provides these scripts to each shell.\n", NULL, 1, 1,
     command_completion},
    {"version", "", "show the versions of this program and of the broker", "  hillsweep version\n",
     NULL, NULL, 0, 0, command_version},
    {NULL, NULL, NULL, NULL, NULL, NULL, 0, 0, NULL},
};

const struct command *command_table(void)
{
    return COMMANDS;
}

const struct option_spec *command_global_options(void)
{
    return GLOBAL;
}

/* How other programs call it. */
static const struct {
    const char *theirs, *ours;
} SYNONYMS[] = {
    {"solve", "run"},      {"start", "run"},       {"execute", "run"},      {"exec", "run"},
    {"validate", "check"}, {"test", "check"},      {"estimate", "check"},   {"queue", "submit"},
    {"jobs", "list"},      {"ls", "list"},         {"ps", "list"},          {"info", "status"},
    {"stop", "cancel"},    {"kill", "cancel"},     {"abort", "cancel"},     {"remove", "delete"},
    {"rm", "delete"},      {"continue", "resume"}, {"follow", "watch"},     {"progress", "watch"},
    {"get", "results"},    {"fetch", "results"},   {"download", "results"}, {"export", "results"},
    {"save", "results"},   {"draw", "plot"},       {"show", "plot"},        {"picture", "plot"},
    {"chart", "plot"},     {"open", "explore"},    {"browse", "explore"},   {"edges", "boundaries"},
    {"trace", "curve"},    {"point", "curve"},     {"du", "usage"},         {"df", "usage"},
};

static const char *translate(const char *name)
{
    for (size_t i = 0; i < sizeof SYNONYMS / sizeof *SYNONYMS; i++)
        if (strcmp(name, SYNONYMS[i].theirs) == 0)
            return SYNONYMS[i].ours;
    return NULL;
}

int command_find(const char *name, const struct command **out, struct err *err)
{
    const char *names[sizeof COMMANDS / sizeof COMMANDS[0] + 1];
    size_t n = 0;
    for (const struct command *c = COMMANDS; c->name; c++) {
        if (strcmp(c->name, name) == 0) {
            *out = c;
            return 0;
        }
        names[n++] = c->name;
    }
    names[n++] = "help";
    names[n] = NULL;
    err_set(err, ERR_USAGE, "unknown command \"%.40s\"", name);
    const char *known = translate(name), *near = known ? known : expr_nearest(name, names);
    size_t len = strlen(name);
    if (len > 5 && strcmp(name + len - 5, ".json") == 0)
        return err_hint(err, "did you mean hillsweep run %.200s?", SHELL_WORD(name));
    if (near)
        return err_hint(err, "did you mean hillsweep %s?", near);
    return err_hint(err, "hillsweep --help lists the commands");
}

/* The table as common/cli/manual.h wants it, made at the first call. */
static const struct manual *manual(void)
{
    static struct manual_command commands[sizeof COMMANDS / sizeof COMMANDS[0]];
    static const struct manual MANUAL = {
        .program = "hillsweep",
        .summary = "solves ordinary differential equations over a grid of parameters",
        .usage = "COMMAND [ARGUMENTS] [OPTIONS]",
        .examples =
            "  hillsweep run driven.json                 solve locally; results in driven/\n"
            "  hillsweep check driven.json               validate it and estimate its cost\n"
            "  hillsweep submit driven.json              queue it at a broker\n"
            "  hillsweep results last -o F.npy           download the results\n",
        .about = "hillsweep solves a system of ordinary differential equations over a grid of up "
                 "to six parameters. It computes Floquet exponents, Lyapunov exponents or any "
                 "function of the solution, each with an error bound or estimate.\n",
        .options = GLOBAL,
        .commands = commands,
        .more = "`hillsweep COMMAND --help` shows examples and options of one command.\n\n"
                "Exit codes: 0 ok, 1 other error, 2 usage, 3 finished but points failed, 4 not "
                "authorised,\n"
                "5 no such job, 6 wait timed out, 7 broker unreachable, 8 job refused, 9 version "
                "mismatch,\n"
                "10 cancelled, 11 storage error, 12 crosscheck disagrees, 13 nothing checked, 130 "
                "interrupted.\n",
    };
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++)
        commands[i] = (struct manual_command){
            COMMANDS[i].name,     COMMANDS[i].words, COMMANDS[i].summary,
            COMMANDS[i].examples, COMMANDS[i].about, COMMANDS[i].options,
        };
    return &MANUAL;
}

void command_help(const struct command *command, FILE *out)
{
    if (command)
        manual_help_command(manual(), &manual()->commands[command - COMMANDS], out);
    else
        manual_help(manual(), out);
}

int command_completion(struct session *s, struct err *err)
{
    return completion_script(manual(), s->args->words[0], stdout, err);
}

int command_asked(const struct args *args, struct err *err)
{
    return manual_asked(manual(), args, err);
}
