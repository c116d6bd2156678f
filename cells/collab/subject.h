/*
 * The kinds whose documents belong to people. With the subject "shop/customer", the documents
 * "7" and "7/notes" are those of shop/customer:7. Functions wait, and results live in the
 * call.
 */
#pragma once

#include <collab.cell.h>

struct collab;

struct kind {
	const char *name;    /* "PROGRAM/KIND" */
	const char *subject; /* "STORE/TABLE" */
};

struct kinds {
	struct kind *items;
	size_t n;
};

/* As Members.Declare. */
int kind_declare(struct collab *collab, struct cell_call *call,
		 const struct collab_kind *declared);

/* Those whose names have the PREFIX. */
int kinds_list(struct cell_call *call, const char *prefix, struct kinds *ret_kinds);
int kinds_delete(struct cell_call *call, const char *prefix);

/* The subject of the document NAME, or "". CELL_INVALID_ARGUMENT: its id can name none. */
int subject_of(struct cell_call *call, const char *name, const char **ret_subject);

/* These two return CELL_NOT_FOUND if the subject is forgotten. An unsealed RECORD stays as it
 * is. */
int record_seal(struct cell_call *call, const char *subject, struct cell_bytes *encoded);
int record_open(struct cell_call *call, struct collab_record *record);
