/* See map_builder.h. */
#include "common/solver/propagator/map_builder.h"

#include "common/base/extremes.h"
#include "common/solver/propagator/node_map.h"

/* The errors of a map are relative to its largest entries in the rectangle. A piece therefore ends
 * early once some node has grown by this factor. */
constexpr double GROWTH_MAX = 6;
/* The errors of a background leave less room. */
constexpr double BACKGROUND_GROWTH_MAX = 2;
/* A step is halved if it has more values of one signal, whose samples would take much memory. */
constexpr size_t STEP_VALUES_MAX = 64;
constexpr int HALVINGS_MAX = 8;

enum outcome { BUILT, UNUSABLE, STOPPED };

struct map_builder {
    struct step_mesh *mesh;
    const struct pieces *pieces;
    const struct linear_system *system;
    struct node_grid grid;
    struct step_series series;
    struct node_map map;
    struct node_signal *signal;
    struct lane_step step;
    struct row *coefficient, *room;
    double *truncation; /* [place] */

    struct buf *out;
    size_t bytes_max;
    const struct progress *progress;
};

static struct row *allocate_rows(size_t count)
{
    return mem_alloc_aligned(64, count * sizeof(struct row));
}

struct map_builder *map_builder_create(struct step_mesh *m, const struct pieces *p, enum isa isa)
{
    const struct linear_system *s = m->course->system;
    const size_t entries = s->n * (s->n + 1);
    struct map_builder *b = mem_alloc(1, sizeof *b);
    b->mesh = m, b->pieces = p, b->system = s;
    node_grid_init(&b->grid, m->rectangle, p->nodes, isa);
    step_series_init(&b->series, m, &b->grid);
    node_map_init(&b->map, s, &b->grid, m->count + 1);
    b->truncation = mem_alloc(s->place_count, sizeof *b->truncation);
    b->coefficient = allocate_rows(s->coefficient_count * STEP_SAMPLES);
    b->room = allocate_rows((s->n + 1) * (s->n + 1) * (SERIES_TERMS_MAX + 2));
    b->step = (struct lane_step){s, b->coefficient, b->series.coefficient_terms,
                                 .series = allocate_rows(entries * (SERIES_TERMS_MAX + 2))};
    b->step.inverse = b->step.series + entries * SERIES_TERMS_MAX;
    b->step.map = b->step.inverse + entries;
    b->signal = mem_alloc(s->signal_count, sizeof *b->signal);
    for (size_t k = 0; k < s->signal_count; k++) {
        node_signal_init(&b->signal[k], &b->series, &b->grid, k);
        b->signal[k].truncation = b->truncation + s->signal[k].features.first;
        b->signal[k].accuracy = p->accuracy, b->signal[k].samples.room = b->room;
    }
    return b;
}

void map_builder_destroy(struct map_builder *b)
{
    if (b == nullptr)
        return;
    for (size_t k = 0; k < b->system->signal_count; k++)
        node_signal_fini(&b->signal[k]);
    node_map_fini(&b->map);
    step_series_fini(&b->series);
    node_grid_fini(&b->grid);
    void *const owned[] = {b->signal, b->truncation, b->coefficient, b->room, b->step.series, b};
    for (size_t k = 0; k < sizeof owned / sizeof *owned; k++)
        mem_free(owned[k]);
}

/* ---- a step ---- */

static bool advance_row(struct map_builder *b, size_t row, const struct step_map *map)
{
    step_series_assemble(&b->series, b->system->rates, row * ROW_LANES, b->coefficient);
    if (!b->grid.kernel->take_step(&b->step))
        return false;
    for (struct node_signal *s = b->signal; s < b->signal + b->system->signal_count; s++) {
        if (s->samples.count == 0)
            continue;
        step_series_assemble(&b->series, s->samples.signal->coefficients, row * ROW_LANES,
                             b->coefficient);
        s->samples.column = b->map.column + row * b->system->columns;
        s->samples.out = s->value + row * ROW_LANES;
        b->grid.kernel->sample(&b->step, &s->samples);
    }
    node_map_advance(&b->map, row, map);
    return true;
}

