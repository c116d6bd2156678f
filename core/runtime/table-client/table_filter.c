#include "table_filter.h"

#include "table_column.h"

#include <cell/internal/array.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/expression.h>
#include <inttypes.h>
#include <locale.h>
#include <math.h>

/* Each && nests one deeper, and a term has up to two operators of its own. */
#define WHERE_TERMS_MAX (EXPRESSION_DEPTH_MAX - 2)

static bool term_has_value(const struct filter_term *term)
{
	return term->test.op != CELL_FIND_NULL && term->test.op != CELL_FIND_NOT_NULL;
}

/* --- in the program --- */

static int unsigned_compare(uint64_t member, const struct cell_find_test *test)
{
	if (test->is_negative)
		return 1;
	return (member > test->integer) - (member < test->integer);
}

static int signed_compare(int64_t member, const struct cell_find_test *test)
{
	if (member >= 0)
		return unsigned_compare((uint64_t)member, test);
	if (!test->is_negative)
		return -1;
	return (member > (int64_t)test->integer) - (member < (int64_t)test->integer);
}

int filter_term_compare(const struct filter_term *term, const void *row)
{
	const struct cell_find_test *test = &term->test;
	const void *at = column_member(term->column, row);
	size_t len;

	switch ((enum cell_column_kind)term->column->kind) {
	case CELL_COLUMN_BOOL: return unsigned_compare(*(const bool *)at, test);
	case CELL_COLUMN_INT32:
	case CELL_COLUMN_ENUM: return signed_compare(*(const int32_t *)at, test);
	case CELL_COLUMN_INT64: return signed_compare(*(const int64_t *)at, test);
	case CELL_COLUMN_UINT32: return unsigned_compare(*(const uint32_t *)at, test);
	case CELL_COLUMN_UINT64: return unsigned_compare(*(const uint64_t *)at, test);
	case CELL_COLUMN_FLOAT: return real_compare(*(const float *)at, test->real);
	case CELL_COLUMN_DOUBLE: return real_compare(*(const double *)at, test->real);
	case CELL_COLUMN_MESSAGE:
		return cell_decimal_compare(*(const cell_decimal *)at, test->decimal);
	default:
		at = column_bytes(term->column, row, &len);
		if (test->op == CELL_FIND_PREFIX && len > test->bytes.len)
			len = test->bytes.len;
		return bytes_compare(at, len, test->bytes.at, test->bytes.len);
	}
}

static bool term_matches(const struct filter_term *term, const void *row)
{
	int order;

	if (column_is_null(term->column, row))
		return term->test.op == CELL_FIND_NULL;
	if (!term_has_value(term))
		return term->test.op == CELL_FIND_NOT_NULL;
	order = filter_term_compare(term, row);
	switch (term->test.op) {
	case CELL_FIND_NE: return order != 0;
	case CELL_FIND_LT: return order < 0;
	case CELL_FIND_LE: return order <= 0;
	case CELL_FIND_GT: return order > 0;
	case CELL_FIND_GE: return order >= 0;
	default: return order == 0;
	}
}

bool table_filter_matches(const struct table_filter *filter, const void *row)
{
	for (size_t i = 0; i < filter->n; i++)
		if (!term_matches(&filter->terms[i], row))
			return false;
	return true;
}

const struct table_filter *table_filter_copy(const struct table_filter *filter,
					     struct cell_arena *arena)
{
	struct table_filter *copy = arena_copy(arena, filter, sizeof *copy);

	if (!copy)
		return NULL;
	copy->terms = arena_copy(arena, filter->terms, filter->n * sizeof *copy->terms);
	if (!copy->terms)
		return NULL;
	for (size_t i = 0; i < copy->n; i++) {
		struct cell_bytes *bytes = &copy->terms[i].test.bytes;

		if (!column_has_bytes(copy->terms[i].column) || !bytes->len)
			continue;
		bytes->at = arena_copy(arena, bytes->at, bytes->len);
		if (!bytes->at)
			return NULL;
	}
	return copy;
}

