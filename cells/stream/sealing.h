/* This cell has no keys. It checks that publishers seal what their topic holds sealed. */
#pragma once

#include "stream.h"

/* Whether the two types name subjects of different kinds. */
bool sealing_kinds_differ(const struct schema_message *a, const struct schema_message *b);

/* 0 if the cell BY may publish a TYPE, with the fields OWN; else CELL_FAILED_PRECONDITION. */
int sealing_check_type(const struct topic *topic, struct cell_call *call, const char *by,
		       const struct schema_message *type, struct fields own);

/* The same for a subscriber. It may store its message, and a forget must reach that copy. */
int sealing_check_kind(const struct topic *topic, struct cell_call *call, const char *by,
		       const struct schema_message *type);

/* The same for one published MESSAGE. */
int sealing_check_message(struct topic *topic, struct cell_call *call, const char *by,
			  const struct stream_message *message);
