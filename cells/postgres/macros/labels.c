#include "labels.h"

#include "../postgres.h"

#include <cell/cell.h>
#include <cell/internal/table/token.h>
#include <string.h>
#include <strings.h>

static bool is_there(const struct pg_result *result, const char *name)
{
	for (size_t i = 0; i < pg_rows(result); i++)
		if (strcmp(pg_text(result, i, 0), name) == 0)
			return true;
	return false;
}

static bool is_value(const struct table_column *column, const char *label)
{
	for (size_t i = 0; i < column->n_values; i++)
		if (strcmp(column->values[i].name, label) == 0)
			return true;
	return false;
}

/* The columns of read_labels(). OTHERS_USE_IT: a table that Cell did not make has the type. */
enum { LABEL, COLUMN_HAS_IT, TABLE_EXISTS, IS_NEW_TO_STORE, OTHERS_USE_IT };

#define RECORD_SQL                                                                           \
	"SELECT FROM cell.tables r JOIN pg_namespace n ON n.nspname = r.schema "           \
	"JOIN pg_class k ON (k.relnamespace, k.relname) = (n.oid, r.name) WHERE k.oid"

/* The labels of the column's type, in order. */
static int read_labels(struct cell_call *call, struct pg_session *session,
		       const struct ddl_place *place, const char *store,
		       const struct table_column *column,
		       const struct pg_result **ret)
{
	const char *relation = sql_relation(place->schema, place->name, cell_arena(call));
	const char *type = ddl_enum_name(column, cell_arena(call));
	struct pg_value values[4];

	if (!relation || !type)
		return cell_refuse(call, -ENOMEM, "a statement");
	values[0] = pg_text_value(type);
	values[1] = pg_text_value(relation);
	values[2] = pg_text_value(column->name);
	values[3] = pg_text_value(store);
	return pg_do(
		call, session,
		"SELECT e.enumlabel::text, EXISTS (SELECT 1 FROM pg_attribute a "
		"WHERE a.attrelid = to_regclass($2) AND a.attname = $3 AND NOT a.attisdropped "
		"AND a.atttypid IN (t.oid, t.typarray)), to_regclass($2) IS NOT NULL, "
		"NOT EXISTS (" RECORD_SQL " = to_regclass($2) AND (r.store = $4 OR NOT r.is_adopted)), "
		"EXISTS (SELECT FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid "
		"WHERE a.atttypid IN (t.oid, t.typarray) AND c.relkind IN ('r', 'p') "
		"AND NOT c.relispartition AND NOT EXISTS (" RECORD_SQL " = c.oid AND NOT r.is_adopted)) "
		"FROM pg_type t JOIN pg_enum e ON e.enumtypid = t.oid "
		"WHERE t.oid = to_regtype($1) ORDER BY e.enumsortorder",
		values, 4, ret);
}

static void list_add(struct strbuf *list, const char *label)
{
	if (list->len)
		strbuf_put(list, ", ");
	strbuf_put(list, "%s", label);
}

/* Set *RET to the text of LIST, which has labels of COLUMN. */
static int list_end(struct cell_call *call, struct strbuf *list,
		    const struct table_column *column, const char **ret)
{
	*ret = strbuf_text(list);
	if (!*ret)
		return cell_refuse(call, -ENOMEM, "type %s", column->native);
	return 0;
}

static struct strbuf first_labels(struct cell_call *call, const struct pg_result *result)
{
	struct strbuf sql = strbuf_new(cell_arena(call));

	for (size_t i = 0; i < pg_rows(result) && i < 8; i++)
		list_add(&sql, pg_text(result, i, 0));
	if (pg_rows(result) > 8)
		list_add(&sql, "...");
	return sql;
}

/* A column before this one that gives the type its labels, and has others; NULL = none. */
static const struct table_column *twin_of(const struct schema *schema, size_t i)
{
	const struct table_column *column = schema->columns[i].told;
	size_t n = strcspn(column->native, "[");

	for (size_t at = 0; at < i; at++) {
		const struct table_column *other = schema->columns[at].told;
		bool is_same = other->n_values == column->n_values;

		if (!ddl_is_enum(other) || strcspn(other->native, "[") != n ||
		    memcmp(other->native, column->native, n) != 0)
			continue;
		for (size_t k = 0; is_same && k < column->n_values; k++)
			is_same = is_value(other, column->values[k].name);
		if (is_same)
			return NULL;
		return other;
	}
	return NULL;
}

