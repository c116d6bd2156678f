/* Without a forget between two people with one id, nothing tells their records apart. */
#pragma once

#include "findings.h"
#include "subjects.h"

/*
 * Refuse the export if the subject's row was made twice. If that may have happened unseen,
 * say so in FINDINGS. IS_SAME_PERSON settles both, also for later exports. Waits.
 */
int reuse_check(struct cell_call *call, const struct subjects *subjects,
		struct findings *findings, enum subject_state state, bool is_same_person);
