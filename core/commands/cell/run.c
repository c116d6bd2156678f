/* cell run: one instance, ready and healthy, or the reason why not. */
#include "node/changed.h"
#include "node/region.h"

#include "ops.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/command.h>
#include <cell/internal/command_node.h>
#include <cell/internal/command_setup.h>
#include <cell/internal/facts.h>
#include <cell/internal/last_words.h>
#include <cell/internal/manifest_lint.h>
#include <cell/internal/manifest_path.h>
#include <cell/internal/program.h>
#include <cell/internal/replace.h>
#include <cell/internal/routes.h>
#include <cell/internal/subprocess.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define READY_TIMEOUT_NS UINT64_C(120000000000)
/* The wait for a ready instance's health follows --timeout. The node may be starting many. */
#define HEALTH_MIN_MS 2000
#define HEALTH_MAX_MS 20000
/* While the node still names an instance that has ended. */
#define TRIES_MAX    50
#define TRY_PAUSE_MS 20
#define SAID         "; it said: "

struct options {
	bool more;
	bool only_load;
	const char *region;
	uint64_t timeout_ns;
};

static const struct opts_option options[] = {
	{ 'n', "new", OPTS_FLAG, offsetof(struct options, more),
	  .help = "one more instance, even if one runs" },
	{ 'l', "load", OPTS_FLAG, offsetof(struct options, only_load),
	  .help = "make the cell known, and start nothing" },
	{ 'r', "region", OPTS_TEXT, offsetof(struct options, region), .value = "REGION",
	  .help = "on a node with the label region=REGION; global: on any node" },
	{ 't', "timeout", OPTS_DURATION, offsetof(struct options, timeout_ns),
	  .value = "DURATION", .help = "time to wait until it is ready (2m)" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "CELL", .help = "its name, or the path of its manifest or folder",
	  .words = OPTS_CELL, .may_be_path = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell run greeter", "a cell that the node knows" },
	{ "cell run ./hello", "the cell in this folder" },
	{ "cell run --new greeter", "one more instance" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell run",
	.summary = "start an instance of a cell",
	.text = "Succeeds when an instance is ready and healthy, also if it was running "
		"already. Given a path, it replaces instances that are older than the cell's files.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
	.has_json = true,
};

/* ---- starting
 * ------------------------------------------------------------------------------ */

/* Names what CELL uses and nobody here knows: it may be why it is not well. */
static void missing_note(struct command *command, const char *cell)
{
	const struct core_cell_info *cells, *own = NULL;
	size_t n;

	if (node_cells(command_call(command), &cells, &n) < 0)
		return;
	for (size_t i = 0; i < n; i++)
		if (strcmp(cells[i].name, cell) == 0)
			own = &cells[i];
	for (size_t u = 0; own && u < own->n_uses; u++) {
		bool is_known = strchr(own->uses[u], '*') != NULL;
		size_t len = strcspn(own->uses[u], " =");

		for (size_t i = 0; i < n && !is_known; i++)
			is_known = strlen(cells[i].name) == len &&
				   strncmp(cells[i].name, own->uses[u], len) == 0;
		if (!is_known)
			command_note(command, "%s uses '%.*s', which this node does not know",
				     cell, (int)len, own->uses[u]);
	}
}

static int health_check(struct command *command, const struct core_instance_info *instance,
			uint64_t timeout_ms, bool *ret_is_healthy)
{
	const uint64_t wait_ms = MIN(MAX(timeout_ms, HEALTH_MIN_MS), HEALTH_MAX_MS);
	struct cell_call *call = command_call(command);
	struct ops_health_report report;
	int err = ops_health(cell_within_ms(cell_to(call, instance->cell, instance->instance),
					    wait_ms),
			     &report);

	/* A program that speaks no OPS is as well as it says by being ready. */
	if (err == CELL_UNIMPLEMENTED || err == CELL_PERMISSION_DENIED) {
		*ret_is_healthy = true;
		return 0;
	}
	if (err)
		return err;
	*ret_is_healthy = report.healthy;
	if (!report.healthy)
		command_note(command, "%s %" PRIu64 " is unhealthy: %s", instance->cell,
			     instance->instance, report.reason);
	return 0;
}

static bool has_folder(const char *cell)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/%s.cell", cell, cell);
	return access(path, F_OK) == 0;
}

/* The node answers and the cell does not: that is no case for asking again. */
static int spawn_fail(struct command *command, const char *cell, uint64_t since_ns, int err)
{
	struct cell_call *call = command_call(command);
	const struct cell_error error = *cell_error(call);
	struct core_node_status status;
	struct last_words last = { 0 };
	const char *words;

	if (err == CELL_NOT_FOUND && has_folder(cell))
		return command_fail(command, err, "for the folder, type `cell run ./%s`; %s",
				    cell, error.text);
	if (err != CELL_NOT_FOUND)
		missing_note(command, cell);
	if (err == CELL_UNAVAILABLE && core_status(call, &status) == 0) {
		command->exit_on_error = EXIT_UNHEALTHY;
		last = status.log[0] ? last_words_logged(call, cell, since_ns)
				     : last_words_filed(call, cell);
	}
	words = last.n == 1 ? last.lines[0] : NULL;
	/* A program of libcell's tells cellcore, too. */
	if (words && strstr(error.text, last_words_after_name(words)))
		words = NULL;
	if (words && strlen(error.text) + strlen(words) + sizeof SAID <= sizeof error.text)
		return command_fail(command, err, "%s" SAID "%s", error.text, words);
	/* They belong to the error, so -q does not hide them. */
	for (size_t i = 0; (words || last.n > 1) && i < last.n; i++) {
		out_print(&command->err, OUT_PLAIN, "%s: %s", cell, last.lines[i]);
		(void)fputc('\n', command->err.file);
	}
	return command_fail(command, err, "%s", error.text);
}

/*
 * Find or start an instance, and check its health. The node may name one that was killed a
 * moment ago. Then we ask again. An instance that we have started gets no second try.
 */
static int instance_await(struct command *command, const struct options *o, const char *cell,
			  struct core_instance_info *instance, bool *ret_is_healthy)
{
	struct cell_call *call = command_call(command);
	const struct core_spawn_request in = { .cell = cell, .only_if_none = !o->more };
	uint64_t began_ms = clock_ms(CLOCK_MONOTONIC);

	for (unsigned tries = 1;; tries++) {
		struct out_progress progress = { .out = &command->err };
		bool is_older;
		int err;

		if (!command->opts.common.quiet)
			out_progress(&progress, "starting %s", cell);
		err = core_spawn(cell_within_ms(call, o->timeout_ns / 1000000), &in,
				 instance);
		out_progress_end(&progress);
		if (err)
			return err;
		is_older =
			instance->started_ms_ago > clock_ms(CLOCK_MONOTONIC) - began_ms + 1;
		err = health_check(command, instance, o->timeout_ns / 1000000,
				   ret_is_healthy);
		if (!is_older || tries == TRIES_MAX ||
		    (err != CELL_UNAVAILABLE && err != CELL_NOT_FOUND))
			return err;
		(void)cell_sleep_ms(call, TRY_PAUSE_MS);
	}
}

static int spawn(struct command *command, const struct options *o, const char *cell,
		 bool *ret_is_healthy)
{
	struct core_instance_info instance;
	char age[OUT_NUMBER_SIZE];
	uint64_t began_ns = clock_ns(CLOCK_REALTIME);
	int err = instance_await(command, o, cell, &instance, ret_is_healthy);

	if (err) {
		err = spawn_fail(command, cell, began_ns, err);
		if (err == CELL_UNAVAILABLE)
			routes_give_up(command_call(command), cell);
		return err;
	}
	if (!*ret_is_healthy) {
		missing_note(command, cell);
		command_note(command, "see its log: cell logs %s", cell);
		return 0;
	}
	if (command->is_json)
		return command_json(command, node_instance_json(&instance));
	command_note(command, "%s %" PRIu64 " is ready (pid %u, up %s)", cell,
		     instance.instance, instance.pid,
		     out_duration(age, instance.started_ms_ago * 1000000));
	if (!command->opts.common.quiet)
		routes_announce(command, cell, instance.instance);
	return 0;
}

/* ---- old instances ------------------------------------------------------------------------
 */

/* Show the warnings about MANIFEST's cell that only the node has, such as refused roles. */
static void warnings_show(struct command *command, const struct cell_manifest *manifest)
{
	struct core_mistake_list list;

	if (core_list_mistakes(command_call(command), &list) < 0)
		return;
	for (size_t i = 0; i < list.n_mistakes; i++) {
		const struct core_mistake *it = &list.mistakes[i];

		if (strcmp(it->cell, manifest->name) == 0 &&
		    strcmp(it->text, manifest->warning.text) != 0)
			command_note(command, "warning: %s", it->text);
	}
}

/*
 * Show the warnings of CELL's manifest, and set *RET_MS to the last change of its files.
 * Returns the manifest's path, or NULL if we cannot read it. The node reports such errors.
 */
static const char *files_check(struct command *command, const char *cell, uint64_t *ret_ms)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const struct core_list_request in = { .cell = cell, .after_name = "" };
	struct core_cell_page page;
	struct setup setup;

	*ret_ms = 0;
	if (core_list_cells(command_call(command), &in, &page) < 0 || !page.n_cells ||
	    setup_find(&setup, NULL, NULL) < 0)
		return NULL;
	*strrchr(setup.conf, '/') = '\0';
	if (cell_manifest_read_overridden(&manifest, page.cells->manifest, setup.conf, NULL) <
	    0)
		return NULL;
	command_warn(command, &manifest->warning);
	if (page.cells->of_user && (facts_declare_roles(manifest) || facts_shipped(cell)))
		warnings_show(command, manifest);
	*ret_ms = changed_last_ms(manifest, setup.conf);
	return page.cells->manifest;
}

