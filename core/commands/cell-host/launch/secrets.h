/* The values of `secret-env`. Each WORD is VARIABLE=SECRET, as the manifest has checked it.
 */
#pragma once

#include <cell/call.h>
#include <string.h>

static inline const char *secret_of_word(const char *word)
{
	return strchr(word, '=') + 1;
}

/* Ask the cell secret. *RET_ENTRY is VARIABLE=VALUE, in CALL. Waits. Errors are in CALL. */
int secret_entry_get(struct cell_call *call, const char *word, char **ret_entry);

/* Tell the log and health once the secret differs from ENTRY. All texts must outlive CALL. */
int secret_entry_watch(struct cell_call *call, const char *word, const char *entry);
