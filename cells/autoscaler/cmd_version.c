/* A version for a release: its bundle in this node's registry, and its policy. */
#include "cmd_check.h"

#include "core.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>

#define FETCH_MS    (3600 * 1000)
#define SOURCES_MAX 8

static bool serves_mesh(const struct cell_manifest *manifest)
{
	for (size_t i = 0; i < manifest->n_serves_remotes; i++)
		if (strcmp(manifest->serves_remotes[i].node, "*") == 0 &&
		    strcmp(manifest->serves_remotes[i].cell, "*") == 0)
			return true;
	return false;
}

static bool uses_engine(struct cell_call *call, const struct cell_manifest *manifest,
			const struct facts *engine)
{
	struct cell_channels channels = cell_manifest_uses(manifest, engine->name, false);
	struct core_cell_page page = { 0 };

	/* A program that only calls this name may mean a user's cell on another node. */
	if (facts_give_way(engine))
		return program_declares_at(call, manifest, engine);
	if (!cell_channels_is_empty(&channels))
		(void)core_list_cells(call,
				      &(struct core_list_request){ .cell = engine->name },
				      &page);
	return page.n_cells && !page.cells[0].passive;
}

/* Whether MANIFEST's tables are in a database that only its node has. */
static bool has_tables(struct cell_call *call, const struct cell_manifest *manifest)
{
	table_engine_each(engine)
		if (!table_engine_has(engine, ENGINE_SAME_ROWS) &&
		    uses_engine(call, manifest, engine))
			return true;
	return false;
}

/* Whether MANIFEST has no state folder, and uses no cell that keeps messages or objects. */
static bool is_stateless(const struct cell_manifest *manifest)
{
	for (const struct facts *facts = NULL; (facts = facts_next(facts));) {
		struct cell_channels used = cell_manifest_uses(manifest, facts->name, false);

		if (facts->roles & (ROLE_DELIVERER | ROLE_TABLE_USER) &&
		    !cell_channels_is_empty(&used))
			return false;
	}
	return !manifest->state;
}

/* NS in the UNIT of the wire, where 0 means "not given". */
static uint64_t time_in(uint64_t unit_ns, uint64_t ns)
{
	return ns ? ns / unit_ns ?: 1 : 0;
}

static int policy_of(struct command *command, const struct cell_manifest *manifest,
		     struct deploy_policy *ret_policy)
{
	const struct policy *said = &manifest->deploy;
	const struct deploy_scaling scaling = {
		.min = said->min,
		.max = said->max,
		.cpu_percent = said->cpu_percent,
		.memory_bytes = said->memory_bytes,
		.p99_us = time_in(1000, said->p99_ns),
		.calls = said->calls,
		.metric = said->metric.name,
		.metric_target = said->metric.rate,
		.period_ms = time_in(1000000, said->period_ns),
		.cooldown_ms = time_in(1000000, said->cooldown_ns),
	};
	const struct deploy_pace pace = { .strategy = (enum deploy_strategy)said->strategy,
					  .n_steps = said->steps.n,
					  .steps = said->steps.percents,
					  .wait_ms = time_in(1000000, said->wait_ns) };
	const struct deploy_policy policy = { .scaling = said->max ? &scaling : NULL,
					      .pace = &pace,
					      .n_labels = said->n_labels,
					      .labels = said->labels,
					      .node_max = manifest->max_instances,
					      .singleton = manifest->is_singleton,
					      .is_stateless = is_stateless(manifest),
					      .has_cache = strings_have(manifest->labels,
									manifest->n_labels,
									"state=cache"),
					      .serves_mesh = serves_mesh(manifest) };

	return message_copy(cell_arena(command_call(command)), &deploy_policy_type, &policy,
			    ret_policy, &command->error);
}

static int site_of(struct command *command, const struct policy_site *said,
		   struct ops_site *ret_site)
{
	const struct ops_site site = { .n_hosts = said->n_hosts,
				       .hosts = said->hosts,
				       .acme = said->acme,
				       .acme_root = said->acme_root };

	return message_copy(cell_arena(command_call(command)), &ops_site_type, &site,
			    ret_site, &command->error);
}

static const char *new_key_of(const struct cell_manifest *manifest)
{
	if (manifest->port != CELL_PORT_NONE)
		return "port";
	for (size_t i = 0; i < manifest->n_hosts; i++)
		if (starts_with(manifest->hosts[i], "tcp://"))
			return "tcp://";
	if (manifest->has_proxy)
		return "proxy";
	if (manifest->has_loopback)
		return "tcp:";
	if (manifest->n_secret_env)
		return "secret-env";
	for (size_t i = 0; i < manifest->n_env; i++)
		if (strchr(manifest->env[i], '"'))
			return "env = '...'";
	return manifest->n_before ? "before" : NULL;
}

static const char *const *before_of(struct command *command,
				    const struct cell_manifest *manifest)
{
	const char **words = command_alloc(command, (manifest->n_before + 1) * sizeof *words);

	for (size_t i = 0; i < manifest->n_before; i++)
		words[i] = command_text(command, "%s", manifest->before[i]);
	return manifest->n_before ? words : NULL;
}

