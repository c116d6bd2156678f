/* Keeps two people with one id apart, with the notes of births.h. */
#pragma once

#include "keys.h"

/* Serve Ids of proto/personal.proto. */
int ids_serve(struct cell_call *root, struct keys *keys);

/* Ask a majority whether the row of SUBJECT was made twice since its last forget. Waits. */
int ids_is_reused(struct cell_call *call, struct keys *keys, const char *subject,
		  bool *ret_is_reused);

/* Count all births so far as one: the same person has come back. Waits. */
int ids_confirm(struct cell_call *call, struct keys *keys, const char *subject);