static enum outcome take_expanded_step(struct map_builder *b, const struct course_step *step)
{
    struct map_bounds bounds;
    struct step_map map;
    bool is_observed = false;
    for (size_t k = 0; k < b->system->signal_count; k++) {
        node_signal_select_times(&b->signal[k], step);
        is_observed |= b->signal[k].samples.count > 0;
    }
    if (is_observed)
        node_map_bound_step(&b->map, &b->series, &bounds);
    b->step.terms = b->series.terms;
    node_map_prepare_step(&b->map, &b->series, &b->step, &map);
    for (size_t row = 0; row * ROW_LANES < b->grid.count; row++)
        if (!advance_row(b, row, &map))
            return UNUSABLE;
    for (size_t k = 0; k < b->system->signal_count; k++)
        if (!node_signal_record_step(&b->signal[k], step, &bounds, b->out))
            return UNUSABLE;
    if (b->out->len > b->bytes_max)
        return UNUSABLE;
    return progress_repeat((void *)b->progress, 0) ? STOPPED : BUILT;
}

static bool is_crowded(const struct map_builder *b, const struct course_step *step)
{
    for (size_t k = 0; k < b->system->signal_count; k++)
        if (b->system->signal[k].use == SIGNAL_VALUES &&
            index_range_count(course_find_values(b->mesh->course, k, step)) > STEP_VALUES_MAX)
            return true;
    return false;
}

static enum outcome take_step(struct map_builder *b, struct course_step step, int halvings)
{
    const double middle = step.start + (step.end - step.start) / 2;
    const bool is_final = halvings == HALVINGS_MAX || middle == step.start || middle == step.end;
    if (is_final || !is_crowded(b, &step)) {
        double time_error = 0;
        for (size_t k = 0; k < b->system->signal_count; k++)
            time_error =
                find_greater(node_signal_find_time_error(&b->signal[k], &step), time_error);
        b->series.discount = node_map_find_discount(&b->map);
        if (step_series_expand(&b->series, &step, step.time_error + time_error, is_final))
            return take_expanded_step(b, &step);
    }
    if (is_final)
        return UNUSABLE;
    struct course_step first = step;
    first.end = step.start = middle;
    const enum outcome outcome = take_step(b, first, halvings + 1);
    return outcome == BUILT ? take_step(b, step, halvings + 1) : outcome;
}

/* ---- a piece ---- */

/* Nothing reads the state after the last step. */
static bool end_piece(struct map_builder *b, size_t next_step)
{
    for (size_t k = 0; k < b->system->signal_count; k++)
        if (!node_signal_end_piece(&b->signal[k], b->out))
            return false;
    return next_step == 1 || next_step == b->mesh->count ||
           node_map_record(&b->map, b->truncation, b->pieces->accuracy, b->out);
}

static enum outcome build_piece(struct map_builder *b, size_t piece)
{
    const size_t first = b->pieces->first[piece], end = b->pieces->first[piece + 1];
    const struct course_step *step = b->mesh->step;
    const double growth_max = b->system->has_background ? BACKGROUND_GROWTH_MAX : GROWTH_MAX;
    pieces_bound_truncation(b->pieces, b->mesh, piece, b->truncation);
    if (step[first].event != COURSE_NO_EVENT)
        return node_map_record_event(&b->map, b->mesh->course, &step[first], b->truncation,
                                     b->pieces->accuracy, b->out)
                   ? BUILT
                   : UNUSABLE;
    for (size_t k = first; k < end;) {
        node_map_restart(&b->map, piece);
        do {
            const enum outcome outcome = take_step(b, step[k++], 0);
            if (outcome != BUILT)
                return outcome;
        } while (k < end && node_map_measure_growth(&b->map) <= growth_max);
        if (!end_piece(b, k))
            return UNUSABLE;
    }
    return BUILT;
}

int map_builder_run(struct map_builder *b, struct index_range pieces, size_t bytes_max,
                    struct buf *out, const struct progress *progress)
{
    enum outcome outcome = BUILT;
    b->out = out, b->bytes_max = bytes_max, b->progress = progress;
    buf_clear(out);
    for (size_t k = 0; k < b->system->signal_count; k++)
        node_signal_forget_mean(&b->signal[k]);
    for (size_t piece = pieces.first; piece < pieces.end && outcome == BUILT; piece++)
        outcome = build_piece(b, piece);
    if (outcome != BUILT)
        buf_clear(out);
    return outcome == STOPPED ? -1 : 0;
}