/* Replace the instances that started before the last change. Without MAY_REPLACE, name them.
 */
static int instances_renew(struct command *command, const struct options *o, const char *cell,
			   bool may_replace)
{
	struct cell_call *call = command_call(command);
	const struct core_instance_info *instances;
	uint64_t changed_ms, now_ms;
	const char *path = files_check(command, cell, &changed_ms);
	size_t n = 0;
	int err = path && !o->only_load ? node_instances(call, cell, &instances, &n) : 0;

	now_ms = clock_ms(CLOCK_REALTIME);
	for (size_t i = 0; !err && i < n; i++) {
		const struct core_instance_info *old = &instances[i];
		/* One that still starts has the old files, too, and we would wait for it. */
		const bool runs = old->state == CORE_INSTANCE_STATE_READY ||
				  old->state == CORE_INSTANCE_STATE_STARTING;

		if (!runs || now_ms - old->started_ms_ago + 1 >= changed_ms ||
		    changed_ms > now_ms)
			continue;
		if (!may_replace) {
			command_note(command,
				     "warning: %s has changed since instance %" PRIu64
				     " started; to replace it: cell run %s",
				     cell, old->instance, path);
			break;
		}
		command_note(command, "%s has changed: replacing instance %" PRIu64, cell,
			     old->instance);
		err = instance_replace(call, cell, old->instance, o->timeout_ns / 1000000);
	}
	return err;
}

