/* The commands of deploying: one program under several names. */
#pragma once

#include "autoscaler.cell.h"
#include "registry.cell.h"

#include <cell/cell.h>
#include <cell/internal/app_release.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/deployment.h>

/* Of a number that was not given. */
#define UNSET UINT64_MAX
/* Of a bundle's hash, for people. */
#define HASH_SHOWN 12

/* The options of all verbs. Texts are NULL, and other values 0, if they were not given. */
struct options {
	uint64_t instances; /* or UNSET */
	const char *node, *near, *label, *region, *package, *package_cell, *acme_root;
	const char *manifest; /* no option: a file that is packed in place of the manifest */
	bool resumes; /* no option: an ended deployment gets its last count and placement */
	bool is_undo; /* no option: any undo, or the rollback of an application */
	bool goes_back; /* no option: an undo to the version that ran just before */
	bool is_of_application;    /* no option */
	bool has_replicated_table; /* no option: some cell of the application has one */
	struct changes *changes;   /* no option: of the whole application; or NULL */
	/* No option: the cell under the name that it has until this release; or NULL. */
	const struct autoscaler_status *predecessor;
	bool separate_tables, plans, checks, removes_data, copies_rows;

	const char *strategy, *steps;
	struct opts_list accept;
	uint64_t wait_ns, move_after_ns;
	uint64_t to;
	bool grant, force, detach, follows, undo;

	uint64_t min, max, period_ns, cooldown_ns; /* or UNSET */
	uint64_t cpu, memory_bytes, p99_ns, calls;
	const char *metric;

	char **argv; /* the whole command line; its arguments stand last */
};

/* Whether --accept names RISK. */
bool options_accept(const struct options *o, const char *risk);

#define OPTION(member) offsetof(struct options, member)
#define OPTION_DETACH                                                                        \
	{                                                                                    \
		'd', "detach", OPTS_FLAG, OPTION(detach),                                    \
			.help = "do not wait for the result"                                 \
	}
/* Of each verb that starts a rollout. */
#define OPTIONS_PACE                                                                         \
	{ 's',                                                                               \
	  "strategy",                                                                        \
	  OPTS_TEXT,                                                                         \
	  OPTION(strategy),                                                                  \
	  .value = "STRATEGY",                                                               \
	  .choices = "rolling|canary|blue-green",                                            \
	  .help = "how the new version replaces the old one (rolling)" },                    \
		{ 0,                                                                         \
		  "steps",                                                                   \
		  OPTS_TEXT,                                                                 \
		  OPTION(steps),                                                             \
		  .value = "PERCENTS",                                                       \
		  .help = "the new version's part in each step: 10%,50%,100%" },             \
		{ 0,                                                                         \
		  "wait",                                                                    \
		  OPTS_DURATION,                                                             \
		  OPTION(wait_ns),                                                           \
		  .value = "DURATION",                                                       \
		  .help = "how long the gate watches each step" },                           \
		{ 0,                                                                         \
		  "accept",                                                                  \
		  OPTS_LIST,                                                                 \
		  OPTION(accept),                                                            \
		  .value = "RISK",                                                           \
		  .help = "go on despite this risk, which a refusal has named" },            \
		OPTION_DETACH
/* Of each verb that may bring new files. */
#define OPTIONS_CONSENT                                                                      \
	{ 0, "grant", OPTS_FLAG, OPTION(grant),                                              \
	  .help = "allow rights that the running version does not have" }, \
	{ 0, "copy-rows", OPTS_FLAG, OPTION(copies_rows), .help = "copy the rows of tables that change their engine" }, \
	{                                                                                    \
		'f', "force", OPTS_FLAG, OPTION(force),                                      \
			.help = "accept each risk but slower; that may lose data"            \
	}

struct verb {
	const struct opts_command *table;
	int (*run)(struct command *command, const struct options *o);
};

extern const struct verb deploy_verb, swap_verb, restart_verb, scale_verb, rollout_verb,
	drain_verb, place_verb;

extern const struct opts_argument deployed_cell[];

/*
 * Each function leaves an error's text in the command or in its call. A verb returns what
 * command_usage() does, too.
 */

/* ---- cmd.c ---- */

