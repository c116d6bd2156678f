/*
 * cell db: what its files have in common. ../cmd.c has the table of commands, table.c finds
 * tables, value.c reads and prints values, json.c the same in JSON, and the rest are
 * the commands, by what they are about.
 *
 * Functions return 0, or negative with the text in the command or its call, as
 * command_end() wants it.
 */
#pragma once

#include "celldb.cell.h"

#include <cell/internal/show.h>
#include <cell/internal/table/schema.h>

struct options {
	const char *where;
	const char *index;
	const char *from;
	const char *to;
	const char *prefix;
	uint64_t limit; /* UINT64_MAX: it was not given */
	const char *order;
	const char *store;
	bool csv;
	bool writes;
	const char *decimal;
	const char *encoding;
	const char *zone;
	bool verbatim;
	const char *sqlite;
	struct opts_list skip;
	bool keeps;
	bool reverse;
	uint64_t after; /* UINT64_MAX: it was not given */
	uint64_t stale_ns;
	bool force;
	bool drops_rules;
	const char *shard_key, *regions, *region, *home, *forget;
	struct opts_list merges;
	bool shows, adds, drops;
	const char *into;
	const char *keys;
	struct opts_list only;
	const char *commits, *since;
	uint64_t min_rows;
	bool is_sure, is_dry;
};

/* The database cell, whatever a generated stub would call. Without the default deadline of
 * 30 s if IS_LONG: an hour. */
struct cell_call *db_call(struct command *command, bool is_long);

/* ---- table.c ---- */

/* How the versions that are deployed declare a table. */
struct db_deployed {
	const char *program;
	const struct table_table *tables;
	size_t n;
};

/* A table that a command is about. */
struct db_table {
	struct command *command;
	struct cell_call *call; /* to the database; has its memory */
	const struct celldb_table_info *info;
	struct schema *schema; /* as it is now */
	struct schema *stored; /* see personal.c; NULL = SCHEMA is what the database has */
	struct table_table_ref ref;  /* the table as it is, whatever its version */
	const struct facts *engine;  /* NULL for celldb */
	uint32_t versions;           /* see versions.c; 0 = it is no custom table */
	uint32_t max_age_ms;         /* of --stale; 0 = reads are fresh */
	struct db_deployed deployed; /* only for a command that stores new values */
	bool has_owner;              /* only for writes: it is an external or adopted table */
	bool is_exported;            /* its rows are read to be kept elsewhere */
};

/* Fill *RET, if TABLE has an enum column. See deployed.c. */
int db_deployed_read(struct command *command, const struct table_table *table,
		     struct db_deployed *ret);
/* Refuse the row VALUES if it has an enumerator that no version of `deployed` has. */
int db_deployed_check(const struct db_table *table, const struct value *values);
/* The same for a write to COLUMN whose values are not known beforehand. */
int db_deployed_check_column(struct command *command, const struct db_deployed *deployed,
			     const struct table_column *column);

/* Take TYPED apart: NAME, or STORE/NAME. *RET_STORE is "" without one. */
int db_name_parse(struct command *command, const char *typed, const char **ret_store,
		  const char **ret_name);
/* Ask ENGINE for its tables. False if it is celldb, does not run, or does not answer. */
struct database_status_report;
bool db_engine_lists(struct cell_call *call, const struct facts *engine,
		     struct database_status_report *ret);
/* Table I of REPORT. The external ones follow the others. */
const struct database_table *db_engine_table(const struct database_status_report *report,
					     size_t i);
/* Find the table that the first argument names, as its program sees it. */
int db_table_find(struct db_table *ret, struct command *command);
/* The table that the user has TYPED, as it is stored. */
int db_table_find_stored(struct db_table *ret, struct command *command, const char *typed,
			 const struct options *options);
/* As db_table_find(), for a command that only reads, and has --stale. */
int db_table_find_stale(struct db_table *ret, struct command *command,
			const struct options *options);
/* The table NAME of STORE, or of any store if that is "". */
int db_table_open(struct db_table *ret, struct command *command, const char *store,
		  const char *name);
/* The same in ENGINE, which may be NULL for celldb. The others need STORE. */
int db_table_open_in(struct db_table *ret, struct command *command,
		     const struct facts *engine, const char *store, const char *name);
