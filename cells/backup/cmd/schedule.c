/* cell backup --every and --schedule. The cell `backup` keeps and runs the schedule. */
#include "../continuous.h"
#include "../last.h"
#include "copy_shelf.h"
#include "record.h"
#include "remote.h"

#include "backup.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/text.h>
#include <limits.h>
#include <linux/magic.h>
#include <sys/vfs.h>

/* The options that are flags or have one value, and a word for the folder. */
#define WORDS_MAX      (9 + OPTS_LIST_MAX)
#define FILE_MAX_BYTES (1024 * 1024)

static size_t words_make(struct command *command, const struct backup_options *options,
			 const char *folder, const char *words[static WORDS_MAX])
{
	size_t n = 0;

	if (options->mesh)
		words[n++] = "--mesh";
	if (options->continuous)
		words[n++] = CONTINUOUS_WORD;
	if (options->no_keys)
		words[n++] = "--no-keys";
	for (size_t i = 0; i < options->without.n; i++)
		words[n++] = command_text(command, "--without=%s", options->without.items[i]);
	if (options->keys)
		words[n++] = command_text(command, "--keys=%s", options->keys);
	if (options->secret)
		words[n++] = command_text(command, "--secret=%s", options->secret);
	if (options->read_back)
		words[n++] = command_text(command, "--read-back=%s", options->read_back);
	if (options->pipe) {
		words[n++] = command_text(command, "--pipe=%s", options->pipe);
	} else {
		words[n++] = command_text(command, "--keep=%" PRIu64, options->keep);
		words[n++] = folder;
	}
	return n;
}

static void volatile_warn(struct command *command, const char *folder)
{
	struct statfs fs;
	unsigned long type;

	if (statfs(folder, &fs) < 0)
		return;
	type = (unsigned long)fs.f_type;
	if (type == TMPFS_MAGIC || type == RAMFS_MAGIC)
		backup_warn(
			command,
			"'%s' is in memory, so a restart loses the backups: choose a folder on a disk",
			folder);
	if (type == OVERLAYFS_SUPER_MAGIC)
		backup_warn(
			command,
			"'%s' is on an overlay, so a new container loses the backups: choose a volume",
			folder);
}

/* The cell has another current folder, so it needs the whole path. */
static int folder_prepare(struct command *command, const char *path,
			  char out[static PATH_MAX])
{
	struct core_node_status node;
	int r = core_status(command_call(command), &node);

	if (r < 0)
		return r;
	r = target_make_folder(command, path);
	if (r < 0)
		return r;
	if (!realpath(path, out))
		return path_fail(&command->error, -errno, "read", path);
	return target_check_place(command, out, node.statedir);
}

static const char *line_of(struct command *command, const struct backup_schedule *schedule)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	const char *line = "cell backup";

	for (size_t i = 0; i < schedule->n_words; i++)
		line = command_text(command, "%s %s", line,
				    shell_word(arena, schedule->words[i]));
	return line;
}

/* In the largest unit that is exact. */
static const char *period_of(struct command *command, uint64_t ms)
{
	static const struct {
		const char *name;
		uint64_t ms;
	} units[] = { { "d", 86400000 },
		      { "h", 3600000 },
		      { "m", 60000 },
		      { "s", 1000 },
		      { "ms", 1 } };
	size_t i = 0;

	while (ms % units[i].ms)
		i++;
	return command_text(command, "%" PRIu64 "%s", ms / units[i].ms, units[i].name);
}

/* A node has one schedule, and its owner may have forgotten the OLD one. */
static void replaced_warn(struct command *command, const struct backup_schedule *old,
			  const struct backup_schedule *schedule)
{
	const char *line = line_of(command, old);

	if (old->every_ms && schedule->every_ms &&
	    strcmp(line, line_of(command, schedule)) != 0)
		backup_warn(
			command,
			"this replaces the node's schedule; to get that back, run: %s --every=%s",
			line, period_of(command, old->every_ms));
}

static int mesh_schedule_get(struct command *command, struct backup_mesh_schedule *ret_mesh)
{
	const int r = backup_get_mesh_schedule(command_call(command), ret_mesh);

	if (r != CELL_UNIMPLEMENTED)
		return r;
	/* The cell is of a release that shares no schedule. */
	*ret_mesh = (struct backup_mesh_schedule){ .server = "" };
	return 0;
}

