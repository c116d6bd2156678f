/*
 * A declaration becomes what the database has: planned, counted, judged and carried out in one
 * transaction of its own, on the writing thread. The new columns and indexes of a large table
 * are filled before that: see backfill.h.
 */
#pragma once

#include "backfill.h"
#include "engine.h"

struct alter_refusal {
	const char *text, *note; /* note "" = nothing more to say */
	const char *member;      /* of the struct; "" = the declaration */
	const char *macro;       /* whose attribute is to blame: "check(balance >= 0)" */
	struct alter_refusal *next;
};

struct alter_report {
	struct alter_refusal *refusals;
	/*
	 * Rows would expire by times in another unit. The caller refuses that, unless the
	 * change is decided: a shard must finish what the check of an older release has
	 * allowed.
	 */
	struct alter_refusal *wrong_unit;
	/* With CELL_ABORTED: fill this, and try again. Its `table` is 0 otherwise. */
	struct backfill_request missing;
	size_t n_changes;
	const char **changes; /* for people: what was, or would be, done */
};

/*
 * Whether TABLE may be another one: CELL_ABORTED while a transaction is prepared that was
 * checked against it as it is.
 */
int alter_may(const struct engine *engine, const struct catalog_table *table,
	      struct cell_error *err);

/* The `program` of a check that its migration follows at once. Its backfills stay for that. */
#define ALTER_BEFORE_MIGRATION "migration"

/* Who may provision for others: what cellc says comes through it. */
#define ALTER_COORDINATOR "macro"

/*
 * Make BODY, an encoded table.v1.Table, the table that it declares. *report lives in ARENA,
 * and is filled whatever is returned: 0 if it is so now (or, with ONLY_CHECK, would be), else
 * a status; only after 0 without ONLY_CHECK has the transaction to be ended, else aborted.
 * TOGETHER is all that is declared with it, or NULL.
 */
int alter_table(struct engine *engine, const struct catalog_peer *peer, const uint8_t *body,
		size_t len, const struct macro_provision_request *together, bool only_check,
		struct alter_report *report, struct cell_arena *arena,
		struct cell_error *err);

/*
 * As a check by alter_table(), but it reads no rows. It only reports a missing backfill, or
 * rows that one has failed on. Abort the transaction afterwards.
 */
int alter_plan_backfill(struct engine *engine, const struct catalog_peer *peer,
			struct cell_bytes body, struct alter_report *report,
			struct cell_arena *arena, struct cell_error *err);

/* Remember a DECLARATION that TABLE has had in another database. TABLE may be NULL. */
int alter_add_past(struct engine *engine, const struct catalog_table *table,
		   const struct table_table *declaration, struct cell_arena *arena,
		   struct cell_error *err);
