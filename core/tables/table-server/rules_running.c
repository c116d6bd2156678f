/*
 * Compares tables with the programs that run. A start cannot tell a change back from an old
 * program, whose cascade or expiry would delete rows. So the owner decides.
 */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/interim.h>
#include <cell/internal/table/macros.h>
#include <cell/internal/table/mark.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/unit.h>
#include <inttypes.h>
#include <ops_running.cell.h>
#include <string.h>

/* The recorded declarations, the oldest first. USES has an entry for each one of KNOWN. */
struct survey {
	struct known known;
	const struct running_table *uses;
	size_t n;
};

static void survey_deinit(struct survey *survey)
{
	rules_known_deinit(&survey->known);
}

/* Whether a later instance of the program has made the same declaration. */
static bool is_repeated(const struct running_tables *all, const struct running_table *table)
{
	for (const struct running_table *it = table + 1; it < all->tables + all->n_tables;
	     it++)
		if (it->instance && strcmp(it->program, table->program) == 0 &&
		    it->n_body == table->n_body &&
		    memcmp(it->body, table->body, it->n_body) == 0)
			return true;
	return false;
}

/* Of all programs, if PROGRAM is NULL. */
static int survey_read(struct cell_call *call, const char *program, struct survey *survey)
{
	struct running_tables all;
	int r = rules_uses_read(call, &all);

	for (size_t i = 0; r == 0 && i < all.n_tables; i++) {
		const struct running_table *it = &all.tables[i];

		if ((program && strcmp(it->program, program) != 0) || is_repeated(&all, it))
			continue;
		r = rules_known_add(call, it->program,
				    (struct cell_bytes){ .at = it->body, .len = it->n_body },
				    &survey->known);
		if (survey->known.n > survey->n)
			r = cell_append(call, survey->n, survey->uses, *it);
	}
	return r;
}

static struct rules_scope scope_of(const struct survey *survey)
{
	return (struct rules_scope){ .tables = survey->known.at, .n_tables = survey->n };
}

/*
 * The table of entry I without what it has kept for a rollout. *RET has no schema if that is
 * nothing. A nucleus that has not seen the deploy begin leaves a server's table so.
 */
static int leftovers_drop(struct cell_call *call, const struct survey *survey, size_t i,
			  struct derived *ret)
{
	const struct rules_pair pair = survey->known.at[i];
	struct migration migration = { 0 };
	int r;

	*ret = (struct derived){ 0 };
	if (!survey->uses[i].instance || !rules_engine_has_server())
		return 0;
	r = interim_end(ret, pair.now, pair.wanted, cell_arena(call));
	if (ret->schema)
		r = migration_plan(&migration, pair.now, ret->schema, NULL, cell_arena(call));
	if (!migration.n_steps) {
		schema_free(ret->schema);
		*ret = (struct derived){ 0 };
	}
	return r;
}

/* Whether STEP changes what an older program, or its SQL, finds in a column. */
static bool changes_column(const struct migration_step *step)
{
	return step->kind == MIGRATION_RENAME_COLUMN || step->kind == MIGRATION_DROP_COLUMN ||
	       step->kind == MIGRATION_ADD_COLUMN || step->kind == MIGRATION_RETYPE_COLUMN ||
	       step->kind == MIGRATION_SET_NULLABLE || step->kind == MIGRATION_SET_VALUES;
}

/* A change that the table has had since the program's declaration; or NULL. */
static const char *change_find(struct cell_call *call, struct rules_pair pair)
{
	const struct table_table *was = pair.wanted->told, *is = pair.now->told;
	struct cell_arena *arena = cell_arena(call);
	struct migration migration;
	const char *change = NULL;

	if (pair.wanted->version == pair.now->version ||
	    migration_plan(&migration, pair.wanted, pair.now, NULL, arena) < 0)
		return NULL;
	if (strcmp(was->name, is->name) != 0)
		change = rename_print(was, is, arena);
	for (size_t i = 0; !change && i < migration.n_steps; i++)
		if (changes_column(&migration.steps[i]))
			change = migration_print(&migration, &migration.steps[i], arena);
	return change;
}

/*
 * "/undo PROGRAM STORE/NAME" has the versions of the program's declaration and of the table.
 * It is in the server, so that it goes into the same dump as the table.
 */
