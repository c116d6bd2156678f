#include "replay.h"

#include "../continuous.h"
#include "chain.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/text.h>
#include <sys/sendfile.h>

#define TO_NOW UINT64_MAX

struct choosing {
	struct command *command;
	struct shelf shelf;
	json_t *head;
	uint64_t to_ms;
	struct replay replay;
	json_t *releases; /* of the last chosen round, or NULL */
	bool was_lone;    /* the mesh had one server then */
};

static const char *time_text(struct command *command, uint64_t ms)
{
	char text[TEXT_TIME_SIZE];

	return command_text(command, "%s", time_print(text, (cell_time)ms * 1000));
}

const char *replay_time(struct command *command, const struct replay *replay,
			const json_t *contents)
{
	return replay ? time_text(command, replay->time_ms) : show_text(contents, "time");
}

bool replay_has_rounds(const struct replay *replay)
{
	return replay && json_array_size(replay->rounds);
}

static int time_read(struct choosing *it, const char *text)
{
	cell_time time;

	it->to_ms = TO_NOW;
	if (strcmp(text, "now") == 0)
		return 0;
	if (!time_parse(&time, text) || time < 0)
		return command_fail(it->command, CELL_INVALID_ARGUMENT,
				    "--to takes `now`, or " TIME_EXAMPLE);
	it->to_ms = (uint64_t)time / 1000;
	return 0;
}

/* ---- which chain ---- */

/* A URL may end with a query. */
static size_t path_len(const char *path)
{
	return remote_is_url(path) ? strcspn(path, "?") : strlen(path);
}

/* Split PATH into its folder and the name of a backup, which is NULL if it names none. */
static const char *folder_of(struct command *command, const char *path, const char **ret_name)
{
	const char *plain = command_text(command, "%.*s", (int)path_len(path), path);
	const char *name = base_name(plain);

	*ret_name = NULL;
	if (!name_stem_len(name))
		return path;
	*ret_name = name;
	if (name == plain)
		return ".";
	return command_text(command, "%.*s%s", (int)(name - plain), plain,
			    path + path_len(path));
}

static const char *path_in(struct command *command, const char *folder, const char *name)
{
	const size_t len = path_len(folder);

	return command_text(command, "%.*s%s%s%s", (int)len, folder,
			    len && folder[len - 1] == '/' ? "" : "/", name, folder + len);
}

static int head_choose(struct choosing *it, json_t *heads, const char *name)
{
	json_t *rival;

	for (size_t i = json_array_size(heads); name && i--;)
		if (strcmp(show_text(json_array_get(heads, i), "base"), name) != 0)
			(void)json_array_remove(heads, i);
	if (!json_array_size(heads))
		return command_fail(
			it->command, CELL_NOT_FOUND,
			"no changes of `cell backup --continuous` are there: name a backup, and leave out --to");
	it->head = plan_chain(heads, it->to_ms, &rival);
	if (!it->head)
		return command_fail(it->command, CELL_OUT_OF_RANGE,
				    "no full backup with changes is as old as %s",
				    time_text(it->command, it->to_ms));
	if (rival)
		return command_fail(
			it->command, CELL_INVALID_ARGUMENT,
			"two meshes have changes of that time: name '%s' or '%s' in that folder",
			show_text(it->head, "base"), show_text(rival, "base"));
	return 0;
}

/* ---- which rounds ---- */

static int round_keep(struct choosing *it, int fd, json_t *contents)
{
	const off_t start = lseek(it->replay.fd, 0, SEEK_END);
	json_t *nodes = json_object_get(contents, "nodes"), *node;
	const json_t *round = json_object_get(contents, "round");
	off_t at = 0;
	ssize_t n;
	size_t i;

	while ((n = sendfile(it->replay.fd, fd, &at, TAR_CHUNK_BYTES)) > 0)
		continue;
	if (n < 0)
		return path_fail(&it->command->error, -errno, "write in", spool_folder());
	json_array_foreach(nodes, i, node)
		(void)json_object_set_new(
			node, "offset",
			json_integer(start + (json_int_t)show_number(node, "offset")));
	(void)json_array_append(it->replay.rounds, nodes);
	it->replay.time_ms = show_number(round, "time_ms");
	if (it->was_lone || !json_object_get(round, "schedules"))
		it->replay.unnoted_ms = it->replay.time_ms;
	it->was_lone = !json_object_get(round, "schedules");
	json_decref(it->replay.schedules);
	it->replay.schedules = json_incref(json_object_get(round, "schedules"));
	json_decref(it->releases);
	it->releases = json_incref(json_object_get(round, "releases"));
	return 0;
}

