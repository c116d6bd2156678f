#include "exec.h"

#include "adopted.h"

#include <cell/cell.h>
#include <cell/internal/driver/trial.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/write_flags.h>

unsigned exec_event_of(const struct table_write *write)
{
	if (write->kind == TABLE_WRITE_KIND_INSERT)
		return TRIGGER_ON_INSERT;
	return write->kind == TABLE_WRITE_KIND_DELETE ? TRIGGER_ON_DELETE : TRIGGER_ON_UPDATE;
}

/* Only a row's triggers fire in a partition. */
int exec_trigger_find(struct committing *c, const struct driver_view *view,
		      const char *condition, unsigned events, const char **ret)
{
	const struct pg_value relation = pg_text_value(view->relation);
	const struct pg_result *result;
	const char *text = cell_arena_printf(
		cell_arena(c->call),
		"SELECT coalesce(min(tgname::text), '') FROM pg_trigger WHERE %s "
		"AND tgtype & %u <> 0 AND (NOT tgisinternal OR tgconstraint = 0) "
		"AND tgrelid = ANY (ARRAY(SELECT relid::oid FROM "
		"pg_partition_tree($1::text::regclass) WHERE tgtype & 1 = 1) "
		"|| $1::text::regclass::oid) AND tgenabled IN ('O', 'A') "
		"AND tgfoid IS DISTINCT FROM to_regprocedure('cell.note_change()')::oid",
		condition, events);
	int r;

	*ret = "";
	if (!text)
		return no_memory(slot(c), "a statement");
	r = pg_do(c->call, c->session, text, &relation, 1, &result);
	if (r)
		return r;
	*ret = cell_arena_strdup(cell_arena(c->call), pg_text(result, 0, 0));
	return *ret ? 0 : no_memory(slot(c), "a name");
}

int exec_check_rows(struct committing *c)
{
	for (size_t i = 0; i < c->in->n_writes; i++) {
		const struct table_write *write = &c->in->writes[i];
		const struct driver_view *view = c->commit->views[write->table];
		const char *name;
		int r;

		if (!write_has_flag(write, WRITE_FLAG_SECOND, 0))
			continue;
		r = exec_trigger_find(c, view, TRIGGER_STATEMENT, exec_event_of(write),
				      &name);
		if (r)
			return r;
		if (*name)
			return cell_refuse(
				c->call, CELL_FAILED_PRECONDITION,
				"an exec would fire the statement trigger %s of %s "
				"once for each row: " EXEC_ADVICE,
				name, view->name);
	}
	return 0;
}

/* ---- new triggers ---- */

bool exec_assumes_plain(const struct committing *c, size_t table)
{
	for (size_t i = 0; i < c->in->n_writes; i++)
		if (c->in->writes[i].table == table &&
		    write_has_flag(&c->in->writes[i], WRITE_FLAG_PLAIN, 0))
			return true;
	for (size_t i = 0; i < c->in->n_ranges; i++)
		if (driver_range_is_plain_note(&c->commit->ranges[i]) &&
		    driver_traits_view(c->commit, &c->commit->ranges[i]) ==
			    c->commit->views[table]->now)
			return true;
	return false;
}

bool exec_may_lock(const struct driver_view *view)
{
	return !view->now->is_external || view->now->locks_table;
}

int exec_begin(struct committing *c)
{
	struct strbuf sql = strbuf_new(cell_arena(c->call));

	for (size_t t = 0; t < c->in->n_tables; t++)
		if (exec_may_lock(c->commit->views[t]) && exec_assumes_plain(c, t))
			strbuf_put(&sql, "%s %s", sql.len ? "," : "LOCK",
				   c->commit->views[t]->now->relation);
	if (sql.len)
		strbuf_put(&sql, " IN ROW EXCLUSIVE MODE");
	if (sql.failed)
		return no_memory(slot(c), "a statement");
	pg_begin_locked(c->session, "BEGIN ISOLATION LEVEL SERIALIZABLE",
			sql.len ? sql.text : NULL);
	return 0;
}

int exec_refuse_new_trigger(struct committing *c, const struct driver_view *view)
{
	c->commit->violation = (struct table_violation){ .table = view->name };
	return cell_refuse(c->call, CELL_ABORTED, WRITE_NEW_TRIGGER_FORMAT, view->name);
}

/* ---- rows that conflict ---- */

bool exec_is_proposed(const struct driver_write *write)
{
	return write->told->kind == TABLE_WRITE_KIND_INSERT &&
	       write_has_flag(write->told, WRITE_FLAG_PROPOSED, 0);
}

