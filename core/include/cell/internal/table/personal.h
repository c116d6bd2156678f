/*
 * Personal data in a table. A database sees only ordinary columns. For the member `email`:
 *
 *	email          has its type, and is NULL, except in rows from before the mark
 *	email__sealed  an envelope of <cell/personal.h>, around the value as field 1 of a row
 *	email__hash    the keyed hash of those bytes; only if an index has the member
 *
 * The indexed column `cell__stamp` has the stamp of the hidden columns that a row was
 * written with. So a program finds the rows that it has yet to seal without a full scan.
 *
 * Entries of `dropped` say the rest, as those of former.h do.
 */
#pragma once

#include <cell/call.h>
#include <cell/internal/table/personal_names.h>
#include <cell/internal/table/schema.h>

#define PERSONAL_SUBJECT_ENTRY "subject " /* "subject COLUMN STORE/KIND" */
#define PERSONAL_AUDITED_ENTRY "audited " /* and the name of a column */

/* --- personal.c: pure --- */

/* "STORE/KIND"; NULL if TABLE has no security::subject. */
const char *personal_kind_of(const struct table_table *table);
/* The index of the column with the subject's id, or -1. */
int personal_subject_of(const struct table_table *table);

/* The index of the hidden column with SUFFIX that belongs to the column NAME, or -1. */
int personal_hidden_of(const struct table_table *table, const char *name, const char *suffix);
/* The index of the column that the hidden column I belongs to, or -1. */
int personal_member_of(const struct table_table *table, size_t i);
bool personal_is_hidden(const struct table_table *table, size_t i);
/* The name of the column I as users know it: a hash stands for its member. */
const char *personal_name_of(const struct table_table *table, size_t i);
/* Whether the column NAME is personal data, and whether its reads are logged. */
bool personal_is_member(const struct table_table *table, const char *name);
bool personal_is_audited(const struct table_table *table, const char *name);
/* The index of the stamp's column; -1 if TABLE has no personal columns. */
int personal_stamp_column(const struct table_table *table);
/* Whether two versions of a table name other subjects, or audit a member differently. */
bool personal_marks_differ(const struct table_table *a, const struct table_table *b);
/* Above 0, and below INT32_MAX. */
uint32_t personal_stamp_of(const struct table_table *table);

/* VALUE as an envelope holds it, in ARENA. `at` is NULL without memory. */
struct cell_bytes personal_value_encode(const struct table_column *column,
					const struct value *value, struct cell_arena *arena);
/* TEXT, of an opened envelope, as a value of COLUMN. It points into TEXT or ARENA. */
int personal_value_decode(const struct table_column *column, struct cell_bytes text,
			  struct cell_arena *arena, struct value *ret,
			  struct cell_error *err);
/* Take a row's envelopes, hashes and unsealed values out of VALUES. False if it had none. */
bool personal_row_clear(const struct table_table *table, struct value *values);

/* --- personal_row.c: these may wait for keys; results and errors are in CALL --- */

/* "STORE/KIND:ID" of the row VALUES, in ARENA; or NULL. */
const char *personal_subject_print(const struct table_table *table,
				   const struct value *values, struct cell_arena *arena);
/* The value of COLUMN in the envelope SEALED. It is NULL if that is, or is forgotten. */
int personal_value_open(struct cell_call *call, const struct table_column *column,
			const struct value *sealed, struct value *ret);
/* The hash of VALUE of TABLE's personal COLUMN. */
int personal_value_hash(struct cell_call *call, const struct table_table *table,
			const struct table_column *column, const struct value *value,
			struct value *ret);
/* Give each personal column in VALUES its value. */
int personal_row_open(struct cell_call *call, const struct table_table *table,
		      struct value *values);
/* Make the hidden columns of VALUES anew from the personal ones, which become NULL. */
int personal_row_seal(struct cell_call *call, const struct table_table *table,
		      struct value *values);
