#include "servers.h"

#include <cell/internal/file.h>
#include <cell/internal/memory.h>
#include <cell/internal/own_folder.h>
#include <cell/internal/path.h>
#include <core.cell.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PATH_SIZE (RUNDIR_PATH_MAX + RUNDIR_NAME_MAX)

static const char *path_of(const struct launch *launch, char out[PATH_SIZE])
{
	(void)snprintf(out, PATH_SIZE, "%s/.servers", launch->rundir.state);
	return out;
}

static bool refuses(const struct settings *conf)
{
	return strcmp(conf->server, "no") == 0;
}

void servers_load(const struct launch *launch, struct settings *conf)
{
	char path[PATH_SIZE];

	if (refuses(conf) ||
	    file_read(path_of(launch, path), conf->servers, sizeof conf->servers) < 0)
		conf->servers[0] = '\0';
}

/* An old list must not outlast a failure: it may name a node that has lost its rights. */
static void servers_store(struct launch *launch, const char *names)
{
	struct settings *conf = &launch->daemon.conf;
	char path[PATH_SIZE];

	if (strcmp(conf->servers, names) == 0 && *names)
		return;
	(void)snprintf(conf->servers, sizeof conf->servers, "%s", names);
	(void)path_of(launch, path);
	if (!*names || path_put(path, names, strlen(names), 0600, PUT_SYNC) < 0) {
		if (unlink(path) < 0)
			return;
	}
	(void)folder_flush_above(path);
}

static const char *order_path(const struct launch *launch, char out[PATH_SIZE])
{
	(void)snprintf(out, PATH_SIZE, "%s/" OWN_FOUND, launch->rundir.state);
	return out;
}

/* node.conf may be a copy, or older than the state. So its line alone founds nothing. */
static bool may_found(const struct launch *launch)
{
	char path[PATH_SIZE];

	return path_exists(order_path(launch, path));
}

static void order_remove(const struct launch *launch)
{
	char path[PATH_SIZE];

	if (unlink(order_path(launch, path)) == 0)
		(void)folder_flush_above(path);
}

const char *servers_fault(const struct launch *launch, const struct settings *conf,
			  struct cell_arena *arena)
{
	if (!*conf->server || refuses(conf) || *launch->daemon.conf.servers ||
	    may_found(launch))
		return NULL;
	return cell_arena_printf(
		arena,
		"the line `server` alone founds no mesh; remove it, or join with `cell gateway "
		"invite --server` of a server (cell-servers(7)); for a new mesh, run: cell init "
		"--server %s",
		conf->server);
}

/* What node.conf says now, so that a new line needs no reload. */
static int setting_read(struct order_call *call, struct core_servers *out)
{
	struct cell_arena *arena = &call->daemon->arena;
	struct launch *launch = launch_of(call->daemon);
	char usual[RUNDIR_PATH_MAX];
	struct inifile_warning warning;
	struct cell_error why;
	struct settings fresh;
	bool is_read = launch_conf_read(launch, &fresh, &warning, &why) == 0;
	const struct settings *conf = is_read ? &fresh : &call->daemon->conf;

	out->refuses = refuses(conf);
	out->address = "";
	if (!out->refuses && may_found(launch))
		out->address = cell_arena_strdup(arena, conf->server);
	out->conf = cell_arena_strdup(arena, launch_conf_path(launch, usual));
	return out->address && out->conf ? 0 : no_memory(call->err, "the servers");
}

static int servers_list(struct order_call *call, struct core_servers *out)
{
	struct cell_arena *arena = &call->daemon->arena;
	const char **nodes = cell_arena_calloc(arena, SETTINGS_SERVERS_MAX, sizeof *nodes);
	char *rest = cell_arena_strdup(arena, call->daemon->conf.servers), *word;

	if (!nodes || !rest)
		return no_memory(call->err, "the servers");
	while (out->n_nodes < SETTINGS_SERVERS_MAX && (word = strsep(&rest, " ")))
		if (settings_is_node(word))
			nodes[out->n_nodes++] = word;
	out->nodes = nodes;
	return 0;
}

int order_get_servers(struct order_call *call)
{
	return setting_read(call, call->out) ?: servers_list(call, call->out);
}

int order_set_servers(struct order_call *call)
{
	const struct kernel_instance *asker = call->process->asker.instance;
	const struct core_servers *in = call->in;
	struct core_servers *out = call->out;
	char names[sizeof call->daemon->conf.servers] = "", *end = names;
	int r;

	if (!asker || strcmp(asker->cell->name, call->daemon->conf.gateway) != 0)
		return cell_fail(call->err, CELL_PERMISSION_DENIED,
				 "SetServers is for the node's gateway");
	for (size_t i = 0; i < in->n_nodes; i++) {
		if (i == SETTINGS_SERVERS_MAX || !settings_is_node(in->nodes[i]))
			return cell_fail(call->err, CELL_INVALID_ARGUMENT,
					 "SetServers takes up to %d names of nodes",
					 SETTINGS_SERVERS_MAX);
		end += sprintf(end, "%s%s", i ? " " : "", in->nodes[i]);
	}
	r = setting_read(call, out);
	if (r < 0)
		return r;
	servers_store(launch_of(call->daemon), out->refuses ? "" : names);
	/* A gateway that fails to start has stored nothing. A ready one calls again. */
	if (*names && asker->state == KERNEL_READY)
		order_remove(launch_of(call->daemon));
	return servers_list(call, out);
}
