/*
 * cell restore, of a mesh: it leads the parts of all servers through the steps of
 * part_restore.c. Until the data is whole, a second run begins anew. Afterwards programs may
 * have changed it, so a second run only starts what is left.
 */
#include "mesh.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/manifest.h>

#define LOOK_MS 100
/* A step that takes longer says what it waits for. */
#define TELL_MS 30000
/* The doors open after this time, also if a program does not start. */
#define PROGRAMS_MS 120000

struct mesh_restoring {
	struct servers servers;
	struct command *command;
	const struct backup_options *options;
	const json_t *contents;
	const char *id; /* of the backup */
	json_t **saved; /* for each server: its row of `nodes`, or NULL */
	json_t *names;  /* of each saved node: the server that gets its state */
	struct server *main;
	struct bar *bar;
	int fd;
};

static bool answer_is(const struct server *server, const char *key)
{
	return json_is_true(json_object_get(server->answer, key));
}

/* ---- before anything is changed ---- */

static bool row_assign(struct mesh_restoring *mesh, json_t *row, bool by_name)
{
	const char *node = contents_text(row, "node");

	if (json_object_get(mesh->names, node))
		return true;
	for (size_t i = 0; i < mesh->servers.n; i++) {
		struct server *server = &mesh->servers.all[i];

		if (mesh->saved[i] || (by_name && strcmp(server->name, node) != 0))
			continue;
		mesh->saved[i] = row;
		(void)json_object_set_new(mesh->names, node, json_string(server->name));
		if (json_is_true(json_object_get(row, "is_main")))
			mesh->main = server;
		return true;
	}
	return false;
}

static int without_check(const struct mesh_restoring *mesh, const json_t *rows)
{
	const struct opts_list *without = &mesh->options->without;

	for (size_t i = 0; i < without->n; i++) {
		const json_t *row = NULL;

		for (size_t k = 0; k < json_array_size(rows); k++)
			if (without->items[i][0] == '@' &&
			    strcmp(contents_text(json_array_get(rows, k), "node"),
				   without->items[i] + 1) == 0)
				row = json_array_get(rows, k);
		if (!row)
			return command_fail(mesh->command, CELL_NOT_FOUND,
					    "--without takes @NODE of a saved node, not '%s'",
					    without->items[i]);
		if (json_is_true(json_object_get(row, "is_main")))
			return command_fail(
				mesh->command, CELL_INVALID_ARGUMENT,
				"%s has the replicated tables: leave out another node",
				without->items[i]);
	}
	return 0;
}

/* A server gets the saved node of its name. The others pair up in the order of their names.
 */
static int nodes_assign(struct mesh_restoring *mesh)
{
	const json_t *rows = json_object_get(mesh->contents, "nodes");
	const struct opts_list *without = &mesh->options->without;
	json_t *row;
	size_t i;
	int r = without_check(mesh, rows);

	if (r < 0)
		return r;
	mesh->saved = cell_arena_calloc(cell_arena(command_call(mesh->command)),
					mesh->servers.n, sizeof(json_t *));
	if (!mesh->saved)
		return command_fail(mesh->command, -ENOMEM, "no memory for the servers");
	json_array_foreach(rows, i, row)
		if (!without_has_node(without, contents_text(row, "node")))
			(void)row_assign(mesh, row, true);
	json_array_foreach(rows, i, row)
		if (!without_has_node(without, contents_text(row, "node")) &&
		    !row_assign(mesh, row, false))
			return command_fail(
				mesh->command, CELL_FAILED_PRECONDITION,
				"the backup has %zu nodes, and this mesh %zu server%s: add servers, or leave out the local state of a node with --without @NODE",
				json_array_size(rows), mesh->servers.n,
				mesh->servers.n == 1 ? "" : "s");
	if (!mesh->main)
		return command_fail(mesh->command, CELL_DATA_LOSS,
				    "the backup has no node with the replicated tables");
	return 0;
}

/* Returns 1 if an earlier run has made the data whole, else 0. */
static int progress_find(const struct mesh_restoring *mesh)
{
	const struct server *occupied = NULL;
	bool has_begun = false;

	for (size_t i = 0; i < mesh->servers.n; i++) {
		const struct server *server = &mesh->servers.all[i];
		const char *id = contents_text(server->answer, "id");

		if (answer_is(server, "is_whole") && strcmp(id, mesh->id) != 0)
			return command_fail(mesh->command, CELL_FAILED_PRECONDITION,
					    "the restore of %s is not finished: run it again",
					    id);
		if (answer_is(server, "is_whole"))
			return 1;
		has_begun |= *id != '\0';
		if (!occupied && json_object_get(server->answer, "has"))
			occupied = server;
	}
	if (has_begun || !occupied)
		return 0;
	return command_fail(mesh->command, CELL_ALREADY_EXISTS,
			    "%s has %s already; a mesh is restored only on new servers",
			    occupied->name, contents_text(occupied->answer, "has"));
}

/* ---- the steps ---- */

static json_t *step_new(const struct mesh_restoring *mesh, const char *name)
{
	return json_pack("{s:s, s:s, s:s, s:O, s:O*}", "step", name, "id", mesh->id, "main",
			 mesh->main->name, "names", mesh->names, "time_ms",
			 json_object_get(mesh->contents, "time_ms"));
}

