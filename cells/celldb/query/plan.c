/*
 * Which index SQLite should read, and which part of it. A range is exact in its leading
 * columns of whole numbers. SQLite checks all other conditions again, so there a range may be
 * too wide, but never too narrow.
 *
 * Costs do not depend on the rows: the build sees the plan that will run.
 */
#include "statement.h"

#include "../storage/ties.h"

#include <cell/internal/array.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/sql_value.h>
#include <math.h>
#include <string.h>

#define TABLE_ROWS 1e6
#define VALUE_ROWS 10.0 /* that have one value in a column */
/* In steps along an index: */
#define SEEK_COST    10.0
#define COVERED_COST 0.9 /* of a row whose index has all columns that are used */
#define FETCH_COST   3.0
#define SORT_COST    4.0

struct plan {
	int number;
	double rows, cost;
	size_t n, n_equal;
	int constraints[PLAN_COLUMNS_MAX + 2];
	char letters[PLAN_COLUMNS_MAX + 3];
};

static int live_of(const struct vtab *table, int column)
{
	return (size_t)column < table->n_columns ? table->columns[column].live : -1;
}

/* 0 if no index can serve constraint I. */
static char letter_of(const struct vtab *table, sqlite3_index_info *info, int i)
{
	const size_t column = (size_t)info->aConstraint[i].iColumn;
	const bool is_decimal =
		column < table->n_columns && table->columns[column].kind == VALUE_DECIMAL;

	if (sqlite3_stricmp(sqlite3_vtab_collation(info, i), is_decimal ? "decimal" : "BINARY"))
		return 0;
	switch (info->aConstraint[i].op) {
	case SQLITE_INDEX_CONSTRAINT_EQ: return '=';
	case SQLITE_INDEX_CONSTRAINT_IS:
	case SQLITE_INDEX_CONSTRAINT_ISNULL: return 'i';
	case SQLITE_INDEX_CONSTRAINT_GT: return '>';
	case SQLITE_INDEX_CONSTRAINT_GE: return '[';
	case SQLITE_INDEX_CONSTRAINT_LT: return '<';
	case SQLITE_INDEX_CONSTRAINT_LE: return ']';
	default: return 0;
	}
}

/* Add a constraint on COLUMN with one of LETTERS. Returns its letter, or 0. */
static char take(struct plan *plan, const struct vtab *table, sqlite3_index_info *info,
		 int column, const char *letters)
{
	for (int i = 0; i < info->nConstraint; i++) {
		char letter = letter_of(table, info, i);

		if (letter && strchr(letters, letter) && info->aConstraint[i].usable &&
		    live_of(table, info->aConstraint[i].iColumn) == column &&
		    !table->columns[info->aConstraint[i].iColumn].avoids_index) {
			plan->constraints[plan->n] = i;
			plan->letters[plan->n++] = letter;
			return letter;
		}
	}
	return 0;
}

/*
 * Whether its bounds are exact. How text compares with a number depends on that number's
 * affinity, which SQLite does not tell. A uint64 or a real may be one that SQL cannot hold,
 * and must be read to fail.
 */
static bool is_exact(const struct table_column *column)
{
	return value_kind_of(column->type) < VALUE_REAL &&
	       column->type != TABLE_COLUMN_TYPE_UINT64 && column->type != TABLE_COLUMN_TYPE_DATE;
}

static bool is_among(const struct schema_key *key, size_t n, int column)
{
	while (n && key->columns[n - 1] != column)
		n--;
	return n > 0;
}

/* Rows are sorted by the columns of KEY, then by those of OWN. This is column AT of them. */
static int sort_column(const struct schema_key *key, const struct schema_key *own, size_t at)
{
	return at < key->n ? key->columns[at] : own->columns[at - key->n];
}

