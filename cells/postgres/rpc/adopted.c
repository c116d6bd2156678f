#include "adopted.h"

#include "exec.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/table/value_decimal.h>
#include <cell/internal/table/write_flags.h>

/* Each comparison costs a round trip. A commit with more writes asks the catalog first. */
#define COMPARED_MAX 8
/* For a smaller one, the catalog only helps with an update that changes nothing. */
#define GUARDS_KNOWN_US 1000000

#define FIRES_SQL                                                                            \
	"tgenabled <> 'D' AND (NOT tgisinternal OR tgconstraint = 0) "                       \
	"AND tgfoid IS DISTINCT FROM to_regprocedure('cell.note_change()')::oid"
/* Each exec runs this, and the hash tables of TREE_SQL would cost more than the search. */
#define TRIGGERS_SQL                                                                         \
	"pg_trigger WHERE tgrelid = ANY (ARRAY(SELECT relid::oid "                           \
	"FROM pg_partition_tree($1::text::regclass)) || $1::text::regclass::oid) "           \
	"AND tgenabled <> 'R'"
/* A foreign key acts on its children through these internal triggers of the parent. */
#define ACTS_ON_UPDATE_SQL "tgfoid::regproc::text ~ '^.RI_FKey_(cascade|set).*_upd'"
#define ACTS_ON_DELETE_SQL "tgfoid::regproc::text ~ '^.RI_FKey_(cascade|set).*_del'"
#define TREE_SQL                                                                             \
	"WITH tree (id) AS (SELECT $1::text::regclass UNION "                                \
	"SELECT relid FROM pg_partition_tree($1::text::regclass)), "                         \
	"fired AS (SELECT t.* FROM pg_trigger t JOIN tree ON tgrelid = id "                  \
	"WHERE " FIRES_SQL ") "

/* ---- traits ---- */

/* Any trigger may write other rows. The last result has the columns whose defaults vary. */
static const char traits_sql[] = TREE_SQL
	"SELECT traits.*, coalesce(name, '') FROM (SELECT EXISTS (TABLE fired) OR bool_or("
	"attgenerated <> '' OR attidentity = 'a'), "
	"bool_or(y.typname IN ('citext', 'bpchar') OR y.typtype = 'd' AND y.typcategory = 'S' "
	"OR NOT coalesce(collisdeterministic, true)), "
	"EXISTS (TABLE fired) "
	"OR EXISTS (SELECT FROM pg_constraint k JOIN tree ON k.confrelid = id "
	"JOIN pg_index i ON i.indexrelid = k.conindid "
	"WHERE k.confupdtype IN ('c', 'n', 'd') AND NOT i.indisprimary), "
	"EXISTS (SELECT FROM pg_constraint JOIN tree ON confrelid = id "
	"WHERE confdeltype IN ('c', 'n', 'd')), "
	"EXISTS (SELECT FROM pg_constraint JOIN tree ON conrelid = id "
	"WHERE confdeltype IN ('c', 'n', 'd')), EXISTS (" SELF_REFERENCE_SQL ") "
	"FROM pg_attribute JOIN pg_type y ON y.oid = atttypid "
	"LEFT JOIN pg_collation c ON c.oid = attcollation "
	"WHERE attrelid = $1::text::regclass AND attnum > 0) AS traits LEFT JOIN ("
	"SELECT attname::text FROM pg_attribute JOIN pg_type y ON y.oid = atttypid "
	"LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum, "
	"concat(adbin, typdefaultbin) AS node "
	"WHERE attrelid = $1::text::regclass AND NOT attisdropped AND (attidentity <> '' "
	"OR node ~ 'SQLVALUEFUNCTION|COERCEVIAIO' OR EXISTS ("
	"SELECT FROM regexp_matches(node, 'funcid ([0-9]+)', 'g') AS called "
	"JOIN pg_proc p ON p.oid = called[1]::oid WHERE provolatile <> 'i'))"
	") AS unsteady (name) ON true";

