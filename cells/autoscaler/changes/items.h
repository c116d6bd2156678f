/* The items that versions declare: all that has data. See proto/ops_inventory.proto. Pure. */
#pragma once

#include "ops_release.cell.h"

#include <cell/arena.h>
#include <cell/error.h>

struct jobs_job;
struct table_table;

struct item {
	const char *name;   /* "table shop/item" */
	const char *cell;   /* that declares it */
	const char *keeper; /* the cell that has its data; "" for a cell */
	const char *former; /* the name that an attribute says it had; or NULL */
	const char *method; /* of a group: the full name of its function; else NULL */
	const char **shape; /* its members, as "NAME:TYPE" */
	size_t n_shape;
	bool is_only_read;               /* a topic that only a subscriber names */
	const struct table_table *table; /* the declaration of a table; or NULL */
	const struct jobs_job *job;      /* the mark of a job; or NULL */
};

/* A list starts zeroed but for its arena. An item may be in it twice. */
struct items {
	struct cell_arena *arena;
	struct item *at;
	size_t n;
	/* Cells whose programs register themselves, so that their items are not known. */
	const char **untold_cells;
	size_t n_untold_cells;
	/* Cells with workflows, whose programs do not list all of their signals. */
	const char **untold_signals;
	size_t n_untold_signals;
	/* Schedules are no items. Each is "job CELL/NAME". */
	const char **schedules;
	size_t n_schedules;
	bool failed; /* for lack of memory */
};

/*
 * Add CELL itself, and what its version declares. DECLARED is NULL if it does not tell.
 * Returns 0, -ENOMEM, or an error if a declaration is damaged.
 */
int items_read(struct items *items, const char *cell, const struct ops_declarations *declared,
	       struct cell_error *err);

/* Whether DECLARED has NAME for the cell jobs: "signals" if it lists them, or "signal *". */
bool declares_for_jobs(const struct ops_declarations *declared, const char *name);

/* The zeroed item NAME of CELL, at the end of the list. NULL without memory. */
struct item *items_add(struct items *items, const char *name, const char *cell,
		       const char *keeper);

/* The first item called NAME, or NULL. */
const struct item *items_find(const struct items *items, const char *name);

/* ---- a name has a kind, perhaps a scope, and a base: "table shop/item" ---- */

/* The length of the kind. */
int item_kind_len(const char *item);
/* All behind the kind: "shop/item". */
const char *item_path(const char *item);
/* All behind the scope, if it has one: "item". */
const char *item_base(const char *item);

bool item_is(const char *item, const char *kind);
bool item_same_kind(const char *a, const char *b);
/* Whether they differ only behind their scopes. */
bool item_same_scope(const char *a, const char *b);
/* Whether PATTERN is ITEM, or ITEM without its scope, as NAME.app may write it. */
bool item_matches(const char *item, const char *pattern);
