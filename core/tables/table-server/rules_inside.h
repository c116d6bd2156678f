/* What the files rules_*.c share. All results live in the call. */
#pragma once

#include <cell/internal/table/rules.h>
#include <running.cell.h>

/* ---- rules_serve.c ---- */

/* The declarations of one version that their tables have had. It owns the schemas. */
struct known {
	struct rules_pair *at;
	size_t n;
};

int rules_known_read(struct cell_call *call, const struct rules_engine *engine,
		     const char *program, const struct cell_bytes *all, size_t n,
		     struct known *known);
void rules_known_deinit(struct known *known);

int rules_declared_add(struct cell_call *call, const struct rules_engine *engine,
		       const struct derived *next, struct macro_provision_request *request);
int rules_migrate(struct cell_call *call, const struct rules_engine *engine,
		  const struct macro_provision_request *request);

/* ---- rules_partly.c ---- */

/* Migrate each table of REQUEST alone. One that fails still loses an expiry that IN lacks. */
int rules_migrate_partly(struct cell_call *call, const struct rules_engine *engine,
			 const struct ops_rules_request *in,
			 const struct macro_provision_request *request);

/* ---- rules_starts.c ---- */

/* The tables of the instances that run now. Waits. */
int rules_starts_read(struct cell_call *call, struct running_tables *ret);

/* ---- rules_running.c ---- */

int rules_running_serve(struct cell_call *call, struct rules_engine *engine);
