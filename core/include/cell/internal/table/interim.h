/*
 * The interim declaration of a table, which both versions of a rollout can use. It is the new
 * one, plus the columns and indexes that the new one drops. Pure.
 *
 *	interim_announce()  before the new version starts: the table gets an entry for it
 *	interim_derive()    at its start: the engine migrates to this, and only remembers the
 *	                    declaration that the program has
 *	interim_end()       after the rollout: the table loses what it has kept
 *
 * A start that no deploy has announced drops them at once. So the nucleus lets a new version
 * wait for its announcement.
 *
 * In each function NOW is the table's present declaration, and NEXT is that of the new
 * version. Each returns 0 or -ENOMEM. *RET has no schema if there is nothing to do.
 */
#pragma once

#include <cell/internal/table/rename.h>

int interim_announce(struct derived *ret, const struct schema *now, const struct schema *next,
		     struct cell_arena *arena);

/* Whether NOW is the result of interim_announce() or interim_derive() for NEXT. */
bool interim_is_for(const struct schema *now, const struct schema *next);

/* Whether a start with NEXT must call interim_derive(): it is announced, or the table moves.
 */
bool interim_is_due(const struct schema *now, const struct schema *next);

/* Shared tables and gossip tables keep nothing. Nor do personal and serial columns stay. */
int interim_derive(struct derived *ret, const struct schema *now, const struct schema *next,
		   struct cell_arena *arena);

/* A column that NEXT drops, and for which OLD has no default; or -1. */
int interim_unfilled_column(const struct schema *old, const struct schema *next);

int interim_end(struct derived *ret, const struct schema *now, const struct schema *next,
		struct cell_arena *arena);
