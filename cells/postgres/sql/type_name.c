#include "type_name.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <string.h>

#define CAPITALS   "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define WORD_CHARS CAPITALS "abcdefghijklmnopqrstuvwxyz0123456789_"
/* A schema and a type of 63 bytes each, with quotes and a modifier. */
#define TYPE_NAME_MAX 160

bool type_name_is_valid(const char *native)
{
	bool is_quoted = false;
	int depth = 0;

	if (strlen(native) > TYPE_NAME_MAX || !strspn(native, WORD_CHARS "\"") ||
	    strspn(native, WORD_CHARS "\" .,()[]") != strlen(native))
		return false;
	for (const char *at = native; *at; at++) {
		is_quoted ^= *at == '"';
		if (is_quoted)
			continue;
		depth += (*at == '(') - (*at == ')');
		if (depth < 0 || (*at == ',' && !depth))
			return false;
	}
	return !is_quoted && !depth;
}

const char *type_name_quote(const char *name, struct cell_arena *arena)
{
	struct strbuf quoted = strbuf_new(arena);

	if (strspn(name, WORD_CHARS ".") != strlen(name))
		return name;
	for (const char *at = name; *at;) {
		const size_t len = strcspn(at, ".");
		const char *quote = strcspn(at, CAPITALS) < len ? "\"" : "";

		strbuf_put(&quoted, "%s%.*s%s%.1s", quote, (int)len, at, quote, at + len);
		at += len + (at[len] == '.');
	}
	return strbuf_text(&quoted);
}

int type_name_precision(const char *name)
{
	int precision;

	return sscanf(name, "%*[a-z](%d)", &precision) == 1 ? precision : 6;
}

bool type_name_digits(const char *name, int *ret_precision, int *ret_scale)
{
	return sscanf(name, "numeric(%d,%d)", ret_precision, ret_scale) == 2;
}

/* The digits behind the point that NAME keeps; negative if it names no such limit. */
static int fraction_digits(const char *name)
{
	int precision, digits = -1;

	if (starts_with(name, "time") || starts_with(name, "interval"))
		(void)sscanf(name, "%*[a-z ](%d)", &digits);
	else
		(void)type_name_digits(name, &precision, &digits);
	return digits;
}

bool type_name_rounds(const char *name, const uint8_t *text, size_t len)
{
	const int kept = fraction_digits(name);
	int place = -1; /* behind a point */

	for (size_t i = 0; kept >= 0 && i < len; i++) {
		if (text[i] == '.')
			place = 0;
		else if (text[i] < '0' || text[i] > '9')
			place = -1;
		else if (place >= 0 && ++place > kept && text[i] != '0')
			return true;
	}
	return false;
}

/* The server also puts quotes around a name that is a keyword. */
static bool are_equal_without_quotes(const char *a, const char *b)
{
	for (;; a++, b++) {
		a += *a == '"';
		b += *b == '"';
		if (*a != *b || !*a)
			return *a == *b;
	}
}

static bool has_zone(const char *name)
{
	return starts_with(name, "timestamptz") || strstr(name, " with time zone");
}

/* "varchar(40)" and "character varying(40)" are one type. */
static bool name_is(const char *native, const char *name)
{
	static const char *const aliases[][2] = {
		{ "varchar", "character varying" },
		{ "char", "character" },
		{ "bpchar", "character" },
		{ "decimal", "numeric" },
		{ "time", "time without time zone" },
		{ "timetz", "time with time zone" },
		{ "int2", "smallint" },
		{ "int4", "integer" },
		{ "int8", "bigint" },
		{ "float4", "real" },
		{ "float8", "double precision" },
		{ "bool", "boolean" },
	};
	size_t n = strcspn(native, "([");
	const char *tail = native + n;

	for (size_t i = 0; i < sizeof aliases / sizeof *aliases; i++) {
		size_t len = strlen(aliases[i][1]);

		if (strlen(aliases[i][0]) == n && memcmp(native, aliases[i][0], n) == 0 &&
		    strncmp(name, aliases[i][1], len) == 0 && strcmp(name + len, tail) == 0)
			return true;
	}
	return are_equal_without_quotes(native, name);
}

bool type_name_is(const char *native, const struct type *type)
{
	const char *base = type_base(type);

	if (type->codec == TYPE_TIMESTAMP && starts_with(native, "timestamp"))
		return has_zone(native) == has_zone(base) &&
		       type_name_precision(native) == type_name_precision(base);
	return name_is(native, type->name) || name_is(native, base);
}