static int look_at_twin(struct cell_call *call, const struct schema *schema, size_t i,
			struct labels *ret)
{
	const struct table_column *twin = twin_of(schema, i);
	struct strbuf sql = strbuf_new(cell_arena(call));

	if (!twin)
		return 0;
	for (size_t k = 0; k < twin->n_values && k < 8; k++)
		list_add(&sql, twin->values[k].name);
	ret->are_others = true;
	return list_end(call, &sql, twin, &ret->there);
}

int labels_look(struct cell_call *call, struct pg_session *session,
		const struct ddl_place *place, const struct schema *schema, size_t i,
		struct labels *ret)
{
	const struct table_column *column = schema->columns[i].told;
	const struct pg_result *result;
	bool has_others = false;
	struct strbuf there;
	int r = read_labels(call, session, place, schema->told->store, column, &result);

	*ret = (struct labels){ .there = "" };
	if (r)
		return r;
	if (!pg_rows(result))
		return look_at_twin(call, schema, i, ret);
	ret->is_made = true;
	for (size_t k = 0; k < column->n_values; k++)
		ret->are_lacking |= !is_there(result, column->values[k].name);
	for (size_t k = 0; k < pg_rows(result); k++)
		has_others |= !is_value(column, pg_text(result, k, 0));
	/* The enum of a declared column may change; else one is the other, and some more. */
	ret->are_others = ret->are_lacking && has_others &&
			  (!pg_integer(result, 0, COLUMN_HAS_IT) || pg_integer(result, 0, IS_NEW_TO_STORE));
	there = first_labels(call, result);
	return list_end(call, &there, column, &ret->there);
}

/* A new label cannot be taken back, and every table with a column of that type gets it. */
static int users_check(struct driver_session *s, const struct table_column *column)
{
	const char *type = ddl_enum_name(column, cell_arena(s->call));
	const struct pg_result *result;
	struct pg_value value;
	const char **stores = NULL;
	size_t n = 0;
	int r;

	if (!type)
		return cell_refuse(s->call, -ENOMEM, "a statement");
	value = pg_text_value(type);
	r = pg_do(s->call, s->connection,
		  "SELECT DISTINCT t.store FROM cell.tables t "
		  "JOIN pg_namespace n ON n.nspname = t.schema "
		  "JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = t.name "
		  "JOIN pg_attribute a ON a.attrelid = c.oid AND NOT a.attisdropped "
		  "JOIN pg_type y ON a.atttypid IN (y.oid, y.typarray) "
		  "WHERE y.oid = to_regtype($1)",
		  &value, 1, &result);
	/* The next statement frees RESULT. */
	for (size_t i = 0; !r && i < pg_rows(result); i++) {
		const char *store = cell_arena_strdup(cell_arena(s->call), pg_text(result, i, 0));

		if (!store)
			return cell_refuse(s->call, -ENOMEM, "a name");
		r = cell_append(s->call, n, stores, store);
	}
	for (size_t i = 0; !r && i < n; i++)
		r = driver_deployed_check(s, stores[i]);
	return r;
}

/* Whether an expression of SCHEMA uses COLUMN, and so may use one of its labels. */
static bool is_in_expression(const struct schema *schema, const struct table_column *column)
{
	const struct table_table *table = schema->told;

	for (size_t i = 0; i < table->n_checks; i++)
		if (strstr(table->checks[i].text, column->name))
			return true;
	for (size_t i = 0; i < table->n_columns; i++)
		if (strstr(table->columns[i].computed, column->name))
			return true;
	return false;
}

/* Whether the string AT is a label of COLUMN that THERE lacks, or an array that may have one.
 */
static bool names_lacking(const struct sql_token *at, const struct table_column *column,
			  const struct pg_result *there)
{
	const bool is_array = at->text[strspn(at->text, " ")] == '{';

	for (size_t i = 0; i < column->n_values; i++) {
		const char *label = column->values[i].name;

		if (!is_there(there, label) &&
		    (strcmp(at->text, label) == 0 || (is_array && strstr(at->text, label))))
			return true;
	}
	return false;
}

static bool is_type_name(const struct table_column *column, const char *word)
{
	const char *dot = strrchr(column->native, '.');
	const char *name = dot ? dot + 1 : column->native;

	name += *name == '"';
	return strcspn(name, "\"[") == strlen(word) &&
	       strncasecmp(name, word, strlen(word)) == 0;
}

