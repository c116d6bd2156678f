#include "rpc.h"

#include "../cellcore/instance.h"
#include "../cellcore/rights.h"
#include "../cellcore/route.h"
#include "../cellcore/watch.h"
#include "catalog.h"
#include "conf_keep.h"
#include "data_marks.h"
#include "held.h"
#include "marks.h"
#include "node_files.h"
#include "origin.h"
#include "outside.h"
#include "ports.h"
#include "revisions.h"
#include "servers.h"
#include "upgrade.h"

#include <cell/internal/clock.h>
#include <cell/internal/file.h>
#include <cell/internal/text.h>
#include <core.cell.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <test_node.cell.h>
#include <unistd.h>
#include <version.gen.h>

#define CELLS_PER_PAGE 8
/* So many fit in a packet. */
#define MISTAKES_MAX 8
#define AHEAD_MAX_US (UINT64_C(200) * 365 * 86400 * 1000000)

/* The instance whose state describes CELL best, or NULL. */
static const struct kernel_instance *cell_best(const struct kernel_cell *cell)
{
	static const enum kernel_state order[] = { KERNEL_READY, KERNEL_STARTING,
						   KERNEL_DRAINING, KERNEL_BACKOFF,
						   KERNEL_FAILED };

	for (size_t i = 0; i < sizeof order / sizeof order[0]; i++) {
		const struct kernel_instance *instance = kernel_cell_in_state(cell, order[i]);

		if (instance)
			return instance;
	}
	return NULL;
}

/* Long texts are cut: a cell's line must fit in a packet whatever its manifest says. */
#define CELL_PATH_SHOWN 1024
#define CELL_TEXT_SHOWN 240
#define CELL_USES_SHOWN 24

static const char *words_join(struct cell_arena *arena, const char *const *words, size_t n)
{
	const char *text = n ? words[0] : "";

	for (size_t i = 1; i < n && text; i++)
		text = cell_arena_printf(arena, "%s %s", text, words[i]);
	return text ? cell_arena_printf(arena, "%.*s", CELL_TEXT_SHOWN, text) : "";
}

static void cell_info_of_manifest(struct cell_arena *arena,
				  const struct cell_manifest *manifest,
				  struct core_cell_info *info)
{
	size_t n = manifest->n_uses < CELL_USES_SHOWN ? manifest->n_uses : CELL_USES_SHOWN;
	const char **uses = cell_arena_calloc(arena, n + 1, sizeof *uses);

	info->summary = cell_arena_printf(arena, "%.*s", CELL_TEXT_SHOWN, manifest->summary);
	info->macros = words_join(arena, manifest->namespaces, manifest->n_namespaces);
	info->singleton = manifest->is_singleton;
	if (!uses)
		return;
	for (size_t i = 0; i < n; i++)
		uses[i] = manifest->uses[i].cell;
	info->uses = uses;
	info->n_uses = n;
}

static void cell_info(struct daemon *daemon, const struct kernel_cell *cell,
		      struct core_cell_info *info)
{
	const struct kernel_instance *best = cell_best(cell);
	enum kernel_state state =
		best ? kernel_instance_outlook(&daemon->kernel, best) : KERNEL_GONE;

	*info = (struct core_cell_info){
		.name = cell->name,
		.manifest = strlen(kernel_cell_path(cell)) <= CELL_PATH_SHOWN
				    ? kernel_cell_path(cell)
				    : "",
		.state = (enum core_instance_state)state,
		.instances = kernel_cell_running(cell),
		.restarts = cell->restarts,
		.reason = cell->broken.code < 0 ? cell->broken.text
			  : best                ? kernel_instance_reason(best)
						: cell->reason,
	};
	info->boot = kernel_cell_starts_with_node(cell);
	info->has_state = state_folder_exists(launch_of(daemon), cell);
	info->has_files =
		cell->origin.is_user && !state_folder_is_empty(launch_of(daemon), cell);
	info->of_user = cell->origin.is_user;
	info->disabled = cell->is_disabled && !cell->is_held;
	if (cell->is_held)
		info->reason = "it " KERNEL_HELD_REASON;
	info->passive = kernel_cell_is_passive(&daemon->kernel, cell);
	if (cell->manifest)
		cell_info_of_manifest(&daemon->arena, cell->manifest, info);
}

