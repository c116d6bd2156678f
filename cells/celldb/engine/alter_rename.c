#include "alter_rename.h"

#include "../storage/mark.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/moving.h>

const struct catalog_table *alter_source(const struct alter *alter)
{
	const struct catalog *catalog = alter->engine->view.catalog;
	const struct table_table *declaration = alter->after.schema->told;
	const char *store, *name;

	if (!*former_path(declaration))
		return catalog_by_name(catalog, declaration->shared, declaration->store,
				       former_name(declaration));
	store = rename_split(former_path(declaration), alter->arena, &name);
	return store ? catalog_next_named(catalog, store, name, NULL) : NULL;
}

static bool is_elsewhere(const struct alter *alter, const struct catalog_table *table)
{
	return table && strcmp(table->store, alter->after.store) != 0;
}

static int take_check(const struct alter *alter, const struct catalog_peer *peer,
		      struct cell_error *err)
{
	const struct table_table *table = alter->before->schema->told;
	size_t n;
	const struct catalog_table *const *all =
		catalog_tables(alter->engine->view.catalog, &n);
	int r = mark_check(alter->before->mark, peer, err);

	if (r == 0 && !alter->is_compiling && !peer->is_owner)
		r = rename_check_taker(table, peer->cell, "db", err);
	for (size_t i = 0; r == 0 && i < n; i++) {
		bool stays = rename_is_joined(table, all[i]->schema->told);

		for (size_t k = 0;
		     stays && alter->together && k < alter->together->n_declared; k++)
			stays = !rename_is_taken(&alter->together->declared[k],
						 all[i]->schema->told,
						 alter->after.schema->told, alter->arena);
		if (stays)
			r = cell_fail(err, CELL_FAILED_PRECONDITION, RENAME_JOINED_TEXT,
				      table->name, all[i]->name);
	}
	return r;
}

/* KNOWN has had the declaration, or is NULL. Anybody may claim to come from here: look. */
static int gone_check(const struct alter *alter, const struct catalog_table *known,
		      struct cell_error *err)
{
	const char *path = cell_arena_printf(alter->arena, "%s/%s", alter->after.store,
					     alter->after.name);
	const struct catalog_table *table = NULL;
	struct lineage lineage;
	int r = 0;

	if (!path)
		r = no_memory(err, "a change of a table");
	while (r == 0 && !known &&
	       (table = catalog_next_from(alter->engine->view.catalog, path, table))) {
		r = catalog_lineage(table, &alter->engine->txn, alter->arena, &lineage, err);
		known = r == 0 && lineage_was_at(&lineage, path) ? table : NULL;
	}
	if (known)
		return cell_fail(err, CELL_FAILED_PRECONDITION, RENAME_GONE_TEXT,
				 alter->after.store, alter->after.name, known->store,
				 known->name);
	return r;
}

/* TABLE has had the declaration, and is in another store now. */
static int moved_check(const struct alter *alter, const struct catalog_table *table,
		       struct cell_error *err)
{
	struct lineage lineage;
	int r = catalog_lineage(table, &alter->engine->txn, alter->arena, &lineage, err);

	if (r < 0 || !lineage_was_moved(&lineage))
		return r ?: gone_check(alter, table, err);
	if (alter->is_compiling)
		return ALTER_ELSEWHERE;
	return cell_fail(err, CELL_FAILED_PRECONDITION, MOVED_TEXT, alter->after.store,
			 alter->after.name, table->store, table->name);
}

int alter_find_elsewhere(struct alter *alter, const struct catalog_peer *peer,
			 struct cell_error *err)
{
	const struct catalog_table *source = alter_source(alter);
	const struct catalog_table *table =
		catalog_by_former(alter->engine->view.catalog, alter->after.schema);

	/* If the table has been here and went back, a start does not undo that. */
	if (source &&
	    (!is_elsewhere(alter, source) || source != table || alter->is_compiling)) {
		alter->before = source;
		return is_elsewhere(alter, source) ? take_check(alter, peer, err) : 0;
	}
	/* The former cell starts during a move. That changes nothing. */
	if (is_elsewhere(alter, table) && !alter->is_compiling &&
	    table_is_moving_from(table->schema->told, alter->after.store)) {
		alter->before = table;
		return 0;
	}
	if (!table)
		return gone_check(alter, NULL, err);
	if (is_elsewhere(alter, table))
		return moved_check(alter, table, err);
	/* A program that declares that table, too, means a new one. */
	alter->before = alter_is_together(alter, table->name) ? NULL : table;
	return 0;
}

/* Store the declaration that TABLE has once the name has changed. */
static int follow(const struct alter *of, const struct catalog_table *table,
		  struct cell_error *err)
{
	struct alter alter = {
		.engine = of->engine, .arena = of->arena, .before = table, .after = *table
	};
	struct derived derived;
	int r = rename_derive(&derived, table->schema->told, of->before->name,
			      of->after.schema->told, of->arena, err);

	if (r < 0)
		return r;
	alter.after.schema = derived.schema;
	alter.after.name = derived.schema->told->name;
	alter.after.store = derived.schema->told->store;
	alter.after.is_shared = derived.schema->told->shared;
	alter.body = derived.body;
	alter.body_len = derived.len;
	r = alter_rows(&alter, err);
	if (r == 0 && alter.row_error.code) {
		*err = alter.row_error;
		r = err->code;
	}
	if (r == 0)
		r = alter_write(&alter, err);
	schema_free(derived.schema);
	return r;
}

int alter_rename(struct alter *alter, struct cell_error *err)
{
	const struct catalog_table *table = alter->before;
	uint32_t id = table->id;
	int r = alter_may(alter->engine, table, err);

	if (r == 0)
		r = follow(alter, table, err);
	/* The references of one child are next to each other. To another store it moves by
	 * itself. */
	for (size_t i = 0; r == 0 && !is_elsewhere(alter, table) && i < table->n_referrers;
	     i++) {
		const struct catalog_table *child = table->referrers[i]->child;

		if (child != table && (i == 0 || child != table->referrers[i - 1]->child))
			r = follow(alter, child, err);
	}
	if (r == 0)
		r = engine_look(alter->engine, err);
	if (r == 0)
		alter->before = catalog_by_id(alter->engine->view.catalog, id);
	return r;
}
