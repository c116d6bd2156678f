/*
 * Cell itself keeps the references of a file, so SQLite keeps none for the writes of a
 * trigger. A commit therefore notes the values that triggers add or remove, and checks those
 * at its end.
 */
#pragma once

#include "../file/catalog.h"

struct orphans {
	struct db *db;
	const struct catalog *catalog;
	struct noted_values
		*tables; /* for each record of CATALOG; NULL until one is written */
	struct cell_arena arena;
	bool is_full;
};

/* Note what triggers write on DB, until orphans_stop(). */
void orphans_watch(struct orphans *it, struct db *db, const struct catalog *catalog);
void orphans_stop(struct orphans *it);
/* CELL_FAILED_PRECONDITION if one of those writes has left a row without its parent. */
int orphans_check(const struct orphans *it);