/* In tgtype, 7 means BEFORE INSERT for each row. 4, 16 and 8 are the kinds of writes. */
const char adopted_triggers_sql[] =
	"SELECT count(*) > 0, count(*) FILTER (WHERE tgtype & 7 = 7) > 0, "
	"coalesce(bit_or(tgtype) FILTER (WHERE tgtype & 1 = 0 "
	"AND tgrelid = $1::text::regclass), 0::int2)::bigint FROM " TRIGGERS_SQL
	" AND " FIRES_SQL;

const char adopted_effects_sql[] =
	"SELECT " FIRES_SQL ", cardinality(tgattr::int2[]) > 0 FROM " TRIGGERS_SQL
	" AND (" FIRES_SQL " OR " ACTS_ON_UPDATE_SQL ") ORDER BY 2 DESC, 1 DESC";

const char adopted_cascades_sql[] =
	"WITH RECURSIVE below (id) AS (SELECT tgconstrrelid FROM " TRIGGERS_SQL
	" AND " ACTS_ON_DELETE_SQL
	" UNION SELECT tgconstrrelid FROM pg_trigger JOIN below ON tgrelid = id "
	"WHERE " ACTS_ON_DELETE_SQL
	") SELECT true FROM pg_trigger JOIN below ON tgrelid = id "
	"WHERE tgenabled <> 'R' AND " FIRES_SQL " UNION SELECT false FROM " TRIGGERS_SQL
	" AND tgtype & 8 <> 0 AND " FIRES_SQL " AND EXISTS (TABLE below) ORDER BY 1 DESC";

/* A function's text without strings, comments, and words that only look like statements. */
#define CODE_SQL                                                                             \
	"regexp_replace(prosrc, $r$'[^']*'|--[^\\n]*|/\\*([^*]|\\*+[^*/])*\\*+/"             \
	"|\\mfor\\s+(no\\s+key\\s+)?update\\M|\\mdistinct\\s+from\\M$r$, ' ', 'gi')"

/* Functions, tables and views have texts, whose words lead to others. Members are SQL. */
struct search {
	const char *start;       /* the first oids */
	const char *table_texts; /* with "", only functions are followed */
	const char *name;        /* a pattern: its first group, or all of it, is a name */
	const char *volatility;  /* a condition on the functions that names lead to */
	const char *words;       /* a pattern for what is searched */
	const char *relation;    /* a literal: reaching this table counts, too; may be NULL */
};

/* Making a text locks its table. OFFSET keeps the server from making all of them. */
#define REACHED_SQL                                                                          \
	"reached, LATERAL (SELECT code FROM texts WHERE id = reached.id OFFSET 0) AS own"

/* A function in another language may do anything, except in some known modules. */
#define SEARCH_FORMAT                                                                            \
	"WITH RECURSIVE texts (id, code) AS NOT MATERIALIZED (SELECT p.oid, CASE WHEN "          \
	"lanname IN ('plpgsql', 'sql') AND prosrc <> '' THEN " CODE_SQL                          \
	" ELSE 'execute' END "                                                                   \
	"FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid >= 16384 AND "         \
	"coalesce(probin, '') !~ '^.libdir/(moddatetime|insert_username|uuid-ossp|pgcrypto)$' "  \
	"%s), reached (id) AS ((%s) UNION SELECT named.oid FROM " REACHED_SQL ", "               \
	"LATERAL (SELECT DISTINCT btrim(m[1], '\"') FROM regexp_matches(code, '%s', 'g') AS m) " \
	"AS words (word), LATERAL (SELECT ARRAY[word, lower(word)]::name[], CASE WHEN "          \
	"word ~ '^\\d{1,10}$' THEN least(word::bigint, 4294967295)::oid END OFFSET 0) "          \
	"AS it (spellings, number), LATERAL (SELECT oid FROM pg_proc WHERE provolatile %s "      \
	"AND (proname = ANY (spellings) OR oid = number) UNION ALL SELECT oid FROM pg_class "    \
	"WHERE %s AND relkind IN ('r', 'p', 'v') AND (relname = ANY (spellings) "                \
	"OR oid = number) OFFSET 0) AS named WHERE named.oid >= 16384) "                         \
	"SELECT EXISTS (SELECT FROM " REACHED_SQL " "                                            \
	"WHERE code ~* '\\m(execute|%s)\\M') "                                                   \
	"OR EXISTS (SELECT FROM reached WHERE id = %s::regclass)"

