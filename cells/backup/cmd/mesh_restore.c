/*
 * cell restore, of a mesh: it leads the parts of all servers through the steps of
 * part_restore.c. Until the data is whole, a second run begins anew. Afterwards programs may
 * have changed it, so a second run only starts what is left.
 */
#include "copy.h"
#include "replay.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/manifest.h>
#include <cell/internal/restored.h>

#define POLL_MS 100
/* A step that takes longer says what it waits for. */
#define NOTE_MS 30000
/* The doors open after this time, also if a program does not start. */
#define PROGRAMS_MS 120000
/* No later try at the second copies begins. One try may take much longer. */
#define COPIES_MS 30000

/* A step still waits for something at the end of its time, or would wait in vain. */
enum { STEP_IS_LATE = 1 };

struct mesh_restoring {
	struct servers servers;
	struct command *command;
	const struct backup_options *options;
	const json_t *contents;
	const struct key_file *keys;
	const char *id;  /* of the backup */
	json_t *names;   /* of each saved node: the server that gets its state */
	json_t *waiting; /* its keys are the cells that a copy does not start */
	bool keeps_own;  /* the servers know the step "keep" */
	struct server *main;
	struct bar *bar;
	int fd;
	bool lacks_programs; /* the doors have opened without them */
	bool lacks_copies;
};

static int nodes_assign(struct mesh_restoring *mesh)
{
	struct servers *servers = &mesh->servers;
	int r = plan_assign(servers->all, servers->n,
			    json_object_get(mesh->contents, "nodes"), &mesh->options->without,
			    &mesh->main, &mesh->command->error);

	if (r < 0)
		return r;
	for (size_t i = 0; i < servers->n; i++)
		if (servers->all[i].saved)
			(void)json_object_set_new(mesh->names,
						  show_text(servers->all[i].saved, "node"),
						  json_string(servers->all[i].name));
	return 0;
}

/* ---- the steps ---- */

static json_t *step_new(const struct mesh_restoring *mesh, const char *name)
{
	const struct copy_plan *plan = mesh->options->plan;
	json_t *step =
		json_pack("{s:s, s:s, s:s, s:O, s:O*, s:O*, s:b, s:b, s:s, s:O, s:O, s:O}",
			  "step", name, "id", mesh->id, "main", mesh->main->name, "names",
			  mesh->names, "time_ms", json_object_get(mesh->contents, "time_ms"),
			  "left_out", json_object_get(mesh->contents, "left_out"), "is_copy",
			  !mesh->options->same_mesh, "makes_copy", plan->makes_copy, "held",
			  plan->held, "own", plan->own, "digests", plan->digests, "waiting",
			  mesh->waiting);

	replay_describe(mesh->options->replay, mesh->servers.n, step);
	return step;
}

static int step_take(struct mesh_restoring *mesh, const char *name)
{
	return servers_ask(&mesh->servers, step_new(mesh, name));
}

/* Add the keys of the object KEY in each server's last answer to SET. Counts those objects.
 */
static size_t answers_join(struct mesh_restoring *mesh, const char *key, json_t *set)
{
	size_t n = 0;

	for (size_t i = 0; i < mesh->servers.n; i++)
		n += json_object_update(set, json_object_get(mesh->servers.all[i].answer,
							     key)) == 0;
	return n;
}

/* A server of an earlier release refuses the step. Without need, it is not asked. */
static int own_keep(struct mesh_restoring *mesh)
{
	const struct copy_plan *plan = mesh->options->plan;
	int r = *plan->held ? copy_check_members(mesh->command) : 0;

	if (r < 0)
		return r;
	mesh->keeps_own = answers_join(mesh, "own", plan->own) == mesh->servers.n ||
			  json_object_size(plan->own) || *plan->held;
	copy_plan_announce(plan, mesh->command);
	return mesh->keeps_own ? step_take(mesh, "keep") : 0;
}

static const char *waiting_find(const struct mesh_restoring *mesh)
{
	for (size_t i = 0; i < mesh->servers.n; i++)
		if (json_object_get(mesh->servers.all[i].answer, "waits"))
			return show_text(mesh->servers.all[i].answer, "waits");
	return NULL;
}

