#include "types_time.h"

#include <errno.h>
#include <math.h>
#include <string.h>

static void number_write(struct query_value *ret, const struct time_form *form, cell_time at)
{
	*ret = (struct query_value){ .kind = QUERY_VALUE_KIND_INTEGER };
	if (!time_form_number(form, at, &ret->integer))
		*ret = (struct query_value){ .kind = QUERY_VALUE_KIND_REAL,
					     .real = at < 0 ? -INFINITY : INFINITY };
	else if (time_form_floor(form, at) != at)
		*ret = (struct query_value){ .kind = QUERY_VALUE_KIND_REAL,
					     .real = (double)ret->integer + 0.5 };
}

int types_time_write(struct query_value *ret, const struct time_form *form, cell_time at,
		     struct cell_arena *arena)
{
	char room[TEXT_TIME_SIZE];
	const char *text = at < 0 ? "" : "~";

	if (form->per_unit) {
		number_write(ret, form, at);
		return 0;
	}
	if (time_form_text(form, at, room))
		text = cell_arena_printf(arena, "%s%s", room,
					 time_form_floor(form, at) == at ? "" : "~");
	if (!text)
		return -ENOMEM;
	*ret = (struct query_value){ .kind = QUERY_VALUE_KIND_TEXT,
				     .bytes = (const uint8_t *)text,
				     .n_bytes = strlen(text) };
	return 0;
}

int types_time_read(struct value *ret, const struct time_form *form,
		    const struct query_value *in)
{
	bool fits;

	*ret = (struct value){ .kind = VALUE_INT };
	if (form->per_unit)
		fits = in->kind == QUERY_VALUE_KIND_INTEGER &&
		       time_form_from_number(form, in->integer, &ret->integer);
	else
		fits = in->kind == QUERY_VALUE_KIND_TEXT &&
		       time_form_from_text(form, in->bytes, in->n_bytes, &ret->integer);
	return fits ? 0 : CELL_FAILED_PRECONDITION;
}
