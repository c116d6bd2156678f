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
static int target_drop(const struct renaming *it)
{
	const struct table_table *target = it->target.at->table;

	for (size_t i = 0; i < it->in->n_tables; i++) {
		struct history child = { 0 };
		struct past declared;
		int r = rules_past_decode(it->call, it->in->tables[i], &declared);

		if (r == 0 && strcmp(declared.table->store, target->store) == 0)
			r = rules_table_read(it->call, it->mode, target->store,
					     declared.table->name, &child);
		if (r == 0 && child.n && refers_to(child.at->table, target))
			r = name_replace(it, child.at, target, it->source.at->table);
		if (r < 0)
			return r;
	}
	return rules_engine.drop(it->call, rules_engine.self, it->mode, target->store,
				 target->name, true);
}

static int renaming_run(const struct renaming *it)
{
	int r = renaming_check(it);

	if (r == 0 && it->target.n)
		r = target_drop(it);
	if (r < 0)
		return r;
	return name_replace(it, it->source.at, it->source.at->table, it->wanted.table);
}

/* ---- all tables ---- */

static int table_match(struct renaming *it, struct ops_rename_reply *out)
{
	const struct table_table *wanted = it->wanted.table;
	int r = renaming_plan(it);

	if (r < 0 || !it->source.n)
		return r;
	if (!it->target_has_rows)
		out->would_start_empty |= it->target.n || !renaming_is_known(it);
	r = cell_append(it->call, out->n_tables, out->tables, wanted->name);
	if (r < 0 || it->in->only_compare)
		return r;
	return renaming_run(it);
}

int rules_rename(struct cell_call *call, void *, const struct ops_rename_request *in,
		 struct ops_rename_reply *out)
{
	int r = rules_caller_check(call);

	for (size_t i = 0; r == 0 && i < in->n_tables; i++) {
		struct renaming it;

		r = renaming_init(&it, call, in, i);
		if (r == 0 && it.names && in->of_all_nodes == renaming_is_of_all_nodes(&it))
			r = table_match(&it, out);
	}
	return r;
}