/* The grammar wants a string in "media 'OGG'". */
static bool is_typed(const struct sql_token *first, const struct sql_token *at,
		     const struct table_column *column)
{
	return at > first && sql_token_is_name(at - 1) && is_type_name(column, at[-1].text);
}

/*
 * Put NULL for each new label in *STATEMENT: the server gives both the same type. Spaces keep
 * the places of errors. An old label stands in where NULL cannot, and with NEEDS_VALUES.
 */
static int statement_clear(struct cell_call *call, const char **statement,
			   const struct table_column *column, const struct pg_result *there,
			   bool needs_values)
{
	const char *rest = *statement;
	const char *old = sql_literal(pg_text(there, 0, LABEL), cell_arena(call));
	const struct sql_token *first =
		sql_tokens_in(SQL_SYNTAX_POSTGRES, rest, cell_arena(call));
	struct strbuf text = strbuf_new(cell_arena(call));

	if (!first || !old)
		return cell_refuse(call, -ENOMEM, "a statement");
	for (const struct sql_token *at = first; at->kind != SQL_END; at++) {
		const bool is_field = at - first >= 2 && sql_token_is(at - 2, "extract") &&
				      sql_token_is(at - 1, "(");

		if (at->kind != SQL_STRING || is_field || !names_lacking(at, column, there))
			continue;
		strbuf_put(&text, "%.*s%-*s", (int)(at->start - rest), rest,
			   (int)(at->end - at->start),
			   needs_values || is_typed(first, at, column) ? old : " NULL ");
		rest = at->end;
	}
	strbuf_put(&text, "%s", rest);
	*statement = strbuf_text(&text);
	if (!*statement)
		return cell_refuse(call, -ENOMEM, "a statement");
	return 0;
}

/* THERE has the labels that the type has. In doubt the answer is yes. */
static bool is_needed(const struct schema *schema, const struct table_column *column,
		      const struct pg_result *there)
{
	if (*column->fallback && !is_there(there, column->fallback))
		return true;
	return is_in_expression(schema, column);
}

/* The first label of COLUMN that THERE lacks, by its index. There must be one. */
static size_t first_lacking(const struct table_column *column, const struct pg_result *there)
{
	size_t i = 0;

	while (i + 1 < column->n_values && is_there(there, column->values[i].name))
		i++;
	return i;
}

static int foreign_type_refuse(struct cell_call *call, const struct table_column *column,
			       const struct pg_result *there)
{
	const char *add =
		ddl_enum_add(column, first_lacking(column, there), cell_arena(call));

	if (!add)
		return cell_refuse(call, -ENOMEM, "a statement");
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "Cell did not make the type %s, and no failed build could take a "
			   "label back; first run `%s`",
			   column->native, add);
}

/* *RET gets the new labels of COLUMN if they are needed before the transaction, or NULL. */
static int need_judge(struct driver_session *s, const struct ddl_place *place,
		      const struct schema *schema, const struct table_column *column,
		      const char **ret)
{
	struct strbuf names = strbuf_new(cell_arena(s->call));
	const struct pg_result *there;
	bool is_new_column;
	int r = users_check(s, column);

	if (r)
		return r;
	r = read_labels(s->call, s->connection, place, schema->told->store, column, &there);
	if (r)
		return r;
	/* A column that gets this type may get values of it. */
	is_new_column =
		pg_integer(there, 0, TABLE_EXISTS) && !pg_integer(there, 0, COLUMN_HAS_IT);
	if (!is_new_column && !is_needed(schema, column, there))
		return 0;
	if (pg_integer(there, 0, OTHERS_USE_IT))
		return foreign_type_refuse(s->call, column, there);
	for (size_t i = 0; i < column->n_values; i++)
		if (!is_there(there, column->values[i].name))
			list_add(&names, column->values[i].name);
	return list_end(s->call, &names, column, ret);
}

static int column_add(struct driver_session *s, const struct table_column *column)
{
	for (size_t k = 0; k < column->n_values; k++) {
		const char *text = ddl_enum_add(column, k, cell_arena(s->call));
		int r;

		if (!text)
			return cell_refuse(s->call, -ENOMEM, "a statement");
		r = pg_do(s->call, s->connection, text, NULL, 0, NULL);
		if (r)
			return r;
	}
	return 0;
}

/* *RET says whether column I has labels to add. */
static int lack_find(struct driver_session *s, const struct ddl_place *place,
		     const struct schema *schema, size_t i, bool *ret)
{
	struct labels labels;
	int r;

	*ret = false;
	if (!ddl_is_enum(schema->columns[i].told))
		return 0;
	r = labels_look(s->call, s->connection, place, schema, i, &labels);
	if (r || !labels.are_lacking || labels.are_others)
		return r;
	*ret = true;
	return 0;
}