/* The texts of a table are its triggers, defaults, rules, partitions and cascades. */
static const char table_texts_sql[] =
	"UNION ALL SELECT tgrelid, tgfoid::text FROM pg_trigger WHERE tgenabled IN ('O', 'A') "
	"AND tgfoid IS DISTINCT FROM to_regprocedure('cell.note_change()')::oid "
	"UNION ALL SELECT adrelid, regexp_replace(pg_get_expr(adbin, adrelid), "
	"$r$^nextval.*|'[^']*'$r$, '', 'g') FROM pg_attrdef "
	"UNION ALL SELECT ev_class, regexp_replace(pg_get_ruledef(oid), $r$'[^']*'$r$, '', 'g') "
	"FROM pg_rewrite WHERE ev_class >= 16384 "
	"UNION ALL SELECT inhparent, inhrelid::text FROM pg_inherits "
	"UNION ALL SELECT tgrelid, tgconstrrelid || ' cascade' FROM pg_trigger "
	"WHERE " ACTS_ON_DELETE_SQL " "
	"UNION ALL SELECT tgrelid, tgconstrrelid || ' update' FROM pg_trigger JOIN pg_index "
	"ON indexrelid = tgconstrindid WHERE " ACTS_ON_UPDATE_SQL " AND NOT indisprimary";

static int search_run(struct driver_session *s, const struct driver_view *view,
		      const struct search *search, bool *ret)
{
	const struct pg_value relation = pg_text_value(view->relation);
	const struct pg_result *result;
	const char *text = NULL;
	int r;

	if (search->start)
		text = cell_arena_printf(cell_arena(s->call), SEARCH_FORMAT,
					 search->table_texts, search->start, search->name,
					 search->volatility,
					 *search->table_texts ? "true" : "false",
					 search->words, search->relation ?: "NULL");
	if (!text)
		return cell_refuse(s->call, -ENOMEM, "a statement");
	r = pg_do(s->call, s->connection, text, &relation, 1, &result);
	*ret = !r && pg_integer(result, 0, 0);
	return r;
}

#define ACTION_WORDS "update|delete|merge|truncate|call|dblink\\w*"

/* A search from the triggers with CONDITION and EVENTS through all that they call. */
static struct search search_of_triggers(struct driver_session *s, const char *condition,
					unsigned events)
{
	return (struct search){
		.start = cell_arena_printf(cell_arena(s->call),
					   TREE_SQL
					   "SELECT tgfoid FROM fired WHERE %s "
					   "AND tgtype & %u <> 0 AND tgenabled <> 'R'",
					   condition, events),
		.table_texts = "",
		.name = "(\\w+)\"?\\s*\\(",
	};
}

int adopted_triggers_may_read(struct driver_session *s, const struct driver_view *view,
			      unsigned events, bool *ret)
{
	struct search search = search_of_triggers(s, TRIGGER_AFTER_ROW, events);

	search.volatility = "<> 'i'";
	search.words = ACTION_WORDS "|select|perform|table|from";
	return search_run(s, view, &search, ret);
}

static int triggers_may_act(struct driver_session *s, const struct driver_view *view,
			    bool *ret)
{
	struct search search = search_of_triggers(s, TRIGGER_BEFORE_ROW, TRIGGER_ON_INSERT);

	search.volatility = "= 'v'";
	search.words = ACTION_WORDS
		"|insert|(pg_)?notify|setval|lo_(creat|from|put|unlink|import)\\w*";
	return search_run(s, view, &search, ret);
}

/* A search from a table through all that its writes may run. */
static struct search search_of_writes(const char *words)
{
	return (struct search){ .start = "SELECT $1::text::regclass::oid",
				.table_texts = table_texts_sql,
				.name = "\"[^\"]+\"|\\w+",
				.volatility = "<> 'i'",
				.words = words };
}