static int round_read(struct choosing *it, uint64_t number)
{
	json_t *contents;
	const int fd = chain_round_open(&it->shelf, it->head, number, &contents);

	if (fd < 0)
		return fd;
	fd_close(&it->replay.newest_fd);
	json_decref(it->replay.newest);
	it->replay.newest_fd = fd;
	it->replay.newest = contents;
	return 0;
}

static int gap_refuse(struct choosing *it)
{
	const char *time = time_text(it->command, it->replay.time_ms);

	return command_fail(
		it->command, CELL_DATA_LOSS,
		"the changes have a gap after %s: %s; to stop there, give --to %s", time,
		command_text(it->command, "%s", backup_error(it->command)->text), time);
}

static int rounds_choose(struct choosing *it)
{
	const uint64_t n_rounds = show_number(it->head, "rounds");

	it->replay.base_ms = it->replay.time_ms = show_number(it->head, "base_ms");
	it->was_lone = json_object_size(json_object_get(it->head, "servers")) < 2;
	for (uint64_t i = 1; i <= n_rounds && it->replay.time_ms < it->to_ms; i++) {
		const json_t *round;
		int r = round_read(it, i);

		round = json_object_get(it->replay.newest, "round");
		if (r == 0 && show_number(round, "after_ms") != it->replay.time_ms)
			r = command_fail(it->command, CELL_DATA_LOSS,
					 "round %" PRIu64 " follows other changes", i);
		if (r == CELL_DATA_LOSS)
			return gap_refuse(it);
		if (r < 0)
			return r;
		if (show_number(round, "time_ms") > it->to_ms)
			break;
		r = round_keep(it, it->replay.newest_fd, it->replay.newest);
		if (r < 0)
			return r;
	}
	/* It knows of later forgets. The key file has those too, so an earlier round will do.
	 */
	if (n_rounds && round_read(it, n_rounds) < 0)
		it->command->error.code = 0;
	return 0;
}

/* ---- what the owner must know ---- */

static void deployments_warn(const struct choosing *it)
{
	json_t *saved = json_object_get(it->head, "releases"), *revision;
	const char *cell;

	json_object_foreach(it->releases, cell, revision)
		if (!json_equal(revision, json_object_get(saved, cell)))
			backup_warn(
				it->command,
				"%s was deployed after the full backup, and its tables may be newer than its program: deploy it again",
				cell);
	json_object_foreach(saved, cell, revision)
		if (it->releases && !json_object_get(it->releases, cell))
			backup_warn(
				it->command,
				"the deployment of %s had ended, and comes back; to end it, run: cell forget %s",
				cell, cell);
}

static void ages_warn(const struct choosing *it)
{
	struct command *command = it->command;
	const uint64_t time_ms = it->replay.time_ms;

	if (it->to_ms != TO_NOW && it->to_ms - time_ms > CONTINUOUS_LOSS_MS)
		backup_warn(
			command,
			"the restore stops at %s: no changes were shipped from then until %s",
			time_text(command, time_ms), time_text(command, it->to_ms));
	backup_warn(
		command,
		"raft and sharded tables, raft topics and objects are as of %s; "
		"only as new as the full backup of %s are: local and gossip tables, local topics, "
		"deployments, secrets, settings, most keys of consensus, and the files of cells",
		time_text(command, time_ms),
		time_text(command, show_number(it->head, "base_ms")));
	if (json_array_size(it->replay.rounds))
		backup_warn(
			command,
			"work that waited or had failed in that older state may have been done since, so it is held; "
			"`cell health --mesh` names it, and says how to repeat or drop it");
	deployments_warn(it);
}

/* A lone server does not look at the keys. */
static uint64_t skipped_ms_of(const struct replay *replay, size_t n_servers)
{
	return n_servers > 1 ? replay->unnoted_ms : replay->time_ms;
}