static void lasting_note(struct driver_provision *p, const char *type, const char *names)
{
	const char *start = "PostgreSQL cannot remove a label, so ";

	if (p->lasting)
		start = cell_macro_printf(p->work, "%s; ", p->lasting);
	if (start)
		p->lasting =
			cell_macro_printf(p->work, "%sthe type %s keeps the new label %s",
					  start, type, names);
}

int labels_prepare(struct driver_provision *p, const struct ddl_place *place)
{
	for (size_t i = 0; i < p->after->n_columns; i++) {
		const struct table_column *column = p->after->columns[i].told;
		const char *names = NULL;
		bool lacks;
		int r = lack_find(p->session, place, p->after, i, &lacks);

		if (!r && lacks)
			r = need_judge(p->session, place, p->after, column, &names);
		if (r)
			return r;
		p->is_rehearsal |= names && !p->is_rehearsed;
		if (!names || !p->is_rehearsed)
			continue;
		r = column_add(p->session, column);
		if (r)
			return r;
		lasting_note(p, column->native, names);
	}
	return 0;
}

static int labels_replace(struct driver_session *s, const struct ddl_place *place,
			  const struct schema *schema, const char **statement,
			  bool needs_values)
{
	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct table_column *column = schema->columns[i].told;
		const struct pg_result *there;
		bool lacks;
		int r = lack_find(s, place, schema, i, &lacks);

		if (r)
			return r;
		if (!lacks)
			continue;
		r = read_labels(s->call, s->connection, place, schema->told->store, column,
				&there);
		if (r)
			return r;
		r = statement_clear(s->call, statement, column, there, needs_values);
		if (r)
			return r;
	}
	return 0;
}

int labels_clear(struct driver_session *s, const struct ddl_place *place,
		 const struct schema *schema, const char **statement)
{
	return labels_replace(s, place, schema, statement, false);
}

/* TEXT has failed for a new label. Run it with old ones, or else leave it out. */
static int rehearse_again(struct driver_session *s, const struct ddl_place *place,
			  const struct schema *schema, const char *text)
{
	int r = session_do(s, "ROLLBACK TO cell_label");

	if (r)
		return r;
	r = labels_replace(s, place, schema, &text, true);
	if (r)
		return r;
	if (session_do(s, text))
		return session_do(s, "ROLLBACK TO cell_label");
	return 0;
}

int labels_rehearse(struct driver_session *s, const struct ddl_place *place,
		    const struct schema *schema, const char *text)
{
	int r = session_do(s, "SAVEPOINT cell_label");

	if (r)
		return r;
	r = session_do(s, text);
	if (r && pg_fault_is(s->connection, LABEL_UNKNOWN))
		r = rehearse_again(s, place, schema, text);
	if (r)
		return r;
	return session_do(s, "RELEASE cell_label");
}

/* Name the labels that the type of COLUMN is about to get. */
static int additions_report(struct driver_provision *p, const struct ddl_place *place,
			    const struct table_column *column)
{
	struct strbuf list = strbuf_new(cell_arena(p->call));
	const struct pg_result *there;
	const char *names;
	int r = read_labels(p->call, p->session->connection, place, p->after->told->store,
			    column, &there);

	for (size_t k = 0; !r && k < column->n_values; k++)
		if (!is_there(there, column->values[k].name))
			list_add(&list, column->values[k].name);
	r = r ?: list_end(p->call, &list, column, &names);
	if (r)
		return r;
	return driver_provision_changed(
		p, cell_macro_printf(p->work,
				     "added %s to the type %s; PostgreSQL cannot remove a label",
				     names, column->native));
}

int labels_add_rest(struct driver_provision *p, const struct ddl_place *place)
{
	struct driver_session *s = p->session;
	const struct schema *schema = p->after;

	for (size_t i = 0; i < schema->n_columns; i++) {
		bool adds;
		int r = lack_find(s, place, schema, i, &adds);

		if (r)
			return r;
		if (!adds)
			continue;
		r = users_check(s, schema->columns[i].told);
		if (!r && p->is_adopted)
			r = additions_report(p, place, schema->columns[i].told);
		if (r)
			return r;
		r = column_add(s, schema->columns[i].told);
		if (r)
			return r;
	}
	return 0;
}
