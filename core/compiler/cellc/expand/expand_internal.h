/*
 * The state of one expand_unit() call, and its steps in the order in which expand.c runs
 * them. Results live in the work's arena. A step reports its errors and sets `err`.
 */
#pragma once

#include "../output/assemble.h"
#include "../lock/answer.h"
#include "conflict.h"
#include "../util/diag.h"
#include "expand.h"
#include "folder.h"
#include "providers.h"
#include "request.h"
#include "../util/writer.h"

/*
 * A state of cellc's own: the namespaces that are off. Only providers that query other
 * cells depend on it.
 */
#define FEATURES "cellc:features"
/* Prefix of those, and of the tables that a query reads. No lock has their digests. */
#define OWN_STATE "cellc:"
/* Prefix of the files that attributes name. The lock has their hashes, for review. */
#define FILE_STATE OWN_STATE "file:"
/* The digest of something that does not exist, such as a table not yet created. */
#define ABSENT "0000000000000000000000000000000000000000000000000000000000000000"

/* One declaration, with its request and its answer. */
struct item {
	struct prepared prepared;
	struct answer answer;
	const char *key;
	const char *old_key;        /* of the use in the lock; NULL = none */
	const struct lock_use *use; /* that answers this request; NULL = none */
	bool is_there;              /* ANSWER is filled */
	bool is_new;                /* by the macro cell, in this run */
	bool is_degraded;
	bool is_beside_pii;  /* queries_see_pii() */
	const char *assumed; /* a state taken from the lock, as its cell is down; or NULL */
	struct macro_kept_of *kept; /* the new values, if IS_NEW */
	size_t n_kept;
	/*
	 * The states read, sorted: as they were for the locked answer, and as they are now.
	 * The lock keeps the old digests while the answer stays the same. Otherwise it
	 * would change with each developer's database.
	 */
	struct lock_state *states, *now;
	size_t n_states;
	const char *question;   /* its key in `struct provenance` */
	struct macro_plan plan; /* while the request is under way */
	struct macro_generated_code code;
};

/* The inputs of an expansion. Provisioning uses them to expand again. */
struct expansion_origin {
	bool is_from_cache; /* there is no unit */
	struct unit unit;
	struct project project;
	struct cell_arena *arena;
	const struct lock_state *states; /* that were read */
	size_t n_states;
	struct providers providers; /* with the locks as they were; none if from the cache */
	struct save_trace *trace;   /* NULL if from the cache */
};

struct work {
	const struct unit *unit;
	struct session *session;
	const struct project *project;
	struct cell_arena *arena;
	struct diag *diag;
	struct lock_about about; /* which lock lines to parse */
	struct providers providers;
	struct conflict_context context;
	struct pack pack;
	struct save_trace *trace;
	const char *cwd;
	const char *folder;      /* ".cell/" as seen from CWD */
	const char *prefix;      /* before "exp/…" in markers */
	const char *main_marker; /* the main file as markers spell it */
	const char *main_file;   /* relative to the root */
	const char **main_names; /* of the declarations in it */
	size_t n_main_names;
	const char **emitted;
	size_t n_emitted;
	struct item *items;
	size_t n_items;
	int err; /* 0, or -EINVAL after an error was reported */
};

/* ---- names.c: names of declarations and paths ---- */

/* "struct:account" for D. */
const char *names_plain(const struct declaration *d, struct cell_arena *arena);
/* The same, with a number added if W already has that name in FILE. */
const char *names_declaration(const struct work *w, const struct declaration *d,
			      const char *file);
/* "../.cell/" from a folder below the root; absolute from elsewhere. */
const char *names_prefix(const char *cwd, const struct project *project,
			 struct cell_arena *arena);
/* The main file as the first line marker spells it; "" if there is none. */
const char *names_main_marker(const struct unit *unit, struct cell_arena *arena);

/* ---- headers.c: the headers that providers name ---- */

/* Note the headers that the signatures of the unit's attributes name. */
void headers_of_signatures(const struct work *w);
/* Whether the text has those of ITEM's PLAN. The others are noted, and nothing is reported.
 */
bool headers_are_there(const struct work *w, const struct item *item,
		       const struct macro_plan *plan);

/* ---- lookup.c: find answers in .cell ---- */

/*
 * Fill ITEM from .cell: its kept values, its use in the lock and, if that is current, its
 * answer. Reports nothing.
 */
void lookup_item(struct work *w, struct item *item);
/* The 64-digit key of ITEM, given REQUEST and the N STATES. */
const char *lookup_key(const struct work *w, const struct item *item,
		       const struct macro_plan_request *request,
		       const struct lock_state *states, size_t n);
/* ITEM's key, hashed with its current states if those have changed. */
const char *lookup_question(const struct work *w, const struct item *item);
/* The digest of the state ID, from the running cells; NULL if none reports it. */
const char *lookup_state(const struct work *w, const char *id);
/* The current digest of the state FEATURES. */
const char *lookup_features(const struct work *w);
/* Where the plan of ITEM with KEY is, relative to .cell. */
const char *lookup_plan_path(const struct item *item, const char *key,
			     struct cell_arena *arena);
/* ITEM's first attribute whose provider cannot be asked, or NULL. */
const struct attribute *lookup_unreachable(const struct item *item);

/* ---- ask.c: get answers from the macro cell ---- */

/*
 * Request and validate every missing answer. Checks all plans for conflicts before it
 * requests any code.
 */
void ask_missing(struct work *w);