int adopted_reaches(struct driver_session *s, const struct driver_view *view,
		    const char *words, bool *ret)
{
	const struct search search = search_of_writes(words);

	return search_run(s, view, &search, ret);
}

/* A pattern for the name of the relation $1. With $2, also for those that its cascade
 * changes. */
static const char names_sql[] =
	"WITH RECURSIVE below (id) AS (SELECT $1::text::regclass::oid UNION SELECT tgconstrrelid "
	"FROM pg_trigger JOIN below ON tgrelid = id WHERE $2::bool "
	"AND " ACTS_ON_DELETE_SQL ") "
	"SELECT string_agg(regexp_replace(relname, '\\W', '.', 'g'), '|') "
	"FROM below JOIN pg_class ON oid = id";

int adopted_reaches_name(struct driver_session *s, const struct driver_view *view,
			 enum name_use use, const struct driver_view *table, bool *ret)
{
	/* _RETURN is in the text of a view. */
	static const char *const before[] = {
		[NAME_READ] = "(?<!update |new\\.|old\\.)",
		[NAME_UPDATED] = "((update|into)\\s+(only\\s+)?(\\S+\\.)?\"?|_RETURN.*)",
	};
	const struct pg_value values[] = { pg_text_value(table->relation),
					   pg_text_value(use == NAME_READ ? "t" : "f") };
	const struct pg_result *result;
	const char *words;
	const int r = pg_do(s->call, s->connection, names_sql, values, 2, &result);

	if (r)
		return r;
	words = cell_arena_printf(cell_arena(s->call), "%s(%s)", before[use],
				  pg_text(result, 0, 0));
	if (!words)
		return cell_refuse(s->call, -ENOMEM, "a statement");
	return adopted_reaches(s, view, words, ret);
}

int adopted_reaches_table(struct driver_session *s, const struct driver_view *view,
			  const struct driver_view *other, bool *ret)
{
	struct search search = search_of_writes("execute");

	search.relation = sql_literal(other->relation, cell_arena(s->call));
	if (!search.relation)
		return cell_refuse(s->call, -ENOMEM, "a statement");
	return search_run(s, view, &search, ret);
}

static int triggers_read(struct driver_session *s, const struct driver_view *view,
			 struct query_traits *traits)
{
	const struct pg_value relation = pg_text_value(view->relation);
	const struct pg_result *result;
	int64_t type;
	int r = pg_do(s->call, s->connection, adopted_triggers_sql, &relation, 1, &result);

	if (r)
		return r;
	traits->has_triggers = pg_integer(result, 0, 0);
	traits->sees_inserts = pg_integer(result, 0, 1);
	type = pg_integer(result, 0, 2);
	if (type & 4)
		traits->statement_triggers |= 1u << TABLE_WRITE_KIND_INSERT;
	if (type & 16)
		traits->statement_triggers |= 1u << TABLE_WRITE_KIND_INCREMENT;
	if (type & 8)
		traits->statement_triggers |= 1u << TABLE_WRITE_KIND_DELETE;
	if (!traits->sees_inserts)
		return 0;
	return triggers_may_act(s, view, &traits->acts_on_inserts);
}

/* The triggers that a cascade fires count as the parent's. */
static int cascades_read(struct driver_session *s, const struct driver_view *view,
			 struct query_traits *traits)
{
	const struct pg_value relation = pg_text_value(view->relation);
	const struct pg_result *result;
	const int r =
		pg_do(s->call, s->connection, adopted_cascades_sql, &relation, 1, &result);

	if (!r && pg_rows(result))
		traits->changes_rows = traits->changes_others = true;
	return r;
}

static bool has_column(const struct driver_view *view, const char *name)
{
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (strcmp(view->columns[i].name, name) == 0)
			return true;
	return false;
}

int adopted_traits(struct driver_session *s, const struct driver_view *view,
		   struct query_traits *traits)
{
	const struct pg_value relation = pg_text_value(view->relation);
	const struct pg_result *result;
	int r;