static int order_list_cells(struct order_call *call)
{
	const struct core_list_request *list = call->in;
	const struct kernel *kernel = &call->daemon->kernel;
	struct core_cell_page *page = call->out;
	struct core_cell_info *infos;
	size_t bytes = 0;

	infos = cell_arena_calloc(&call->daemon->arena, CELLS_PER_PAGE + 1, sizeof *infos);
	if (!infos)
		return cell_fail(call->err, -ENOMEM, "listing cells");
	page->cells = infos;
	if (list->cell[0])
		catalog_lookup(call->daemon, list->cell);
	else if (!list->after_name[0])
		catalog_scan_again(launch_of(call->daemon));
	for (size_t i = 0; i < kernel->n_cells; i++) {
		const struct kernel_cell *cell = kernel->cells[i];

		if (strcmp(cell->name, list->after_name) <= 0 ||
		    !kernel_cell_is_known(cell) ||
		    (list->cell[0] && strcmp(list->cell, cell->name) != 0))
			continue;
		cell_info(call->daemon, cell, &infos[page->n_cells]);
		bytes += PAGE_ITEM_BYTES(core_cell_info_type, &infos[page->n_cells]);
		page->more = page->n_cells == CELLS_PER_PAGE ||
			     (bytes > PAGE_BYTES && page->n_cells > 0);
		if (page->more)
			break;
		page->n_cells++;
	}
	return 0;
}

static void mistake_add(struct core_mistake *mistakes, size_t *n, const char *cell,
			const char *text, bool is_warning)
{
	if (text && text[0] && *n < MISTAKES_MAX)
		mistakes[(*n)++] = (struct core_mistake){ .cell = cell,
							  .text = text,
							  .is_warning = is_warning };
}

/* The advice for INSTANCE if Landlock keeps it from a new file in /etc; else NULL. */
static const char *etc_closed(struct daemon *daemon, const struct kernel_instance *instance)
{
	const struct cell_manifest *manifest = kernel_instance_manifest(instance);
	const char *file = etc_copies_replaced(&launch_of(daemon)->etc, instance->started_ns);

	if (daemon->conf.sandbox != SANDBOX_LANDLOCK || !file || !instance->has_process ||
	    !manifest || manifest->network != CELL_NETWORK_HOST ||
	    kernel_instance_is_owners(instance))
		return NULL;
	return cell_arena_printf(
		&daemon->arena,
		"%s was replaced, and Landlock keeps it from the new file; run: "
		"cell retire %s",
		file, instance->cell->name);
}

static void etc_mistakes_add(struct daemon *daemon, struct core_mistake *mistakes, size_t *n)
{
	struct etc_copies *etc = &launch_of(daemon)->etc;
	const struct kernel_instance *instance;

	(void)etc_copies_update(etc);
	mistake_add(mistakes, n, "cellcore", etc->failure.text, false);
	list_walk(instance, &daemon->kernel.instances, struct kernel_instance, in_all) {
		const char *name = instance->cell->name, *text;

		mistake_add(mistakes, n, name, etc_closed(daemon, instance), false);
		if (!instance->has_process || !etc_copies_are_lost(etc, instance->pid))
			continue;
		text = cell_arena_printf(
			&daemon->arena,
			"it has lost /etc/resolv.conf and /etc/hosts, because %s was deleted; run: cell retire %s",
			etc->folder, name);
		mistake_add(mistakes, n, name, text, false);
	}
}

/* CONF is what node.conf says now. */
static void conf_mistakes_add(struct daemon *daemon, const struct settings *conf,
			      struct core_mistake *mistakes, size_t *n)
{
	if (conf->sandbox != daemon->conf.sandbox)
		mistake_add(mistakes, n, "",
			    "the new setting `sandbox` needs a restart: cell down && cell up",
			    true);
	mistake_add(mistakes, n, "", servers_fault(launch_of(daemon), conf, &daemon->arena),
		    false);
}

