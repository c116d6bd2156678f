/*
 * The planner compares a release with its application's record; see cell-changes(7). Pure.
 *
 * Set the first members of a zeroed planner. Then call planner_load() for each record;
 * planner_resolve(); and planner_judge(). All results live in the arena, and
 * `failed` says whether some are missing.
 */
#pragma once

#include "items.h"
#include "record.cell.h"

#include <cell/internal/app_file.h>

/* The amount of data that the mesh holds for an item. */
struct amount {
	uint64_t stored, waiting, failed; /* as in cell.ops.v1.Amount */
	bool may_be_more;
	bool is_adopted;
	bool is_local;             /* some node has data that the others do not see */
	const char *doubt;         /* why it may have more; or NULL */
	const char *old_node;      /* one that cannot rename the item; or NULL */
	const char *unmoving_node; /* one that cannot move it to another cell; or NULL */
	const char *old_blob_node; /* one that cannot move a bucket alone; or NULL */
};

/* Count ITEM, whose data KEEPER has. With NULL, only ask whether the nodes are too old. */
typedef struct amount count_fn(void *userdata, const char *keeper, const char *item);

/* An item, under all of its names. */
struct entry {
	struct record_entry stored;
	const char *running;     /* its name in the running release; or NULL */
	const struct item *next; /* NULL: the next release lacks it */
	bool is_new;             /* the next release is its first */
	bool is_foreign;         /* a program that the planner does not see may use it */

	/* The changes of the next release. Each may be NULL. */
	const char *former_name;      /* that it has until then */
	const char *freed_name;       /* a former one, which a new table takes */
	const char *former_cell;      /* of a group that moves */
	const char *former_keeper;    /* of its data, under the former name */
	const struct app_value *line; /* that renames it for the first time */
	bool takes_used_name;         /* that line's new name was another item's */
	struct entry *rival;          /* which a line would rename to this item, but cannot */
	/* Of a new item: the names that lines give it, and that no release has had. */
	const char **unrecorded;
	size_t n_unrecorded;

	const struct entry *heir; /* of a cell that goes: the new one that the advice names */
	struct amount amount;
	bool is_counted, is_reported;
	bool needs_release; /* a line has changed its record, even if its cell is unchanged */
};

/* A result of the plan that is shown to the owner. */
struct finding {
	bool refuses; /* else it is a warning */
	const char *text;
	const char *advice[2]; /* lines, or NULL */
};

struct planner {
	struct cell_arena *arena;
	const char *application; /* "" for a cell that is deployed alone */
	const char *file;        /* "shop.app"; NULL if the command reads none */
	const char *env;         /* " --env production", or "" */
	struct items past;       /* of versions that have ended */
	struct items running, next;
	struct items foreign; /* of the other deployments */
	/* The lines of [renamed] and [unused]. The second also has those of --accept. */
	const struct app_value *renamed, *unused;
	size_t n_renamed, n_unused;
	bool goes_back;      /* the next release has run before */
	bool is_forced;      /* it may leave anything behind */
	bool accepts_expiry; /* of the tables that it leaves behind */
	bool accepts_reuse;  /* of a table's former name by a new table */
	count_fn *count;
	void *userdata;

	struct entry **entries;
	size_t n_entries;
	struct finding *findings;
	size_t n_findings;
	bool failed;
};

/* ---- entries.c ---- */

/* Add the entries of RECORD that are not known yet. With a CELL, only those that it has had.
 */
void planner_load(struct planner *planner, const struct record_record *record,
		  const char *cell);

/* The entry that has had the name ITEM, or NULL. */
struct entry *entry_find(const struct planner *planner, const char *item);

/* Whether no program uses ENTRY, once the next release runs. */
bool entry_is_unused(const struct entry *entry);

/* Whether a cell of ITEMS declares ENTRY, and does not only subscribe to it. */
bool entry_is_published(const struct entry *entry, const struct items *items);

/* The entries, for the record that the next release carries. */
void planner_store(struct planner *planner, struct record_record *record);

/* Set `renamed` and `unused` of VERSION, whose ITEMS are those of one cell. */
void planner_declare(struct planner *planner, const struct items *items,
		     struct ops_declarations *version);

/* ---- resolve.c ---- */

/* Find the entry of each item, and record the names that the next release gives. */
void planner_resolve(struct planner *planner);

/* ---- judge.c ---- */

/* Add the findings that depend on the data. */
void planner_judge(struct planner *planner);

