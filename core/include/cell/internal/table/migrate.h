/*
 * From one version of a table to the next: what would have to be done, what of it is safe,
 * and what to say of the rest. Pure: the database counts rows, this decides.
 *
 *	migration_plan()   old and new schema → steps; some need a count
 *	the database       counts, for each step that needs it
 *	migration_judge()  steps with counts → 0, or refusals with remedies
 *	the database       carries the steps out, in order, in one transaction
 */
#pragma once

#include <cell/internal/table/rename.h>
#include <cell/internal/table/schema.h>

/*
 * A column is the same as the one of its name, of its `renamed_from`, or of a name that it
 * got by a later rename. An index, a check or a reference is the same as one that says the
 * same, wherever it stands. Steps come in an order in which they can be taken: what stands on
 * columns goes first and comes last.
 */
enum migration_kind {
	MIGRATION_CREATE,     /* the table, with all that it has: the only step then */
	MIGRATION_ADD_COLUMN, /* rows get its default; now() and uuid() each its own, written
			       */
	MIGRATION_RENAME_COLUMN, /* keeps its number */
	MIGRATION_DROP_COLUMN,
	MIGRATION_RETYPE_COLUMN, /* another type, length, fixed or native: migration_convert()
				  */
	MIGRATION_SET_NULLABLE,
	MIGRATION_SET_REQUIRED, /* NULLs become its default */
	/* Or serial. For rows to come: those that have the old one unwritten are written
	   first. */
	MIGRATION_SET_FALLBACK,
	MIGRATION_SET_COMPUTED,  /* or changed, or no longer; every row is computed anew */
	MIGRATION_SET_ENCRYPTED, /* or no longer: every row is rewritten */
	MIGRATION_SET_VALUES,    /* of an enum */
	MIGRATION_ADD_INDEX,
	MIGRATION_DROP_INDEX,
	MIGRATION_ADD_CHECK,
	MIGRATION_DROP_CHECK,
	MIGRATION_ADD_REFERENCE,
	MIGRATION_DROP_REFERENCE,
	/* These two are always refused: other nodes may have rows that nobody has counted. */
	MIGRATION_CHANGE_MERGE,
	MIGRATION_CHANGE_SHARD_KEY,
	MIGRATION_CHANGE_HOME,
	MIGRATION_CHANGE_KEY, /* never safe with rows */
	/* A number that another column had, or another number: built against another table.
	   As CHANGE_KEY. */
	MIGRATION_RENUMBER_COLUMN
};

/* What the database has to count before the step is judged. */
enum migration_count {
	MIGRATION_COUNT_NOTHING,
	MIGRATION_COUNT_ROWS,       /* rows of the table */
	MIGRATION_COUNT_HELD,       /* rows in which the old column is not NULL */
	MIGRATION_COUNT_NULLS,      /* rows in which it is NULL */
	MIGRATION_COUNT_UNFIT,      /* rows whose value migration_convert() refuses, or is not
				       lasting */
	MIGRATION_COUNT_DUPLICATES, /* rows whose key in the new unique index another row has
				     */
	MIGRATION_COUNT_VIOLATIONS, /* rows for which the new check is false */
	MIGRATION_COUNT_ORPHANS     /* rows whose reference leads nowhere */
};

struct migration_step {
	enum migration_kind kind;
	enum migration_count count;
	int before;    /* index in the old schema of the column, key, check or reference; -1 */
	int after;     /* in the new one */
	uint64_t n;    /* the count, to be filled in */
	const char *member; /* where it belongs in the struct; "" = at the table */
	/* Whose attribute to blame, as cell_provision_refuse_member() has it: "unique", "table",
	 * "check(balance >= 0)", … */
	const char *macro;
	/* Of MIGRATION_SET_VALUES: the old column, with only the values that keep their
	 * meaning. */
	const struct table_column *lasting;
	/* Of MIGRATION_COUNT_VIOLATIONS: the check, over the new columns. */
	const struct expression *check;
	const char *check_text;
	/* Of MIGRATION_COUNT_DUPLICATES: the text of migration_name_rows(), or "". */
	char *rows;
};

#define MIGRATION_ROWS_SIZE 200

struct migration {
	const struct schema *before; /* NULL: there is no table yet */
	const struct schema *after;
	struct migration_step *steps; /* none: they are the same but for comments */
	size_t n_steps;
	const struct lineage *lineage; /* of BEFORE, or NULL */
};

/*
 * *ret lives in ARENA and points into BEFORE (NULL: there is no such table) and AFTER.
 * LINEAGE is that of BEFORE, or NULL. Returns 0 or -ENOMEM.
 */