static int order_list_mistakes(struct order_call *call)
{
	struct cell_arena *arena = &call->daemon->arena;
	const struct kernel *kernel = &call->daemon->kernel;
	struct core_mistake *all = cell_arena_calloc(arena, MISTAKES_MAX, sizeof *all);
	struct core_mistake_list *list = call->out;
	struct inifile_warning warning;
	size_t *n = &list->n_mistakes;
	struct settings conf;
	struct cell_error why;

	if (!all)
		return cell_fail(call->err, -ENOMEM, "listing mistakes");
	list->mistakes = all;
	if (launch_conf_read(launch_of(call->daemon), &conf, &warning, &why) < 0)
		mistake_add(all, n, "", cell_arena_strdup(arena, why.text), false);
	else
		conf_mistakes_add(call->daemon, &conf, all, n);
	mistake_add(all, n, "", conf_keep_fault(launch_of(call->daemon)), false);
	etc_mistakes_add(call->daemon, all, n);
	catalog_scan_again(launch_of(call->daemon));
	for (size_t i = 0; i < kernel->n_cells; i++) {
		const struct kernel_cell *cell = kernel->cells[i];
		bool is_needed;
		const char *displacement =
			origin_displacement(launch_of(call->daemon), cell, &is_needed);

		mistake_add(all, n, cell->name, displacement, !is_needed);
		if (cell->broken.code < 0 &&
		    !disabled_has(launch_of(call->daemon), cell->name))
			mistake_add(all, n, cell->name, cell->broken.text, false);
	}
	mistake_add(all, n, "", cell_arena_strdup(arena, warning.text), true);
	for (size_t i = 0; i < kernel->n_cells; i++) {
		const struct kernel_cell *cell = kernel->cells[i];

		if (cell->manifest && !cell->is_gone && cell->broken.code == 0)
			mistake_add(all, n, cell->name, cell->manifest->warning.text, true);
		mistake_add(all, n, cell->name, origin_refusal(launch_of(call->daemon), cell),
			    true);
	}
	return 0;
}

static int order_get_signer(struct order_call *call)
{
	const struct core_signer_request *request = call->in;
	struct core_signer *signer = call->out;
	const struct kernel_cell *cell;

	catalog_lookup(call->daemon, request->cell);
	cell = kernel_cell_find(&call->daemon->kernel, request->cell);
	if (!cell || !cell->manifest)
		return cell_fail(call->err, CELL_NOT_FOUND, "no cell '%.63s'", request->cell);
	signer->key = cell->manifest->signer;
	return 0;
}

/* The manifest that a HostsRequest means, or NULL after a failure. */
static const struct cell_manifest *manifest_asked(struct order_call *call)
{
	const struct core_hosts_request *request = call->in;
	const struct cell_manifest *manifest = NULL;
	const struct kernel_instance *instance;
	const struct kernel_cell *cell;

	catalog_lookup(call->daemon, request->cell);
	cell = kernel_cell_find(&call->daemon->kernel, request->cell);
	if (cell && !request->instance)
		manifest = cell->manifest;
	else if (cell && (instance = kernel_instance_find(cell, request->instance)))
		manifest = kernel_instance_manifest(instance);
	if (!manifest)
		(void)cell_fail(call->err, CELL_NOT_FOUND, "no cell '%.63s'", request->cell);
	return manifest;
}

static int order_get_hosts(struct order_call *call)
{
	const struct cell_manifest *manifest = manifest_asked(call);
	struct core_hosts *out = call->out;

	if (!manifest)
		return CELL_NOT_FOUND;
	out->hosts = manifest->hosts;
	out->n_hosts = manifest->n_hosts;
	return 0;
}

static int order_get_secrets(struct order_call *call)
{
	const struct cell_manifest *manifest = manifest_asked(call);
	struct core_secret_names *out = call->out;

	if (!manifest)
		return CELL_NOT_FOUND;
	out->names = manifest->secrets;
	out->n_names = manifest->n_secrets;
	return 0;
}

static int order_get_export(struct order_call *call)
{
	const struct core_export_request *request = call->in;
	struct kernel *kernel = &call->daemon->kernel;

	catalog_lookup(call->daemon, request->cell);
	if (!rights_exports(kernel, request->cell, request->mesh, NULL))
		return cell_fail(call->err, CELL_NOT_FOUND, "no cell '%.63s' serves %.63s",
				 request->cell, request->mesh);
	cell_info(call->daemon, kernel_cell_find(kernel, request->cell), call->out);
	return 0;
}