struct undo_mark {
	const char *key, *text;
	const char *stored; /* NULL if there is none */
};

static int undo_mark_read(struct cell_call *call, const char *program, struct rules_pair pair,
			  struct undo_mark *ret)
{
	const struct table_table *table = pair.now->told;
	struct cell_arena *arena = cell_arena(call);

	*ret = (struct undo_mark){
		.key = cell_arena_printf(arena, "/undo %s %s/%s", program, table->store,
					 table->name),
		.text = cell_arena_printf(arena, "%016" PRIx64 " %016" PRIx64,
					  pair.wanted->version, pair.now->version),
	};
	if (!ret->key || !ret->text)
		return no_memory(cell_error_slot(call), "table %s", table->name);
	return rules_engine.mark_get(call, rules_engine.self, ret->key, &ret->stored);
}

static bool undo_mark_fits(const struct undo_mark *mark)
{
	return mark->stored && strcmp(mark->stored, mark->text) == 0;
}

/* A later deploy replaces the mark, so an old undo excuses nothing. */
static int undo_mark_update(struct cell_call *call, const char *program,
			    struct rules_pair pair)
{
	struct undo_mark mark;
	int r = undo_mark_read(call, program, pair, &mark);

	if (r || undo_mark_fits(&mark) || (!mark.stored && !change_find(call, pair)))
		return r;
	r = rules_engine.check_mesh(call, rules_engine.self, pair.now->told->store);
	if (r == CELL_PERMISSION_DENIED)
		return 0;
	return r ?: rules_engine.mark_put(call, rules_engine.self, mark.key, mark.text);
}

void rules_undo_mark(struct cell_call *call, const struct ops_rules_request *in)
{
	cell_cleanup(rules_known_deinit) struct known known = { 0 };
	int r = 0;

	if (!rules_engine.check_mesh || !rules_engine_has_server())
		return;
	for (size_t i = 0; r == 0 && i < in->n_tables; i++)
		r = rules_known_add(call, in->program, in->tables[i], &known);
	for (size_t i = 0; r == 0 && i < known.n; i++)
		r = undo_mark_update(call, in->program, known.at[i]);
	/* An undo must get through, also while the server only reads. */
	if (r)
		cell_log(CELL_LOG_WARN, "table", "undo_not_marked", "of=%s status=%s",
			 in->program, cell_status_name(r));
}

/*
 * A newer change of the table, if another mesh has made it; or NULL. An undo checks such
 * changes, but a restore starts the program without that.
 */
static const char *foreign_change_find(struct cell_call *call, const char *program,
				       struct rules_pair pair)
{
	const char *change = rules_engine.check_mesh ? change_find(call, pair) : NULL;
	struct undo_mark mark;

	if (!change ||
	    rules_engine.check_mesh(call, rules_engine.self, pair.now->told->store) !=
		    CELL_PERMISSION_DENIED)
		return NULL;
	if (undo_mark_read(call, program, pair, &mark) == 0 && undo_mark_fits(&mark))
		return NULL;
	return change;
}

/* Judge entry I. *RET has no table if the entry does not count. */
static int use_judge(struct cell_call *call, const struct survey *survey, size_t i,
		     struct ops_table_use *ret)
{
	const struct rules_scope scope = scope_of(survey);
	const struct running_table *use = &survey->uses[i];
	const struct rules_pair pair = survey->known.at[i];
	const struct table_table *table = pair.now->told;
	struct cell_arena *arena = cell_arena(call);
	const char *change =
		use->instance ? foreign_change_find(call, use->program, pair) : NULL;
	struct derived next, ended;
	int r;

