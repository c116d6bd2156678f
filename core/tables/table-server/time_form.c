#include <cell/internal/table/time_form.h>

#include <cell/cell.h>
#include <cell/internal/table/time_unit.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <string.h>

#define DATE_LEN     (sizeof "2031-05-06" - 1)
#define DATETIME_LEN (sizeof "2031-05-06 07:08:09" - 1)

static const struct time_form forms[] = {
	{ .name = "seconds", .unit_us = 1000000, .per_unit = 1 },
	{ .name = "milliseconds", .unit_us = 1000, .per_unit = 1 },
	{ .name = "nanoseconds", .unit_us = 1, .per_unit = 1000 },
	{ .name = "text", .unit_us = 1, .zone = "" },
	{ .name = "iso", .unit_us = 1000, .zone = "Z" },
	{ .name = "iso_offset", .unit_us = 1000, .zone = "+00:00" },
};

const struct cell_macro_argument time_form_arguments[] = {
	{ .name = "form",
	  .kind = MACRO_VALUE_KIND_IDENTIFIER,
	  .is_positional = true,
	  .is_required = true,
	  .choices = (const char *const[]){ "seconds", "milliseconds", "nanoseconds", "text",
					    "iso", "iso_offset", NULL },
	  .doc = "A number since 1970 in this unit, or a spelling of the time in UTC." },
	{ 0 },
};

int time_form_read(struct cell_macro_work *work, const struct macro_member *member,
		   const char *ns, struct table_column *column)
{
	const struct macro_attribute *at =
		cell_macro_find(member->attributes, member->n_attributes, ns, "time");

	if (!at)
		return 0;
	if (column->type != TABLE_COLUMN_TYPE_TIME || column->repeated || *column->native)
		return cell_macro_refuse(work, at, NULL,
					 "'%s' must be one cell_time, with no other form",
					 member->name);
	if (cell_macro_find(member->attributes, member->n_attributes, ns, "expires") ||
	    cell_macro_find(member->attributes, member->n_attributes, ns, "encrypted"))
		return cell_macro_refuse(
			work, at, NULL,
			"a time in another form cannot expire or be encrypted");
	column->native = cell_macro_printf(work, TIME_FORM_NATIVE "%s",
					   cell_macro_text(work, at, "form", ""));
	/* An older cell would ignore the form. It refuses a time that has a length. */
	column->length = 1;
	return column->native ? 0 : -ENOMEM;
}

const struct time_form *time_form_of(const struct table_column *column)
{
	const char *name;

	if (column->type != TABLE_COLUMN_TYPE_TIME || !column->length)
		return NULL;
	name = text_after(column->native, TIME_FORM_NATIVE);
	for (size_t i = 0; name && i < sizeof forms / sizeof *forms; i++) {
		const char *rest = text_after(name, forms[i].name);

		if (rest && (!*rest || *rest == ' '))
			return &forms[i];
	}
	return NULL;
}

int64_t time_unit_of(const struct table_column *column)
{
	static const int64_t units_us[] = { 1000000, 100000, 10000, 1000, 100, 10 };
	const struct time_form *form;
	const char *digits;

	if (!column->native || !*column->native ||
	    (column->type != TABLE_COLUMN_TYPE_TIME &&
	     column->type != TABLE_COLUMN_TYPE_INT64))
		return 1;
	form = time_form_of(column);
	if (form)
		return form->unit_us;
	digits = text_after(column->native, "timestamp(");
	if (!digits)
		digits = text_after(column->native, "timestamptz(");
	return digits && *digits >= '0' && *digits < '6' ? units_us[*digits - '0'] : 1;
}

cell_time time_form_floor(const struct time_form *form, cell_time at)
{
	if (!cell_time_is_valid(at))
		return at;
	return time_unit_floor(form->unit_us, at);
}

bool time_form_number(const struct time_form *form, cell_time at, int64_t *ret)
{
	return !__builtin_mul_overflow(time_form_floor(form, at) / form->unit_us,
				       form->per_unit, ret);
}

/* Rails and Django leave out a fraction that is zero. JavaScript always has three digits. */
bool time_form_text(const struct time_form *form, cell_time at,
		    char out[static TEXT_TIME_SIZE])
{
	const int micros = cell_time_nanos(at) / 1000;
	char *end = out + DATETIME_LEN;

	if (!text_timestamp_write(out, cell_time_seconds(at), 0))
		return false;
	*end = '\0';
	if (*form->zone) {
		(void)snprintf(end, TEXT_TIME_SIZE - DATETIME_LEN, ".%03d%s", micros / 1000,
			       form->zone);
		return true;
	}
	out[DATE_LEN] = ' ';
	if (micros)
		(void)snprintf(end, TEXT_TIME_SIZE - DATETIME_LEN, ".%06d", micros);
	return true;
}

bool time_form_from_number(const struct time_form *form, int64_t number, cell_time *ret)
{
	if (!form->per_unit)
		return false;
	number = number / form->per_unit - (number % form->per_unit < 0);
	return !__builtin_mul_overflow(number, form->unit_us, ret) &&
	       cell_time_is_valid(*ret);
}

bool time_form_from_text(const struct time_form *form, const void *text, size_t len,
			 cell_time *ret)
{
	char copy[TEXT_TIME_SIZE] = "", ours[TEXT_TIME_SIZE];

	if (!len || len + 1 >= sizeof copy || memchr(text, 0, len))
		return false;
	memcpy(copy, text, len);
	if (!time_parse(ret, copy))
		copy[len] = 'Z';
	return time_parse(ret, copy) && time_form_text(form, *ret, ours) &&
	       strncmp(ours, copy, DATETIME_LEN) == 0;
}
