/* Keeps two people with one id apart. These wait for the cell `security`. */
#pragma once

#include <cell/call.h>

struct personal_subjects {
	const char **at;
	size_t n;
};

/* Whether somebody has had the id of SUBJECT. */
int personal_id_probe(struct cell_call *call, const char *subject, bool *ret_is_used);

/* A commit has deleted the own rows of SUBJECTS. That stands, so a failure is only logged. */
void personal_deletes_note(struct cell_call *call, struct personal_subjects subjects);
