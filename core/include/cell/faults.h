/* Errors that name the bad fields of a request. See cell_context(3). */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Refuse CALL with CODE and the text "FIELD: WHY". The error has a google.rpc.BadRequest that
 * names FIELD, which has no colon. Returns CODE.
 */
int cell_refuse_field(struct cell_call *call, int code, const char *field, const char *why);

/* --- what generated code calls --- */

/*
 * The code of validate:: gathers the bad fields of a message for one refusal. It declares
 * these functions itself. *FAULTS is NULL at first.
 */
struct cell_faults;

/* Add "field: description". After false, no more may be added. */
bool cell_faults_add(struct cell_faults **faults, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* The same for the faults of CALL's error. They are within the field that FORMAT names. */
bool cell_faults_take(struct cell_faults **faults, struct cell_call *call, bool is_secret,
		      const char *format, ...) __attribute__((format(printf, 4, 5)));

/*
 * Free FAULTS, and refuse CALL with the text of the first and a google.rpc.BadRequest of all.
 * Returns CELL_INVALID_ARGUMENT, or CELL_RESOURCE_EXHAUSTED.
 */
int cell_faults_refuse(struct cell_faults *faults, struct cell_call *call);

#ifdef __cplusplus
}
#endif