/* Repeat a step while a part waits. STEP_IS_LATE after LIMIT_MS, unless that is 0. */
static int step_await(struct mesh_restoring *mesh, const char *name, uint64_t limit_ms)
{
	const uint64_t began_ms = clock_ms(CLOCK_MONOTONIC);
	uint64_t noted_ms = began_ms;
	int r;

	while ((r = step_take(mesh, name)) == 0 && waiting_find(mesh)) {
		const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

		(void)answers_join(mesh, "waiting", mesh->waiting);
		if (limit_ms && now_ms - began_ms >= limit_ms)
			return STEP_IS_LATE;
		if (json_is_true(json_object_get(mesh->main->answer, "is_stuck")))
			return STEP_IS_LATE;
		if (now_ms - noted_ms >= NOTE_MS) {
			command_note(mesh->command, "waiting: %s", waiting_find(mesh));
			noted_ms = now_ms;
		}
		(void)cell_sleep_ms(command_call(mesh->command), POLL_MS);
	}
	return r;
}

static int file_upload(struct mesh_restoring *mesh, struct server *server)
{
	const uint64_t bytes = show_number(server->saved, "bytes");
	int r;

	if (!server->saved)
		return 0;
	command_note(mesh->command, "%s gets the state of %s", server->name,
		     show_text(server->saved, "node"));
	bar_step(mesh->bar, "sending to", server->name, bytes);
	r = server_upload(&mesh->servers, server, mesh->fd,
			  (off_t)show_number(server->saved, "offset"), bytes, mesh->bar);
	out_progress_end(&mesh->bar->line);
	return r;
}

/* Each object is in one part only. The main server gets those of the nodes that are left out.
 */
static int objects_move(struct mesh_restoring *mesh)
{
	json_auto_t *step = step_new(mesh, "objects");
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(mesh->contents, "nodes"), i, row) {
		const char *node = show_text(row, "node");
		const uint64_t bytes = show_number(row, "bytes");
		int r;

		if (!without_has_node(&mesh->options->without, node))
			continue;
		bar_step(mesh->bar, "sending the objects of", node, bytes);
		r = server_upload(&mesh->servers, mesh->main, mesh->fd,
				  (off_t)show_number(row, "offset"), bytes, mesh->bar);
		out_progress_end(&mesh->bar->line);
		if (r == 0)
			r = server_ask(&mesh->servers, mesh->main, step);
		if (r < 0)
			return r;
	}
	return 0;
}

static int data_restore(struct mesh_restoring *mesh)
{
	static const char *const steps[] = { "cluster", STEP_LOADERS, "topics", "place",
					     "databases" };
	int r = step_take(mesh, "shut");

	for (size_t i = 0; r == 0 && i < mesh->servers.n; i++)
		r = file_upload(mesh, &mesh->servers.all[i]);
	if (r < 0)
		return r;
	r = step_take(mesh, "unpack") ?: objects_move(mesh);
	if (r == 0)
		r = replay_send(mesh->options->replay, &mesh->servers, mesh->main, mesh->bar);
	for (size_t i = 0; r == 0 && i < sizeof steps / sizeof *steps; i++)
		r = step_take(mesh, steps[i]);
	if (r < 0)
		return r;
	r = step_await(mesh, "tables", 0);
	if (r == 0 && replay_has_rounds(mesh->options->replay))
		r = step_take(mesh, "outboxes");
	if (r < 0 || !mesh->keeps_own)
		return r;
	return servers_ask_in_turn(&mesh->servers, step_new(mesh, "rows"));
}

/* STEP_IS_LATE: a program lacks instances. */
static int programs_start(struct mesh_restoring *mesh)
{
	int r = step_take(mesh, "whole") ?: key_file_restore(mesh->keys, mesh->command, NULL);

	if (r < 0)
		return r;
	r = step_take(mesh, "start");
	if (r < 0)
		return r;
	r = step_await(mesh, "tokens", 0);
	if (r < 0)
		return r;
	return step_await(mesh, "programs", PROGRAMS_MS);
}

/* A copy of the mesh must not replace the original's backups, so its owner has to decide. */
static void schedules_warn(const struct mesh_restoring *mesh)
{
	for (size_t i = 0; i < mesh->servers.n; i++) {
		const struct server *server = &mesh->servers.all[i];
		const char *line = show_text(server->answer, "resume");

		if (*line)
			backup_warn(
				mesh->command,
				"the backup schedule is paused; to resume it, run on %s: %s",
				server->name, line);
	}
}

