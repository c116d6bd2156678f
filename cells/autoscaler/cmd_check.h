/* What a version's program says of itself, and the checks before a rollout. */
#pragma once

#include "cmd.h"

#include "core.cell.h"
#include "ops.cell.h"

#include <cell/internal/manifest.h>
#include <cell/internal/strbuf.h>

/* A version in this node's state folder. All of it lives in the command's call. */
struct program {
	struct core_node_status node;
	const char *manifest;    /* its path */
	const char **attributes; /* the strings of POLICY_SECTION, and a NULL */
	const char **tables;     /* those of ELF_SECTION_TABLES */
	const char **settings;   /* those of CELL_CONFIG_SECTION */
	const char **declared;   /* those of ELF_SECTION_DECLARED */
	const char **signals;    /* those that CELL_JOBS_NOTE() of cell/jobs.h writes */
	const char **numbers;    /* those of ELF_SECTION_NUMBERS; or NULL */
	const char **stored;     /* those of the section cell_stored; or NULL */
	const char **statements; /* see statements_find(); or NULL */
	bool hides_statements;   /* it is not in C, so it makes them at run time */
	bool may_have_tables;    /* its manifest lets it declare some */
	bool may_open_sealed;    /* and get the keys of personal data */
	bool has_old_buckets;    /* its library for buckets cannot follow a rename */
	bool may_keep_keys;      /* of calls: it has an inbox, or is not in C */
	bool has_old_inbox;      /* which does not look under a function's former names */
	uint64_t ready_timeout_ms;
};

/* A cell, with the order that is prepared for it. */
struct planned {
	const struct deploy_deployment
		*wanted; /* NULL: it is new. It may have a former name */
	const struct version *version;
	const struct deploy_order *order;
};

/* The harms of a new version, one line for each cause. */
struct harms {
	struct strbuf callers;     /* --accept callers */
	struct strbuf numbers;     /* --accept numbers */
	struct strbuf old_version; /* --accept old-version */
	struct strbuf unreadable;  /* the same: rows that an older version cannot read */
	struct strbuf fatal;       /* the new version itself could not run */
	bool is_denied;            /* that is because an engine denies access */
};

/* ---- cmd_program.c ---- */

int program_read(struct command *command, const struct registry_bundle *bundle,
		 struct program *ret_program);

/* Only the lists of strings, from the program's file at PATH. */
int program_read_sections(struct command *command, const char *path, struct program *program);

/*
 * Start PROGRAM in a sandbox without a node, a network or its state, and take its schema.
 * Blocks. The text of a failure is in WHY.
 */
int program_describe(struct command *command, const struct program *program,
		     struct ops_schema_report *ret_schema, struct cell_error *why);

/* The same, parsed; NULL after a failure. The caller calls schema_release(). */
struct schema *program_schema(struct command *command, const struct program *program);

/* As program_describe(), for the rest of what it tells. */
int program_list(struct command *command, const struct program *program,
		 struct ops_description *ret_description, struct cell_error *why);

/* ---- cmd_signals.c ---- */

/* Among the `signals` of a program that pauses a run before it would wait again. */
#define NOTE_CHECKS_WAITS "checks-waits"

/* Add to ALL the signals that PROGRAM waits for, and its sleeps. */
int signals_declare(struct command *command, const struct program *program,
		    struct ops_declarations *all);

/* ---- cmd_declarations.c ---- */

/* Decode the body of ITEM, as message_decode() does. */
int declaration_decode(struct cell_arena *arena, const struct ops_declaration *item,
		       const struct cell_message_type *type, void *ret_message,
		       struct cell_error *err);

bool declares_topic(const struct ops_declaration *item);

/*
 * What VERSION declares, as its release would hold it. Blocks. After a failure, which WHY
 * explains, the program has to register itself. CELL_UNIMPLEMENTED: it is too old to tell.
 */
int declarations_read(struct command *command, const struct version *version,
		      const struct ops_declarations **ret_declarations,
		      struct cell_error *why);

/* What BUNDLE declares, by its RELEASE. NULL if its program registers itself. */
const struct ops_declarations *declarations_in(struct command *command,
					       const struct deploy_release *release,
					       const char *bundle);

/* The same for REVISION: DEPLOYMENT's stable one, the one that it rolls out, or NULL. */
const struct ops_declarations *declarations_of(struct command *command,
					       const struct deploy_deployment *deployment,
					       const struct deploy_revision *revision);

/* Warn of each topic that AFTER keeps for a shorter time. */
void declarations_name_losses(struct command *command, const struct ops_declarations *before,
			      const struct ops_declarations *after);

/*
 * Add to MORE, with "; " between them, the uses of topics and tables that only AFTER
 * allows.
 */
void declarations_list_grants(const struct ops_declarations *before,
			      const struct ops_declarations *after, struct strbuf *more);

/* ---- cmd_check.c ---- */

/*
 * Refuse the version of CELL if it would break the callers, or the stable version, unless O
 * accepts that. If O forces it, only warn of the tables: a rollback does not mend them.
 */
int check_version(struct command *command, const struct options *o,
		  const struct planned *cell);

