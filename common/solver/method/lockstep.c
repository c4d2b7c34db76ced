/* See lockstep.h. */
#include "common/solver/method/lockstep.h"

static _Thread_local bool has_separate_work;

void lockstep_note_separate_work(void)
{
    has_separate_work = true;
}

void lockstep_reset(void)
{
    has_separate_work = false;
}

bool lockstep_has_held(void)
{
    return !has_separate_work;
}