	traits->holds = true;
	if (!view->is_adopted)
		return postgres_generation(s, view, &traits->generation)
			       ?: triggers_read(s, view, traits);
	r = pg_do(s->call, s->connection, traits_sql, &relation, 1, &result);
	if (r)
		return r;
	traits->changes_rows = pg_integer(result, 0, 0);
	traits->compares_loosely = pg_integer(result, 0, 1);
	traits->changes_others = pg_integer(result, 0, 2);
	traits->cascades = pg_integer(result, 0, 3);
	traits->follows |= pg_integer(result, 0, 4) != 0;
	traits->refers_to_itself = pg_integer(result, 0, 5);
	for (size_t row = 0; row < pg_rows(result); row++) {
		const char *name = pg_text(result, row, 6);

		traits->hides_defaults |= *name && !has_column(view, name);
	}
	/* The server gives such a text its own spelling. */
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		if (view_type(view, i)->codec != TYPE_AS_TEXT)
			continue;
		traits->changes_rows = true;
		traits->compares_loosely |= view->schema->columns[i].is_key;
	}
	if (traits->cascades && !(traits->changes_rows && traits->changes_others))
		r = cascades_read(s, view, traits);
	if (r || !traits->changes_others)
		return r;
	return triggers_read(s, view, traits);
}

/* ---- which writes are compared ---- */

static const char guards_sql[] = TREE_SQL
	"SELECT attname::text FROM pg_attribute JOIN tree ON attrelid = id WHERE attnum > 0 "
	"AND NOT attisdropped AND (EXISTS (SELECT FROM fired WHERE tgrelid = id "
	"AND attnum = ANY (tgattr::int2[])) OR id = $1::text::regclass "
	"AND NOT has_column_privilege(attrelid, attnum, 'UPDATE'))";

static int guards_read(struct committing *c, struct driver_view *view)
{
	const struct pg_value relation = pg_text_value(view->relation);
	const struct pg_result *result;
	const int r = pg_do(c->call, c->session, guards_sql, &relation, 1, &result);

	if (r)
		return r;
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		struct driver_column *column = &view->columns[i];

		column->is_guarded = false;
		for (size_t row = 0; row < pg_rows(result); row++)
			column->is_guarded |=
				strcmp(pg_text(result, row, 0), column->name) == 0;
	}
	view->guards_read_us = (uint64_t)c->commit->moment.now_us;
	return 0;
}

static bool replaces_row(const struct table_write *write)
{
	return write->kind == TABLE_WRITE_KIND_PUT || write->kind == TABLE_WRITE_KIND_UPDATE;
}

int adopted_prepare(struct committing *c)
{
	const uint64_t now_us = (uint64_t)c->commit->moment.now_us;
	const uint64_t known_us = c->in->n_writes > COMPARED_MAX ? 1 : GUARDS_KNOWN_US;
	int r = 0;

	for (size_t i = 0; !r && i < c->in->n_writes; i++) {
		struct driver_view *view = c->commit->views[c->in->writes[i].table];

		/* Another commit may read them later than this one began. */
		if (view->is_adopted && replaces_row(&c->in->writes[i]) &&
		    view->guards_read_us + known_us <= now_us)
			r = guards_read(c, view);
	}
	return r;
}

bool adopted_needs_row(const struct committing *c, const struct driver_write *write)
{
	const struct driver_view *view = write->view;

	if (!adopted_minds_columns(view) || !replaces_row(write->told))
		return false;
	if (!view->is_adopted)
		return true;
	if (view->is_external && write->told->kind == TABLE_WRITE_KIND_PUT)
		return true;
	/* Only an upsert shows which row has the key that the server computes. */
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (view->columns[i].is_generated && view->schema->columns[i].is_key &&
		    write->told->kind == TABLE_WRITE_KIND_PUT)
			return false;
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (view->columns[i].is_guarded)
			return true;
	return c->in->n_writes <= COMPARED_MAX;
}

/* ---- the columns of a write ---- */