/* The servers share only one schedule. */
static void unshared_warn(struct command *command)
{
	struct backup_mesh_schedule mesh;

	if (mesh_schedule_get(command, &mesh) == 0 && *mesh.server)
		backup_warn(
			command,
			"%s has the mesh's schedule, so no server takes this one over; to move it here, run `cell backup --every 0` there",
			mesh.server);
}

/* After --every 0. If the node had no schedule, the owner has meant that of the mesh. */
static int end_check(struct command *command, const struct backup_schedule *old)
{
	struct backup_mesh_schedule mesh;
	struct backup_schedule own;
	const char *text;
	int r = mesh_schedule_get(command, &mesh)
			?: backup_get_schedule(command_call(command), &own);

	if (r < 0 || (!*mesh.server && !own.every_ms))
		return r;
	if (own.every_ms)
		text = "this node has now taken over the mesh's schedule; to end that too, run this command again";
	else
		text = command_text(
			command,
			"%s runs the mesh's schedule, which goes on; to end it, run `cell backup --every 0` there",
			mesh.server);
	if (!old->n_words)
		return command_fail(command, CELL_FAILED_PRECONDITION, "%s", text);
	backup_warn(command, "%s", text);
	return 0;
}

int schedule_set(struct command *command, const struct backup_options *options,
		 const char *path)
{
	const char *words[WORDS_MAX];
	struct backup_schedule schedule = { .words = words }, old;
	char folder[PATH_MAX];
	struct shelf shelf;
	int r = options->mesh ? servers_check(command) : 0;

	if (r == 0 && remote_is_url(path)) {
		r = remote_open(&(struct remote){ 0 }, command, options, path);
	} else if (r == 0 && path) {
		r = folder_prepare(command, path, folder);
		path = folder;
	}
	if (r == 0 && path)
		r = shelf_open(&shelf, command, options->secret, path)
			    ?: copy_shelf_claim(&shelf, true);
	if (r < 0)
		return r;
	if (options->every_ns) {
		schedule.every_ms = options->every_ns / 1000000 ?: 1;
		schedule.n_words = words_make(command, options, path, words);
	}
	r = backup_get_schedule(command_call(command), &old)
		    ?: backup_set_schedule(command_call(command), &schedule);
	if (r == 0 && !options->every_ns)
		r = end_check(command, &old);
	if (r < 0)
		return r;
	replaced_warn(command, &old, &schedule);
	if (options->mesh && options->every_ns)
		unshared_warn(command);
	if (path == folder)
		volatile_warn(command, folder);
	if (options->pipe && !options->read_back)
		backup_warn(command, NOT_VERIFIED);
	if (command->is_json)
		return schedule_show(command);
	if (options->every_ns && path == folder)
		command_note(command, "the files go to %s; that should be on another machine",
			     folder);
	if (options->every_ns)
		command_note(
			command,
			"the first backup begins now; `cell backup --schedule` shows the "
			"last one, and `cell health` fails if that has failed");
	else if (old.n_words)
		command_note(command, "this node's own schedule has ended");
	else
		command_note(
			command,
			"this node had no schedule; `cell health --mesh` names a node with a paused one");
	return 0;
}

static bool has_option(const struct backup_schedule *schedule, const char *start)
{
	for (size_t i = 0; i < schedule->n_words; i++)
		if (starts_with(schedule->words[i], start))
			return true;
	return false;
}

static const char *lacks_of(struct command *command, const struct backup_schedule *schedule)
{
	const char *lacks = NULL;
	struct core_node_status node;
	struct last_backup last;

	if (schedule->tried_ms && core_status(command_call(command), &node) == 0 &&
	    scheduled_read(&last, record_folder(command, node.statedir), schedule->tried_ms))
		return *last.path ? command_text(command, "%s", last.path) : NULL;
	for (size_t i = 0; i < schedule->n_words; i++) {
		const char *word = schedule->words[i], *cell = text_after(word, "--without=");

		if (cell || strcmp(word, NO_KEYS) == 0)
			lacks = lacks_add(command, lacks, cell ?: word);
	}
	return lacks;
}

static json_t *mesh_json(struct command *command, const struct backup_mesh_schedule *mesh)
{
	if (!*mesh->server)
		return json_null();
	return json_pack("{s:s, s:I, s:s}", "server", mesh->server, "every_ms",
			 (json_int_t)mesh->schedule->every_ms, "command",
			 line_of(command, mesh->schedule));
}