/* The bits of a plan that gives the wanted order; else 0. Rows are by KEY, then by OWN. */
static int order_of(const struct vtab *table, const sqlite3_index_info *info,
		    const struct schema_key *key, const struct schema_key *own,
		    size_t n_equal)
{
	size_t at = n_equal, end = key->n + own->n;
	bool has_direction = false, backwards = false;

	if (!info->nOrderBy)
		return 0;
	for (int i = 0; i < info->nOrderBy; i++) {
		int column = live_of(table, info->aOrderBy[i].iColumn);
		bool descends = info->aOrderBy[i].desc;

		/* A column of OWN that KEY has too says nothing new. */
		while (at >= key->n && at < end &&
		       is_among(key, key->n, sort_column(key, own, at)))
			at++;
		if (at == end)
			break;
		if (is_among(key, at < key->n ? at : key->n, column))
			continue;
		if (column != sort_column(key, own, at))
			return 0;
		descends ^= schema_key_descends(key, at);
		if (has_direction && descends != backwards)
			return 0;
		has_direction = true;
		backwards = descends;
		at++;
	}
	return backwards ? PLAN_ORDERED | PLAN_BACKWARDS : PLAN_ORDERED;
}

static bool is_covered(const struct vtab *table, uint64_t used, const struct schema_key *key,
		       const struct schema_key *own)
{
	for (size_t i = 0; i < table->n_columns; i++) {
		size_t bit = i < 63 ? i : 63; /* the last bit stands for all later columns */
		int live = table->columns[i].live;

		if ((used >> bit & 1) && !is_among(key, key->n, live) &&
		    !is_among(own, own->n, live))
			return false;
	}
	return true;
}

static struct plan plan_for(const struct vtab *table, sqlite3_index_info *info, size_t index)
{
	const struct catalog_table *live = table->source->table;
	const struct schema_key *key = &live->indexes[index].key,
				*own = &live->indexes[0].key;
	struct plan plan = { .rows = TABLE_ROWS };
	double seeks = 1, row_cost;

	while (plan.n_equal < key->n && plan.n < PLAN_COLUMNS_MAX) {
		int column = key->columns[plan.n];
		enum table_column_type type = live->schema->columns[column].told->type;
		char letter = take(&plan, table, info, column, "=i");

		if (!letter) {
			if (take(&plan, table, info, column, ">["))
				plan.rows /= 8;
			if (take(&plan, table, info, column, "<]"))
				plan.rows /= 8;
			break;
		}
		if (sqlite3_vtab_in(info, plan.constraints[plan.n_equal], -1))
			seeks *= 5;
		plan.n_equal++;
		/* NULL, a bool and an enum each say little. */
		if (plan.rows <= VALUE_ROWS)
			plan.rows *= 0.7;
		else if (letter == 'i' || type == TABLE_COLUMN_TYPE_BOOL ||
			 type == TABLE_COLUMN_TYPE_ENUM)
			plan.rows /= 10;
		else
			plan.rows = VALUE_ROWS;
	}
	if (key->is_unique && plan.n_equal == key->n && !strchr(plan.letters, 'i'))
		plan.rows = 1;
	plan.rows *= seeks;
	plan.number = (int)index * PLAN_INDEX | order_of(table, info, key, own, plan.n_equal);
	if (index == 0)
		row_cost = 1;
	else if (!key->descending && is_covered(table, info->colUsed, key, own))
		row_cost = COVERED_COST;
	else
		row_cost = FETCH_COST;
	plan.cost = seeks * SEEK_COST + plan.rows * row_cost;
	return plan;
}

static double with_sort(const struct plan *plan, const sqlite3_index_info *info)
{
	if (info->nOrderBy && !(plan->number & PLAN_ORDERED))
		return plan->cost + plan->rows * SORT_COST;
	return plan->cost;
}

/* Constraint I may compare a column with the stand-in for a parameter: see describe.c. */
static void parameter_note(struct vtab *table, sqlite3_index_info *info, int i)
{
	const struct table_table *declaration = table->source->declared->told;
	sqlite3_value *value;
	uint32_t mark[2];

	if (sqlite3_vtab_rhs_value(info, i, &value))
		return;
	if (sqlite3_value_type(value) != SQLITE_BLOB ||
	    sqlite3_value_bytes(value) != sizeof mark)
		return;
	memcpy(mark, sqlite3_value_blob(value), sizeof mark);
	if (mark[0] == PLAN_PARAMETER && mark[1] < table->statement->n_parameters)
		table->statement->compared[mark[1]] = (struct query_result){
			.table = declaration->name,
			.origin = &declaration->columns[info->aConstraint[i].iColumn]
		};
}

