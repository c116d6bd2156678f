/*
 * For the code of validate::, which gathers the bad fields of a message for one refusal. That
 * code declares these functions itself. *FAULTS is NULL at first.
 */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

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