/* --- in the database --- */

static void put_bytes(struct strbuf *out, struct cell_bytes bytes)
{
	strbuf_put(out, "\"");
	for (size_t i = 0; i < bytes.len && out->len <= EXPRESSION_TEXT_MAX; i++) {
		const uint8_t c = bytes.at[i];

		if (c < ' ' || c > '~' || c == '"' || c == '\\')
			strbuf_put(out, "\\%03o", c);
		else
			strbuf_add(out, (const char *)&c, 1);
	}
	strbuf_put(out, "\"");
}

static void put_real(struct strbuf *out, double real)
{
	const locale_t before = uselocale(newlocale(LC_ALL_MASK, "C", NULL));

	strbuf_put(out, "%.16e", real);
	freelocale(uselocale(before));
}

/* False if the column cannot be compared with a literal of that value. */
static bool put_value(struct strbuf *out, const struct filter_term *term)
{
	const struct cell_find_test *test = &term->test;
	char digits[CELL_DECIMAL_TEXT_SIZE];

	switch ((enum cell_column_kind)term->column->kind) {
	case CELL_COLUMN_BOOL:
		strbuf_put(out, "%s", test->integer ? "true" : "false");
		return test->integer <= 1;
	case CELL_COLUMN_INT32:
	case CELL_COLUMN_ENUM:
	case CELL_COLUMN_INT64:
		strbuf_put(out, "%" PRId64, (int64_t)test->integer);
		return test->is_negative || test->integer <= INT64_MAX;
	case CELL_COLUMN_UINT32:
	case CELL_COLUMN_UINT64:
		strbuf_put(out, "%" PRIu64, test->integer);
		return !test->is_negative;
	case CELL_COLUMN_FLOAT:
	case CELL_COLUMN_DOUBLE: put_real(out, test->real); return isfinite(test->real);
	case CELL_COLUMN_MESSAGE:
		strbuf_put(out, "\"%s\"", cell_decimal_format(test->decimal, digits));
		return true;
	default: put_bytes(out, test->bytes); return true;
	}
}

static bool put_term(struct strbuf *out, const struct filter_term *term)
{
	static const struct {
		const char *before, *between, *after;
	} forms[] = {
		[CELL_FIND_EQ] = { "", " == ", "" },
		[CELL_FIND_NE] = { "", " != ", "" },
		[CELL_FIND_LT] = { "", " < ", "" },
		[CELL_FIND_LE] = { "", " <= ", "" },
		[CELL_FIND_GT] = { "", " > ", "" },
		[CELL_FIND_GE] = { "", " >= ", "" },
		[CELL_FIND_PREFIX] = { "starts_with(", ", ", ")" },
		[CELL_FIND_NULL] = { "is_null(", "", ")" },
		[CELL_FIND_NOT_NULL] = { "!is_null(", "", ")" },
	};
	const enum cell_find_operator op = term->test.op;

	strbuf_put(out, "%s%s%s%s", out->len ? " && " : "", forms[op].before,
		   term->column->name, forms[op].between);
	if (term_has_value(term) && !put_value(out, term))
		return false;
	strbuf_put(out, "%s", forms[op].after);
	return out->len <= EXPRESSION_TEXT_MAX;
}

const char *table_filter_where(const struct table_filter *filter, struct cell_arena *arena,
			       bool *ret_is_whole)
{
	struct strbuf out = strbuf_new(arena);
	size_t n = 0;

	for (size_t i = 0; i < filter->n && n < WHERE_TERMS_MAX && !out.failed; i++) {
		const size_t len = out.len;

		if (put_term(&out, &filter->terms[i])) {
			n++;
		} else if (!out.failed) {
			out.len = len;
			out.text[len] = '\0';
		}
	}
	*ret_is_whole = n == filter->n;
	return strbuf_text(&out);
}