bool planner_refuses(const struct planner *planner);

/* ---- leftovers.c ---- */

/* After the rollout: replace the findings by those about data that came meanwhile. */
void planner_judge_again(struct planner *planner);

/* ---- findings.c ---- */

/* Count the data of ENTRY. The mesh is asked only once. */
struct amount entry_count(struct planner *planner, struct entry *entry);

/* "14 waiting messages", "3 rows"; "" if there are none. */
const char *amount_text(struct planner *planner, const char *item, struct amount amount);

/* ---- for the files of this folder ---- */

const char *planner_text(struct planner *planner, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void planner_add(struct planner *planner, struct finding finding);

/* Add TEXT to the list, unless it is there. The list is copied: a record may share it. */
void strings_include(struct planner *planner, const char *const **list, size_t *n,
		     const char *text);

/* "shop" of "table shop/item". */
const char *item_scope(struct planner *planner, const char *item);
/* The entry of the cell or topic NAME; or NULL. */
struct entry *entry_named(struct planner *planner, const char *kind, const char *name);

/* A new entry for ITEM, or NULL. */
struct entry *entry_add(struct planner *planner, const struct item *item);
void entry_remove(struct planner *planner, const struct entry *entry);

/* Give ENTRY the name, the cell and the shape of ITEM. */
void entry_update(struct planner *planner, struct entry *entry, const struct item *item);

/* Let another item take NAME, which ENTRY does not have now. */
void entry_free_name(struct planner *planner, struct entry *entry, const char *name);

/* Whether another item has taken NAME from ENTRY, perhaps before its cell was renamed. */
bool entry_has_freed(struct planner *planner, const struct entry *entry, const char *name);

/* Return advice on how the item FROM gets the name TO, or why it cannot. */
const char *rename_advice(struct planner *planner, const char *from, const char *to);

/* ---- lines.c ---- */

/* Whether PATTERN, as a line writes it, matches a name that ENTRY has had. */
bool entry_matches(const struct entry *entry, const char *pattern);
/* The first such entry, or NULL. */
struct entry *pattern_find(const struct planner *planner, const char *pattern);

void line_refuse(struct planner *planner, const struct app_value *line, const char *reason,
		 const char *advice);

/* Whether ENTRY has run in spite of a line under [unused]. No line leaves it behind then. */
bool entry_has_stale_line(const struct entry *entry);

/* The line or --accept that leaves ENTRY behind; or NULL. ENTRY may be NULL. */
const struct app_value *unused_line_find(const struct planner *planner,
					 const struct entry *entry);

/* Record which items the next release declares in spite of a line. Call it after judging. */
void stale_lines_record(struct planner *planner);

/* Add a finding for each line that does nothing. All items must be resolved. */
void lines_check(struct planner *planner);

/* ---- buckets.c ---- */

/* Whether the releases let the bucket FROM go to the cell of the bucket TO. */
bool bucket_can_move(struct planner *planner, const char *from, const char *to);

/* Whether the next release takes the bucket ENTRY out of a cell that is not renamed. */
bool bucket_leaves_cell(struct planner *planner, const struct entry *entry);

/* Refuse a release that would have the buckets of one table in two cells. */
void buckets_judge(struct planner *planner);

/* Add that table to `renamed` of VERSION, if it has a bucket that has ever moved. */
void buckets_declare(struct planner *planner, struct ops_declarations *version);

/* ---- moves.c ---- */

/* ITEM in another SCOPE. */
const char *item_in(struct planner *planner, const char *item, const char *scope);

/* The entry of the cell with whose name ITEM begins; or NULL. */
struct entry *item_cell(struct planner *planner, const char *item);

/* Whether the items A and B have one scope, or their scopes are names of one cell. */
bool item_same_cell(struct planner *planner, const char *a, const char *b);

/* Whether a line can move the item FROM to the cell of the item TO. */
bool item_can_move(struct planner *planner, const char *from, const char *to);

/* Warn of a schedule that leaves one cell, while one of its name comes to another. */
void schedules_judge(struct planner *planner);

/* Whether the next release takes ENTRY to another cell, or renames its cell. */
bool entry_changes_cell(const struct entry *entry);

/* The entry that is called NAME now, or will be once it has gone along; or NULL. */
struct entry *carried_find(struct planner *planner, const char *name);

/* Record that all data of CELL is under its name HOME, such as "cell web". */
void cell_rehome(struct planner *planner, struct entry *cell, const char *home);
