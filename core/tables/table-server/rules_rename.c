/*
 * Gives tables the names of a release. The table's present declaration gets the new name, as
 * if it had db::renamed. So the engine does what it does for that attribute, and the
 * program's start finds the table by its name.
 */
#include "rules_rename.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/macros.h>

/* Migrate the table NOW, so that it says the name of TO wherever it has that of FROM. */
static int name_replace(const struct renaming *it, const struct past *now,
			const struct table_table *from, const struct table_table *to)
{
	struct table_table name = *from;
	struct derived next = { 0 };
	int r;

	name.name = to->name;
	r = rename_derive(&next, now->table, from->name, &name, cell_arena(it->call),
			  cell_error_slot(it->call));
	if (r == 0)
		r = rules_table_change(it->call, it->in->program, now, *next.schema->told);
	schema_free(next.schema);
	return r;
}

static bool refers_to(const struct table_table *child, const struct table_table *parent)
{
	for (size_t i = 0; i < child->n_references; i++)
		if (strcmp(child->references[i].table, parent->name) == 0)
			return strcmp(child->name, parent->name) != 0;
	return false;
}

/* A build on this node has made the empty target, and has pointed references at it. */
static int target_release(const struct renaming *it)
{
	const struct table_table *target = it->target.at->table;
	struct tables_of tables;
	int r = rules_store_read(it->call, it->mode, target->store, &tables);

	for (size_t i = 0; r == 0 && i < tables.n; i++) {
		const struct past *child = tables.at[i].at;

		if (!refers_to(child->table, target))
			continue;
		/* No reference leads to another store. */
		if (renaming_is_move(it))
			r = rules_table_retire(it->call, it->in->program, child);
		else
			r = name_replace(it, child, target, it->source.at->table);
	}
	return r;
}

static int target_drop(const struct renaming *it)
{
	const struct table_table *target = it->target.at->table;

	return target_release(it)
		       ?: rules_engine.drop(it->call, rules_engine.self, it->mode,
					    target->store, target->name, true);
}

/* An earlier rename may have changed the references of the source. */
static int source_read(struct renaming *it)
{
	const struct table_table *source = it->source.at->table;
	int r = rules_table_read(it->call, it->mode, source->store, source->name,
				 &it->source);

	if (r == 0 && !it->source.n)
		return cell_refuse(it->call, CELL_ABORTED,
				   "table %s/%s has changed meanwhile", source->store,
				   source->name);
	return r;
}

/* Rename the table, or add it to MOVES. */
static int renaming_run(struct renaming it, struct moves *moves)
{
	const struct table_table *wanted = it.wanted.table;
	struct move move = { .store = wanted->store,
			     .name = wanted->name,
			     .schema = it.is_unlisted ? NULL : wanted->schema };
	int r = it.target.n ? target_drop(&it) : 0;

	if (r == 0)
		r = source_read(&it);
	if (r < 0)
		return r;
	if (!renaming_is_move(&it))
		return name_replace(&it, it.source.at, it.source.at->table, wanted);
	move.table = it.source;
	return cell_append(it.call, moves->n, moves->at, move);
}

/* ---- all tables ---- */

static int renamings_plan(struct cell_call *call, const struct ops_rename_request *in,
			  struct renamings *all)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < in->n_tables; i++) {
		struct renaming it;

		r = renaming_init(&it, call, in, i);
		if (r < 0 || in->of_all_nodes != rules_is_of_all_nodes(it.mode))
			continue;
		if (it.names || (in->n_reused && it.mode == TABLE_LOCAL))
			r = renaming_plan(&it) ?: renaming_plan_missed(&it);
		if (r == 0 && it.source.n)
			r = cell_append(call, all->n, all->at, it);
	}
	return r ?: renamings_add_unlisted(call, in, all);
}

static int renaming_report(const struct renaming *it, struct ops_rename_reply *out)
{
	if (!it->target_has_rows && !it->is_unlisted)
		out->would_start_empty |=
			it->target.n || it->was_missed || !renaming_is_known(it);
	out->has_moves |= renaming_is_move(it);
	return cell_append(it->call, out->n_tables, out->tables, it->wanted.table->name);
}

int rules_rename(struct cell_call *call, void *, const struct ops_rename_request *in,
		 struct ops_rename_reply *out)
{
	struct renamings all = { 0 };
	struct moves moves = { 0 };
	int r = rules_caller_check(call) ?: renamings_plan(call, in, &all);

	for (size_t i = 0; r == 0 && i < all.n; i++)
		r = renaming_report(&all.at[i], out);
	if (in->only_compare)
		return r ?: reused_mark(call, in, out);
	for (size_t i = 0; r == 0 && i < all.n; i++)
		r = renaming_check(&all.at[i]);
	for (size_t i = 0; r == 0 && i < all.n; i++)
		r = renaming_run(all.at[i], &moves);
	if (r < 0)
		return r;
	return moves_run(call, in->program, &moves) ?: reused_mark(call, in, out);
}
