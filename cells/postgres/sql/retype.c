#include "retype.h"

#include "retype_exact.h"
#include "type_name.h"

#include <cell/internal/table/schema.h>
#include <cell/internal/text.h>
#include <cell/time.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* varchar(n), char(n): the n; 0 = none. */
static unsigned characters_of(const char *native)
{
	unsigned n = 0;

	if (!starts_with(native, "varchar") && !starts_with(native, "char"))
		return 0;
	return sscanf(native, "%*[a-z](%u)", &n) == 1 ? n : 0;
}

static bool is_plain_text(const char *native)
{
	return !*native || characters_of(native);
}

/* numeric(p,s) in numeric(p,s): as many digits before the point and behind it. */
static bool numeric_holds(const char *before, const char *after)
{
	unsigned bp, bs, ap, as;

	if (strcmp(after, "numeric") == 0)
		return true;
	return sscanf(before, "numeric(%u,%u)", &bp, &bs) == 2 &&
	       sscanf(after, "numeric(%u,%u)", &ap, &as) == 2 && as >= bs && ap - as >= bp - bs;
}

static enum retype text_to_text(const char *before, const char *after)
{
	if (strcmp(before, after) == 0 || (is_plain_text(before) && is_plain_text(after)))
		return RETYPE_LENGTH;
	if (starts_with(before, "numeric") && starts_with(after, "numeric"))
		return numeric_holds(before, after) ? RETYPE_ALWAYS : RETYPE_NEVER;
	if (strcmp(before, "json") == 0 && strcmp(after, "jsonb") == 0)
		return RETYPE_ALWAYS;
	/* All have a text that says all of them. */
	return !*after ? RETYPE_LENGTH : RETYPE_NEVER;
}

bool retype_is_integer(const struct table_column *column)
{
	switch (column->type) {
	case TABLE_COLUMN_TYPE_INT32:
	case TABLE_COLUMN_TYPE_UINT32:
	case TABLE_COLUMN_TYPE_INT64:
	case TABLE_COLUMN_TYPE_UINT64:
		return !*column->native || strcmp(column->native, "smallint") == 0;
	default: return false;
	}
}

/* timestamp(3) in timestamp(6), both with a zone or both without. */
static bool timestamp_holds(const char *before, const char *after)
{
	return starts_with(before, "timestamp") && strcspn(before, "(") == strcspn(after, "(") &&
	       type_name_precision(before) <= type_name_precision(after);
}

static enum retype by_type(const struct table_column *before, const struct table_column *after)
{
	bool are_plain = !*before->native && !*after->native;

	if (column_is_exact(before) || column_is_exact(after))
		return retype_exact_of(before, after);
	if (before->type == TABLE_COLUMN_TYPE_TEXT && after->type == TABLE_COLUMN_TYPE_TEXT)
		return text_to_text(before->native, after->native);
	if (retype_is_integer(before) && retype_is_integer(after))
		return RETYPE_RANGE;
	if (before->type == after->type && strcmp(before->native, after->native) == 0)
		return RETYPE_LENGTH;
	if (before->type == after->type && timestamp_holds(before->native, after->native))
		return RETYPE_ALWAYS;
	if (before->type == TABLE_COLUMN_TYPE_INT64 && after->type == TABLE_COLUMN_TYPE_TIME)
		return !*before->native || strcmp(before->native, after->native) == 0
			       ? RETYPE_TIME
			       : RETYPE_NEVER;
	if (!are_plain)
		return RETYPE_NEVER;
	if (before->type == TABLE_COLUMN_TYPE_ENUM && retype_is_integer(after))
		return RETYPE_RANGE;
	if (retype_is_integer(before) && after->type == TABLE_COLUMN_TYPE_ENUM)
		return RETYPE_VALUES;
	if (after->type == TABLE_COLUMN_TYPE_DOUBLE &&
	    (before->type == TABLE_COLUMN_TYPE_INT32 ||
	     before->type == TABLE_COLUMN_TYPE_UINT32))
		return RETYPE_ALWAYS;
	if (before->type == TABLE_COLUMN_TYPE_TEXT && after->type == TABLE_COLUMN_TYPE_BYTES)
		return RETYPE_BYTES;
	return RETYPE_NEVER;
}

