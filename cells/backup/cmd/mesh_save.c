/* cell backup --mesh: it leads the parts of all servers, and puts their files into one. */
#include "chain.h"
#include "keep.h"
#include "record.h"

#include "gateway.cell.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

/* The nodes that --without names, or else the cells. */
static json_t *without_list(const struct backup_options *options, bool of_nodes)
{
	json_t *without = json_array();

	for (size_t i = 0; i < options->without.n; i++)
		if ((options->without.items[i][0] == '@') == of_nodes)
			(void)json_array_append_new(without,
						    json_string(options->without.items[i]));
	return without;
}

static json_t *first_step(const struct backup_options *options)
{
	return json_pack("{s:s, s:o, s:b, s:b}", "step",
			 options->changes ? STEP_CHANGES : "save", "without",
			 without_list(options, false), "may_offer", true, "tells_cursor",
			 options->continuous);
}

static json_t *last_step(const struct saving *saving)
{
	json_t *step = record_tell(saving->target, saving->contents);

	(void)json_object_set_new(step, "is_incomplete",
				  json_boolean(!saving->target->counts));
	(void)json_object_set_new(step, "leader", json_string(saving->node.node));
	(void)json_object_set_new(step, "without", without_list(saving->options, true));
	return step;
}

static bool has_session(const struct servers *servers, const char *node)
{
	for (size_t i = 0; i < servers->n; i++)
		if (strcmp(servers->all[i].name, node) == 0)
			return true;
	return false;
}

/* Name the members that the backup lacks. */
static int absent_note(struct mesh_saving *mesh)
{
	struct command *command = mesh->saving->command;
	struct gateway_member_list list;
	int r = gateway_list_members(command_call(command), &list);

	for (size_t i = 0; r == 0 && i < list.n_members; i++) {
		const char *node = list.members[i].node;
		const char *name = command_text(command, "@%s", node);

		if (list.members[i].removed || has_session(&mesh->servers, node) ||
		    restore_lacks(mesh->saving->contents, name))
			continue;
		if (without_has_node(&mesh->saving->options->without, node)) {
			save_leave_out(mesh->saving, name, "its local state" WITHOUT_SAID);
			continue;
		}
		save_leave_out(mesh->saving, name, "its local state: it is no server");
		backup_warn(command,
			    "%s is no server; save its state with `cell backup` there", node);
	}
	return r;
}

/* The main server's part has the rows of its region, and comes to this node. */
static int homes_check(const struct mesh_saving *mesh)
{
	struct saving *saving = mesh->saving;

	if (strcmp(mesh->main->name, saving->node.node) == 0 && !mesh->options.changes)
		return 0;
	hooks_each(hooks) {
		const struct backup_home *homes;
		size_t n = 0;
		int r;

		if (!hooks->homes_list || save_is_without(saving, hooks->cell))
			continue;
		r = hooks->homes_list(saving->command, &homes, &n);
		if (r < 0)
			return r;
		if (n && mesh->options.changes)
			return command_fail(
				saving->command, CELL_FAILED_PRECONDITION,
				"--continuous cannot follow rows with a home: set the schedule without it");
		if (n)
			return command_fail(
				saving->command, CELL_FAILED_PRECONDITION,
				"rows with a home could leave their region: run this on a member of the consensus cluster, such as %s",
				mesh->main->name);
	}
	return 0;
}

/* A misspelled name would put into the file what was meant to stay out. */
static int without_check(const struct mesh_saving *mesh)
{
	const struct opts_list *without = &mesh->saving->options->without;

	for (size_t i = 0; i < without->n; i++) {
		json_auto_t *name = json_string(without->items[i]);
		bool is_known = false;
		const json_t *row;
		size_t k;

		json_array_foreach(mesh->saving->left_out, k, row)
			is_known |= json_equal(json_object_get(row, "name"), name);
		for (k = 0; k < mesh->servers.n; k++)
			is_known |= json_array_has(
				json_object_get(mesh->servers.all[k].answer, "cells"), name);
		if (!is_known)
			return command_fail(
				mesh->saving->command, CELL_NOT_FOUND,
				"--without: '%s' is no node, and no cell with state",
				without->items[i]);
	}
	return 0;
}

static int parts_advance(struct mesh_saving *mesh)
{
	json_t *nodes = json_array(), *step;

	for (size_t i = 0; i < mesh->servers.n; i++)
		(void)json_array_append_new(nodes, json_string(mesh->servers.all[i].name));
	step = json_pack("{s:s, s:o}", "main", mesh->main->name, "nodes", nodes);
	if (json_flag(mesh->main->answer, "in_turn"))
		return servers_ask_in_turn(&mesh->servers, step);
	return servers_ask(&mesh->servers, step);
}

/* Each part stops at the same points, and goes on when all are there. */
int mesh_lead(struct mesh_saving *mesh)
{
	struct servers *servers = &mesh->servers;
	const char *point = "";

	while (strcmp(point, "done") != 0) {
		int r = parts_advance(mesh);

		if (r < 0)
			return r;
		point = show_text(mesh->main->answer, "point");
		for (size_t i = 0; i < servers->n; i++)
			if (strcmp(point, show_text(servers->all[i].answer, "point")) != 0)
				return command_fail(
					servers->command, CELL_FAILED_PRECONDITION,
					"%s and %s save in different ways; upgrade both to one release",
					mesh->main->name, servers->all[i].name);
	}
	return 0;
}

