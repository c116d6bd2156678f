/* How sqlite::time and mongo::time store a cell_time. Pure. */
#pragma once

#include <cell/internal/rfc3339.h>
#include <cell/internal/table/schema.h>
#include <cell/macro.h>

/* Column.native begins with this, and the name of the form. */
#define TIME_FORM_NATIVE "time="

struct time_form {
	const char *name;
	int64_t unit_us;  /* the finest that it keeps */
	int64_t per_unit; /* of a number: how many make a unit. 0: it is text */
	const char *zone; /* of text: what follows the time */
};

/* The arguments of the attribute `time`. */
extern const struct cell_macro_argument time_form_arguments[];
/* Make COLUMN what the attribute NS::time of MEMBER says, if it has one. 0, or a refusal. */
int time_form_read(struct cell_macro_work *work, const struct macro_member *member,
		   const char *ns, struct table_column *column);

/* NULL if COLUMN has none. */
const struct time_form *time_form_of(const struct table_column *column);

/* The finest time that COLUMN keeps, by its form or as a timestamp(3). 1 for all others. */
int64_t time_unit_of(const struct table_column *column);

/* The latest time that FORM holds, and that is not after AT. */
cell_time time_form_floor(const struct time_form *form, cell_time at);
/* Each is false if the result is out of range. The first two round down. */
bool time_form_number(const struct time_form *form, cell_time at, int64_t *ret);
bool time_form_text(const struct time_form *form, cell_time at,
		    char out[static TEXT_TIME_SIZE]);
bool time_form_from_number(const struct time_form *form, int64_t number, cell_time *ret);
/* Up to its seconds, TEXT must be spelled as FORM does it. Else it would sort wrongly. */
bool time_form_from_text(const struct time_form *form, const void *text, size_t len,
			 cell_time *ret);
