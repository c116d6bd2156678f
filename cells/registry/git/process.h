/* Run a program and collect its output. */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>

/* Enough for a large fetch on a slow line, or for a person to find a passphrase. */
#define PROCESS_TIMEOUT_S 600

struct process {
	const char *const *argv; /* ends with NULL; the program is looked for in $PATH */
	const char *const *environment; /* "NAME=VALUE" sets, "NAME" unsets; may be NULL */
	const char *input;              /* NULL: our own stdin */
	size_t file_max_bytes; /* of its output, and each file it writes; 0: no limit */
	/* Asked a few times a second; true ends the program with -EFBIG. May be NULL. */
	bool (*has_written_too_much)(const void *userdata);
	const void *userdata;
	bool outlives_us; /* it finishes even if our process group is killed */

	/* Results */
	char *output; /* with a NUL behind it */
	size_t output_len;
};

/*
 * Returns 0, CELL_UNKNOWN with the text of its stderr if it failed, -EFBIG,
 * CELL_DEADLINE_EXCEEDED, CELL_FAILED_PRECONDITION if it is not installed, or -errno.
 */
int process_call(struct process *process, struct cell_error *err);