/* Give TABLE the schema of DECLARATION. */
int db_schema_make(struct db_table *table, const struct table_table *declaration);
void db_table_done(struct db_table *table);

/* Fail, as the table has no column NAME. */
int db_no_column(const struct db_table *table, const char *name);

/* Zeros for N + 1 items, in CALL. Aborts when there is no memory. */
void *db_take(struct cell_call *call, size_t n, size_t size);
/* The same for one row, all NULL. */
struct value *db_row_new(const struct db_table *table);

/* The key that --index names, or the primary one: its number on the wire. */
int db_key_find(const struct db_table *table, const char *index, unsigned *ret_key);

int db_list(struct command *command, const struct options *options);
int db_describe(struct command *command, const struct options *options);
int db_drop(struct command *command, const struct options *options);

/* ---- audit.c ---- */

/* Audit COMMAND if it changes or copies tables, and its line has no values of rows. */
void db_audit(struct command *command, const struct options *options, char **argv);
/* The others name only their table: values, keys and conditions may be personal. */
void db_audit_write(struct command *command, const char *store, const char *name);
/* Add a number to the entry of the outcome. The first of a NAME counts. */
void db_audit_count(const char *name, uint64_t n);

/* ---- elsewhere.c ---- */

/*
 * Warn if other engines have celldb's table NAME, too. If NAME is NULL, name all their tables
 * of STORE, which may be "" for any. Returns the number of tables.
 */
size_t db_engines_note(struct command *command, const char *store, const char *name);
/* Name each engine that has run here before, and is stopped. ONLY may be NULL for all. */
void db_stopped_note(struct command *command, const struct facts *only);
/* Fail if the program of STORE (or "") with the table NAME (or NULL) is tied to another node.
 */
int db_check_node(struct command *command, const char *store, const char *name);

/* ---- loss.c ---- */

/* VALUES are decoded from ROW. Apply its flags for NULL lists and lost nulls. */
void db_row_flags_read(const struct db_table *table, struct cell_bytes row,
		       struct value *values);
/* VALUES leave the database. Warn once for each column that has `has_lost_null`. */
void db_lost_nulls_warn(const struct db_table *table, const struct value *values);
/* Databases spell numbers in their own ways. JSON that does not fit is shown as it is. */
void db_normal_form_take(const struct db_table *table, const struct schema_column *column,
			 struct value *value);
/* Warn once if a new document of MongoDB will not hold GIVEN in its column I. */
void db_document_warn(const struct db_table *table, size_t i, const struct value *given);

/* ---- owner.c. IS_GIVEN says for each column whether the input names it. ---- */

/* Set `has_owner`. */
int db_owner_read(struct db_table *table);
/* Whether the database decides the value of column I. */
bool db_is_left(const struct db_table *table, const bool *is_given, size_t i);

/* Its default may use up a number, so DB_SCOPE_REQUIRED leaves it out. */
bool db_is_number_key(const struct schema_column *column);

enum db_scope { DB_SCOPE_KEY, DB_SCOPE_REQUIRED, DB_SCOPE_ALL };
/* Give VALUES the database's defaults for such columns of SCOPE. */
int db_defaults_fetch(const struct db_table *table, const bool *is_given, enum db_scope scope,
		      struct value *values);

bool db_list_is_empty(const struct schema_column *column, const struct value *value);

struct db_change {
	const bool *is_given;
	const struct value *values;
	const struct value *stored; /* NULL: the row is new */
	bool keeps;                 /* a stored row keeps the columns that are not given */
	bool is_csv;
	bool is_typed; /* as COLUMN=VALUE, and not a row that a scan may have printed */
};

/* Make WRITE tell the owner's database what the bytes of a row cannot. In the table's call.
 */
void db_write_amend(const struct db_table *table, const struct db_change *change,
		    struct table_write *write);
/* Whether it is an owner's table of PostgreSQL or SQLite, with its own defaults and JSON. */
bool db_has_sql_owner(const struct db_table *table);
/* Give WRITE the sealed VALUES. It keeps what db_write_amend() has told. */
void db_write_replace(const struct db_table *table, const struct value *values,
		      struct table_write *write);

/* ---- value.c ---- */

