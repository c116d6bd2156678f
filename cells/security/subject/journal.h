/* The forgets that have not finished: a list, and its copy in the file `unfinished`. */
#pragma once

#include "security.cell.h"
#include "subjects.h"

#include <cell/personal.h>

struct job {
	struct list node;
	struct security_entry entry; /* its texts are those below */
	char subject[CELL_PERSONAL_SUBJECT_MAX + 1];
	struct cell_error setback; /* of its last attempt */
	bool is_taken;             /* only the handler or task that has it may change it */
};

int journal_load(struct cell_call *call, struct subjects *subjects);
/* Write all jobs, durably. It blocks. */
int journal_save(struct cell_call *call, const struct subjects *subjects);
/* The entries point into the jobs, so they are good until the next wait. */
int journal_list(struct cell_call *call, const struct subjects *subjects,
		 struct security_journal *journal);

/* Append a job with a copy of ENTRY. NULL: the error is in CALL. */
struct job *job_new(struct cell_call *call, struct subjects *subjects,
		    const struct security_entry *entry);
void job_free(struct job *job);