/* ---- outcome.c: use the answers, once every item has one ---- */

/* Report conflicts of stored answers with the current source, and between items. */
void outcome_check(struct work *w);
/* Fill A with the insertions of all items. */
void outcome_assemble(struct work *w, struct assembly *a);
/* Fill E for compiling, linking and provisioning, and report warnings. */
void outcome_collect(struct work *w, struct expansion *e);
/* Write expansions and locks. With --locked, report the differences instead. */
void outcome_save(struct work *w, const struct assembly *a);
/* Fill the basis of E. Call it after outcome_collect() and outcome_save(). */
void outcome_set_basis(const struct work *w, const struct assembly *a, struct expansion *e);

/* ---- provision.c ---- */

/* Report D, which is about one of the things that E declares. */
void provision_say(const struct expansion *e, const struct macro_diagnostic *d,
		   struct diag *diag);

/* ---- tables.c: tables that have left the source ---- */

/* Report references of E to tables that the project declares no longer. Call it before
 * saving. */
void tables_check_references(struct work *w, const struct expansion *e);
/* Say so if a new table takes the place of another in its file. Call it before saving. */
void tables_note_replaced(struct work *w, const struct expansion *e);

/* ---- numbering.c ---- */

/* Add to E the numbers that the locks give to ITEM, if that is a message or a table. */
void numbering_collect(struct work *w, struct expansion *e, const struct item *item);

/* ---- accessors.c ---- */

/* Add the accessors of references that the unit calls, behind all other insertions. */
void accessors_add(const struct work *w, struct assembly *a);

/* ---- nested.c ---- */

/* Report db::renamed, db::dropped and db::nested at a struct that no table or query has. */
void nested_check_attributes(struct work *w);

/* ---- gossip.c ---- */

/* Report each function that writes a gossip table, and could never commit that. */
void gossip_check_writers(struct work *w);

/* stored.c: give E the strings of the section cell_stored. */
void stored_collect(struct work *w, struct expansion *e);

/* caution_home.c: warn of attributes that may take values out of their home region. */
void caution_homes(const struct work *w);
/* caution_public.c: warn of personal members in arguments that become public. */
void caution_public(const struct work *w);

/* ---- engines.c ---- */

/* Report each atomic function whose tables are in engines that cannot commit together. */
void engines_check_transactions(struct work *w);

/* ---- queries.c: db::query sees the tables of its translation unit ---- */

/* Whether the unit has a security::pii. Then the queries of all engines get its tables. */
bool queries_see_pii(const struct work *w);
/* Whether USE may be from before a table of the unit had personal data. */
bool queries_outdate(const struct work *w, const struct item *item,
		     const struct lock_use *use);
/* Whether ITEM has a db::query. Look it up, and ask for it, after all other items. */
bool queries_has(const struct item *item);
/* Whether ITEM is asked for after the tables. If ANY_WAITS, all queries are, to fail together. */
bool queries_waits(const struct item *item, bool any_waits);
/* Whether a database server checks ITEM's statement against the tables of NS. */
bool queries_need_server(const struct item *item, const char *ns);
/* The prefix of the names of ITEM's table, and its declaration. NULL if it has none. */
const char *queries_table_of(const struct item *item, const struct macro_declared **ret);
/* Add the tables to ITEM's request. They are in no key. */
void queries_tell_tables(const struct work *w, struct item *item);
/* Wait until the cell runs that checks ITEM. A macro has too little time for that. */
void queries_start_checker(const struct work *w, const struct item *item);
/* Append a state for each table that ITEM's new code reads. */
void queries_add_states(const struct work *w, const struct item *item,
			struct lock_state **states, size_t *n);
/* The digest of such a state, as the source declares the table now; or NULL. */
const char *queries_state(const struct work *w, const char *id);

/* ---- remote.c: the schemas of other cells ---- */

struct save_file;

/* Append a file to *FILES for each schema that the new ITEM was expanded with. */
void remote_add_files(const struct work *w, const struct item *item, struct save_file **files,
		      size_t *n);

/* ---- table_names.c ---- */

/* Report the arguments that name a table which E does not declare. An error sets W's. */
void table_names_check(struct work *w, const struct expansion *e);

/* ---- caution.c ---- */

/* Warn where ITEM has less protection than its attributes suggest. */
void caution_report(const struct work *w, const struct item *item);

/* ---- caution_metric.c ---- */

/* METRIC is among the attributes of REQUEST, and A is its source. */
void caution_metric(const struct work *w, const struct macro_plan_request *request,
		    const struct attribute *a, const struct macro_attribute *metric);

/* ---- report.c: diagnostics ---- */

/*
 * Report the errors among the N diagnostics of ITEM in LIST. Returns whether there were
 * any.
 */
bool report_errors(const struct work *w, const struct item *item,
		   const struct macro_diagnostic *list, size_t n);
/* Report the diagnostics that came with ITEM's answer. */
void report_warnings(const struct work *w, const struct item *item);
/* Say so if ITEM's provider has just settled a number that two branches gave away. */
void report_contested(const struct work *w, const struct item *item);
/* Report that ITEM got no valid answer. TEXT is the reason. */
void report_refusal(struct work *w, const struct item *item, const char *text);
/* Report that attribute A has no stored answer and that its cell cannot be asked. */
void report_unreachable(struct work *w, const struct item *item, const struct attribute *a);
/* Warn, once per process, if a stored answer was used because its cell is down. */
void report_stopped_cells(struct work *w);
