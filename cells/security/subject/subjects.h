/* Export and forget, as the rest of the cell sees them. */
#pragma once

#include "../keys/keys.h"

#include <cell/cell.h>
#include <cell/internal/list.h>
#include <cell/personal.h>

struct subjects {
	struct keys *keys;
	const char *node;
	bool has_gateway;

	/* journal.c and forget.c */
	struct list jobs;
	struct cell_event has_jobs;

	/* The last subject that mistyped.c has found; or "". */
	char mistyped[CELL_PERSONAL_SUBJECT_MAX + 1];

	/* sweep.c */
	struct cell_event must_sweep;
	bool has_new_tombstones;
	uint32_t started, await_program; /* sets of source_bit() */
	struct cell_error sweep_trouble;

	/* sealing.c */
	bool has_new_peer;
	struct cell_error sealing_trouble;
};

/* Serve proto/security.proto, and resume each unfinished forget. SUBJECTS is zeroed. */
int subjects_start(struct cell_call *root, struct subjects *subjects, struct keys *keys);
/* Call it after the root call has ended. */
void subjects_stop(struct subjects *subjects);

/* The reason for `cell health`; its code is 0 if all is well. Never waits. */
struct cell_error subjects_trouble(struct cell_call *call, const struct subjects *subjects);