static const char *const *uses_of(struct command *command,
				  const struct cell_manifest *manifest)
{
	const char **cells = command_alloc(command, (manifest->n_uses + 1) * sizeof *cells);

	for (size_t i = 0; i < manifest->n_uses; i++)
		cells[i] = command_text(command, "%s", manifest->uses[i].cell);
	return cells;
}

static int version_read(struct command *command, const char *hash, struct version *version)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct cell_call *call = command_call(command);
	const struct registry_bundle *bundle = &version->bundle;
	struct program program;
	int err = registry_get_bundle(call, &(struct registry_bundle_name){ hash },
				      &version->bundle);

	err = err ? err : program_read(command, bundle, &program);
	err = err ? err
		  : cell_manifest_parse_attributes(&manifest, bundle->manifest_text,
						   basename(bundle->manifest),
						   program.attributes, &command->error);
	if (err)
		return err;
	version->has_state = manifest->state;
	version->has_port = manifest->port != CELL_PORT_NONE;
	version->before = before_of(command, manifest);
	version->uses = uses_of(command, manifest);
	version->n_uses = manifest->n_uses;
	version->lacks_singleton = manifest->lacks_singleton;
	version->new_key = new_key_of(manifest);
	version->has_tables =
		has_tables(call, manifest) && !tables_are_replicated(command, &program);
	return site_of(command, &manifest->deploy.site, &version->site)
		       ?: policy_of(command, manifest, &version->policy);
}

/* Run `cell registry bundle`. It reports its own errors, and this command then ends as it
 * did. */
static int pack(struct command *command, const char *path, const struct options *o, int out)
{
	char *program = program_beside("cell-registry");
	const char *argv[] = {
		"cell-registry", "bundle", "--json",
		command->opts.common.quiet ? "--quiet" : "--color=auto", [8] = NULL
	};
	struct subprocess child = SUBPROCESS(program, argv);
	const char *value = path ? o->manifest : o->package_cell;
	size_t n = strings_count(argv);
	int status, r;

	if (value) {
		argv[n++] = path ? "--manifest" : "--cell";
		argv[n++] = value;
	}
	argv[n++] = path ? "--" : "--package";
	argv[n] = path ? path : o->package;
	child.out = out;
	r = subprocess_run(&child, &status);
	free(program);
	if (r < 0)
		return command_fail(command, r, "cannot run cell-registry: %s", strerror(-r));
	if (status != 0)
		exit(subprocess_code(status));
	return 0;
}

int version_pack(struct command *command, const char *path, const struct options *o,
		 struct version *ret_version)
{
	cell_cleanup(fd_close) int out = memfd_create("bundle", MFD_CLOEXEC);
	struct cell_arena *arena = cell_arena(command_call(command));
	const char *hash = NULL, *source = NULL;
	json_t *result;
	int err = out < 0 ? command_fail(command, -errno, "memfd_create: %s", strerror(errno))
			  : pack(command, path, o, out);

	if (err)
		return err;
	(void)lseek(out, 0, SEEK_SET);
	result = json_loadfd(out, 0, NULL);
	if (json_unpack(result, "{s:s, s:s}", "hash", &hash, "manifest", &source) == 0) {
		hash = cell_arena_strdup(arena, hash);
		source = cell_arena_strdup(arena, source);
	}
	json_decref(result);
	if (!hash || !source)
		return command_fail(command, CELL_INTERNAL,
				    "cell-registry has named no bundle");
	ret_version->source = source;
	return version_read(command, hash, ret_version) ?: goals_read(command, ret_version);
}

static int bundle_fetch(struct command *command, const struct deploy_revision *revision,
			struct version *ret_version)
{
	struct cell_call *call = cell_within_ms(command_call(command), FETCH_MS);
	const char *nodes[SOURCES_MAX] = { revision->deployer };
	struct registry_fetch_request request = { revision->bundle, 1, nodes };
	struct registry_fetch_cursor cursor;
	struct nucleus_node_list mesh = { 0 };
	struct core_node_status own;
	int err = core_status(call, &own);

	if (err)
		return err;
	ret_version->source =
		strcmp(revision->deployer, own.node) == 0 ? revision->source : "";
	if (version_read(command, revision->bundle, ret_version) == 0)
		return 0;
	/* A revision of the history has no shares: any node may have kept it. */
	(void)nucleus_nodes(call, &mesh);
	for (size_t i = 0; i < revision->n_shares && request.n_nodes < SOURCES_MAX; i++)
		nodes[request.n_nodes++] = revision->shares[i].node;
	for (size_t i = 1;
	     !revision->n_shares && i < mesh.n_nodes && request.n_nodes < SOURCES_MAX; i++)
		nodes[request.n_nodes++] = mesh.nodes[i].name;
	cursor = registry_fetch(call, &request);
	while (registry_fetch_next(&cursor))
		;
	err = registry_fetch_end(&cursor);
	if (err == CELL_UNAVAILABLE)
		return cell_wrap(cell_error_slot(call), err,
				 "start a node that has this version, or deploy it again");
	return err ? err : version_read(command, revision->bundle, ret_version);
}

int version_fetch(struct command *command, const struct deploy_revision *revision,
		  struct version *ret_version)
{
	int err = bundle_fetch(command, revision, ret_version);

	if (err || !revision->policy)
		return err;
	ret_version->policy.application = revision->policy->application;
	ret_version->policy.goals = revision->policy->goals;
	return 0;
}
