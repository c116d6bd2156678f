/* What the files rules_*.c share. All results live in the call. */
#pragma once

#include <cell/internal/table/rules.h>
#include <macro.cell.h>
#include <ops_rules.cell.h>
#include <running.cell.h>

/* ---- rules_serve.c ---- */

struct history;

extern struct rules_engine rules_engine;

/* Declarations that their tables have had. It owns the schemas. */
struct known {
	const struct rules_pair *at;
	size_t n;
};

/* Add BODY, if its table has had it and PROGRAM may declare it. NULL stands for its store. */
int rules_known_add(struct cell_call *call, const char *program, struct cell_bytes body,
		    struct known *known);
void rules_known_deinit(struct known *known);

/* The table that the start of NEXT would migrate. *RET is empty if there is none. Waits. */
int rules_unmigrated_find(struct cell_call *call, const struct schema *next,
			  struct history *ret);

/* Migrate one table to what rules_restore() gives. */
int rules_apply(struct cell_call *call, const char *program, struct rules_pair pair,
		const struct rules_scope *scope);

/* Whether all nodes, and their restored copies, have the same rows. */
bool rules_engine_has_server(void);

/* Whether each store has its own file, and a transaction writes only one. */
bool rules_engine_has_files(void);

/* 0 if this node's nucleus calls. Waits. */
int rules_caller_check(struct cell_call *call);

/* ---- rules_table.c ---- */

/* The engine has the first rules_n_modes() of these. Those that need no cluster come first.
 */
extern const enum table_mode rules_modes[TABLE_MODES];
size_t rules_n_modes(void);

/* Whether all nodes see a table of MODE change at once. */
bool rules_is_of_all_nodes(enum table_mode mode);

bool rules_may_declare(const char *program, const struct table_table *table);

/* ITEM is "table STORE/NAME". CELL_NOT_FOUND if it is of another kind. */
int rules_item_split(struct cell_call *call, const char *item, const char **ret_store,
		     const char **ret_name);

/* The declarations that a table has had, the present one first. */
struct history {
	const struct past {
		const struct table_table *table;
		struct cell_bytes body;
		uint64_t version;
	} *at;
	size_t n;
};

uint64_t rules_version_of(struct cell_bytes body);
int rules_past_decode(struct cell_call *call, struct cell_bytes body, struct past *ret);

/* Of the table NAME, or else of one that says it is renamed from NAME; or empty. Waits. */
int rules_history_read(struct cell_call *call, enum table_mode mode, const char *store,
		       const char *name, struct history *ret);
/* The same, but only of the table that has NAME now. */
int rules_table_read(struct cell_call *call, enum table_mode mode, const char *store,
		     const char *name, struct history *ret);
const struct past *rules_history_find(const struct history *history, uint64_t version);

struct tables_of {
	const struct history *at;
	size_t n;
};

/* The private tables of the program STORE. Waits. */
int rules_store_read(struct cell_call *call, enum table_mode mode, const char *store,
		     struct tables_of *ret);

/* Append a copy of TABLE to REQUEST. */
int rules_declared_add(struct cell_call *call, const struct table_table *table,
		       struct macro_provision_request *request);
/* Provision REQUEST, and log its changes. Waits. */
int rules_migrate(struct cell_call *call, const struct macro_provision_request *request);

/* TABLE gets a new `dropped`, with ENTRY and without RULES_ENTRY_AFTER. False: no memory. */
bool rules_entry_add(struct table_table *table, const char *entry, struct cell_arena *arena);
/* Append the change of a table from NOW to NEXT, also if it has had NEXT before. */
int rules_change_add(struct cell_call *call, const struct past *now, struct table_table next,
		     struct macro_provision_request *request);
/* Make that one change. Waits. */
int rules_table_change(struct cell_call *call, const char *program, const struct past *now,
		       struct table_table next);

/* ---- rules_nulls.c ---- */

/* Refuse if REQUEST would replace a NULL with a default. Waits. */
int rules_nulls_check(struct cell_call *call, const struct macro_provision_request *request);

/* ---- rules_move.c ---- */

struct moves {
	const struct move {
		struct history table;
		const char *store, *name; /* that it gets */
		const char *schema;       /* NULL: no declaration names one */
	} *at;
	size_t n;
};

/* TABLE gets a new `dropped`, without MOVING_ENTRY and its former name. False: no memory. */
bool rules_move_entries_remove(struct table_table *table, struct cell_arena *arena);

/* Whether TABLE goes along with its renamed cell. The old cell empties its own outbox. */
bool rules_follows_cell(const struct table_table *table);

/* The move of the table that is STORE/NAME now; or NULL. */
const struct move *moves_find(const struct moves *moves, const char *store, const char *name);
/* Begin all of them. Tables of one mode move in one transaction. Waits. */
int moves_run(struct cell_call *call, const char *program, const struct moves *moves);

/* ---- rules_retire.c ---- */

/* The table NOW loses its references and its expiry, until a release restores them. Waits. */
int rules_table_retire(struct cell_call *call, const char *program, const struct past *now);

/* ---- handlers ---- */

int rules_finish_moves(struct cell_call *call, void *self, const struct ops_moves_request *in,
		       struct ops_moves_reply *out);
int rules_rename(struct cell_call *call, void *self, const struct ops_rename_request *in,
		 struct ops_rename_reply *out);
int rules_rename_preview(struct cell_call *call, void *self,
			 const struct ops_rename_request *in, struct ops_rename_preview *out);
int rules_retire(struct cell_call *call, void *self, const struct ops_retire_request *in,
		 struct ops_rules_reply *out);

/* ---- rules_inventory.c ---- */

/* CELL_FAILED_PRECONDITION if other programs, or an instance here, use the table. Waits. */
int rules_unused_check(struct cell_call *call, const struct history *history);

int rules_inventory_serve(struct cell_call *call);

/* ---- rules_uses.c ---- */

/* The tables of the instances that run now, and of programs outside the node. Waits. */
int rules_uses_read(struct cell_call *call, struct running_tables *ret);

/* ---- rules_running.c ---- */

/* The mesh has rolled out IN. Note in the server which newer tables that has accepted. Waits.
 */
void rules_undo_mark(struct cell_call *call, const struct ops_rules_request *in);

int rules_running_serve(struct cell_call *call);