int migration_plan(struct migration *ret, const struct schema *before,
		   const struct schema *after, const struct lineage *lineage,
		   struct cell_arena *arena);

/* Whether rows hold the names of COLUMN's enumerators, not their numbers. */
bool migration_has_labels(const struct table_column *column);

/* Whether rows that have no value of COLUMN can get one. */
bool migration_fills(const struct schema_column *column);

bool migration_is_in_unique_index(const struct schema *schema, size_t column);

/* Whether AFTER is the 64-bit form of the 32-bit number BEFORE. */
bool migration_widens(const struct table_column *before, const struct table_column *after);

/* Whether two keys have the same columns, in the same order. Their names do not count. */
bool migration_same_columns(const struct schema *a, const struct schema_key *a_key,
			    const struct schema *b, const struct schema_key *b_key);

/* Whether SCHEMA has an index that a program can use as key I of OLD. */
bool migration_has_index(const struct schema *schema, const struct schema *old, size_t i);

/* Whether a message may show the keys of rows: none of their columns is secret. */
bool migration_may_name_rows(const struct migration *migration);

/*
 * Name two rows that break the unique index of STEP, by their keys. A and B are rows of the new
 * schema. A secret key is not shown.
 */
void migration_name_rows(const struct migration *migration, struct migration_step *step,
			 const struct value *a, const struct value *b, struct cell_arena *arena);

/* A refusal: TEXT ("17 rows violate balance >= 0") and what helps, NOTE ("" = nothing). */
typedef void migration_refused_fn(void *userdata, const struct migration_step *step,
				  const char *text, const char *note);

/*
 * Whether all steps may be taken. NS ("db") is for the remedies: "write
 * [[db::dropped(\"nick\")]] at the table". Returns 0, or CELL_FAILED_PRECONDITION after calling
 * REFUSED for each that may not.
 */
int migration_judge(const struct migration *migration, const char *ns,
		    migration_refused_fn *refused, void *userdata);

/*
 * How to make MIGRATION so that a program with the old schema can go on. In ARENA; "" if there is
 * no advice.
 */
const char *migration_advise(const struct migration *migration, const char *ns,
			     struct cell_arena *arena);

/* The same for dropping COLUMN of OLD, which the new version's rows would lack. */
const char *migration_advise_drop(const struct schema *old, size_t column, const char *ns,
				  struct cell_arena *arena);

/* "added column nick to table account": for people, in ARENA. */
const char *migration_print(const struct migration *migration, const struct migration_step *step,
			    struct cell_arena *arena);

/*
 * VALUE of the column BEFORE as one of AFTER, which it becomes. *ret points where VALUE does,
 * or into ARENA. Only decimals and dates need that, and without memory they do not fit.
 * False: it does not fit: out of range, too long, no value of the enum, a fraction, no UTF-8.
 */
bool migration_convert(const struct table_column *before, const struct table_column *after,
		       const struct value *value, struct value *ret, struct cell_arena *arena);

/*
 * Whether a program that was built with OLD can go on beside a table that is NOW: it reads
 * and writes no column that is gone or means something else, and every column it does not
 * know may be NULL, has a default or is computed. A column is the same as the one with its number,
 * and of the same type; it may have become longer, or nullable: who does not know of NULL reads
 * zero. It may have been widened too: the program's reads fail for a value that does not fit.
 * Returns 0, or CELL_FAILED_PRECONDITION: "built with account.nick, which was dropped;
 * change the declaration to match the table, and build it again". *ret_member is the member
 * of OLD that is in the way, "" for none in particular; it lives as long as OLD.
 */
int migration_coexists(const struct schema *old, const struct schema *now, const char **ret_member,
		       struct cell_error *err);

/* The same without the advice: "built with account.nick, which was dropped". */
int migration_harms(const struct schema *old, const struct schema *now,
		    struct cell_error *err);

/*
 * MIGRATION leads to a declaration that the table has had before, and that is being compiled.
 * Who takes a rule or a name back, or drops a column, means it: *RET_IS_CHANGE. Columns and
 * indexes that the table has got since are no reason for a change: their programs are
 * somewhere.
 *
 * IS_RENAMED: the table's own name is taken back. A rename or a drop must not cost the later
 * columns. So if *RET has a schema, the table is to become that. Returns 0 or -ENOMEM.
 */
int migration_go_back(const struct migration *migration, bool is_renamed,
		      struct cell_arena *arena, bool *ret_is_change, struct derived *ret);
