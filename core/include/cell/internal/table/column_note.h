/*
 * Notes for `cell health` of columns in which a read has converted a stored value. They stay
 * until the process ends. Any thread may call these functions.
 */
#pragma once

#include <cell/internal/driver/view.h>

enum column_note_kind {
	COLUMN_NOTE_ROUNDED, /* by a float */
	COLUMN_NOTE_AS_TEXT, /* a nested text has read a value of another type */
	COLUMN_NOTE_AS_ZERO, /* a nested member without has_x has read a null */
	COLUMN_NOTE_BOUNDS,  /* a list has read an array whose first index is not 1 */
};

struct column_note {
	const struct column_note *next;
	enum column_note_kind kind;
	const char *store, *table, *column;
	const char *member; /* of a nested column; or "" */
};

/* Note column I of VIEW. Returns 0 or -ENOMEM. */
int column_note_add(enum column_note_kind kind, const struct driver_view *view, size_t i,
		    const char *member, struct cell_error *err);
/* Its note, or NULL. */
const struct column_note *column_note_find(enum column_note_kind kind,
					   const struct driver_view *view, size_t i,
					   const char *member);
/* The newest note, or NULL. */
const struct column_note *column_notes(void);