/* The cell NAME, if spawning it deploys it on this node; else NULL. */
static struct kernel_cell *cell_to_deploy(struct order_call *call, const char *name)
{
	struct kernel *kernel = &call->daemon->kernel;
	struct kernel_cell *cell;

	if (!cell_name_is_valid(name) || !rights_spawn(kernel, &call->process->asker))
		return NULL;
	catalog_lookup(call->daemon, name);
	cell = kernel_cell_find(kernel, name);
	if (!cell || !cell->manifest || cell->manifest->start != CELL_START_DEPLOYED ||
	    cell->is_disabled || cell->has_deployment ||
	    deployed_has(launch_of(call->daemon), cell))
		return NULL;
	return cell;
}

/* A running instance stays. It hears of the deployment if it watches its own cell. */
static int deploy(struct order_call *call, struct kernel_cell *cell)
{
	struct kernel_instance *instance;

	list_walk(instance, &cell->instances, struct kernel_instance, in_cell)
		kernel_instance_touch(&call->daemon->kernel, instance);
	return deployed_set(launch_of(call->daemon), cell, call->err);
}

static int order_spawn(struct order_call *call)
{
	const struct core_spawn_request *spawn = call->in;
	struct kernel_cell *deployed = cell_to_deploy(call, spawn->cell);
	bool is_single = deployed && deployed->manifest->max_instances == 1;
	int r = deployed ? deploy(call, deployed) : 0;

	return r < 0 ? r : rpc_spawn(call, spawn->cell, spawn->only_if_none || is_single);
}

static int order_load(struct order_call *call)
{
	const struct core_load_request *load = call->in;
	struct kernel_cell *cell;
	int r;

	r = catalog_load(launch_of(call->daemon), load->path, &cell, call->err);
	if (r == 0)
		cell_info(call->daemon, cell, call->out);
	return r;
}

/* Find the cell NAME. It is an error if it plays a part for the node. */
static int cell_spared(struct order_call *call, const char *name,
		       struct kernel_cell **ret_cell)
{
	struct kernel *kernel = &call->daemon->kernel;
	struct kernel_cell *cell;
	const char *part;

	catalog_lookup(call->daemon, name);
	cell = kernel_cell_find(kernel, name);
	if (!cell || !kernel_cell_is_known(cell))
		return route_unknown(kernel, name, call->err);
	part = kernel_cell_part(kernel, cell);
	if (part)
		return cell_fail(
			call->err, CELL_FAILED_PRECONDITION,
			"%s is the node's %s: take \"%s = %s\" out of node.conf first", name,
			part, part, name);
	*ret_cell = cell;
	return 0;
}

static int order_forget(struct order_call *call)
{
	const struct core_forget_request *forget = call->in;
	struct core_cell_info *info = call->out;
	struct kernel_cell *cell;
	int r = cell_spared(call, forget->cell, &cell);

	if (r == 0)
		r = catalog_unload(launch_of(call->daemon), cell, &info->manifest, call->err);
	if (r == 0)
		r = disabled_set(launch_of(call->daemon), cell, false, call->err);
	if (r < 0)
		return r;
	info->name = cell->name;
	return 0;
}

static int order_disable(struct order_call *call)
{
	const struct core_disable_request *disable = call->in;
	struct daemon *daemon = call->daemon;
	struct kernel_cell *cell;
	int r = cell_spared(call, disable->cell, &cell);

	/* The mark outlives a deployment, and a manifest that was removed. */
	if (r == CELL_NOT_FOUND && disable->enable && cell_name_is_valid(disable->cell) &&
	    disabled_has(launch_of(daemon), disable->cell)) {
		cell = kernel_cell_find(&daemon->kernel, disable->cell)
			       ?: kernel_cell_add(&daemon->kernel, disable->cell);
		r = cell ? 0 : cell_fail(call->err, -ENOMEM, "enabling %s", disable->cell);
	}
	if (r == 0 && disable->enable)
		r = data_marks_check_start(launch_of(daemon), cell, call->err);
	if (r == 0)
		r = disabled_set(launch_of(daemon), cell, !disable->enable, call->err);
	if (r < 0)
		return r;
	if (!cell->is_disabled && !daemon->kernel.is_stopping &&
	    kernel_cell_starts_with_node(cell))
		kernel_cell_boot(&daemon->kernel, cell, clock_ns(CLOCK_MONOTONIC));
	watch_reloaded(daemon);
	cell_info(daemon, cell, call->out);
	return 0;
}