/* False unless TEXT is a UUID with hyphens, and COLUMN is for one. */
bool db_uuid_parse(const struct db_table *table, const struct table_column *column,
		   const char *text, struct value *ret);

/*
 * TEXT, as typed, for COLUMN: a literal as in C, text with or without its quotes, bytes as
 * 0x…, a list as in JSON, NULL. The error names the column.
 */
int db_value_parse(const struct db_table *table, const struct table_column *column,
		   const char *text, struct value *ret);

/* TEXT without quotes, whatever it looks like. */
int db_text_parse(const struct db_table *table, const struct table_column *column,
		  const char *text, struct value *ret);

/*
 * Values for the first columns of key KEY, as --from has them: "Rome,7". A comma in quotes or
 * brackets is part of a value, and all are if the key has one column. *RET_N were given.
 */
int db_key_parse(const struct db_table *table, unsigned key, const char *text,
		 struct value *values, size_t *ret_n);

/* For people: text as it is, everything else as a literal. Lives in the table's call. */
const char *db_value_text(const struct db_table *table, const struct table_column *column,
			  const struct value *value);

/* VALUES as bytes, in the table's call. */
int db_row_encode(const struct db_table *table, const struct value *values,
		  const uint8_t **ret_bytes, size_t *ret_len);
int db_row_decode(const struct db_table *table, const uint8_t *bytes, size_t len,
		  struct value *values);
/* Only the columns of the primary key. */
int db_key_encode(const struct db_table *table, const struct value *values,
		  const uint8_t **ret_bytes, size_t *ret_len);

/* ---- personal.c ---- */

/* If TABLE has personal data, set `stored`, and take the hidden columns out of `schema`. */
int db_personal_reveal(struct db_table *table);
/* The columns of KEY in VALUES, as the database looks them up. For any table. */
int db_index_encode(const struct db_table *table, unsigned key, const struct value *values,
		    const uint8_t **ret_bytes, size_t *ret_len);
/* The others need `stored`. Fetch the keys of ROWS, and decode one of them. */
int db_personal_prepare(const struct db_table *table, const struct table_rows *rows);
int db_personal_decode(const struct db_table *table, const uint8_t *bytes, size_t len,
		       struct value *values);
/* Refuse a range of KEY, or a filter, that needs personal values. */
int db_personal_check_scan(const struct db_table *table, const struct options *options,
			   unsigned key);
/* Fail if the program has yet to seal rows of the table. Until then, they have no hashes. */
int db_personal_need_sealed(const struct db_table *table);
/* The same, if KEY has a personal member. */
int db_personal_check_key(const struct db_table *table, unsigned key);
/* Give COMMIT sealed copies of its writes, which are all of one kind. */
int db_personal_seal(const struct db_table *table, struct table_commit_request *commit);

/* ---- json.c ---- */

/* A new reference, never NULL but for want of memory. Integers that a double cannot hold are
 * text, as are NaN and the infinities; bytes are base64. */
json_t *db_row_json(const struct db_table *table, const struct value *values);

/* The way back. Both forms of a number are read. The error names the column. */
int db_value_from_json(const struct db_table *table, const struct table_column *column,
		       const json_t *json, struct value *ret);
/* "NaN", "Infinity" or "-Infinity". False for other text. */
bool db_real_from_name(const char *text, double *ret);
/* ITEM in wire format, without a tag. Returns its end. */
uint8_t *db_item_encode(enum table_column_type type, const struct value *item, uint8_t *out);
/* Every member must be a column. */
int db_row_from_json(const struct db_table *table, const json_t *json, struct value *values);

/* ---- sheet.c: rows as CSV ---- */

/* To stdout: a line with the names of all columns, then lines with values. */
void db_sheet_begin(const struct db_table *table);
void db_sheet_write(const struct db_table *table, const struct value *values);

/* ---- rows: row.c, scan.c, order.c, many.c ---- */

/* A row that others change at the same time is read again so often. */
#define DB_TRIES_MAX 5

