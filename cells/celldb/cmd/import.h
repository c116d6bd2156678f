/*
 * cell db put, with rows from stdin. Stdin is copied to a temporary file, and read from there
 * twice: once to check every row, and once to write them. Memory does not grow with the rows.
 */
#pragma once

#include "cmd.h"

#include <stdio.h>

/* ---- import_file.c: temporary files ---- */

/* A file without a name, for the caller to close. */
int db_scratch_open(struct command *command, FILE **ret);
/* Fail with errno, as reading or writing such a file has failed. */
int db_scratch_fail(struct command *command);

/* Copy all of stdin to TO, as UTF-8. ENCODING may be NULL. */
int db_stdin_copy(struct command *command, const char *encoding, bool keeps_ends, FILE *to);
/* Fail, and name the option that helps. */
int db_not_utf8(struct command *command);

/* ---- rows from that copy ---- */

struct db_place {
	uint64_t line; /* where the row begins, from 1 */
	uint64_t row;  /* from 1 */
};

enum { DB_SOURCE_END = 1 };

/*
 * import.c: check the JSON rows of FILE, and write them. It closes FILE. Stored rows keep
 * the columns that the rows leave out.
 */
int db_import_file(const struct db_table *table, FILE *file);

/* import.c: fail, as the input has a column NAME that the table lacks. */
int db_extra_column(const struct db_table *table, const char *name);

/* import_json.c. Zero it but for the table, SKIP, IS_GIVEN and the rewound file. */
struct db_documents {
	const struct db_table *table;
	const struct opts_list *skip;
	FILE *file;
	bool *is_given; /* of each column: the last row names it */
	uint64_t newlines, row_bytes;
	bool is_in_array;
};

/* The next row into VALUES, or DB_SOURCE_END. *RET_LINE is also set after an error. */
int db_documents_read(struct db_documents *documents, struct value *values,
		      uint64_t *ret_line);

/*
 * import_time.c: as db_value_parse() for a time, but TEXT may lack its zone. ZONE is from
 * --zone. If that is NULL, only a plain date may, and is in UTC.
 */
int db_time_parse(const struct db_table *table, const struct table_column *column,
		  const char *text, const char *zone, struct value *ret);

/* import_csv.c */
struct db_sheet;

/* '.' or ',' for a value of --decimal; 0 if it is neither. */
char db_decimal_mark(const char *word);

/*
 * Find the header of FILE, and its decimal mark unless OPTIONS say it. *RET is for
 * db_sheet_close(), also after an error.
 */
int db_sheet_open(struct db_sheet **ret, const struct db_table *table, FILE *file,
		  const struct options *options);
void db_sheet_close(struct db_sheet *sheet);
/* Back to the first row. */
int db_sheet_rewind(struct db_sheet *sheet);
/* The next row into VALUES, or DB_SOURCE_END. */
int db_sheet_read(struct db_sheet *sheet, struct value *values);
/* Set IS_GIVEN of each column that the header names. */
void db_sheet_given(const struct db_sheet *sheet, bool *is_given);
/* Where the last row or the header began. */
uint64_t db_sheet_line(const struct db_sheet *sheet);
/* After all rows were read: tell the user what was skipped or inferred. */
void db_sheet_tell(const struct db_sheet *sheet);

/* ---- import_gaps.c: columns that the input leaves out ---- */

struct db_gaps {
	const struct db_table *table;
	bool *is_given;      /* of each column: the row at hand names it */
	bool keeps;          /* a stored row keeps its values in the gaps */
	bool has_repeats;    /* an earlier row of the input may have the same key */
	bool *is_reset;      /* of each column: a stored row loses its value */
	uint64_t n_replaced; /* rows with gaps whose key is stored */
};

/* Give VALUES their members' defaults in the gaps that may be NULL. A put would leave those.
 */
void db_gaps_default(const struct db_gaps *gaps, struct value *values);
/* Whether the row at hand gives NULL to a column that an insert would fill. */
bool db_gaps_need_nulls(const struct db_gaps *gaps, const struct value *values);
/* Make the insert WRITE keep its NULLs. Its row must have been through db_gaps_default(). */
void db_gaps_keep_nulls(const struct db_gaps *gaps, struct table_write *write);
/* Give VALUES what the stored row with their key has in the gaps. */
int db_gaps_fill(const struct db_gaps *gaps, struct value *values);
/* Give VALUES the database's defaults, if they replace a stored row. That is *RET_STORED. */
int db_gaps_reset(const struct db_gaps *gaps, struct value *values,
		  struct value **ret_stored);
/* Whether the write of the row at hand may depend on the row that it replaces. */
bool db_gaps_need_stored(const struct db_gaps *gaps);
/* Note what that row loses without it. */
int db_gaps_count(struct db_gaps *gaps, const struct value *values);
/* Warn of the losses, also with -q. */
void db_gaps_tell(const struct db_gaps *gaps);

/* ---- import_keys.c: the keys of all rows, in a temporary file ---- */

#define DB_DIGEST_SIZE 16
/* Rows with an equal key that are named one by one. */
#define DB_REPEATS_MAX 5

/* A row has a key, or needs another row of the file that has it. */
struct db_claim {
	uint8_t digest[DB_DIGEST_SIZE]; /* of the key's number and its values */
	uint64_t owner;                 /* the same for rows with one primary key */
	struct db_place place;
	uint32_t key;
	uint32_t is_need;
};

/* A claim, and the place of another row. It is unset while its row is 0. */
struct db_finding {
	struct db_claim claim;
	struct db_place other;
};

/* Of each kind, what comes first in the file. */
struct db_findings {
	uint64_t n_repeats; /* rows that have the primary key of an earlier one */
	struct db_finding repeats[DB_REPEATS_MAX];
	struct db_finding clash; /* two rows with one value of a unique index */
	struct db_finding unmet; /* a need that no row meets */
	struct db_finding late;  /* one that only a later row meets */
};

/* Compare the N claims in FILE, which are in the order of their rows. 0 or -errno. */
int db_claims_compare(FILE *file, uint64_t n, struct db_findings *ret);

/* ---- import_check.c: what celldb would refuse ---- */

struct db_check;

/* *RET is for db_check_close(), also after an error. */
int db_check_open(struct db_check **ret, const struct db_gaps *gaps);
void db_check_close(struct db_check *check);

/* Check the row at PLACE by itself, and against the rows that are stored. */
int db_check_row(struct db_check *check, struct db_place place, const struct value *values);
/* After the last row: check the rows against each other. */
int db_check_end(struct db_check *check, struct db_findings *ret);
/* Fail with the reason why the row VALUES needs what UNMET says. */
int db_check_unmet(struct db_check *check, const struct db_claim *unmet,
		   const struct value *values);

/* The stored row that has these VALUES of KEY. */
int db_stored_get(const struct db_table *table, unsigned key, const struct value *values,
		  struct table_get_reply *ret);

/* The same, even if the table was empty at first. */
int db_stored_ask(const struct db_table *table, unsigned key, const struct value *values,
		  struct table_get_reply *ret);

/* Whether celldb must give the row a serial number. */
bool db_lacks_serial(const struct db_table *table, const struct value *values);