/* The restore has ended by now, so a failure needs no second run. */
static void copies_await(struct mesh_restoring *mesh)
{
	const int r = step_await(mesh, "copies", COPIES_MS);

	mesh->lacks_copies = r != 0;
	if (r == STEP_IS_LATE)
		backup_warn(mesh->command, "%s", waiting_find(mesh));
	if (r < 0)
		backup_warn(mesh->command, "%s", backup_error(mesh->command)->text);
	mesh->command->error.code = 0;
}

static int steps_take(struct mesh_restoring *mesh, bool is_data_whole)
{
	int r;

	if (!is_data_whole) {
		r = data_restore(mesh);
		if (r < 0)
			return r;
	}
	if (mesh->options->same_mesh) {
		r = mesh_key_restore(mesh->command, mesh->options, mesh->fd, mesh->contents,
				     &mesh->servers);
		if (r < 0)
			return r;
	}
	r = programs_start(mesh);
	if (r < 0)
		return r;
	mesh->lacks_programs = r == STEP_IS_LATE;
	if (mesh->lacks_programs)
		backup_warn(mesh->command, "%s", waiting_find(mesh));
	r = step_take(mesh, "open");
	if (r < 0)
		return r;
	r = step_take(mesh, "end");
	if (r < 0)
		return r;
	schedules_warn(mesh);
	replay_warn_schedules(mesh->command, mesh->options->replay, mesh->servers.n);
	copies_await(mesh);
	return 0;
}

static int restore(struct mesh_restoring *mesh)
{
	struct command *command = mesh->command;
	int r = servers_open(&mesh->servers, command, &(struct opts_list){ 0 },
			     json_pack("{s:s}", "step", "look"));
	bool is_data_whole;

	if (r < 0)
		return r;
	r = nodes_assign(mesh);
	if (r < 0)
		return r;
	r = plan_progress(mesh->servers.all, mesh->servers.n, mesh->id, &command->error);
	if (r == CELL_ALREADY_EXISTS && plan_is_of_one_region(mesh->contents))
		return command_fail(command, r,
				    "the servers are not new; " ADD_REGION_ADVICE);
	if (r < 0)
		return r;
	is_data_whole = r == PLAN_DATA_IS_WHOLE;
	r = own_keep(mesh);
	if (r < 0)
		return r;
	r = steps_take(mesh, is_data_whole);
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
		 json_t *contents, const struct key_file *keys, struct bar *bar)
{
	struct mesh_restoring mesh = {
		.command = command,
		.options = options,
		.contents = contents,
		.keys = keys,
		.id = command_text(command, "the backup that %s made at %s",
				   show_text(contents, "node"),
				   replay_time(command, options->replay, contents)),
		.bar = bar,
		.fd = fd,
	};
	int r = options_check(command, options);

	if (r < 0)
		return r;
	mesh.names = json_object();
	mesh.waiting = json_object();
	r = restore(&mesh);
	json_decref(mesh.waiting);
	servers_close(&mesh.servers);
	(void)json_object_set_new(contents, "names", mesh.names);
	if (r < 0)
		return r;
	if (command->is_json)
		(void)contents_print(command, contents);
	if (plan_other_region(contents)) {
		command->exit_on_error = EXIT_UNHEALTHY;
		return command_fail(
			command, CELL_DATA_LOSS,
			"the doors are open, but the rows of the region '%s' are missing: in each other region, run `cell restore --region FILE` with its backup",
			plan_other_region(contents));
	}
	if (!mesh.lacks_programs && !mesh.lacks_copies) {
		command_note(command, RESTORED_LOGINS_NOTE);
		command_note(command, "restored the mesh as of %s; its doors are open",
			     replay_time(command, options->replay, contents));
		return 0;
	}
	command->exit_on_error = EXIT_UNHEALTHY;
	return command_fail(command, CELL_UNAVAILABLE,
			    "the data is whole and the doors are open, but %s",
			    mesh.lacks_programs ? "not all programs run" : REPLICATE_ADVICE);
}
