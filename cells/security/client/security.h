/*
 * Export and forget the data of one person: see security-macros(7). SUBJECT is "KIND:ID", or
 * "STORE/KIND:ID". Both wait, and return 0 or an error with its text in the call.
 * CELL_NOT_FOUND: nothing is held of that subject.
 */
#pragma once

#include <cell/cell.h>

#ifdef __cplusplus
extern "C" {
#endif

enum cell_security_format { CELL_SECURITY_JSON, CELL_SECURITY_CSV, CELL_SECURITY_TEXT };

/*
 * *RET_TEXT lives in the call. It lists each server that is away as missing.
 * CELL_UNAVAILABLE: a cell does not answer, or no majority does.
 */
int cell_security_export(struct cell_call *call, const char *subject,
			 enum cell_security_format format, const char **ret_text);

/* After 0, the key is destroyed. It cannot be undone, so a transaction may not call it. */
int cell_security_forget(struct cell_call *call, const char *subject);

#ifdef __cplusplus
}
#endif