static int step_take(struct mesh_restoring *mesh, const char *name)
{
	return servers_ask(&mesh->servers, step_new(mesh, name));
}

static const char *waiting_find(const struct mesh_restoring *mesh)
{
	for (size_t i = 0; i < mesh->servers.n; i++)
		if (json_object_get(mesh->servers.all[i].answer, "waits"))
			return contents_text(mesh->servers.all[i].answer, "waits");
	return NULL;
}

/* Repeat a step while a part waits for something. After LIMIT_MS, unless it is 0, returns 1.
 */
static int step_await(struct mesh_restoring *mesh, const char *name, uint64_t limit_ms)
{
	const uint64_t began_ms = clock_ms(CLOCK_MONOTONIC);
	uint64_t told_ms = began_ms;
	int r;

	while ((r = step_take(mesh, name)) == 0 && waiting_find(mesh)) {
		const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

		if (limit_ms && now_ms - began_ms >= limit_ms)
			return 1;
		if (now_ms - told_ms >= TELL_MS) {
			command_note(mesh->command, "waiting: %s", waiting_find(mesh));
			told_ms = now_ms;
		}
		(void)cell_sleep_ms(command_call(mesh->command), LOOK_MS);
	}
	return r;
}

static int files_upload(struct mesh_restoring *mesh)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < mesh->servers.n; i++) {
		const json_t *row = mesh->saved[i];
		const uint64_t bytes =
			(uint64_t)json_integer_value(json_object_get(row, "bytes"));

		if (!row)
			continue;
		command_note(mesh->command, "%s gets the state of %s",
			     mesh->servers.all[i].name, contents_text(row, "node"));
		bar_step(mesh->bar, "sending to", mesh->servers.all[i].name, bytes);
		r = server_upload(&mesh->servers, &mesh->servers.all[i], mesh->fd,
				  json_integer_value(json_object_get(row, "offset")), bytes,
				  mesh->bar);
		out_progress_end(&mesh->bar->line);
	}
	return r;
}

static int data_restore(struct mesh_restoring *mesh)
{
	static const char *const steps[] = { "unpack", "cluster", "stream",
					     "topics", "place",   "databases" };
	int r = step_take(mesh, "shut") ?: files_upload(mesh);

	for (size_t i = 0; r == 0 && i < sizeof steps / sizeof *steps; i++)
		r = step_take(mesh, steps[i]);
	return r ?: step_await(mesh, "tables", 0);
}

/* Returns 1 if the doors are open, though a program lacks instances. */
static int programs_start(struct mesh_restoring *mesh)
{
	int is_late, r = step_take(mesh, "whole");

	r = r ?: step_take(mesh, "start");
	r = r ?: step_await(mesh, "tokens", 0);
	is_late = r ?: step_await(mesh, "programs", PROGRAMS_MS);
	if (is_late < 0)
		return is_late;
	if (is_late)
		out_print(&mesh->command->err, OUT_WARN, "%s: warning: %s\n",
			  mesh->command->name, waiting_find(mesh));
	r = step_take(mesh, "open");
	r = r ?: step_take(mesh, "end");
	return r ?: is_late;
}

static int restore(struct mesh_restoring *mesh)
{
	struct command *command = mesh->command;
	int r = servers_open(&mesh->servers, command, &(struct opts_list){ 0 },
			     json_pack("{s:s}", "step", "look"));

	r = r ?: nodes_assign(mesh);
	r = r ?: progress_find(mesh);
	if (r < 0)
		return r;
	if (r == 0)
		r = data_restore(mesh);
	if (r >= 0)
		r = programs_start(mesh);
	if (r < 0)
		command_note(
			command,
			"the restore is not finished; run it again when the cause is gone");
	return r;
}

static int options_check(struct command *command, const struct backup_options *options)
{
	struct core_node_status node;

	if (options->same_node || options->statedir || options->db_keys)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"it is the backup of a mesh, which takes no --same-node, --statedir or --db-keys; see cell-restore(1)");
	if (core_status(command_call(command), &node) < 0)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"it is the backup of a mesh, which needs running servers: `cell init --server ADDRESS && cell up` makes the first");
	return 0;
}

int mesh_restore(struct command *command, const struct backup_options *options, int fd,
		 json_t *contents, struct bar *bar)
{
	struct mesh_restoring mesh = {
		.command = command,
		.options = options,
		.contents = contents,
		.id = backup_text(command, "the backup that %s made at %s",
				  contents_text(contents, "node"),
				  contents_text(contents, "time")),
		.bar = bar,
		.fd = fd,
	};
	int r = options_check(command, options);

	if (r < 0)
		return r;
	mesh.names = json_object();
	r = restore(&mesh);
	servers_close(&mesh.servers);
	(void)json_object_set_new(contents, "names", mesh.names);
	if (r < 0)
		return r;
	if (command->is_json)
		(void)contents_print(command, contents);
	if (r == 0) {
		command_note(command, "restored the mesh as of %s; its doors are open",
			     contents_text(contents, "time"));
		return 0;
	}
	command->exit_on_error = EXIT_UNHEALTHY;
	return command_fail(
		command, CELL_UNAVAILABLE,
		"the data is whole and the doors are open, but not all programs run");
}