void replay_describe(const struct replay *replay, size_t n_servers, json_t *step)
{
	if (!replay_has_rounds(replay))
		return;
	(void)json_object_set_new(step, "replayed_ms",
				  json_integer((json_int_t)replay->time_ms));
	(void)json_object_set_new(step, "has_schedules", json_boolean(replay->schedules));
	(void)json_object_set_new(step, "skipped_ms",
				  json_integer((json_int_t)skipped_ms_of(replay, n_servers)));
}

void replay_warn_schedules(struct command *command, const struct replay *replay,
			   size_t n_servers)
{
	char plain[CELL_ERROR_TEXT_MAX];
	const json_t *name;
	size_t i;

	if (!replay_has_rounds(replay))
		return;
	if (skipped_ms_of(replay, n_servers))
		backup_warn(
			command,
			"schedules skip their times from %s to %s; a run that had failed or not ended by then is missing, and `cell jobs list` may not show it; look at their holds, too",
			time_text(command, replay->base_ms),
			time_text(command, skipped_ms_of(replay, n_servers)));
	json_array_foreach(replay->schedules, i, name)
		backup_warn(
			command,
			"the schedule %s was busy during the snapshots of %s, so the runs that it began just then may lack their results",
			out_plain(plain, sizeof plain, json_string_value(name) ?: ""),
			time_text(command, replay->time_ms));
}

static int chosen_restore(struct choosing *it, const struct backup_options *given,
			  const char *path)
{
	json_auto_t *heads = NULL;
	struct backup_options options = *given;
	const char *name, *folder = folder_of(it->command, path, &name);
	int r = time_read(it, given->to)
			?: shelf_open(&it->shelf, it->command, given->secret, folder);

	if (r < 0)
		return r;
	r = chains_read(&it->shelf, &heads) ?: head_choose(it, heads, name);
	if (r < 0)
		return r;
	r = rounds_choose(it);
	if (r < 0)
		return r;
	ages_warn(it);
	options.replay = &it->replay;
	return backup_restore(it->command, &options,
			      path_in(it->command, folder, show_text(it->head, "base")));
}

int replay_restore(struct command *command, const struct backup_options *options,
		   const char *path)
{
	struct choosing it = { .command = command,
			       .replay = { .rounds = json_array(),
					   .fd = spool_open(command, spool_folder()),
					   .newest_fd = -1 } };
	const int r = it.replay.fd < 0 ? it.replay.fd : chosen_restore(&it, options, path);

	fd_close(&it.replay.fd);
	fd_close(&it.replay.newest_fd);
	json_decref(it.replay.rounds);
	json_decref(it.replay.newest);
	json_decref(it.replay.schedules);
	json_decref(it.releases);
	return r;
}

void replay_warn_unused(struct command *command, const char *secret, const char *path)
{
	const char *name, *folder = folder_of(command, path, &name), **names;
	struct shelf shelf;
	size_t n = 0;

	/* The URL of a folder stands for its newest backup. */
	if (!name && !remote_is_url(path))
		return;
	if (shelf_open(&shelf, command, secret, folder) < 0 ||
	    shelf_list(&shelf, name ? chain_head_name(command, name) : CHAIN_HEAD_PREFIX,
		       &names, &n) < 0) {
		backup_warn(command, "cannot look for newer changes: %s",
			    backup_error(command)->text);
		command->error.code = 0;
	} else if (n) {
		backup_warn(
			command,
			"newer changes lie beside this backup; only `--to now` restores them too");
	}
}

/* ---- sending ---- */

static int step_ask(struct servers *servers, struct server *main, const char *name)
{
	json_auto_t *step = json_pack("{s:s}", "step", name);

	return server_ask(servers, main, step);
}

int replay_send(const struct replay *replay, struct servers *servers, struct server *main,
		struct bar *bar)
{
	const json_t *nodes, *node;
	size_t i, k;

	if (!replay)
		return 0;
	bar_step(bar, "sending", "the changes", (uint64_t)lseek(replay->fd, 0, SEEK_END));
	json_array_foreach(replay->rounds, i, nodes)
		json_array_foreach(nodes, k, node) {
			const int r = server_upload(servers, main, replay->fd,
						    (off_t)show_number(node, "offset"),
						    show_number(node, "bytes"), bar)
					      ?: step_ask(servers, main, "round");

			if (r < 0)
				return r;
		}
	out_progress_end(&bar->line);
	return step_ask(servers, main, "replay");
}