/* Refuse the manifest PATH if it uses a name of a private application. */
static int owners_check(struct command *command, const char *path)
{
	const char *const argv[] = { "cell-app", "-q", "check", path, NULL };
	const struct core_list_request nucleus = { .cell = "nucleus", .after_name = "" };
	struct subprocess child = SUBPROCESS(NULL, argv);
	struct core_cell_page page;
	char *program;
	int status = 0, r = core_list_cells(command_call(command), &nucleus, &page);

	/* Without a nucleus, nothing is deployed. The next call reports an error. */
	if (r < 0 || !page.n_cells || page.cells->state == CORE_INSTANCE_STATE_GONE)
		return 0;
	child.path = program = program_beside(argv[0]);
	if (program)
		r = subprocess_run(&child, &status);
	free(program);
	if (r < 0)
		return command_fail(command, r, "cannot run cell-app: %s", strerror(-r));
	if (status == 0)
		return 0;
	command->exit_on_error = subprocess_code(status);
	return command_fail(command, CELL_PERMISSION_DENIED, "nothing was started");
}

/* A cell that runs already may go on, as one that is deployed may. */
static int known_check(struct command *command, const char *cell)
{
	const struct core_list_request in = { .cell = cell, .after_name = "" };
	struct core_cell_page page;

	if (core_list_cells(command_call(command), &in, &page) < 0 || !page.n_cells ||
	    !page.cells->of_user || page.cells->instances || access(page.cells->manifest, R_OK) < 0)
		return 0;
	return owners_check(command, page.cells->manifest);
}

