/* Keeps two people with one id apart, with the notes of births.h. */
#pragma once

#include "births.h"
#include "keys.h"

/* Serve Ids of proto/personal.proto. */
int ids_serve(struct cell_call *root, struct keys *keys);

/* The known use of an id since its last forget. */
struct id_usage {
	bool is_reused; /* its row was made twice */
	enum birth_evidence evidence;
};

/* Asks a majority. Waits. */
int ids_read_usage(struct cell_call *call, struct keys *keys, const char *subject,
		   struct id_usage *ret_usage);

/* Count all births so far as one: the same person has come back. Waits. */
int ids_confirm(struct cell_call *call, struct keys *keys, const char *subject);