bool adopted_is_partial(const struct driver_write *write)
{
	const struct driver_view *view = write->view;

	if (view->is_adopted && write_has_flag(write->told, WRITE_FLAG_COUNTED, 0))
		return true;
	for (size_t i = 0; view->is_adopted && i < view->schema->n_columns; i++) {
		const struct table_column *column = view->columns[i].told;

		if (write_has_flag(write->told, WRITE_FLAG_DEFAULT, column->number))
			return true;
		if (!column->repeated)
			continue;
		if (write_nulls_list(write->told, column) ||
		    (write_is_patch(write->told) && patch_has(write->told, column->number)))
			return true;
	}
	return false;
}

static bool is_set(const struct driver_write *write, size_t i, const struct value *stored,
		   const struct value *values)
{
	const struct schema_column *column = &write->view->schema->columns[i];

	if (column->is_key)
		return false;
	if (write_is_patch(write->told) && patch_has(write->told, column->told->number))
		return true;
	/* The whole row is also written to seal it with a newer key. */
	if (column->told->encrypted && replaces_row(write->told))
		return true;
	return !value_is_same(&stored[i], &values[i]);
}

/* The row must get a new version, so one column is set to the value that it has. */
static size_t harmless_find(const struct driver_view *view, const struct value *stored,
			    const struct value *values)
{
	size_t found = view->schema->n_columns;
	unsigned best = 0;

	for (size_t i = 0; i < view->schema->n_columns; i++) {
		const struct driver_column *column = &view->columns[i];
		unsigned rank = 1;

		if (column->is_generated || column->is_identity)
			continue;
		/* The write may spell the key in another way. */
		if (value_is_same(&stored[i], &values[i]))
			rank = 2;
		if (rank == 2 && !column->is_guarded)
			rank = view->schema->columns[i].is_key ? 4 : 3;
		if (rank > best) {
			best = rank;
			found = i;
		}
	}
	return found;
}

/* No statement sets a generated column. */
static void unchanged_leave(struct driver_view *narrow, const struct driver_write *write,
			    const struct value *stored, const struct value *values)
{
	const size_t n = narrow->schema->n_columns;
	bool sets_any = false;
	size_t harmless;

	for (size_t i = 0; i < n; i++) {
		narrow->columns[i].is_generated |= !is_set(write, i, stored, values);
		sets_any |= !narrow->columns[i].is_generated;
	}
	harmless = sets_any ? n : harmless_find(write->view, stored, values);
	if (harmless < n)
		narrow->columns[harmless].is_generated = false;
}

const struct driver_view *adopted_narrow(const struct driver_write *write,
					 const struct value *stored,
					 const struct value *values,
					 struct pg_value *parameters,
					 struct cell_arena *arena)
{
	const struct driver_view *view = write->view;
	const struct table_write *told = write->told;
	const size_t n = view->schema->n_columns;
	struct driver_view *narrow = arena_copy(arena, view, sizeof *view);

	if (!narrow)
		return NULL;
	narrow->columns = arena_copy(arena, view->columns, n * sizeof *view->columns);
	if (!narrow->columns)
		return NULL;
	if (stored)
		unchanged_leave(narrow, write, stored, values);
	for (size_t i = 0; i < n; i++) {
		struct driver_column *column = &narrow->columns[i];
		const uint32_t number = column->told->number;

		if (!view->is_adopted)
			continue;
		column->takes_default = write_has_flag(told, WRITE_FLAG_DEFAULT, number);
		if (!column->told->repeated)
			continue;
		if (write_nulls_list(told, column->told))
			parameters[i] = (struct pg_value){ .oid = parameters[i].oid };
		if (!column->unchanged || !write_is_patch(told) || !patch_has(told, number))
			continue;
		/* SQL tells NULL from an empty list. An equal list keeps its first index. */
		column->unchanged = cell_arena_printf(arena, "%s.%s[:]::text = $%zu::text",
						      view->relation, column->quoted, i + 1);
		if (!column->unchanged)
			return NULL;
	}
	return narrow;
}
