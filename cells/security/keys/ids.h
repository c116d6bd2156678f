/* Notes that a subject's own row was deleted, so that its id may now name another person. */
#pragma once

#include "keys.h"

/* Serve Ids of proto/personal.proto. */
int ids_serve(struct cell_call *root, struct keys *keys);

/* Ask a majority whether SUBJECT has such a note. A forget ends it. Waits. */
int ids_was_deleted(struct cell_call *call, struct keys *keys, const char *subject,
		    bool *ret_was_deleted);

/* Withdraw the note: the same person has come back. Waits. */
int ids_confirm(struct cell_call *call, struct keys *keys, const char *subject);
