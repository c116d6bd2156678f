/*
 * A renamed cell also takes the tables that its release does not list: unused ones, those
 * that it declares at run time, and those of jobs, events and buckets. The table of the
 * buckets may also move alone.
 */
#include "rules_rename.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/buckets.h>
#include <cell/internal/table/moving.h>

/* Whether a move from the store FROM has ended. A later store of that name is another's. */
static bool has_ended(const struct tables_of *own, const char *from)
{
	bool has_moved = false;

	for (const struct history *it = own->at; it < own->at + own->n; it++) {
		if (table_is_moving_from(it->at->table, from))
			return false;
		for (size_t k = 0; k < it->n; k++)
			has_moved |= table_is_moving_from(it->at[k].table, from);
	}
	return has_moved;
}

static int table_add(struct cell_call *call, const struct ops_rename_request *in,
		     struct history source, struct renamings *all)
{
	struct table_table *table = cell_arena_alloc(cell_arena(call), sizeof *table);
	struct renaming it = { .call = call,
			       .in = in,
			       .wanted = { .table = table },
			       .mode = table_mode_of(source.at->table),
			       .source = source,
			       .is_unlisted = true };
	int r;

	if (!table)
		return no_memory(cell_error_slot(call), "a table");
	*table = *source.at->table;
	table->store = in->program;
	r = renaming_count(&it);
	if (r < 0 || !it.source.n)
		return r;
	return cell_append(call, all->n, all->at, it);
}

static bool is_planned(const struct renamings *all, const struct table_table *table)
{
	for (const struct renaming *it = all->at; it < all->at + all->n; it++)
		if (strcmp(it->source.at->table->store, table->store) == 0 &&
		    strcmp(it->source.at->table->name, table->name) == 0)
			return true;
	return false;
}

static int store_add(struct cell_call *call, const struct ops_rename_request *in,
		     const char *from, enum table_mode mode, struct renamings *all)
{
	struct tables_of own, former;
	int r = rules_store_read(call, mode, from, &former);

	if (r < 0 || !former.n)
		return r;
	r = rules_store_read(call, mode, in->program, &own);
	if (r < 0 || has_ended(&own, from))
		return r;
	for (size_t i = 0; r == 0 && i < former.n; i++)
		if (rules_follows_cell(former.at[i].at->table) &&
		    !is_planned(all, former.at[i].at->table))
			r = table_add(call, in, former.at[i], all);
	return r;
}

static int buckets_add(struct cell_call *call, const struct ops_rename_request *in,
		       const struct ops_table_names *names, enum table_mode mode,
		       struct renamings *all)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < names->n_others; i++) {
		struct history found = { 0 };
		const char *store, *name;

		r = rules_item_split(call, names->others[i], &store, &name);
		if (r == 0)
			r = rules_table_read(call, mode, store, BUCKETS_TABLE, &found);
		if (r == 0 && found.n && !is_planned(all, found.at->table))
			r = table_add(call, in, found, all);
	}
	return r;
}

int renamings_add_unlisted(struct cell_call *call, const struct ops_rename_request *in,
			   struct renamings *all)
{
	int r = 0;

	for (size_t i = 0; i < rules_n_modes(); i++) {
		if (rules_is_of_all_nodes(rules_modes[i]) != in->of_all_nodes)
			continue;
		for (size_t k = 0; r == 0 && k < in->n_former_cells; k++)
			r = store_add(call, in, in->former_cells[k], rules_modes[i], all);
		for (size_t k = 0; r == 0 && k < in->n_renamed; k++)
			if (is_buckets_table(in->renamed[k].item))
				r = buckets_add(call, in, &in->renamed[k], rules_modes[i],
						all);
	}
	return r;
}
