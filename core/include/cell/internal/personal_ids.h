/* Keeps two people with one id apart. These wait for the cell `security`. */
#pragma once

#include <cell/call.h>

/* A birth is a new row in a table of subjects. */
struct personal_births {
	const char **subjects;
	size_t n;
	uint64_t token; /* 0 until they are noted */
};

/* A call to that cell has failed with ERR. Returns the status for our own caller. */
int personal_keys_fail(struct cell_call *call, int err);

/* Whether somebody has had the id of SUBJECT. */
int personal_id_probe(struct cell_call *call, const char *subject, bool *ret_is_used);

/* Whether a table other than PATH has at least this CLAIM to the subjects of KIND. */
int personal_rival_find(struct cell_call *call, const char *kind, const char *path,
			unsigned claim, bool *ret_is_found);

int personal_births_note(struct cell_call *call, struct personal_births *births);
/* For rows from before a mark. It skips each subject whose birth is known. */
int personal_births_backfill(struct cell_call *call, const struct personal_births *births);
/* The rows were not written. A failure only makes a later export ask for a confirmation. */
void personal_births_withdraw(struct cell_call *call, struct personal_births *births);
