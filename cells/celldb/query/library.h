/*
 * SQLite, loaded by the first query, and the memory that it may take. The macros of
 * <sqlite3ext.h> lead each of its functions through a table, as in an extension.
 */
#pragma once

#include <cell/error.h>
#include <sqlite3ext.h>
#include <stdbool.h>
#include <stddef.h>

extern const sqlite3_api_routines *sqlite3_api;

/* Of one query, and of all together. Runaways cannot take the first MiB of another query. */
#define BUDGET_BYTES      ((size_t)64 << 20)
#define BUDGET_ALL_BYTES  ((size_t)256 << 20)
#define BUDGET_SAFE_BYTES ((size_t)1 << 20)

struct budget {
	size_t bytes;
	size_t charged_bytes; /* of them, by source_charge() */
	size_t peak_bytes;
};

/* This budget is charged for the memory that SQLite takes on this thread; NULL = none. */
extern _Thread_local struct budget *budget_in_use;

/* A run has ended: give back what its sources were charged. */
void budget_settle(struct budget *budget);

/* From any thread. 0, or CELL_FAILED_PRECONDITION if the library is missing or too old. */
int library_load(struct cell_error *err);

/* Whether MESSAGE is the library's for an integer that overflows. It has no code for that. */
bool library_says_overflow(const char *message);
