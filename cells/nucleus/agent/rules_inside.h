/* What the files of rules.h share. */
#pragma once

#include "rules.h"

#include <cell/internal/facts.h>

/* Instances wait for these calls. Outside of a rollout, they must start without a majority.
 */
#define GLANCE_MS  2000
#define ASK_MS     20000
#define MIGRATE_MS 600000

/* Append the declarations that VERSION, which may be NULL, has for ENGINE. */
int rules_tables_collect(struct cell_call *call, const struct ops_declarations *version,
			 const char *engine, const struct cell_bytes **tables, size_t *n);

/* Whether to call ENGINE. One that does not run is started only if IS_NEEDED. Waits. */
int rules_engine_look(struct cell_call *call, const char *engine, bool is_needed,
		      bool *ret_is_asked);

/* CELL_ABORTED unless the mesh wants REVISION now. Waits. */
int rules_revision_confirm(const struct holding *holding, uint64_t revision,
			   struct cell_call *call);
/* The same for the version of ROUND. */
int rules_plan_confirm(const struct rules_round *round, struct cell_call *call);

/* Whether this nucleus saw the last deploy begin, so that it is not from a backup. */
bool rules_saw_deploy(const struct holding *holding);
/* The same, but a first deploy and a restart of the cell count too. */
bool rules_saw_rollout(const struct holding *holding);

/* Whether ITEM, a table or a cell, belongs to a later release, or to another application. */
bool rules_name_is_taken(const struct rules_round *round, const char *item);

/* These wait, and put their outcome into ROUND. */
void rules_moves_match(struct rules_round *round, struct cell_call *call);
void rules_names_match(struct rules_round *round, struct cell_call *call,
		       const struct facts *engine);
void rules_unused_match(struct rules_round *round, struct cell_call *call,
			const struct facts *engine);