static int part_add(struct mesh_saving *mesh, struct server *server)
{
	struct saving *saving = mesh->saving;
	struct command *command = saving->command;
	const char *member = command_text(command, MESH_NODES "%s.tar", server->name);
	cell_cleanup(fd_close) int fd = spool_open(command, saving->folder);
	uint64_t bytes = 0;
	int r;

	if (fd < 0)
		return fd;
	bar_step(&saving->bar, "fetching", server->name, 0);
	r = server_download(&mesh->servers, server, fd, &saving->bar);
	if (r < 0)
		return r;
	r = save_fd(saving, member, fd, &bytes);
	if (r < 0)
		return r;
	plan_add_node(saving->contents, server->name, server == mesh->main,
		      json_object_get(server->answer, "contents"), bytes, saving->tar.bytes);
	return 0;
}

int mesh_write(struct mesh_saving *mesh, const char *format, int fd)
{
	struct saving *saving = mesh->saving;
	struct command *command = saving->command;
	int r = tar_writer_init(&saving->tar, format, fd, &saving->bar.watcher,
				cell_arena(command_call(command)), &command->error);

	for (size_t i = 0; r == 0 && i < mesh->servers.n; i++)
		r = part_add(mesh, &mesh->servers.all[i]);
	if (r == 0)
		r = key_file_save(saving);
	if (r == 0)
		r = tar_finish(&saving->tar, saving->contents, &command->error);
	tar_writer_deinit(&saving->tar);
	out_progress_end(&saving->bar.line);
	return r;
}

/* From here on, a server that is down counts as one that --without names. */
static void down_note(struct mesh_saving *mesh)
{
	struct saving *saving = mesh->saving;
	struct opts_list *without = &mesh->options.without;
	const json_t *node;
	size_t i;

	json_array_foreach(mesh->servers.down, i, node) {
		const char *name =
			command_text(saving->command, "@%s", json_string_value(node));

		if (without->n < OPTS_LIST_MAX)
			without->items[without->n++] = name;
		(void)json_array_append_new(saving->left_out,
					    json_pack("{s:s, s:s}", "name", name, "what",
						      "its local state" WAS_DOWN));
	}
}

static int sessions_open(struct mesh_saving *mesh)
{
	struct command *command = mesh->saving->command;
	const struct backup_options *options = mesh->saving->options;
	json_t *step = first_step(options);
	int r;

	/* These two may overwrite the only backup of the server that is down. */
	if (options->pipe || options->force)
		r = servers_open(&mesh->servers, command, &options->without, step);
	else
		r = servers_open_living(&mesh->servers, command, &options->without, step);
	down_note(mesh);
	if (mesh->servers.lost)
		return command_fail(command, r, "%s (`--without @%s` saves the rest)",
				    command_text(command, "%s", command->error.text),
				    mesh->servers.lost);
	return r;
}

/* The command may destroy the last backup, and this node may be lost with that knowledge. */
static int overwrite_announce(struct mesh_saving *mesh)
{
	json_auto_t *step = record_tell(mesh->saving->target, NULL);
	int r = 0;

	(void)json_object_set_new(step, "will_overwrite", json_true());
	for (size_t i = 0; r == 0 && i < mesh->servers.n; i++)
		if (json_flag(mesh->servers.all[i].answer, "hears_of_overwrite"))
			r = server_ask(&mesh->servers, &mesh->servers.all[i], step);
	return r;
}

int mesh_open(struct mesh_saving *mesh)
{
	int r = sessions_open(mesh);

	(void)json_object_set_new(mesh->saving->contents, "nodes", json_array());
	if (r < 0)
		return r;
	r = absent_note(mesh);
	if (r < 0)
		return r;
	r = without_check(mesh);
	if (r < 0)
		return r;
	mesh->main = plan_main(mesh->servers.all, mesh->servers.n, mesh->saving->node.node);
	if (!mesh->main)
		return command_fail(
			mesh->saving->command, CELL_FAILED_PRECONDITION,
			"none of these servers is a member of a consensus cluster; see `cell consensus status`");
	return homes_check(mesh);
}

static int servers_save(struct mesh_saving *mesh, struct target *target)
{
	int r = mesh_open(mesh) ?: mesh_lead(mesh);

	if (r < 0)
		return r;
	for (size_t i = 0; i < mesh->servers.n; i++)
		if (json_flag(mesh->servers.all[i].answer, "is_older"))
			target->older = mesh->servers.all[i].name;
	r = mesh_write(mesh, TAR_FORMAT_MESH, target->fd);
	if (r == 0 && target->options->pipe)
		r = overwrite_announce(mesh);
	if (r < 0)
		return r;
	/* This stores the marks that the parts have told. */
	keep_mark(mesh->saving->command);
	target->counts = save_counts(mesh->saving);
	r = target_finish(target, mesh->saving->contents)
		    ?: record_make(target, mesh->saving->contents);
	if (r < 0 || !target->options->continuous)
		return r;
	return chain_begin(target, &mesh->servers, mesh->main);
}

int mesh_save(struct saving *saving, struct target *target)
{
	const struct backup_options *given = saving->options;
	struct mesh_saving mesh = { .saving = saving, .options = *given };
	int r;

	saving->options = target->options = &mesh.options;
	r = servers_save(&mesh, target);
	/* The backup is stored, also if a node does not learn that. */
	if (r == 0 && servers_ask(&mesh.servers, last_step(saving)) < 0) {
		command_note(saving->command, "warning: %s", saving->command->error.text);
		saving->command->error.code = 0;
	}
	servers_close(&mesh.servers);
	saving->options = target->options = given;
	return r;
}
