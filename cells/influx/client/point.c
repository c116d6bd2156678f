#include "point.h"

#include <cell/codec.h>
#include <math.h>
#include <string.h>

#define LETTERS        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define NAME_BYTES_MAX 64
/* With escapes, this stays below InfluxDB's 64 KiB for the key of a series. */
#define TAGS_BYTES_MAX  16384
#define TEXTS_BYTES_MAX 65535

/* Such a name needs no escape. InfluxDB keeps those that begin with '_' for itself. */
int cell_influx_check_name(const char *name, struct cell_error *err)
{
	const size_t len = strspn(name, LETTERS "0123456789_.-");

	if (!strspn(name, LETTERS) || name[len] || len > NAME_BYTES_MAX)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"'%.64s' is no name: use up to %d letters, digits and _ . -, and begin with a letter",
			name, NAME_BYTES_MAX);
	if (strcmp(name, "time") == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the name 'time' is reserved for a point's time");
	return 0;
}

static int text_check(const char *name, const char *text, struct cell_error *err)
{
	if (cell_influx_check_name(name, err) < 0)
		return CELL_INVALID_ARGUMENT;
	if (!cell_text_is_valid((const uint8_t *)text, strlen(text)))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' is not UTF-8", name);
	if (strpbrk(text, "\r\n"))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' has a line break", name);
	return 0;
}

int cell_influx_check_tag(const struct influx_tag *tag, struct cell_error *err)
{
	if (text_check(tag->name, tag->value, err) < 0)
		return CELL_INVALID_ARGUMENT;
	for (const char *at = tag->value; *at; at++) {
		if ((unsigned char)*at < ' ')
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "tag '%s' has a control character", tag->name);
		/* No spelling of these means the same to all versions of InfluxDB. */
		if (*at == '\\' && (!at[1] || strchr(" ,=\\", at[1])))
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"tag '%s' has a backslash at its end, or before a space, a comma, '=' or another one",
				tag->name);
	}
	return 0;
}

static int field_check(const struct influx_field *field, struct cell_error *err)
{
	if (text_check(field->name, field->text, err) < 0)
		return CELL_INVALID_ARGUMENT;
	if (!isfinite(field->number))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' is not a finite number",
				 field->name);
	if ((unsigned)field->kind > INFLUX_KIND_STRING ||
	    (field->number != 0 && field->kind != INFLUX_KIND_FLOAT) ||
	    (*field->text && field->kind != INFLUX_KIND_STRING) ||
	    (field->integer && field->kind != INFLUX_KIND_INTEGER &&
	     !(field->integer == 1 && field->kind == INFLUX_KIND_BOOLEAN)))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the value of '%s' is not of its kind", field->name);
	return 0;
}

int cell_influx_check_members(const struct influx_point *point, struct cell_error *err)
{
	size_t tags_bytes = 0, texts_bytes = 0;

	if (!point->n_fields || point->n_tags + point->n_fields > POINT_MEMBERS_MAX)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"a measurement has at least one field, and at most %d tags and fields",
			POINT_MEMBERS_MAX);
	for (size_t i = 0; i < point->n_tags; i++) {
		const struct influx_tag *tag = &point->tags[i];

		if (cell_influx_check_tag(tag, err) < 0)
			return CELL_INVALID_ARGUMENT;
		if (cell_influx_tag(point, tag->name) != tag ||
		    cell_influx_field(point, tag->name))
			return cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' occurs twice",
					 tag->name);
		tags_bytes += strlen(tag->value);
	}
	for (size_t i = 0; i < point->n_fields; i++) {
		const struct influx_field *field = &point->fields[i];

		if (field_check(field, err) < 0)
			return CELL_INVALID_ARGUMENT;
		if (cell_influx_field(point, field->name) != field)
			return cell_fail(err, CELL_INVALID_ARGUMENT, "'%s' occurs twice",
					 field->name);
		texts_bytes += strlen(field->text);
	}
	if (tags_bytes > TAGS_BYTES_MAX || texts_bytes > TEXTS_BYTES_MAX)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"its tags have %zu bytes, limit %d; its other texts have %zu, limit %d",
			tags_bytes, TAGS_BYTES_MAX, texts_bytes, TEXTS_BYTES_MAX);
	return 0;
}

int cell_influx_check_point(const struct influx_point *point, struct cell_error *err)
{
	if (point->time_ns <= 0 || point->time_ns >= POINT_END_US * NS_PER_US)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "its time must be between 1970 and 2200");
	return cell_influx_check_members(point, err);
}

int cell_influx_compare(const void *a, const void *b)
{
	const struct influx_point *x = a, *y = b;
	int order = (x->time_ns > y->time_ns) - (x->time_ns < y->time_ns);

	for (size_t i = 0; !order && i < x->n_tags; i++)
		order = strcmp(x->tags[i].value, y->tags[i].value);
	return order;
}

const struct influx_tag *cell_influx_tag(const struct influx_point *point, const char *name)
{
	for (size_t i = 0; i < point->n_tags; i++)
		if (strcmp(point->tags[i].name, name) == 0)
			return &point->tags[i];
	return NULL;
}

const struct influx_field *cell_influx_field(const struct influx_point *point,
					     const char *name)
{
	for (size_t i = 0; i < point->n_fields; i++)
		if (strcmp(point->fields[i].name, name) == 0)
			return &point->fields[i];
	return NULL;
}