int schedule_show(struct command *command)
{
	struct backup_mesh_schedule mesh;
	struct backup_schedule schedule;
	char tried[TEXT_TIME_SIZE] = "";
	const char *line, *lacks;
	bool is_paused, reads_back;
	int r = backup_get_schedule(command_call(command), &schedule)
			?: mesh_schedule_get(command, &mesh);

	if (r < 0)
		return r;
	line = line_of(command, &schedule);
	lacks = lacks_of(command, &schedule);
	is_paused = !schedule.every_ms && schedule.n_words;
	reads_back = has_option(&schedule, "--read-back=");
	if (schedule.tried_ms)
		(void)text_timestamp_write(tried, (int64_t)(schedule.tried_ms / 1000), 0);
	if (command->is_json)
		return command_json(command,
				    json_pack("{s:I, s:s?, s:s?, s:s?, s:s?, s:b, s:s?, s:o}",
					      "every_ms", (json_int_t)schedule.every_ms,
					      "command", schedule.every_ms ? line : NULL,
					      "resume", is_paused ? line : NULL, "last",
					      *tried ? tried : NULL, "failure",
					      *schedule.failure ? schedule.failure : NULL,
					      "read_back", reads_back, "lacks", lacks, "mesh",
					      mesh_json(command, &mesh)));
	if (*mesh.server)
		out_print(&command->out, OUT_PLAIN,
			  "%s runs the mesh's schedule, every %s: %s\n"
			  "to see its last backup, run `cell backup --schedule` there\n",
			  mesh.server, period_of(command, mesh.schedule->every_ms),
			  line_of(command, mesh.schedule));
	if (is_paused) {
		out_print(&command->out, OUT_WARN,
			  "paused by a restore; to resume it, run: %s\n", line);
		return 0;
	}
	if (!schedule.every_ms) {
		if (!*mesh.server)
			command_note(command, "this node has no schedule; --every sets one");
		return 0;
	}
	out_print(&command->out, OUT_PLAIN, "every %s: %s\n",
		  period_of(command, schedule.every_ms), line);
	if (*schedule.failure)
		out_print(&command->out, OUT_BAD,
			  "the backup of %s has failed: %s\n"
			  "to make one now, run: %s --every=%s\n",
			  tried, schedule.failure, line,
			  period_of(command, schedule.every_ms));
	else if (*tried && has_option(&schedule, "--pipe=") && !reads_back)
		out_print(&command->out, OUT_WARN, "the backup of %s is not verified\n%s",
			  tried, *schedule.warnings ? schedule.warnings : NOT_VERIFIED "\n");
	else if (*tried && !lacks)
		out_print(&command->out, OUT_PLAIN, "the backup of %s is whole\n%s", tried,
			  schedule.warnings);
	else if (*tried)
		out_print(&command->out, OUT_WARN,
			  "the backup of %s is partial: it lacks %s\n%s", tried, lacks,
			  schedule.warnings);
	if (has_option(&schedule, CONTINUOUS_WORD) && !*schedule.failure)
		out_print(&command->out, OUT_PLAIN,
			  "to begin a new full backup, run: %s --every=%s\n", line,
			  period_of(command, schedule.every_ms));
	return 0;
}

/* A paused schedule has no period. Its words are those of the command that sets it. */
static struct backup_schedule schedule_pause(struct command *command,
					     const struct backup_schedule *schedule)
{
	const char **words = command_alloc(command, (schedule->n_words + 1) * sizeof *words);
	size_t n = 0;

	if (schedule->every_ms)
		words[n++] = command_text(command, "--every=%s",
					  period_of(command, schedule->every_ms));
	for (size_t i = 0; i < schedule->n_words; i++)
		words[n++] = schedule->words[i];
	return (struct backup_schedule){ .words = words, .n_words = n };
}

static int file_read(struct command *command, const char *path, struct backup_schedule *ret)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	char *bytes;
	size_t len;
	int r = path_read(path, FILE_MAX_BYTES, arena, &bytes, &len, &command->error);

	if (r < 0)
		return r;
	return message_decode(arena, &backup_schedule_type,
			      (struct cell_bytes){ .len = len, .at = (uint8_t *)bytes }, ret,
			      &command->error);
}

int schedule_restore(struct command *command, const char *path, const char **ret_line)
{
	struct backup_schedule saved, own;
	int r = file_read(command, path, &saved);

	*ret_line = NULL;
	if (r < 0 || !saved.n_words)
		return r;
	r = backup_get_schedule(command_call(command), &own);
	if (r < 0 || own.every_ms)
		return r;
	saved = schedule_pause(command, &saved);
	r = backup_set_schedule(command_call(command), &saved);
	if (r == 0)
		*ret_line = line_of(command, &saved);
	return r;
}
