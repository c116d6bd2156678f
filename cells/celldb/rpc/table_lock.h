/*
 * The tables of one large commit, locked against all other writers of the database. Readers
 * do not notice it. Jobs on other tables go on, and jobs that name no table wait. A zeroed
 * lock is free.
 */
#pragma once

#include <cell/internal/condition.h>
#include <table.cell.h>

struct catalog_peer;
struct database;

struct table_lock {
	struct task_lock held;
	uint64_t generation; /* of the catalog that has these tables */
	uint32_t *tables;    /* their ids, in the holder's call */
	size_t n_tables;
	bool stops_decisions; /* a prepared transaction may change one of them */
};

/*
 * Lock the tables of COMMIT, and all that references tie to them. It waits for an earlier
 * holder, but not for jobs that the writer has already. Fails as catalog_find() does, too.
 */
int table_lock_take(struct database *db, struct cell_call *call,
		    const struct catalog_peer *peer,
		    const struct table_commit_request *commit);
/* The holder has seen that no prepared transaction changes its tables. */
void table_lock_allow_decisions(struct table_lock *lock);
void table_lock_release(struct database *db);

bool table_lock_has(const struct table_lock *lock, uint32_t table);
