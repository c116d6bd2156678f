/* The tables of cell/own.h, inside libcell. */
#pragma once

#include "tables.h"

#include <cell/internal/table/engine.h>
#include <cell/own.h>

struct own_place {
	const struct facts *engine;
	bool is_raft;
};

/* Where a program has its own tables. */
struct home {
	const char *store;
	const struct facts **engines; /* of its tables */
	size_t n_engines;
	bool has_raft;
	struct own_place place;     /* of a new own table */
	bool spans_databases;       /* a commit of its tables may have two phases */
	const char *const *formers; /* stores that it may have had before */
	size_t n_formers;
	const char *former_name; /* the one of them that was its name; or NULL */
};

/* own_home.c. *ret lives in CALL. Never waits. */
int home_find(struct cell_call *call, const struct cell_linked *const *begin,
	      const struct cell_linked *const *end, struct home *ret);
/* HOME for `cell deploy`. CELL_OWN_ANYWHERE if that depends on the tables that exist. */
enum cell_own_place home_describe(const struct home *home);
/* That member of the home of REF's program. Never waits. */
bool home_spans_databases(struct cell_call *call, const struct cell_ref *ref);
/*
 * The place of the table NAME. Waits. CELL_FAILED_PRECONDITION: it would be new, and a former
 * store has one.
 */
int home_place(struct cell_call *call, const struct home *home, const char *name,
	       struct own_place *ret_place);

/* own.c. Create the tables that CELL_LINK_OWN() has put among the records. */
int own_provision_linked(struct cell_call *call, const struct cell_linked *const *begin,
			 const struct cell_linked *const *end);
/* As cell_own_table(), for libcell. REF, which may be NULL, is one of the program's. */
int own_table_open(struct cell_call *call, const struct cell_own_table *own,
		   const struct cell_ref *ref, const struct cell_table **ret);
/* Whether this process has declared an own table at CELL. */
bool own_is_declared(const struct cell_call *call, const char *cell);
/* Send those declarations again. */
int own_provision_again(struct cell_call *call, const char *cell);

/* The record that declares TABLE, or NULL. */
const struct cell_provision *table_provision_find(const struct cell_table *table);
