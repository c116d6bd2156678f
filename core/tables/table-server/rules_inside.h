/* What the files rules_*.c share. All results live in the call. */
#pragma once

#include <cell/internal/table/rules.h>
#include <running.cell.h>

/* ---- rules_serve.c ---- */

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

/* The declarations that a table has had, the present one first. */
struct history {
	const struct past {
		struct cell_bytes body;
		uint64_t version;
	} *at;
	size_t n;
};

int rules_history_read(struct cell_call *call, enum table_mode mode, const char *store,
		       const char *name, struct history *ret);
const struct past *rules_history_find(const struct history *history, uint64_t version);

/* Migrate one table to what rules_restore() gives. */
int rules_apply(struct cell_call *call, const char *program, struct rules_pair pair,
		const struct rules_scope *scope);

/* Whether all nodes, and their restored copies, have the same rows. */
bool rules_engine_has_server(void);

/* ---- rules_uses.c ---- */

/* The tables of the instances that run now, and of programs outside the node. Waits. */
int rules_uses_read(struct cell_call *call, struct running_tables *ret);

/* ---- rules_running.c ---- */

int rules_running_serve(struct cell_call *call);
