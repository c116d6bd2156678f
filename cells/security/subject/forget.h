/* The steps of a forget: note it, destroy the key, clear each node. These wait. */
#pragma once

#include "security.cell.h"
#include "subjects.h"

/*
 * Forget the N subjects in NAMES, which are of one person. Returns 0 once their keys are
 * destroyed. The task below takes over what has failed.
 */
int forget_run(struct cell_call *call, struct subjects *subjects, const char *const *names,
	       size_t n, const char *user, struct security_report *report);

/* A task for a struct subjects. It repeats each unfinished forget until it succeeds. */
void forgets_resume(struct cell_call *call, void *subjects);
