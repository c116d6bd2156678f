/* One run of an audited function. Generated code calls the functions that begin with cell_.
 */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>
#include <cell/personal.h>
#include <trail.cell.h>

#define AUDIT_NAME_SIZE    128
#define AUDIT_SUBJECT_SIZE 256

/* It is on the heap, since it outlives the memory of a transaction that runs again. */
struct cell_audit_run {
	struct cell_audit_run *next;
	struct cell_call *call;
	struct trail_entry entry; /* without the stamp and the arguments */
	uint8_t *arguments;       /* encoded fields of an Entry */
	size_t len, room;
	bool is_cut;
	int err; /* the first failure to add an argument */

	unsigned depth; /* of the transaction that has its entry; 0 = none */
	int result;
	bool is_repeated; /* its transaction was about to run again */

	char name[AUDIT_NAME_SIZE];     /* of the next argument */
	char owner[AUDIT_SUBJECT_SIZE]; /* the subject of the next personal one; or "" */
	char subject[AUDIT_SUBJECT_SIZE];
	char uuid[37];
};

/* ---- run.c ---- */

/* NULL without memory. ACTION is static. */
struct cell_audit_run *cell_audit_new(struct cell_call *call, const char *action,
				      uint32_t retention_s);
/* After an error RUN is gone, and the function must not run. May wait. */
int cell_audit_begin(struct cell_audit_run *run);
/* Takes RUN. Returns RESULT, or why its transaction must fail. May wait. */
int cell_audit_end(struct cell_audit_run *run, int result);

/* Whether CALL has reached an audited function. */
bool cell_audit_has_run(const struct cell_call *call);
/* Store an entry of RUN, even if its call is cancelled. It logs a failure. Waits. */
void cell_audit_report(struct cell_audit_run *run);

/* ---- arguments.c: cell_audit_begin() reports their errors ---- */

#define AUDIT_PRINTF __attribute__((format(printf, 2, 3)))

/* These three set the member of their name. The first subject counts. */
void cell_audit_subject(struct cell_audit_run *run, const char *format, ...) AUDIT_PRINTF;
void cell_audit_owner(struct cell_audit_run *run, const char *format, ...) AUDIT_PRINTF;
void cell_audit_name(struct cell_audit_run *run, const char *format, ...) AUDIT_PRINTF;
/* 16 BYTES as text, good until the next call. */
const char *cell_audit_uuid(struct cell_audit_run *run, const uint8_t *bytes);

/* Each of these adds an argument. A text ends at its NUL, or after SIZE bytes. */
void cell_audit_format(struct cell_audit_run *run, const char *format, ...) AUDIT_PRINTF;
void cell_audit_text(struct cell_audit_run *run, const char *text, size_t size);
void cell_audit_time(struct cell_audit_run *run, int64_t at_us);
void cell_audit_personal(struct cell_audit_run *run, const char *text, unsigned flags);
/* Whether the entry takes another item of a list. */
int cell_audit_has_room(struct cell_audit_run *run);

/* ---- refusals.c ---- */

/* At the start: log the calls of this handler that end before its function runs. */
int cell_audit_watch(struct cell_call *call, const char *service, const char *method,
		     const char *action, uint32_t retention_s);