/* What is printed row after row: tables of so many rows, or a line each of JSON or CSV. */
struct db_rows {
	const struct db_table *table;
	struct out_column *columns;
	struct out_table *out;
	bool is_csv;
	uint64_t n;
};
void db_rows_begin(struct db_rows *rows, const struct db_table *table, bool is_csv);
int db_rows_add(struct db_rows *rows, const struct value *values);
/* The same from bytes: a db_row_fn whose USERDATA is the struct db_rows. */
int db_rows_add_stored(void *userdata, const uint8_t *bytes, size_t len);
int db_rows_end(struct db_rows *rows);

/* COLUMN=VALUE arguments: what was given, and which columns. */
struct db_given {
	struct value *values;
	bool *has;
};
int db_given_read(const struct db_table *table, struct db_given *ret);

/* Numbers for serial columns that are NULL in VALUES, and the default of a shard key. */
int db_serials_fill(const struct db_table *table, struct value *values);

/* Commit IN, which is about TABLE alone, with an id of its own. */
int db_commit(const struct db_table *table, struct table_commit_request *in,
	      struct table_committed *ret);

/* The rows that OPTIONS ask for. */
int db_scan_read(const struct db_table *table, const struct options *options,
		 struct table_scan_request *ret);
typedef int db_row_fn(void *userdata, const uint8_t *bytes, size_t len);
int db_scan_each(const struct db_table *table, const struct table_scan_request *scan,
		 db_row_fn *fn, void *userdata);
/* versions.c. If TABLE is custom, set `versions`, and take that column out of `schema`. */
int db_versions_hide(struct db_table *table);
/* Give FN each version of the stored ROW, the newest last. Other tables have one. */
int db_versions_each(const struct db_table *table, struct cell_bytes row, db_row_fn *fn,
		     void *userdata);
/* Make WRITE replace the newest version of the stored ROW, and keep the others. */
int db_versions_keep(const struct db_table *table, struct cell_bytes row,
		     struct table_write *write);
/* To ROWS in the order of the columns BY: "city,age". */
int db_scan_ordered(const struct db_table *table, const struct table_scan_request *scan,
		    const char *by, struct db_rows *rows);

/* Whether OPTIONS say which rows, and not only by which index. */
bool db_has_condition(const struct options *options);
/*
 * Change the rows that OPTIONS ask for as GIVEN says, or (NULL) delete them; in one commit.
 */
int db_many(const struct db_table *table, const struct options *options,
	    const struct db_given *given);

int db_get(struct command *command, const struct options *options);
int db_put(struct command *command, const struct options *options);
int db_update(struct command *command, const struct options *options);
int db_delete(struct command *command, const struct options *options);
int db_scan(struct command *command, const struct options *options);
int db_count(struct command *command, const struct options *options);
int db_watch(struct command *command, const struct options *options);

/* ---- migrations.c ---- */

int db_migrations(struct command *command, const struct options *options);
/* TABLE went from the cell FROM to the cell TO. Note the migrations of its store there, too.
 */
int db_migrations_copy(struct command *command, const char *from, const char *to,
		       const struct table_table *table);

/* ---- sql.c ---- */

int db_sql(struct command *command, const struct options *options);

/* ---- import.c ---- */

/* Check all rows of stdin, and then write them. */
int db_import(const struct db_table *table, const struct options *options);

/* ---- export.c ---- */

int db_export(struct command *command, const struct options *options);

/* ---- copy.c, rename.c, replicate.c, rules.c ---- */

int db_apply_rules(struct command *command, const struct options *options);
int db_copy(struct command *command, const struct options *options);
int db_rename(struct command *command, const struct options *options);
int db_replicate(struct command *command, const struct options *options);

/* ---- commits.c, rewind.c ---- */

int db_commits(struct command *command, const struct options *options);
int db_rewind(struct command *command, const struct options *options);

/* ---- shell.c ---- */

/* Ask for commands on the terminal, until there are no more. */
int db_shell(struct command *command);

/* ---- the whole: whole.c, backup.c, restore.c ---- */

int db_stats(struct command *command, const struct options *options);
int db_verify(struct command *command, const struct options *options);
int db_replicas(struct command *command, const struct options *options);
int db_compact(struct command *command, const struct options *options);
int db_rotate_key(struct command *command, const struct options *options);
int db_shards(struct command *command, const struct options *options);
int db_backup(struct command *command, const struct options *options);
int db_restore(struct command *command, const struct options *options);
