/* The own table in which a program notes its migrations of data. */
#pragma once

#include <cell/own.h>
#include <cell/time.h>

#define MIGRATIONS_TABLE "cell_migrations"

struct migration_row {
	uint64_t number;
	const char *name;
	bool done;
	uint64_t position; /* that its last step has left */
	cell_time time;    /* of that step */
};

extern const struct cell_own_table migrations_table;