static int order_set_deployment(struct order_call *call)
{
	return revisions_set(launch_of(call->daemon), call->in, call->err);
}

static int order_get_deployment(struct order_call *call)
{
	const struct core_deployment_request *request = call->in;

	return revisions_get(launch_of(call->daemon), request->cell, call->out, call->err);
}

static uint64_t memory_free_bytes(void)
{
	static const char key[] = "MemAvailable:";
	char text[512];
	const char *at =
		file_read("/proc/meminfo", text, sizeof text) > 0 ? strstr(text, key) : NULL;

	return at ? strtoull(at + strlen(key), NULL, 10) * 1024 : 0;
}

/* A list of node.conf, and the servers. The file is read anew, so a new line needs no reload.
 */
struct node_list {
	const char **nodes; /* with room for one, if it is empty */
	size_t n;
	const char *conf; /* the file's path */
};

/* OFFSET is that of the list in struct settings. */
static int node_list_read(struct order_call *call, size_t offset, struct node_list *ret)
{
	struct cell_arena *arena = &call->daemon->arena;
	struct launch *launch = launch_of(call->daemon);
	const char **nodes = cell_arena_calloc(arena,
					       SETTINGS_LIST_MAX / 2 +
						       sizeof call->daemon->conf.servers / 2,
					       sizeof *nodes);
	struct inifile_warning warning;
	struct cell_error why;
	struct settings fresh;
	bool is_read = launch_conf_read(launch, &fresh, &warning, &why) == 0;
	const struct settings *conf = is_read ? &fresh : &call->daemon->conf;
	char *rest = cell_arena_printf(arena, "%s %s", (const char *)conf + offset,
				       call->daemon->conf.servers),
	     *word;
	char *usual = cell_arena_alloc(arena, RUNDIR_PATH_MAX);
	size_t n = 0;

	if (!nodes || !rest || !usual)
		return cell_fail(call->err, -ENOMEM, "listing nodes");
	while ((word = strsep(&rest, SETTINGS_BLANKS)))
		if (*word && !strings_have(nodes, n, word))
			nodes[n++] = word;
	*ret = (struct node_list){ nodes, n, launch_conf_path(launch, usual) };
	return 0;
}

static int order_get_deployers(struct order_call *call)
{
	struct core_deployers *out = call->out;
	struct node_list list = { 0 };
	int r = node_list_read(call, offsetof(struct settings, deployers), &list);

	if (r < 0 || !list.nodes)
		return r;
	if (list.n == 0)
		list.nodes[list.n++] = call->daemon->conf.node;
	out->nodes = list.nodes;
	out->n_nodes = list.n;
	out->conf = list.conf;
	out->memory_free_bytes = memory_free_bytes();
	return 0;
}

static int order_get_replicas(struct order_call *call)
{
	struct core_replicas *out = call->out;
	struct node_list list = { 0 };
	int r = node_list_read(call, offsetof(struct settings, replicas), &list);

	out->nodes = list.nodes;
	out->n_nodes = list.n;
	out->conf = list.conf;
	return r;
}

static int order_get_metrics(struct order_call *call)
{
	struct core_node_metrics *out = call->out;
	struct statvfs disk;

	out->address = call->daemon->conf.metrics;
	if (statvfs(call->daemon->statedir, &disk) == 0) {
		out->disk_bytes = (uint64_t)disk.f_blocks * disk.f_frsize;
		out->disk_free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
	}
	return 0;
}

