/* The table of commands, and what is made of it. See command.h. */
#include "client/commands/command.h"
#include "client/terminal/shell_word.h"

#include "common/cli/completion.h"
#include "common/expr/expr.h"
#include "common/cli/manual.h"

#include <string.h>

static const struct option_spec GLOBAL[] = {
    {"broker", 0, "ENDPOINT", "the broker (default $HILLSWEEP_BROKER, else tcp://127.0.0.1:7117)"},
    {"keys", 0, "FILE|DIR", "the key that opens it (default $HILLSWEEP_KEYS)"},
    {"connect-timeout", 0, "TIME", "how long to try to reach it (default 3s)"},
    {"json", 0, NULL, "answer as JSON, errors too"},
    {"quiet", 'q', NULL, "no talk, only data and errors"},
    {"help", 'h', NULL, "this help"},
    {"version", 'V', NULL, "the version"},
    {"man", 0, NULL, NULL},
    {"completion", 0, "bash|zsh|fish", NULL},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec RUN[] = {
    {"output", 'o', "DIR", "the folder for the results (default: the job file without .json)"},
    {"jobs", 'j', "N", "solver threads (default: all cores, one less on a desktop)"},
    {"limit", 0, "P%", "at most this share of each core's time"},
    {"full", 0, NULL, "do not stand back for other programs"},
    {"force", 0, NULL, "replace the results of another job that are in the folder"},
    {"watch", 'w', NULL, "a picture that grows, not only a line"},
    {"verbose", 'v', NULL, "pass on what broker and worker say"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec SUBMIT[] = {
    {"wait", 'w', NULL, "stay until it ends, with the exit code of wait"},
    {"watch", 0, NULL, "as --wait, with a picture that grows"},
    {"priority", 'p', "N", "-1000 to 1000, higher goes first (default 0)"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec DELETE[] = {
    {"yes", 'y', NULL, "do not ask"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec LIST[] = {
    {"names", 0, NULL, NULL}, /* numbers and names alone, for completion */
    {NULL, 0, NULL, NULL},
};

static const struct option_spec STATUS[] = {
    {"metrics", 0, NULL, "jobs and workers of the broker as metrics for Prometheus"},
    {"output", 'o', "FILE", "where the metrics go to (default -, standard output)"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec WAIT[] = {
    {"timeout", 't', "TIME", "give up after 30s, 10min, 2h, ... with exit code 6"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec WATCH[] = {
    {"field", 'f', "NAME", "which output is shown (default: the first)"},
    {"timeout", 't', "TIME", "give up after 30s, 10min, 2h, ... with exit code 6"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec RESULTS[] = {
    {"output", 'o', "FILE", "where to (default -, standard output)"},
    {"format", 0, "FORMAT", "npy, csv, txt, dat or nc (default: by the file's ending; txt on -)"},
    {"field", 'f', "NAME", "this output only; may be repeated, but for npy"},
    {"partial", 0, NULL, "do not wait for the rest of a running job: it becomes nan"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec PLOT[] = {
    {"output", 'o', "FILE", "chart.png (the default), .svg or .pdf; - is standard output"},
    {"field", 'f', "NAME", "which output (default: the first); several stand side by side"},
    {"log", 0, NULL, "colours by the logarithm (default: where the values ask for it)"},
    {"linear", 0, NULL, "colours in proportion, whatever the values"},
    {"range", 0, "LOW:HIGH", "what the ends of the colour bar stand for; the height of a curve"},
    {"colours", 0, "MAP", "viridis, cividis, blues-reds or stability (default: by the output)"},
    {"boundaries", 0, NULL, "the edges of stability as the solver traces them (needs w.period)"},
    {"title", 0, "TEXT", "above the picture (default: the job's name)"},
    {"xlabel", 0, "TEXT", "of the axis to the right (default: its parameter)"},
    {"ylabel", 0, "TEXT", "of the axis upwards (default: its parameter, the output of a curve)"},
    {"clabel", 0, "TEXT", "of the colour bar (default: the output); labels may use $\\Omega_0$"},
    {"transpose", 0, NULL, "q upwards, a to the right"},
    {"size", 0, "WxH", "960x720 pixels (the default); or 85x64mm, cm, in, to be printed so"},
    {"dpi", 0, "N", "pixels an inch: 96, where a pixel of --size is one; 300 for mm, cm, in"},
    {"format", 0, "FORMAT", "png, svg or pdf (default: by the file's ending)"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec EXPLORE[] = {
    {"output", 'o', "FILE", "where to (default: the job file with .html; - is standard output)"},
    {"no-open", 0, NULL, "only write it"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec BOUNDARIES[] = {
    {"output", 'o', "FILE", "curves.csv, .json or .txt (default -, standard output)"},
    {"q", 0, "FROM:TO:COUNT", "these values of q (default: those of the grid)"},
    {"format", 0, "FORMAT", "csv, json or txt (default: by the file's ending; txt on -)"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec CURVE[] = {
    {"output", 'o', "FILE",
     "z.csv, .nc, .json, .txt, .png, .svg or .pdf (default -, standard output)"},
    {"t", 't', "FROM:TO:COUNT", "these times (default: those of z.t)"},
    {"format", 0, "FORMAT", "csv, nc, json, txt, png, svg or pdf (default: by the ending)"},
    {NULL, 0, NULL, NULL},
};

static const struct option_spec KEYS[] = {
    {"prepare", 0, NULL, "of rotate: only make and pin the next key of the broker"},
    {NULL, 0, NULL, NULL},
};

static const struct command COMMANDS[] = {
    {"run", "JOB.json", "solve a job here, results in a folder",
     "  hillsweep run driven.json                 results in driven/\n"
     "  hillsweep run driven.json -o out -j 2     in out/, two solver threads\n"
     "  hillsweep run driven.json --limit 20%     leave most of each core to others\n",
     "Starts a private broker and one worker, shows progress, and ends them. Ctrl-C ends in "
     "order;\n"
     "the same command typed again carries on where it stopped. The results of a job that lies\n"
     "where you may not write go into the current folder.\n\n"
     "Run a job that was changed again, and it takes the place of the old one. On a terminal "
     "results\n"
     "of less than a minute are replaced at once, others after a question; elsewhere --force is "
     "needed.\n"
     "Only the files of the old results go, whatever else lies in the folder stays.\n",
     RUN, 1, 1, command_run},
    {"check", "JOB.json", "validate a job; points, time, disk, advice",
     "  hillsweep check driven.json\n"
     "  hillsweep check driven.json --json\n",
     "Nothing is queued. The time is measured on a few samples.\n", NULL, 1, 1, command_check},
    {"submit", "JOB.json", "queue a job; prints its number",
     "  hillsweep submit driven.json\n"
     "  hillsweep submit driven.json --wait && hillsweep results last -o F.npy\n",
     "The number is printed, alone, once the broker has the job on disk.\n", SUBMIT, 1, 1,
     command_submit},
    {"status", "[JOB]", "how a job is getting on (default: the last)",
     "  hillsweep status\n"
     "  hillsweep status 7 --json\n"
     "  hillsweep status --metrics -o /var/lib/prometheus/node-exporter/hillsweep.prom\n",
     "JOB is a number, last, a name, or the unique beginning of one. --metrics is of the broker as "
     "a\n"
     "whole, in Prometheus' text format; where it cannot be had, hillsweep_up is 0.\n",
     STATUS, 0, 1, command_status},
    {"watch", "[JOB]", "a heat map that grows, and a progress line",
     "  hillsweep watch last\n"
     "  hillsweep watch 7 --field F               of several outputs this one\n"
     "  hillsweep watch 7 --json                  a line of JSON for each change\n",
     "Ctrl-C detaches, the job goes on. Each cell is the point in its middle, so a chart of any\n"
     "size can be watched from afar. Off a terminal it is a plain line now and then. The exit "
     "code\n"
     "is that of wait.\n",
     WATCH, 0, 1, command_watch},
    {"wait", "JOB", "follow a job until it ends",
     "  hillsweep wait last\n"
     "  hillsweep wait 7 --timeout 10min\n",
     "Exit code 0 done, 3 done but points failed, 10 cancelled, 1 failed, 6 not within the time.\n"
     "While the broker is away, because its machine is started again, say, it goes on waiting.\n",
     WAIT, 1, 1, command_wait},
    {"why", "[JOB]", "why a job does not run, or not faster",
     "  hillsweep why last\n"
     "  hillsweep why 7 --json\n",
     "The broker's facts as sentences, what weighs most first: no workers, paused, waiting for "
     "the\n"
     "disk, other priorities, stragglers; or what limits its pace: solver, wire, disk, machines.\n",
     NULL, 0, 1, command_why},
    {"list", "", "all jobs of the broker",
     "  hillsweep list\n"
     "  hillsweep list --json\n",
     NULL, LIST, 0, 0, command_list},
    {"top", "", "all jobs and workers, live on one screen",
     "  hillsweep top\n"
     "  hillsweep top --json                      the present state, once\n",
     "Shows each job's owner, progress, rate and ETA, which worker runs which job, and why a\n"
     "worker is idle. When there are more workers than lines, those with the same state and job\n"
     "share a line. It waits for a broker that is restarted; q quits. Off a terminal it prints "
     "once.\n",
     NULL, 0, 0, command_top},
    {"usage", "", "how much of the broker's disk each user's jobs take",
     "  hillsweep usage\n"
     "  hillsweep usage --json\n",
     "The size of one job is in hillsweep list.\n", NULL, 0, 0, command_usage},
    {"cancel", "JOB...", "end a job; what is done stays",
     "  hillsweep cancel 7\n  hillsweep cancel 8 9 12\n", NULL, NULL, 1, ARGS_WORDS_MAX,
     command_cancel},
    {"pause", "JOB...", "let a job rest", "  hillsweep pause 7\n",
     "Within a second no worker works on it.\n", NULL, 1, ARGS_WORDS_MAX, command_pause},
    {"resume", "JOB...", "continue a paused, cancelled or failed job", "  hillsweep resume 7\n",
     "Only the points that are not stored yet are solved.\n", NULL, 1, ARGS_WORDS_MAX,
     command_resume},
    {"delete", "JOB...", "remove a job that has ended, with its results",
     "  hillsweep delete 7\n"
     "  hillsweep delete 8 9 12                   several\n"
     "  hillsweep delete 7 --yes                  without a question\n",
     "On a terminal it asks first. Results that were fetched or are in a folder of a run stay.\n",
     DELETE, 1, ARGS_WORDS_MAX, command_delete},
    {"priority", "JOB N", "which of several jobs goes first",
     "  hillsweep priority 7 10                   before those of priority 0\n",
     "N is from -1000 to 1000. Jobs of one priority share the workers.\n", NULL, 2, 2,
     command_priority},
    {"results", "JOB|DIR|JOB.json",
     "results as .npy, .csv, .txt, .dat, .nc, or rows on standard output",
     "  hillsweep results 7 -o F.npy              for numpy.load\n"
     "  hillsweep results out -o chart.nc         of the folder of a run; for xarray.open_dataset\n"
     "  hillsweep results out -o F.dat            for gnuplot: splot \"F.dat\"\n"
     "  hillsweep results last | head             rows \"q a F\"; while it runs, as they come\n",
     "Numbers are the shortest that read back as the same double; failed points are nan. A DIR "
     "that\n"
     "could be taken for a job is written with a slash (./7). Cut short (Ctrl-C, a broker that has "
     "gone)\n"
     "it leaves FILE.XXXXXXXX.part, and the same command carries on there.\n",
     RESULTS, 1, 2, command_results},
    {"plot", "JOB|DIR|JOB.json [NAME=NUMBER ...]", "a chart as .png, .svg or .pdf",
     "  hillsweep plot driven -o chart.png        of the folder of a run\n"
     "  hillsweep plot 7 -f F --range -2:2        one field, colours from -2 to 2\n"
     "  hillsweep plot last -o chart.pdf          also while the job runs\n"
     "  hillsweep plot driven --size 85x64mm      for a column of a paper\n"
     "  hillsweep plot driven q=1.2               a curve over a\n"
     "  hillsweep plot beats t=30                 a series at that time\n",
     "q goes to the right, a upwards. Of more axes the two longest are drawn, in their order; the\n"
     "others have the value that NAME=NUMBER gives them, else their first. A pixel is the mean of\n"
     "the points in it. Points that are not done are hatched, failed ones magenta.\n\n"
     "Stability boundaries are drawn when trace, stable or mu is an output, as well as the points\n"
     "tell; with --boundaries as the solver traces them.\n\n"
     "A sweep of one parameter, whose other axes have one value, is a curve over it. A series\n"
     "has t as one more axis; of two parameters it is drawn at its last time, or at t=NUMBER.\n"
     "Errors of a curve that are large enough to be seen are pale bars behind it.\n\n"
     "A --size in mm, cm or in is for a paper, which has a caption: letters have 8 points in "
     "print,\n"
     "and there is a title only with --title. An empty --title '' is none in any picture.\n",
     PLOT, 1, 1 + JOB_AXES_MAX, command_plot},
    {"explore", "JOB.json", "a page that solves the chart anew as you move in it",
     "  hillsweep explore strutt.json             writes strutt.html and opens it\n"
     "  hillsweep explore driven.json -o page.html --no-open\n",
     "The page is one file with the solver in it. It needs no server and no network, so that it "
     "can\n"
     "be mailed or put beside a paper. Move and zoom in the chart, change the drive, click for "
     "z(t).\n",
     EXPLORE, 1, 1, command_explore},
    {"boundaries", "JOB.json|JOB|DIR [NAME=RANGE] [NAME=NUMBER ...]",
     "the edges of stability as curves a(q)",
     "  hillsweep boundaries strutt.json                   rows \"a_1 q a error\"\n"
     "  hillsweep boundaries strutt.json --q 0:25:200 -o curves.csv\n"
     "  hillsweep boundaries axion.json phi0=0.1:3:200\n"
     "  hillsweep boundaries 7 -o curves.json              of a job's equation\n",
     "For an equation with w.period, within the range of the grid's a. Nothing needs to be solved "
     "before:\n"
     "the edges are eigenvalues, found to about 14 digits, each with its error. Where w, u and v "
     "are even\n"
     "about a time, a_m are those whose solution is even about it and b_m those whose is odd, with "
     "m zeros\n"
     "in a period (DLMF 28.2; Mathieu's q goes with w = -2*cos(2*t)); otherwise lower_m and "
     "upper_m are\n"
     "the edges of the m-th gap. The solution repeats itself after a period for even m, after two "
     "for\n"
     "odd m.\n\n"
     "With damping the edges are where the larger multiplier is 1 or -1, so that growth begins. A "
     "curve\n"
     "that leaves the range of a is cut; an empty line ends each piece.\n",
     BOUNDARIES, 1, 1 + JOB_AXES_MAX, command_boundaries},
    {"curve", "JOB.json|JOB|DIR [q=NUMBER] [a=NUMBER]",
     "one point over time: z, z' and their error",
     "  hillsweep curve driven.json q=1.2 a=3     a picture; in a pipe rows \"t z dz error\"\n"
     "  hillsweep curve driven.json q=1.2 a=3 -o z.png\n"
     "  hillsweep curve 7 a=3 --t 0:50:500        of a job's equation, at 500 times\n",
     "The point may lie off the grid, and nothing needs to be solved before. A parameter without\n"
     "a number has the first value of its axis. Times are those of z.t; where it has only its\n"
     "ends, as many as a smooth curve needs. The error is that of z; .nc and .json have that of "
     "dz, too.\n",
     CURVE, 1, ARGS_WORDS_MAX, command_curve},
    {"verify", "JOB|DIR|JOB.json", "every stored byte against its checksum, with repair",
     "  hillsweep verify last\n"
     "  hillsweep verify out/                     the folder of a run\n"
     "  hillsweep verify 7 --json\n",
     "What follows from the job (heads, axes, job.json, w, statuses, records) is mended at once; "
     "tiles\n"
     "that are damaged are computed again in place, and no others. Exit code 0: all is as it was\n"
     "stored, now; 11: something is lost.\n",
     WAIT, 1, 1, command_verify},
    {"workers", "[pause|resume|limit WORKER [P%]]", "who is working, how fast, and why not",
     "  hillsweep workers\n"
     "  hillsweep workers pause lab-pc            it gives its work back within a second\n"
     "  hillsweep workers resume all\n"
     "  hillsweep workers limit 3 20%             a fifth of each of its threads' time\n",
     "WORKER is its number, its host (all workers there), or all. A wish lasts until the worker "
     "or\n"
     "the broker is started again.\n",
     NULL, 0, 3, command_workers},
    {"keys", "new|list|revoke|rotate|pin ...", "who may come in at a broker",
     "  hillsweep keys new admin me --keys /etc/hillsweep/keys      the first key makes the "
     "folder\n"
     "  hillsweep keys new worker lab3 --keys /etc/hillsweep/keys   makes lab3.key: carry it "
     "there\n"
     "  hillsweep keys list --keys /etc/hillsweep/keys\n"
     "  hillsweep keys revoke lab3 --keys /etc/hillsweep/keys       out within a second\n"
     "  hillsweep keys rotate --prepare --keys /etc/hillsweep/keys   announces the broker's next "
     "key\n"
     "  hillsweep keys pin KEY --keys lab3.key                      that a key file is to trust, "
     "too\n"
     "  hillsweep keys rotate --keys /etc/hillsweep/keys            and this puts it in use\n",
     "ROLE is client (submits and reads), worker (solves) or admin (all that a client may, on any\n"
     "job, and workers pause). --keys is the broker's folder. A running broker follows by "
     "itself.\n",
     KEYS, 1, 3, command_keys},
    {"completion", "bash|zsh|fish", "a script that completes this program's command line",
     "  hillsweep completion bash > ~/.local/share/bash-completion/completions/hillsweep\n"
     "  hillsweep completion fish > ~/.config/fish/completions/hillsweep.fish\n"
     "  hillsweep completion zsh > ~/.zfunc/_hillsweep   (a folder of $fpath)\n",
     "An installed hillsweep has them where each shell looks.\n", NULL, 1, 1, command_completion},
    {"version", "", "the versions of this program and of the broker", "  hillsweep version\n", NULL,
     NULL, 0, 0, command_version},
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
    err_set(err, ERR_USAGE, "there is no command \"%.40s\"", name);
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
        .summary = "sweeps a parametric oscillator over a grid of two parameters",
        .usage = "COMMAND [ARGUMENTS] [OPTIONS]",
        .examples =
            "  hillsweep run driven.json                 solve it here, results in driven/\n"
            "  hillsweep check driven.json               what will it cost?\n"
            "  hillsweep submit driven.json              queue it at a broker\n"
            "  hillsweep results last -o F.npy           fetch what it found\n",
        .about = "hillsweep sweeps a parametric oscillator, z'' + [a + q w(t)] z = 0, over a grid "
                 "of\n(q, a) and keeps any expression of the solution, with an error for each "
                 "number.\n",
        .options = GLOBAL,
        .commands = commands,
        .more = "`hillsweep COMMAND --help` shows examples and options of one command.\n\n"
                "Exit codes: 0 ok, 1 other error, 2 usage, 3 finished but points failed, 4 not "
                "authorised,\n"
                "5 no such job, 6 wait timed out, 7 broker unreachable, 8 job refused, 9 version "
                "mismatch,\n"
                "10 cancelled, 11 storage, 130 interrupted.\n",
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