/* Print a warning, also with --quiet. For lost data or failing calls. */
void warn_always(struct command *command, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* The status of CELL, also if its deployment has ended. CELL_NOT_FOUND: it never had one. */
int status_get(struct command *command, const char *cell,
	       struct autoscaler_status *ret_status);

/* The deployment of CELL, which has not ended. */
int wanted_get(struct command *command, const char *cell,
	       const struct deploy_deployment **ret_wanted);

/* Whether this node has heard of a deployment of CELL. It starts no autoscaler. */
bool is_deployed(struct command *command, const char *cell);

int order_submit(struct command *command, const struct deploy_order *order,
		 struct deploy_deployment *ret_wanted);

/* The start of a bundle's HASH, for people. */
const char *bundle_text(struct command *command, const char *hash);

/* ---- cmd_add.c ---- */

int add_instances(struct command *command, const struct options *o, const char *cell);

/* ---- cmd_place.c ---- */

/* --label and --region as one list with commas; NULL if neither was given. */
const char *labels_given(struct command *command, const struct options *o);

/*
 * The placement of ORDER: that of LAST, changed by O. LAST may have ended, or be NULL.
 * Refuses to spread the local tables of VERSION.
 */
struct version;
int placement_choose(struct command *command, const struct options *o,
		     const struct deploy_deployment *last, const struct version *version,
		     struct deploy_order *order);

static inline bool has_several(uint32_t count, const struct deploy_scaling *scaling)
{
	return scaling ? scaling->max > 1 : count > 1;
}

/* Whether there may be several instances after ORDER, with POLICY. WANTED may be NULL. */
bool order_has_several(struct command *command, const struct deploy_deployment *wanted,
		       const struct deploy_policy *policy, const struct deploy_order *order);

/* Warn if ORDER, with POLICY, runs the cell of STATUS away from files that it has. */
void files_warn(struct command *command, const struct autoscaler_status *status,
		const struct deploy_policy *policy, const struct deploy_order *order);

/* ---- cmd_goals.c, cmd_explain.c ---- */

/* Put the goals of VERSION's marks into its policy. Blocks. */
int goals_read(struct command *command, struct version *version);

/* Give ORDER the count that a new spread needs, unless it has one. WANTED may be NULL. */
void goals_set_count(const struct deploy_deployment *wanted, const struct version *version,
		     struct deploy_order *order);

/* Warn of each goal that the deployment of CELL misses. */
void goals_warn(struct command *command, const char *cell);

/* The same for the result of ORDER, which deploys VERSION. BEFORE may be NULL. */
void goals_warn_ahead(struct command *command, const struct deploy_deployment *before,
		      const struct version *version, const struct deploy_order *order);

/* ---- cmd_version.c ---- */

/* A bundle of this node, and what it says of itself. */
struct version {
	struct registry_bundle bundle;
	const char *source; /* as in struct deploy_revision */
	struct deploy_policy policy;
	struct ops_site site; /* it may have no host */
	bool has_tables;      /* in its node's own database */
	bool has_state, has_port;
	bool lacks_singleton; /* as in its manifest */
	const char *const *before; /* of [deploy], with a NULL behind it; or NULL */
	const char *const *uses;   /* the cells under [uses] */
	size_t n_uses;
	const char *new_key;       /* of its manifest, which 0.5.0 does not know; or NULL */
};

/* Pack the manifest or folder PATH, or else O's package. */
int version_pack(struct command *command, const char *path, const struct options *o,
		 struct version *ret_version);

/* The version of REVISION, which is fetched from other nodes if need be. */
int version_fetch(struct command *command, const struct deploy_revision *revision,
		  struct version *ret_version);

/* ---- cmd_release.c ---- */

/*
 * Make VERSION the wanted one, apply O, and follow the result. IS_AGAIN: roll it out even if
 * it runs already.
 */
int release(struct command *command, const struct options *o, const struct version *version,
	    bool is_again);

/* The first half of release(): all checks, and the order. O has `changes`. It changes nothing. */
int release_prepare(struct command *command, const struct options *o,
		    const struct version *version, bool is_again,
		    struct deploy_order *ret_order);

/* The second half: submit ORDER, and follow the result. */
int release_submit(struct command *command, const struct options *o,
		   const struct version *version, const struct deploy_order *order);

/* ---- cmd_follow.c ---- */

/*
 * Unless O says --detach, wait until WANTED's cell has settled, and show the way there. Fails
 * if the rollout to the revision NUMBER (0: none) does, or if instances are missing.
 */
int follow(struct command *command, const struct options *o,
	   const struct deploy_deployment *wanted, uint64_t number);

/*
 * For a command that has more to do than to wait. After the first, SIGINT, SIGTERM and SIGHUP
 * only make follow() fail with CELL_CANCELLED. After the second, they do not even that. A
 * second SIGINT still ends the command.
 */
void follow_defer_signals(void);
void follow_ignore_signals(void);

/* STATUS for --json, and for a row of a listing. */
json_t *status_json(const struct autoscaler_status *status);

/* "as wanted", or "revision 2, canary, step 2 of 3, 50 % of calls: …", in OUT. */
const char *state_text(const struct autoscaler_status *status, char *out, size_t size);