/* Note the index that would give the wanted order. An index has each column once. */
static void order_note(struct vtab *table, const sqlite3_index_info *info)
{
	struct schema_key key = { .columns = table->order };

	for (int i = 0; i < info->nOrderBy && key.n < PLAN_COLUMNS_MAX; i++) {
		int column = info->aOrderBy[i].iColumn;

		if (live_of(table, column) < 0)
			return;
		if (!is_among(&key, key.n, column))
			table->order[key.n++] = (uint16_t)column;
		table->n_order = key.n;
	}
}

/* Note the conditions that an index could serve. Returns how many of ROWS pass them. */
static double conditions_note(struct vtab *table, sqlite3_index_info *info, double rows)
{
	for (int i = 0; i < info->nConstraint; i++) {
		int column = info->aConstraint[i].iColumn, live = live_of(table, column);
		bool leads = false;

		if (live >= 0 && table->statement->compared &&
		    (letter_of(table, info, i) ||
		     info->aConstraint[i].op == SQLITE_INDEX_CONSTRAINT_NE))
			parameter_note(table, info, i);
		if (live < 0 || !letter_of(table, info, i))
			continue;
		table->columns[column].is_compared = true;
		for (size_t j = 0; j < table->source->n_indexes; j++) {
			const struct schema_key *key = &table->source->table->indexes[j].key;

			leads |= is_among(key, key->n > 0, live);
		}
		if (!leads && rows > TABLE_ROWS / 1000)
			rows /= letter_of(table, info, i) == '=' ? 100 : 4;
	}
	order_note(table, info);
	return rows;
}

static int shard_column_of(const struct catalog_table *table)
{
	const struct table_table *told = table->schema->told;

	return schema_column_by_number(table->schema,
				       table_home_column(told) ?: table_shard_column(told));
}

/* An equality on the home or the shard key picks the shards, whichever index is read. */
static void shard_take(struct plan *plan, const struct vtab *table, sqlite3_index_info *info)
{
	int column = shard_column_of(table->source->table);

	/* SQLite tells an IN from an equality only among the first 32 constraints. */
	for (int i = 0; column >= 0 && i < info->nConstraint && i < 32; i++)
		if (info->aConstraint[i].usable && !info->aConstraintUsage[i].argvIndex &&
		    live_of(table, info->aConstraint[i].iColumn) == column &&
		    letter_of(table, info, i) == '=' && !sqlite3_vtab_in(info, i, -1)) {
			info->aConstraintUsage[i].argvIndex = (int)plan->n + 1;
			plan->number |= PLAN_SHARD;
			return;
		}
}

/* A column that bounds nothing ends a range, so only those before it are sure to count. */
static void arguments_ask(const struct plan *plan, const struct vtab *table,
			  sqlite3_index_info *info)
{
	const struct schema *schema = table->source->table->schema;
	bool is_sure = true;

	for (size_t i = 0; i < plan->n; i++) {
		int constraint = plan->constraints[i];
		int column = live_of(table, info->aConstraint[constraint].iColumn);

		is_sure &= is_exact(schema->columns[column].told);
		info->aConstraintUsage[constraint].argvIndex = (int)i + 1;
		info->aConstraintUsage[constraint].omit = is_sure;
	}
}

int plan_choose(sqlite3_vtab *base, sqlite3_index_info *info)
{
	struct vtab *table = (struct vtab *)base;
	struct plan best = plan_for(table, info, 0);

	for (size_t i = 1; i < table->source->n_indexes; i++) {
		struct plan plan = plan_for(table, info, i);

		if (with_sort(&plan, info) < with_sort(&best, info))
			best = plan;
	}
	arguments_ask(&best, table, info);
	shard_take(&best, table, info);
	info->estimatedCost = best.cost;
	info->estimatedRows = (sqlite3_int64)(conditions_note(table, info, best.rows) + 0.99);
	table->columns_used |= info->colUsed;
	info->orderByConsumed = !!(best.number & PLAN_ORDERED);
	info->idxNum = best.number;
	info->idxStr = sqlite3_mprintf("%c%s %d %d", PLAN_MARK, best.letters,
				       (int)(table - table->statement->tables), best.number);
	info->needToFreeIdxStr = true;
	return info->idxStr ? SQLITE_OK : SQLITE_NOMEM;
}