const char *exec_proposed_text(const struct driver_write *write,
			       const struct driver_view *view, const struct value *row,
			       struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);
	size_t n = 0;

	sql_put_insert(&sql, view, row);
	strbuf_put(&sql, " ON CONFLICT");
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (write_has_flag(write->told, WRITE_FLAG_ARBITER,
				   view->columns[i].told->number))
			strbuf_put(&sql, "%s%s", n++ ? ", " : " (", view->columns[i].quoted);
	strbuf_put(&sql, "%s DO NOTHING", n ? ")" : "");
	return strbuf_text(&sql);
}

/* ---- ON CONFLICT DO UPDATE ---- */

struct cell_bytes exec_excluded_of(const struct driver_write *write)
{
	const struct cell_bytes row = write_key(write->told);
	struct part field;

	if (write->told->kind != TABLE_WRITE_KIND_INCREMENT &&
	    write->told->kind != TABLE_WRITE_KIND_INSERT)
		return (struct cell_bytes){ 0 };
	for (const uint8_t *at = row.at; part_next(&at, row.at + row.len, &field);)
		if (field.field == WRITE_FIELD_EXCLUDED)
			return (struct cell_bytes){ .at = field.at, .len = part_len(&field) };
	return (struct cell_bytes){ 0 };
}

/* The INSERT is tried behind a savepoint, with one of these for its DO UPDATE. */
enum probe_kind {
	PROBE_FIRE,         /* only fires the triggers */
	PROBE_ANY_CHANGE,   /* gives a row if a trigger changes a used column */
	PROBE_OTHER_CHANGE, /* the same, but for the copied ones */
	PROBE_COPY_CHANGED, /* gives the copied columns as plain SQL would store them */
	PROBE_COPY_GIVEN,   /* gives them as the patch would store them */
};

struct probe {
	const struct table_write *patch;
	const struct driver_write *insert;
	const struct driver_view *view;
	struct pg_value *parameters;
};

static bool has_flag(const struct probe *probe, uint32_t flag, size_t i)
{
	return write_has_flag(probe->insert->told, flag,
			      probe->view->columns[i].told->number);
}

static void names_put(struct strbuf *sql, const struct probe *probe, const char *before,
		      uint32_t flag)
{
	for (size_t i = 0; i < probe->view->schema->n_columns; i++) {
		if (!has_flag(probe, flag, i))
			continue;
		strbuf_put(sql, "%s%s", before, probe->view->columns[i].quoted);
		before = ", ";
	}
}

/* Not all types have an equality, but all have JSON. CASE gives a parameter its type.
 * The padding of char(n) is no change. */
static void changes_put(struct strbuf *sql, const struct probe *probe, enum probe_kind kind)
{
	const struct driver_view *view = probe->view;
	const char *set = view->columns[0].quoted;

	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (!view->schema->columns[i].is_key &&
		    patch_has(probe->patch, view->columns[i].told->number))
			set = view->columns[i].quoted;
	strbuf_put(sql, "%s = %s.%s WHERE set_config('cell.met', 'yes', true) = ''", set,
		   view->relation, set);
	for (size_t i = 0; kind != PROBE_FIRE && i < view->schema->n_columns; i++) {
		const char *name = view->columns[i].quoted;

		if (has_flag(probe, WRITE_FLAG_ARBITER, i) ||
		    has_flag(probe, WRITE_FLAG_USED, i) ||
		    (kind == PROBE_ANY_CHANGE && has_flag(probe, WRITE_FLAG_COPIED, i)))
			strbuf_put(
				sql,
				" OR to_jsonb(excluded.%s) IS DISTINCT FROM to_jsonb(CASE "
				"WHEN true THEN $%zu ELSE excluded.%s END) AND (pg_typeof("
				"excluded.%s) <> 'bpchar'::regtype OR excluded.%s::text::bpchar "
				"IS DISTINCT FROM $%zu::text::bpchar)",
				name, i + 1, name, name, name, i + 1);
	}
	strbuf_put(sql, " RETURNING 'changed'::text");
}

static void copies_put(struct strbuf *sql, const struct probe *probe, enum probe_kind kind)
{
	const char *before = "";

	for (size_t i = 0; i < probe->view->schema->n_columns; i++) {
		const char *name = probe->view->columns[i].quoted;

		if (!has_flag(probe, WRITE_FLAG_COPIED, i))
			continue;
		if (kind == PROBE_COPY_GIVEN)
			strbuf_put(sql, "%s%s = $%zu", before, name, i + 1);
		else
			strbuf_put(sql, "%s%s = excluded.%s", before, name, name);
		before = ", ";
	}
	names_put(sql, probe, " RETURNING ROW(", WRITE_FLAG_COPIED);
	strbuf_put(sql, ")::text");
}