static void status_fill(struct daemon *daemon, struct core_node_status *status)
{
	const struct launch *launch = launch_of(daemon);
	const struct kernel *kernel = &daemon->kernel;
	const struct kernel_instance *instance;

	*status = (struct core_node_status){
		.node = daemon->conf.node,
		.version = CELL_VERSION,
		.pid = (uint32_t)getpid(),
		.uptime_ms = (clock_ns(CLOCK_MONOTONIC) - launch->started_ns) / MS,
		.generation = launch->generation,
		.connections = kernel->granted,
		.clients = daemon->n_clients,
		.resolver = daemon->conf.resolver,
		.gateway = daemon->conf.gateway,
		.log = daemon->conf.log,
		.labels = daemon->conf.labels,
		.development = daemon->conf.is_development || daemon->conf.is_test,
		.sandbox = sandbox_mode_name(daemon->conf.sandbox),
		.rundir = daemon->rundir,
		.statedir = daemon->statedir,
		.refused = kernel->refused,
	};
	for (size_t i = 0; i < kernel->n_cells; i++)
		status->cells += kernel_cell_is_known(kernel->cells[i]);
	list_walk(instance, &kernel->instances, struct kernel_instance, in_all)
		status->instances += instance->has_process;
}

static int order_status(struct order_call *call)
{
	status_fill(call->daemon, call->out);
	return 0;
}

static int order_move_clock(struct order_call *call)
{
	const struct test_node_clock *by = call->in;
	struct launch *launch = launch_of(call->daemon);
	struct test_node_clock *sum = call->out;

	if (!call->daemon->conf.is_test)
		return cell_fail(call->err, CELL_FAILED_PRECONDITION,
				 "this is no test's node");
	if (by->ahead_us && !call->process->asker.is_owner)
		return cell_fail(call->err, CELL_PERMISSION_DENIED,
				 "only the node's owner moves the clock");
	if (by->ahead_us > AHEAD_MAX_US - launch->ahead_us)
		return cell_fail(call->err, CELL_OUT_OF_RANGE,
				 "the clock moves by at most 200 years");
	sum->ahead_us = launch->ahead_us += by->ahead_us;
	return 0;
}

static int order_upgrade(struct order_call *call)
{
	const struct core_upgrade_request *upgrade = call->in;

	return upgrade_request(call->process, call->frame->call_id, upgrade->path, call->err);
}

void rpc_upgraded(struct process *process, uint64_t call_id)
{
	struct core_node_status status;

	status_fill(process->daemon, &status);
	process_reply(process, call_id, &core_node_status_type, &status, NULL, 0);
}

const struct order launch_orders[] = {
	{ "ListCells", order_list_cells, ORDER_WELCOME },
	{ "ListMistakes", order_list_mistakes, ORDER_OWNER_OR_RESOLVER },
	{ "GetSigner", order_get_signer, ORDER_WELCOME },
	{ "GetHosts", order_get_hosts, ORDER_WELCOME },
	{ "GetSecrets", order_get_secrets, ORDER_WELCOME },
	{ "GetExport", order_get_export, ORDER_WELCOME },
	{ "Spawn", order_spawn, ORDER_WELCOME },
	{ "Load", order_load, ORDER_OWNER },
	{ "Forget", order_forget, ORDER_OWNER },
	{ "Disable", order_disable, ORDER_OWNER },
	{ "SetDeployment", order_set_deployment, ORDER_RESOLVER },
	{ "GetDeployment", order_get_deployment, ORDER_WELCOME },
	{ "GetDeployers", order_get_deployers, ORDER_WELCOME },
	{ "GetReplicas", order_get_replicas, ORDER_WELCOME },
	{ "GetServers", order_get_servers, ORDER_WELCOME },
	{ "SetServers", order_set_servers, ORDER_SPAWNED },
	{ "ListFiles", order_list_files, ORDER_RESOLVER },
	{ "ReadFile", order_read_file, ORDER_RESOLVER },
	{ "WriteFile", order_write_file, ORDER_RESOLVER },
	{ "GetHeld", order_get_held, ORDER_WELCOME },
	{ "SetHeld", order_set_held, ORDER_OWNER_OR_RESOLVER },
	{ "GetMetrics", order_get_metrics, ORDER_WELCOME },
	{ "BindPort", order_bind_port, ORDER_SPAWNED },
	{ "Status", order_status, ORDER_WELCOME },
	{ "MoveClock", order_move_clock, ORDER_WELCOME },
	{ "ListOutside", outside_list, ORDER_OWNER },
	{ "AdmitCommand", outside_admit, ORDER_OWNER },
	{ "Upgrade", order_upgrade, ORDER_OWNER },
	{ .name = NULL },
};