/* ---- ranges ---- */

/* What a condition makes of a range. */
enum bound { BOUND_SET, BOUND_NONE, BOUND_EMPTY };

static bool is_equality(char letter)
{
	return letter == '=' || letter == 'i';
}

static int64_t least_of(enum value_kind kind)
{
	return kind == VALUE_INT ? INT64_MIN : 0;
}

static struct value whole_value(enum value_kind kind, int64_t n)
{
	if (kind == VALUE_BOOL)
		return (struct value){ .kind = kind, .boolean = n };
	return (struct value){ .kind = kind, .integer = n };
}

/*
 * The whole number that is nearest to ARGUMENT, of TYPE, towards zero. *ret_side says whether
 * the argument is below it (-1), equal to it (0), or above it (1).
 */
static int64_t whole_near(sqlite3_value *argument, int type, int *ret_side)
{
	double real;
	int64_t n;

	*ret_side = 0;
	if (type == SQLITE_INTEGER)
		return sqlite3_value_int64(argument);
	/* Text and blobs sort behind all numbers. */
	real = type == SQLITE_FLOAT ? sqlite3_value_double(argument) : INFINITY;
	if (real >= 0x1p63) {
		*ret_side = 1;
		return INT64_MAX;
	}
	n = real < -0x1p63 ? INT64_MIN : (int64_t)real;
	*ret_side = (real > (double)n) - (real < (double)n);
	return n;
}

/* The first or last value of COLUMN for which the condition holds. */
static enum bound whole_bound(struct value *ret, const struct table_column *column,
			      sqlite3_value *argument, int type, char letter)
{
	int64_t least = least_of(ret->kind), most = ret->kind == VALUE_BOOL ? 1 : INT64_MAX;
	int side, step = 0;
	int64_t n = whole_near(argument, type, &side);

	if (n < least) {
		side = -1;
		n = least;
	} else if (n > most) {
		side = 1;
		n = most;
	}
	switch (letter) {
	case '>': step = side >= 0; break;
	case '[': step = side > 0; break;
	case '<': step = -(side <= 0); break;
	case ']': step = -(side < 0); break;
	}
	if (!is_exact(column) && n == most && (side || step > 0))
		return BOUND_NONE;
	if ((side && is_equality(letter)) || (step > 0 && n == most) ||
	    (step < 0 && n == least))
		return BOUND_EMPTY;
	*ret = whole_value(ret->kind, n + step);
	return BOUND_SET;
}

/* Only the text of a decimal or a date bounds such a column. */
static enum bound exact_bound(struct value *ret, const struct table_column *column,
			      sqlite3_value *argument, struct plan_range *range)
{
	struct query_value text = { .kind = QUERY_VALUE_KIND_TEXT };

	if (sqlite3_value_type(argument) != SQLITE_TEXT)
		return BOUND_NONE;
	text.bytes = sqlite3_value_text(argument);
	text.n_bytes = (size_t)sqlite3_value_bytes(argument);
	if (!text.bytes || sql_value_take(ret, &text, column, &range->long_texts) < 0)
		return BOUND_NONE;
	return BOUND_SET;
}

/*
 * ARGUMENT as a value of COLUMN. It may bound nothing: SQLite can compare different types in
 * ways that the index does not follow. Text is copied to *TEXTS.
 */
static enum bound bound(struct value *ret, const struct table_column *column,
			sqlite3_value *argument, char letter, uint8_t **texts,
			struct plan_range *range)
{
	enum value_kind kind = value_kind_of(column->type);
	int type = sqlite3_value_type(argument);
	const void *bytes;