/* Take the last probe back, and run this one. *RET is its row, or "". */
static int probe_run(struct committing *c, const struct probe *probe, enum probe_kind kind,
		     const char **ret)
{
	struct strbuf sql = strbuf_new(cell_arena(c->call));
	const struct pg_result *result;
	int r;

	*ret = "";
	sql_put_insert(&sql, probe->view, probe->insert->values);
	names_put(&sql, probe, " ON CONFLICT (", WRITE_FLAG_ARBITER);
	strbuf_put(&sql, ") DO UPDATE SET ");
	if (kind < PROBE_COPY_CHANGED)
		changes_put(&sql, probe, kind);
	else
		copies_put(&sql, probe, kind);
	if (!strbuf_text(&sql))
		return no_memory(slot(c), "a statement");
	r = session_do(c->s, "ROLLBACK TO cell_probe")
		    ?: pg_do(c->call, c->session, sql.text, probe->parameters,
			     probe->view->schema->n_columns, &result);
	if (r || !pg_rows(result))
		return r;
	*ret = cell_arena_strdup(cell_arena(c->call), pg_text(result, 0, 0));
	return *ret ? 0 : no_memory(slot(c), "a row");
}

static int probe_make(struct committing *c, const struct driver_write *write,
		      struct table_write *insert, struct probe *ret)
{
	const struct cell_bytes row = exec_excluded_of(write);
	const struct table_commit_request joined = { .n_writes = 1, .writes = insert };
	struct driver_commit part;
	struct value *sealed;
	int r;

	*insert = (struct table_write){ .table = write->told->table,
					.kind = TABLE_WRITE_KIND_INSERT,
					.n_row = row.len,
					.row = row.at };
	r = driver_commit_of_query(c->commit, &(struct query_request){ .joined = &joined },
				   &part);
	if (r)
		return r;
	*ret = (struct probe){ .patch = write->told, .insert = part.writes };
	r = driver_write_finish(&part, part.writes, part.writes->values)
		    ?: driver_row_seal(&part.env, part.writes->view, part.writes->values, &sealed)
		    ?: rows_parameters(c->call, part.writes->view, sealed, true, &ret->parameters);
	if (r)
		return r;
	ret->view = adopted_narrow(part.writes, NULL, sealed, ret->parameters,
				   cell_arena(c->call));
	return ret->view ? 0 : no_memory(slot(c), "a statement");
}

/* A trigger of the UPDATE may make up for a change, as one does that stamps the time. */
static int changes_matter(struct committing *c, const struct probe *probe, bool *ret)
{
	const char *changed, *given;
	int r = probe_run(c, probe, PROBE_ANY_CHANGE, &changed);

	*ret = false;
	if (r || !*changed)
		return r;
	r = probe_run(c, probe, PROBE_OTHER_CHANGE, &changed);
	*ret = true;
	if (r || *changed)
		return r;
	r = probe_run(c, probe, PROBE_COPY_CHANGED, &changed)
		    ?: probe_run(c, probe, PROBE_COPY_GIVEN, &given);
	if (r || strcmp(changed, given) != 0)
		return r;
	*ret = false;
	return probe_run(c, probe, PROBE_FIRE, &changed);
}

/* Keep what the triggers of the last probe have done. One of them may have skipped its row.
 */
static int probe_end(struct committing *c, bool *ret_is_skipped)
{
	const struct pg_result *result;
	int r = pg_do(c->call, c->session,
		      "SELECT current_setting('cell.met', true) IS DISTINCT FROM 'yes', "
		      "set_config('cell.met', '', true)",
		      NULL, 0, &result);

	if (r)
		return r;
	*ret_is_skipped = pg_integer(result, 0, 0);
	return session_do(c->s, "RELEASE cell_probe");
}

int exec_check_excluded(struct committing *c, const struct driver_write *write)
{
	struct table_write insert;
	struct probe probe;
	const char *name;
	bool matters = false;
	int r = exec_trigger_find(c, write->view, TRIGGER_BEFORE_ROW, TRIGGER_ON_INSERT,
				  &name);

	if (r || !*name)
		return r;
	r = probe_make(c, write, &insert, &probe) ?: session_do(c->s, "SAVEPOINT cell_probe");
	if (!r)
		r = changes_matter(c, &probe, &matters);
	if (!r && !matters)
		r = probe_end(c, &matters);
	if (r || !matters)
		return r;
	return cell_refuse(
		c->call, CELL_FAILED_PRECONDITION,
		"a BEFORE INSERT trigger of %s skips the row or changes a column that "
		"ON CONFLICT uses, and an exec cannot see that: " EXEC_ADVICE,
		write->view->name);
}