	*ret = (struct ops_table_use){ .program = use->program, .fault = "" };
	if (!use->instance && use->present != pair.now->version)
		return 0;
	if (leftovers_drop(call, survey, i, &ended) < 0)
		return no_memory(cell_error_slot(call), "table %s", table->name);
	schema_free(ended.schema);
	r = rules_restore(&next, pair, &scope, arena, cell_error_slot(call));
	schema_free(next.schema);
	/* No migration helps such a program, and its calls fail. */
	if (!change && !next.body && migration_harms(pair.wanted, pair.now, NULL))
		return 0;
	/* A program outside may have ended, so it excuses no other. */
	if (r == 0 && !next.body && !use->instance)
		return 0;
	ret->is_local = table_mode_of(table) == TABLE_LOCAL && !rules_engine_has_server();
	ret->table = cell_arena_printf(arena, "%s:%s/%s", rules_engine.tables->cell,
				       table->store, table->name);
	if (!ret->table)
		return no_memory(cell_error_slot(call), "table %s", table->name);
	if (r < 0)
		ret->fault = cell_arena_printf(arena, "table %s cannot get its rules: %s",
					       ret->table, cell_error(call)->text);
	else if (ended.body)
		ret->fault = cell_arena_printf(
			arena,
			"its table still has columns or indexes that it has dropped; delete them (not in a drill): cell db apply-rules %s %s",
			ret->table, use->program);
	else if (next.body)
		ret->fault = cell_arena_printf(
			arena,
			"%sits table has the rules of another version; start that version, or change the table%s%s: cell db apply-rules %s %s",
			use->instance ? "" : "it ran outside the node, and ",
			rules_engine_has_server() ? " (not in a drill)" : "",
			expiry_is_new(pair.now, pair.wanted) ? ", which deletes expired rows"
							     : "",
			ret->table, use->program);
	else if (change)
		ret->fault = cell_arena_printf(
			arena,
			"another mesh has %s; deploy the newer source, restore the database too, or accept that (not in a drill): %s",
			change, mark_removal(call, rules_engine.tables->cell, table->store));
	return ret->fault ? 0 : no_memory(cell_error_slot(call), "table %s", table->name);
}

/* A table can have the rules of only one program, so any one is enough. */
static void faults_clear(struct ops_table_use *uses, size_t n)
{
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < n && *uses[i].fault; k++)
			if (!*uses[k].fault && strcmp(uses[k].table, uses[i].table) == 0)
				uses[i].fault = "";
}

static int compare(struct cell_call *call, void *, const struct ops_compare_request *,
		   struct ops_comparison *out)
{
	cell_cleanup(survey_deinit) struct survey survey = { 0 };
	struct ops_table_use use;
	int r;

	if (!cell_call_peer(call)->is_owner && !facts_caller_is(call, "nucleus"))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may ask");
	r = survey_read(call, NULL, &survey);
	for (size_t i = 0; r == 0 && i < survey.n; i++) {
		r = use_judge(call, &survey, i, &use);
		if (r == 0 && use.table)
			r = cell_append(call, out->n_uses, out->uses, use);
	}
	faults_clear((struct ops_table_use *)out->uses, out->n_uses);
	if (r == 0 && rules_engine.warn)
		r = rules_engine.warn(call, rules_engine.self, out);
	return r;
}

/* Give the table of entry I the rules of that entry. */
static int use_apply(struct cell_call *call, const struct survey *survey, size_t i)
{
	struct macro_provision_request request = { .program = survey->uses[i].program };
	const struct rules_scope scope = scope_of(survey);
	struct derived ended;
	int r = leftovers_drop(call, survey, i, &ended);

	if (r == 0 && !ended.schema)
		return rules_apply(call, request.program, survey->known.at[i], &scope);
	if (r == 0)
		r = rules_declared_add(call, ended.schema->told, &request);
	schema_free(ended.schema);
	return r ?: rules_migrate(call, &request);
}

static int apply(struct cell_call *call, void *, const struct ops_table_use *in,
		 struct ops_table_use *out)
{
	cell_cleanup(survey_deinit) struct survey survey = { 0 };
	int r;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may ask");
	r = survey_read(call, in->program, &survey);
	for (size_t i = survey.n; r == 0 && i-- > 0;) {
		r = use_judge(call, &survey, i, out);
		if (r == 0 && out->table && strcmp(out->table, in->table) == 0) {
			out->fault = "";
			return use_apply(call, &survey, i);
		}
	}
	return r
		       ?: cell_refuse(call, CELL_NOT_FOUND,
				      "no instance of '%s' on this node uses table %s",
				      in->program, in->table);
}

int rules_running_serve(struct cell_call *call)
{
	static const struct ops_running_rules_handlers handlers = { .compare = compare,
								    .apply = apply };

	return cell_serve(call, &ops_running_rules_service, &handlers, NULL);
}