enum retype retype_of(const struct table_column *before, const struct table_column *after)
{
	if (before->repeated != after->repeated)
		return RETYPE_NEVER;
	if (before->type == TABLE_COLUMN_TYPE_FLOAT &&
	    after->type == TABLE_COLUMN_TYPE_DOUBLE && !before->encrypted &&
	    !after->encrypted && !*after->native)
		return RETYPE_ALWAYS;
	/* Other items are not converted one by one, nor what is sealed. */
	if (before->repeated || before->encrypted || after->encrypted)
		return before->type == after->type && strcmp(before->native, after->native) == 0
			       ? RETYPE_ALWAYS
			       : RETYPE_NEVER;
	return by_type(before, after);
}

void retype_put_range(struct strbuf *sql, const struct table_column *after, const char *name)
{
	const char *from = "0", *to = "18446744073709551615";

	if (strcmp(after->native, "smallint") == 0) {
		from = "-32768";
		to = "32767";
	} else if (after->type == TABLE_COLUMN_TYPE_INT32) {
		from = "-2147483648";
		to = "2147483647";
	} else if (after->type == TABLE_COLUMN_TYPE_INT64) {
		from = "-9223372036854775808";
		to = "9223372036854775807";
	} else if (after->type == TABLE_COLUMN_TYPE_UINT32) {
		to = "4294967295";
	}
	strbuf_put(sql, "%s NOT BETWEEN %s AND %s", name, from, to);
}

static void put_length(struct strbuf *sql, const struct table_column *after, const char *name)
{
	unsigned characters = characters_of(after->native);
	const char *cast = after->type == TABLE_COLUMN_TYPE_TEXT ? "::text" : "";

	strbuf_put(sql, "(false");
	if (after->length)
		strbuf_put(sql, " OR octet_length(%s%s) %s %u", name, cast,
			   after->fixed ? "<>" : ">", after->length);
	if (characters)
		strbuf_put(sql, " OR length(%s%s) > %u", name, cast, characters);
	strbuf_put(sql, ")");
}

void retype_put_unfit(struct strbuf *sql, const struct table_column *before,
		      const struct table_column *after, const char *name)
{
	switch (retype_of(before, after)) {
	case RETYPE_ALWAYS: strbuf_put(sql, "false"); break;
	case RETYPE_EXACT: retype_exact_put_unfit(sql, before, after, name); break;
	case RETYPE_LENGTH: put_length(sql, after, name); break;
	case RETYPE_RANGE: retype_put_range(sql, after, name); break;
	case RETYPE_TIME:
		if (*before->native)
			strbuf_put(
				sql,
				"%s NOT BETWEEN '0001-01-01 00:00:00Z' AND '9999-12-31 23:59:59.999999Z'",
				name);
		else
			strbuf_put(sql, "%s NOT BETWEEN %" PRId64 " AND %" PRId64, name,
				   CELL_TIME_MIN, CELL_TIME_MAX);
		break;
	case RETYPE_VALUES:
		strbuf_put(sql, "%s NOT IN (", name);
		for (size_t i = 0; i < after->n_values; i++)
			strbuf_put(sql, "%s%" PRId32, i ? ", " : "", after->values[i].number);
		strbuf_put(sql, ")");
		break;
	case RETYPE_BYTES:
		strbuf_put(sql, "(false");
		if (after->length)
			strbuf_put(sql, " OR octet_length(%s) %s %u", name,
				   after->fixed ? "<>" : ">", after->length);
		strbuf_put(sql, ")");
		break;
	case RETYPE_NEVER: strbuf_put(sql, "%s IS NOT NULL", name); break;
	}
}

void retype_put_value(struct strbuf *sql, const struct table_column *before,
		      const struct table_column *after, const char *name)
{
	const char *type = type_declared(after, sql->arena);

	sql->failed |= !type;
	switch (retype_of(before, after)) {
	case RETYPE_NEVER: strbuf_put(sql, "NULL"); break;
	case RETYPE_EXACT: retype_exact_put_value(sql, before, after, name); break;
	case RETYPE_BYTES: strbuf_put(sql, "convert_to(%s, 'UTF8')", name); break;
	case RETYPE_TIME:
		/* In two parts, since an interval is multiplied by a double. */
		if (*before->native)
			strbuf_put(sql, "%s", name);
		else
			strbuf_put(sql,
				   "(%s 'epoch' + %s / 1000000 * INTERVAL '1 second' + "
				   "%s %% 1000000 * INTERVAL '1 microsecond')",
				   after->native, name, name);
		break;
	default: strbuf_put(sql, "%s::%s", name, type ? type : "");
	}
}

bool retype_keeps_type(const struct table_column *before, const struct table_column *after,
		       struct cell_arena *arena)
{
	const char *was = type_declared(before, arena), *is = type_declared(after, arena);

	return was && is && strcmp(was, is) == 0;
}
