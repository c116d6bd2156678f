/* Pairs each table of a planned cell with the one that a stable version has. */
#pragma once

#include "cmd_table_live.h"

struct listing {
	struct command *command;
	const struct planned *cell;
	const struct deploy_deployment *holder; /* it has the table now */
	struct program stable, next;
	struct planned_changes changes;
	/* It is called for each table that changes. OLD is NULL if no stable version has it.
	 */
	int (*visit)(struct listing *listing, const struct table *old,
		     const struct table *next);
	bool visits_unchanged; /* also the tables that both versions declare alike */
};

/* Visit the tables of its cell. Blocks. */
int listing_run(struct listing *listing);

/* The database of TABLE. Of a cell with one on each of several nodes, the first. */
const char *listing_database(const struct listing *listing, const struct table *table);

/*
 * Only a node's owner may read its tables. Then the earlier deploys must tell.
 * LIVE gets no schema if the table is new.
 */
int listing_find_live(struct live *live, const struct listing *listing,
		      const struct table *old, const struct table *next);
