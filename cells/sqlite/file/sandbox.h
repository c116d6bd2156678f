/* A program's query may only read the tables of its request. See db.h for the conventions. */
#pragma once

#include "db.h"

struct query_tables {
	struct driver_view **views; /* in the program's versions */
	size_t n;
};

/* Until sandbox_leave(), DB runs only such queries. They may call what shadow.h names. */
int sandbox_enter(struct db *db, const struct query_tables *tables);
void sandbox_leave(struct db *db);
