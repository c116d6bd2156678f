/*
 * The SELECT joins each value to its column by a UNION or a CASE. PostgreSQL names those if
 * the types differ, but the user has not written them.
 */
#include "exec_inside.h"

/* These look for a common type, too. */
#define MIXING_WORDS "CASE COALESCE GREATEST LEAST ARRAY VALUES UNION INTERSECT EXCEPT USING"
#define LIST_ENDS    "FROM WHERE GROUP HAVING ORDER LIMIT UNION INTERSECT EXCEPT"

static bool phrase_has(struct sql_phrase phrase, const char *place)
{
	return !sql_phrase_is_empty(phrase) && phrase.first->start <= place &&
	       place < phrase.end[-1].end;
}

/* Whether an error at PLACE is about all of VALUE, and not about a part of it. */
static bool is_about(struct sql_phrase value, const char *place)
{
	if (!phrase_has(value, place))
		return false;
	for (const struct sql_token *at = value.first; at->end <= place; at++)
		if (sql_token_is(at, MIXING_WORDS))
			return false;
	return true;
}

/* The values of the row of VALUES that has PLACE, or those of the first SELECT. */
static struct sql_phrase list_find(struct sql_phrase source, const char *place)
{
	const struct sql_token *at = source.first;

	for (; sql_token_is(at, "VALUES ,") && sql_token_is(at + 1, "("); at = at[1].next) {
		const struct sql_phrase row = { .first = at + 2, .end = at[1].next - 1 };

		if (phrase_has(row, place))
			return row;
	}
	at = sql_token_find(source.first, source.end, "SELECT");
	if (at == source.end)
		return (struct sql_phrase){ 0 };
	at++;
	/* The keys of a DISTINCT ON are in parentheses, so their commas do not count. */
	return (struct sql_phrase){ .first = at,
				    .end = sql_token_find(at, source.end, LIST_ENDS) };
}

static const char *column_blame(const struct sql_exec *exec, size_t result)
{
	return cell_arena_printf(exec->arena,
				 "the value for %s.%s does not have the type of that column; "
				 "change it, or use a CAST",
				 exec->table->name, exec->results[result].column->name);
}

static const char *inserted_blame(const struct sql_exec *exec, const char *place)
{
	const struct sql_phrase list = list_find(exec->source, place);
	struct sql_phrase value = { .first = list.first };
	bool has_star = false;

	if (!phrase_has(list, place))
		return NULL;
	for (size_t i = 0; i < exec->n_results && value.first < list.end; i++) {
		value.end = sql_token_find(value.first, list.end, ",");
		has_star |= sql_token_is(value.end - 1, "*");
		if (is_about(value, place) && has_star)
			return "a value does not have the type of its column; write each "
			       "value in place of *, and the error names the column";
		if (is_about(value, place))
			return column_blame(exec, i);
		value.first = value.end + 1;
	}
	return NULL;
}

const char *sql_exec_mismatch(const struct sql_exec *exec, size_t offset)
{
	const char *place = exec->text + sql_exec_offset(exec, offset);

	for (size_t i = 0; i < exec->n_results; i++)
		if (is_about(exec->results[i].value, place))
			return column_blame(exec, i);
	return exec->kind == TABLE_WRITE_KIND_INSERT ? inserted_blame(exec, place) : NULL;
}