/* The node reports a manifest that does not parse. */
static int lint(struct command *command, const char *path)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct inifile_warning doubts;
	int err;

	if (cell_manifest_read(&manifest, path, NULL) < 0)
		return 0;
	err = manifest_lint_file(manifest, &doubts, &command->error);
	if (!err)
		command_warn(command, &doubts);
	return err;
}

static int load(struct command *command, const char *path, const char **ret_cell)
{
	const struct core_load_request in = { .path = path };
	struct core_cell_info info;
	int err = core_load(command_call(command), &in, &info);

	if (err == 0)
		*ret_cell = info.name;
	return err;
}

/* A Makefile runs what it has built. A deployed cell runs already, and stays as it is. */
static bool is_left_alone(const char *path)
{
	const char *said = getenv(POLICY_BUILD_VARIABLE), *name = strrchr(path, '/') + 1;
	size_t len = said ? strcspn(said, " ") : 0;

	return len && strncmp(name, said, len) == 0 && strcmp(name + len, ".cell") == 0;
}

static int run(struct command *command, const struct options *o, const char *what,
	       bool *ret_is_healthy)
{
	char path[PATH_MAX];
	uint64_t began_ns = clock_ns(CLOCK_REALTIME);
	bool by_path = manifest_path_is_meant(what);
	int err = 0;

	if (o->region && (o->only_load || o->timeout_ns != READY_TIMEOUT_NS))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--load and --timeout do not go with --region");
	if (o->region) {
		*ret_is_healthy = true;
		return region_run(command, what, o->region, o->more);
	}
	if (by_path) {
		err = manifest_path_find(command, what, path);
		if (err == 0)
			err = lint(command, path);
		if (err == 0)
			err = owners_check(command, path) ?: load(command, path, &what);
		if (err == CELL_ALREADY_EXISTS && is_left_alone(path)) {
			*ret_is_healthy = true;
			return 0;
		}
	} else if (strchr(what, '@')) {
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "cell run starts cells only on this node; for another "
				    "node: cell deploy %s",
				    what);
	} else if (o->only_load) {
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--load needs the path of a manifest, not a name");
	} else {
		err = known_check(command, what);
	}
	if (err)
		return err;
	err = instances_renew(command, o, what, by_path && !o->more);
	if (err)
		return spawn_fail(command, what, began_ns, err);
	if (!o->only_load)
		return spawn(command, o, what, ret_is_healthy);
	*ret_is_healthy = true;
	command_note(command, "%s is known to the node", what);
	return 0;
}

int main(int argc, char **argv)
{
	struct options o = { .timeout_ns = READY_TIMEOUT_NS };
	struct command command;
	bool is_healthy = false;
	int exit_code;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	exit_code = command_end(&command,
				run(&command, &o, command_arg(&command, 0), &is_healthy));
	return exit_code == 0 && !is_healthy ? EXIT_UNHEALTHY : exit_code;
}
