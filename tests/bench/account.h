/*
 * The accounts of table.h in celldb: what db::table would generate, and what cellc would
 * provision.
 */
#pragma once

#include "table.h"

#include <cell/table.h>

#define ACCOUNT_STORE "bench"

/* Its key is id, and city has an index. */
struct account {
	uint64_t id;
	const char *owner;
	uint32_t city;
	int64_t balance;
};

/* A table of accounts. It keeps NAME, and can be used once it is provisioned. */
struct cell_table account_table_make(const char *name);

enum account_shape {
	ACCOUNT_PLAIN,
	ACCOUNT_NOTE,       /* one more column, which is NULL */
	ACCOUNT_NOTE_FILLED /* the same with a default, so each row is written again */
};

/* Provision N tables in one request, and set their versions. Dies if celldb refuses. */
void account_provision(struct cell_call *call, struct cell_table *tables, size_t n,
		       enum account_shape shape);

/* Dies if ERR is an error. CALL has its text. */
void account_must(struct cell_call *call, int err, const char *what);
