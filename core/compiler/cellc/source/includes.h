/*
 * The headers that a source needs for its attributes, and does not include. cellc then
 * preprocesses it again, with -include for each. A source that has them all is read once.
 */
#pragma once

#include "../cmdline/command.h"
#include "scan.h"

struct includes {
	struct include {
		const char *header; /* "<cell/jobs.h>" */
		const struct attribute *by;
	} *list;
	size_t n;
	size_t n_read; /* the first ones, which the preprocessor was given */
};

/* Whether the source must be preprocessed again. */
static inline bool includes_are_pending(const struct includes *includes)
{
	return includes->n > includes->n_read;
}

/*
 * The attribute BY of SCAN needs HEADER. Returns whether the text has it; else it is pending.
 */
bool includes_need(struct includes *includes, const struct scan *scan, const char *header,
		   const struct attribute *by, struct cell_arena *arena);

/*
 * Add Cell's headers whose names the code uses, and does not declare: functions that begin
 * with cell_, and what <cell/X.h> has that begins with X_ or cell_X_. SCAN has attributes.
 */
void includes_need_names(struct includes *includes, const struct scan *scan,
			 struct cell_arena *arena);

/* Which header, from the FIRST on, the compiler may lack: the first that is not Cell's. */
const struct include *includes_blame(const struct includes *includes, size_t first,
				     struct cell_arena *arena);

/* A copy of LINE, in ARENA, that also includes the pending headers. They then count as read.
 */
const struct command_line *includes_apply(struct includes *includes,
					  const struct command_line *line,
					  const struct scan *scan, struct cell_arena *arena);