/* ---- cmd_check_encrypted.c ---- */

/*
 * Refuse CELL if a node that may run it lacks a key of its encrypted columns on a shared
 * server. Only warn if O forces it, or is an undo. Blocks.
 */
int check_encrypted(struct command *command, const struct options *o,
		    const struct planned *cell);

/* ---- cmd_check_expiry.c ---- */

/*
 * Refuse VERSION if it brings an expiry back or may do so, unless O accepts that.
 * BEFORE is the cell's deployment, also one that has ended; or NULL.
 */
int check_expiry(struct command *command, const struct options *o,
		 const struct deploy_deployment *before, const struct version *version,
		 const struct deploy_order *order);

/* The same for the stable version, before the rollout of WANTED is rolled back. */
int check_abort(struct command *command, const struct options *o,
		const struct deploy_deployment *wanted);

/* ---- cmd_port.c ---- */

/* If VERSION listens on a port, say who reaches that. Refuse a pace that it cannot keep. */
int port_announce(struct command *command, const struct planned *cell);

/* Hold the release ORDER of a TCP service to one instance, unless its owner wants more. */
int port_limit(struct command *command, const struct planned *cell,
	       struct deploy_order *order);

/* Refuse ORDER if it gives such a service, which an older release has deployed, a second one.
 */
int port_check_scale(struct command *command, const struct deploy_deployment *wanted,
		     const struct deploy_order *order);

/* ---- cmd_check_needs.c ---- */

/* CELL_FAILED_PRECONDITION, with WHY, if this node cannot load VERSION. Blocks. */
int needs_ask(struct command *command, const struct version *version, struct cell_error *why);

/* Whether the placement and the labels of CELL allow NODE. */
struct nucleus_node;
bool may_run_on(struct command *command, const struct nucleus_node *node,
		const struct planned *cell);

/* Refuse CELL if it may be placed on this node, which cannot load it. Blocks. */
int check_needs(struct command *command, const struct planned *cell);

/* Warn of each node that cannot read the manifest, and of files that would stay on one. */
void check_places(struct command *command, const struct planned *cell);

/* Refuse to run a command of VERSION here, if PLACEMENT keeps its state folder elsewhere. */
int state_place_check(struct command *command, const struct version *version,
		      const struct deploy_placement *placement);

/* ---- cmd_check_rollout.c ---- */

/* Refuse CELL if it does not fit its unfinished runs, or is too old for a rename. Blocks. */
int check_rollout(struct command *command, const struct options *o,
		  const struct planned *cell);

/* Refuse the N CELLS, which roll out in this order, if a message does not fit its topic. */
int check_messages(struct command *command, struct changes *changes,
		   const struct planned *cells, size_t n);

/* Refuse ORDER if the autoscaler would. It changes nothing. Blocks. */
int check_order(struct command *command, const struct deploy_order *order);

/* ---- cmd_check_undo.c ---- */

/* The other deployments that may call CELL. */
int callers_list(struct command *command, const char *cell,
		 struct deploy_copies *ret_callers);

/* *RET_CALLER is another deployed cell that may call CELL, or NULL. */
int caller_find(struct command *command, const char *cell, const char **ret_caller);

/* Whether VERSION first ran before the stable version of WANTED did. */
bool is_older_version(const struct deploy_deployment *wanted, const struct version *version);

/*
 * Add a line to HARMS for each deployed cell that may call WANTED, stays as it is in the undo
 * of O, and came after WANTED's stable version. It may need what that version has added.
 * Only for an undo to a version that is_older_version().
 */
int check_newer_callers(struct command *command, const struct options *o,
			const struct deploy_deployment *wanted, struct strbuf *harms);

/* ---- cmd_check_tables.c ---- */

/* Whether PROGRAM declares tables, and all nodes see the rows of each. */
bool tables_are_replicated(struct command *command, const struct program *program);

/* Whether MANIFEST may declare tables at ENGINE, and no user's cell has that name. Waits. */
struct facts;
bool program_declares_at(struct cell_call *call, const struct cell_manifest *manifest,
			 const struct facts *engine);

/*
 * Add a line to HARMS for each table that NEXT, the program of CELL, cannot migrate, or
 * that the program STABLE could not use afterwards. Changes no table.
 */
void check_tables(struct command *command, const struct planned *cell,
		  const struct program *stable, const struct program *next,
		  struct harms *harms);

/* For a first deploy: refuse CELL if rows that come from other cells do not fit it. */
int check_moved_rows(struct command *command, const struct planned *cell);

/* For a first deploy: print the engines' warnings. Refuse it if one denies access. */
int check_adoptions(struct command *command, const struct version *version,
		    const struct deploy_placement *placement);

/* Whether VERSION has a raft, sharded or gossip table. */
bool has_replicated_table(struct command *command, const struct version *version);

/* The `has_tables` of VERSION, but its own tables count, too. */
bool has_local_rows(struct command *command, const struct deploy_deployment *wanted,
		    const struct version *version);