	if (type == SQLITE_NULL) {
		ret->kind = VALUE_NULL;
		return letter == 'i' ? BOUND_SET : BOUND_EMPTY;
	}
	if (column_is_exact(column))
		return exact_bound(ret, column, argument, range);
	ret->kind = kind;
	/* A column of numbers gives its affinity to the other side, whatever that has. */
	if (kind < VALUE_TEXT && type == SQLITE_TEXT)
		type = sqlite3_value_numeric_type(argument);
	if (kind < VALUE_REAL)
		return whole_bound(ret, column, argument, type, letter);
	if (kind == VALUE_REAL) {
		ret->real = sqlite3_value_double(argument);
		return type == SQLITE_TEXT || type == SQLITE_BLOB ? BOUND_NONE : BOUND_SET;
	}
	if (type != (kind == VALUE_TEXT ? SQLITE_TEXT : SQLITE_BLOB))
		return BOUND_NONE;
	bytes = sqlite3_value_blob(argument);
	ret->len = (size_t)sqlite3_value_bytes(argument);
	if (ret->len > (size_t)(range->texts + sizeof range->texts - *texts)) {
		ret->bytes = arena_copy(&range->long_texts, bytes, ret->len);
		return ret->bytes ? BOUND_SET : BOUND_NONE;
	}
	ret->bytes = memcpy(*texts, bytes ?: "", ret->len);
	*texts += ret->len;
	return BOUND_SET;
}

/* An index has the beginning of a long key. Of a primary key, such columns are left out. */
static struct cell_store_bytes bound_key(const struct catalog_table *table, size_t index,
					 const struct value *values, size_t *n, uint8_t *out)
{
	size_t len = 0;

	while (row_key(table->schema, &table->indexes[index].key, values, *n, false, out,
		       index ? TIES_PREFIX : CELL_STORE_KEY_MAX - LAYOUT_INDEX_SIZE, &len,
		       NULL) < 0) {
		if (index && ties_prefix(table, index, values, *n, out, NULL) == 0)
			return (struct cell_store_bytes){ out, TIES_PREFIX };
		--*n;
	}
	return (struct cell_store_bytes){ out, len };
}

bool plan_range(struct plan_range *ret, const struct catalog_table *table, int number,
		const char *text, sqlite3_value **arguments)
{
	struct source_range *range = &ret->range;
	size_t index = (size_t)number / PLAN_INDEX, n_equal = 0;
	uint8_t *texts = ret->texts;

	if (ret->long_texts.chunk)
		cell_arena_reset(&ret->long_texts);
	*range = (struct source_range){ .index = index,
					.backwards = number & PLAN_BACKWARDS,
					.from = ret->from,
					.to = ret->to };
	if (number & PLAN_SHARD) {
		enum bound made = bound(&ret->shard,
					table->schema->columns[shard_column_of(table)].told,
					arguments[strcspn(text + 1, " ")], '=', &texts, ret);

		if (made == BOUND_EMPTY)
			return false;
		if (made == BOUND_SET)
			range->shard = &ret->shard;
	}
	for (const char *letter = text + 1; *letter != ' '; letter++, arguments++) {
		uint16_t column = table->indexes[index].key.columns[n_equal];
		const struct table_column *declaration = table->schema->columns[column].told;
		struct value value = { 0 };
		enum bound made =
			bound(&value, declaration, *arguments, *letter, &texts, ret);

		if (made == BOUND_EMPTY)
			return false;
		if (made == BOUND_NONE)
			break;
		if (*letter != '<' && *letter != ']') {
			ret->from[column] = value;
			range->n_from++;
		} else if (range->n_from == n_equal && is_exact(declaration)) {
			/* NULL comes first in an index, but it meets no comparison. */
			ret->from[column] = whole_value(value.kind, least_of(value.kind));
			range->n_from++;
		}
		if (*letter != '>' && *letter != '[') {
			ret->to[column] = value;
			range->n_to++;
		}
		n_equal += is_equality(*letter);
	}
	if (CELL_UNLIKELY(table->indexes[index].key.descending >> n_equal & 1)) {
		size_t n_from = range->n_from;

		range->from = ret->to;
		range->n_from = range->n_to;
		range->to = ret->from;
		range->n_to = n_from;
	}
	range->high = range->low =
		bound_key(table, index, range->from, &range->n_from, ret->low);
	if (range->n_from != n_equal || range->n_to != n_equal)
		range->high = bound_key(table, index, range->to, &range->n_to, ret->high);
	return true;
}