/*
 * Create the sharded tables of VERSION, before its first start. The first one founds all
 * shards, which may take longer than a start may. The start does it again, and reports any
 * failure.
 */
void shards_prepare(struct command *command, const struct version *version);

bool declares_aggregate(const struct ops_declaration *item);

/* ---- cmd_backfill.c ---- */

/*
 * Have celldb fill the new indexes of VERSION before its first start, and show the progress.
 * That may take longer than a start may. Fails if rows break a new unique index.
 */
int backfills_await(struct command *command, const struct version *version,
		    const struct deploy_placement *placement);

/* ---- cmd_table_changes.c ---- */

struct planned_changes {
	const struct planned_change {
		const char *table;
		const char *text; /* "dropped column price of table item" */
		const char *rows; /* that it concerns: "17 rows"; "" if that is not known */
		bool is_final;    /* no undo leads back to the stable version afterwards */
	} *at;
	size_t n;
};

/*
 * The changes that CELL makes to tables that exist, in the command's call.
 * Blocks, and only warns of a failure.
 */
struct planned_changes table_changes_list(struct command *command,
					  const struct planned *cell);

/* CELL has gone back to its stable version. Warn of the changes that stay. */
void table_changes_report_kept(struct command *command, const struct planned *cell);

/* ---- cmd_table_moved.c ---- */

/* Refuse CELL if it takes a table from another cell, and changes it too much for that one. */
int check_moved_tables(struct command *command, const struct options *o,
		       const struct planned *cell);

/* ---- cmd_check_sql.c ---- */

/*
 * Refuse CELL if a statement that PostgreSQL runs as it is written would not fit its table,
 * unless O accepts that. It looks at the new version, and at all deployed cells. Blocks.
 */
int check_sql(struct command *command, const struct options *o, const struct planned *cell);

/* ---- cmd_engines.c ---- */

/*
 * Refuse VERSION if it would leave rows in another engine, unless O forces it or copies them.
 * For a copy, ORDER keeps a deployed cell stopped. STATUS may have no deployment.
 */
int check_engines(struct command *command, const struct options *o,
		  const struct autoscaler_status *status, const struct version *version,
		  struct deploy_order *order);

/* Create those tables, and copy their rows. It may be repeated. */
int engines_copy_rows(struct command *command, const struct version *version);

/* ---- cmd_holders.c ---- */

/*
 * Fill RET_NODES with the nodes that have local rows of VERSION, and a NULL. celldb is asked
 * only if the deploy IS_FIRST: later, the placement says where its rows are.
 */
struct nucleus_node_list;
int holders_find(struct command *command, const struct version *version, bool is_first,
		 const struct nucleus_node_list *mesh, const char **ret_nodes);

/* Refuse a first deploy that declares another node's rows in a new engine or mode. */
int holders_check(struct command *command, const struct options *o,
		  const struct version *version);

/* Refuse the placement NEXT if it lets WANTED's stable version run away from its rows. */
int holders_check_stable(struct command *command, const struct options *o,
			 const struct deploy_deployment *wanted,
			 const struct deploy_placement *next);

/* ---- cmd_check_topics.c ---- */

/*
 * Refuse CELL if it would newly split a topic, or keep messages from their groups. Only warn
 * if that is so already, if its owner accepts it, or if the program does not list its topics.
 * Changes nothing.
 */
int check_topics(struct command *command, const struct options *o,
		 const struct planned *cell);

/* The same for topics between the N CELLS of an application. */
int check_topics_between(struct command *command, struct changes *changes,
			 const struct planned *cells, size_t n, bool has_replicated_table);

/* The same for an ORDER that only scales. It only warns. */
void check_topics_of_scaling(struct command *command, const struct deploy_deployment *wanted,
			     const struct deploy_order *order);

/*
 * If the application has a replicated table, replicate VERSION's new topics that name no
 * mode.
 */
int topics_prefer_raft(struct command *command, const struct options *o,
		       const struct version *version);

/* ---- cmd_check_groups.c ---- */

/*
 * Refuse CELL if a group that it renames or takes from another cell would get messages
 * twice, or misread them, unless O accepts that.
 */
int check_groups(struct command *command, const struct options *o,
		 const struct planned *cell);

/* ---- cmd_check_tasks.c ---- */

/* Refuse CELL if a task of another cell cannot move to it, or may run twice. Blocks. */
int check_tasks(struct command *command, const struct options *o, const struct planned *cell);

/* ---- cmd_check_secrets.c ---- */

/* Refuse CELL if it may run on this node, which does not give it a secret that it declares.
 */
int check_secrets(struct command *command, const struct planned *cell);

/* Refuse BUNDLE if a secret of its manifest is granted only to its cell's FORMER name. */
int check_former_secrets(struct command *command, const struct registry_bundle *bundle,
			 const char *former);

/* ---- cmd_check_stored.c ---- */

/*
 * Warn of each aggregate, time series and kind of document that the stable version of CELL
 * has, and the next one lacks. CELL has no version if it ends.
 */
void check_stored(struct command *command, const struct planned *cell);

/* ---- cmd_check_uses.c ---- */

int check_uses(struct command *command, const struct version *version);
