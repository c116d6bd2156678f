/* Objects whose files are missing: a backup lists them, and a restore puts them back. */
#include "mesh.h"
#include "shelf_walk.h"

#include "ops_immutable.cell.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <limits.h>
#include <sys/sendfile.h>

static struct cell_call *call_to(struct command *command, const struct facts *facts)
{
	return cell_within_ms(backup_own_cell(command_call(command), facts->name),
			      BACKUP_LONG_MS);
}

/* ---- saving ---- */

static void gap_note(struct saving *saving, const struct facts *facts, const char *what)
{
	const char *member =
		command_text(saving->command, "state/%s", immutable_folder(saving, facts));

	save_gap_note(saving, member, what, NULL);
}

/* The rest of the backup is still of use. */
static void failure_note(struct saving *saving, const struct facts *facts)
{
	gap_note(saving, facts,
		 command_text(saving->command, "a check of its objects (%s@%s: %s)",
			      facts->name, saving->node.node,
			      cell_error(command_call(saving->command))->text));
}

void missing_verify(struct saving *saving, const struct facts *facts)
{
	bar_step(&saving->bar, "checking", facts->name, 0);
	if (ops_immutable_verify(call_to(saving->command, facts)) < 0)
		failure_note(saving, facts);
}

/* The nodes whose files go into this backup. */
static struct ops_holders holders_of(struct saving *saving)
{
	const json_t *names =
		saving->part ? json_object_get(saving->part->step, "nodes") : NULL;
	const size_t n = json_array_size(names);
	const char **nodes;

	if (!n)
		return (struct ops_holders){ .n_nodes = 1, .nodes = &saving->node.node };
	nodes = command_alloc(saving->command, n * sizeof *nodes);
	for (size_t i = 0; i < n; i++)
		nodes[i] = json_string_value(json_array_get(names, i)) ?: "";
	return (struct ops_holders){ .n_nodes = n, .nodes = nodes };
}

/* One line for each program. So the parts that share a table write equal lines. */
void missing_note(struct saving *saving, const struct facts *facts)
{
	const struct ops_holders holders = holders_of(saving);
	json_auto_t *counts = json_object();
	struct ops_immutable_find_missing_cursor files;
	const struct ops_missing_file *file;
	const char *program;
	json_t *count;

	if (!immutable_folder(saving, facts))
		return;
	files = ops_immutable_find_missing(call_to(saving->command, facts), &holders);
	while ((file = ops_immutable_find_missing_next(&files))) {
		const json_int_t n =
			json_integer_value(json_object_get(counts, file->program));

		(void)json_object_set_new(counts, file->program, json_integer(n + 1));
	}
	if (ops_immutable_find_missing_end(&files) < 0)
		failure_note(saving, facts);
	json_object_foreach(counts, program, count) {
		const json_int_t n = json_integer_value(count);

		gap_note(saving, facts,
			 command_text(saving->command, "the bytes of %lld object%s of %s", n,
				      n == 1 ? "" : "s", program));
	}
}

/* ---- restoring ---- */

int missing_replicate(struct command *command, const char *statedir)
{
	int r = 0;

	for (const struct facts *it = facts_next(NULL); r == 0 && it; it = facts_next(it))
		if (facts_get(it, "backup-files", "immutable") &&
		    path_exists(command_text(command, "%s/%s%s", statedir, it->name,
					     facts_state_suffix(it, statedir))))
			r = ops_immutable_replicate(call_to(command, it));
	return r;
}

struct recovery {
	struct command *command;
	/* Where to search: a folder of backups, or else one checked backup. */
	const struct shelf *shelf;
	int fd;
	const json_t *contents;
	const struct facts *facts;
	json_t *missing;  /* the names of objects, by the paths of their files */
	json_t *unpacked; /* members that lie in the current folder */
	size_t n_restored;
};

static int missing_list(struct recovery *it)
{
	struct ops_immutable_find_missing_cursor files =
		ops_immutable_find_missing(call_to(it->command, it->facts),
					   &(struct ops_holders){ 0 });
	const struct ops_missing_file *file;

	while ((file = ops_immutable_find_missing_next(&files)))
		(void)json_object_set_new(it->missing, file->path, json_string(file->name));
	return ops_immutable_find_missing_end(&files);
}

/* PATH of state/FOLDER/PATH; or "". */
static const char *path_of(const char *member)
{
	const char *slash = strchr(text_after(member, "state/") ?: "", '/');

	return slash ? slash + 1 : "";
}

static bool member_take(void *recovery, const char *member)
{
	struct recovery *it = recovery;

	return json_object_get(it->missing, path_of(member)) &&
	       json_array_append_new(it->unpacked, json_string(member)) == 0;
}

static int member_send(struct recovery *it, const char *member)
{
	static uint8_t chunk[TAR_CHUNK_BYTES];
	cell_cleanup(fd_close) int fd =
		path_open(member, SIZE_MAX, &(size_t){ 0 }, &it->command->error);
	struct ops_file_piece piece = { .path = path_of(member), .data = chunk };
	struct ops_immutable_restore_stream stream;
	ssize_t n;
	int r;

	if (fd < 0)
		return fd;
	stream = ops_immutable_restore_open(call_to(it->command, it->facts));
	do {
		n = fd_read_all(fd, chunk, sizeof chunk);
		piece.n_data = (size_t)n;
	} while (n >= 0 && ops_immutable_restore_send(&stream, &piece) == 0 && n);
	r = ops_immutable_restore_close(&stream);
	if (n < 0)
		return path_fail(&it->command->error, (int)n, "read", member);
	/* Another part may have a good copy. */
	if (r == CELL_DATA_LOSS)
		return 0;
	if (r == 0 && json_object_del(it->missing, piece.path) == 0)
		it->n_restored++;
	return r;
}

static int node_search(struct recovery *it, int fd)
{
	json_auto_t *contents = NULL;
	int r = tar_read(fd, member_take, it, NULL, &contents, &it->command->error);

	for (size_t i = 0; r == 0 && i < json_array_size(it->unpacked); i++)
		r = member_send(it, json_string_value(json_array_get(it->unpacked, i)));
	(void)json_array_clear(it->unpacked);
	return r;
}

int part_spool(struct command *command, int fd, const json_t *node)
{
	const int part = spool_open(command, ".");
	off_t at = (off_t)show_number(node, "offset");
	size_t left_bytes = (size_t)show_number(node, "bytes");
	ssize_t n;
	int r;

	if (part < 0)
		return part;
	while ((n = sendfile(part, fd, &at, left_bytes)) > 0)
		left_bytes -= (size_t)n;
	if (n == 0)
		return part;
	r = path_fail(&command->error, -errno, "write in", spool_folder());
	(void)close(part);
	return r;
}

static int part_search(struct recovery *it, int fd, const json_t *node)
{
	cell_cleanup(fd_close) int part = part_spool(it->command, fd, node);

	return part < 0 ? part : node_search(it, part);
}

static int backup_search(struct recovery *it, int fd, const json_t *contents)
{
	const json_t *nodes = json_object_get(contents, "nodes");
	int r = 0;

	if (!nodes)
		return node_search(it, fd);
	for (size_t i = 0;
	     r == 0 && json_object_size(it->missing) && i < json_array_size(nodes); i++)
		r = part_search(it, fd, json_array_get(nodes, i));
	return r;
}

static int on_file(void *recovery, int fd, const json_t *contents)
{
	struct recovery *it = recovery;
	const int r = backup_search(it, fd, contents);

	if (r < 0 || json_object_size(it->missing))
		return r;
	return SHELF_WALK_DONE;
}

static int objects_search(struct recovery *it)
{
	const int r = missing_list(it);

	if (r < 0 || !json_object_size(it->missing))
		return r;
	if (it->shelf)
		return shelf_walk(it->shelf, on_file, it);
	return backup_search(it, it->fd, it->contents);
}

static int recovery_report(const struct recovery *it)
{
	const size_t n_missing = json_object_size(it->missing);
	const char *first =
		json_string_value(json_object_iter_value(json_object_iter(it->missing)));
	struct command *command = it->command;

	if (command->is_json)
		(void)command_json(command, json_pack("{s:I, s:I}", "restored",
						      (json_int_t)it->n_restored, "missing",
						      (json_int_t)n_missing));
	if (it->n_restored || n_missing)
		command_note(command, "objects restored: %zu", it->n_restored);
	else
		command_note(command,
			     "this node knows of no object that is lost from the disks");
	if (!n_missing)
		return 0;
	command->exit_on_error = EXIT_UNHEALTHY;
	if (it->shelf)
		return command_fail(
			command, CELL_DATA_LOSS,
			"the backups of that folder lack %zu of the lost objects, such as %s",
			n_missing, first);
	return command_fail(
		command, CELL_DATA_LOSS,
		"try another backup: this one lacks %zu of the lost objects, such as %s; for a continuous backup, give its folder",
		n_missing, first);
}

int scratch_enter(struct command *command, char *path, const char **ret_folder)
{
	char *pattern = command_text(command, "%s/cell-restore-XXXXXX", spool_folder());

	if (mkdtemp(pattern))
		*ret_folder = realpath(pattern, path);
	if (!*ret_folder || chdir(*ret_folder) < 0)
		return path_fail(&command->error, -errno, "write in", spool_folder());
	return 0;
}

static int recovery_run(struct recovery it)
{
	json_auto_t *missing = json_object(), *unpacked = json_array();
	struct command *command = it.command;
	char path[PATH_MAX];
	cell_cleanup(path_removep) const char *folder = NULL;
	struct core_node_status node;
	/* Connect first: the run directory may be a relative path. */
	int r = core_status(command_call(command), &node);

	it.missing = missing;
	it.unpacked = unpacked;
	if (r == 0)
		r = scratch_enter(command, path, &folder);
	for (it.facts = facts_next(NULL); r == 0 && it.facts; it.facts = facts_next(it.facts))
		if (facts_get(it.facts, "backup-files", "immutable"))
			r = objects_search(&it);
	if (r < 0)
		return r;
	if (!it.n_restored || missing_replicate(command, node.statedir) == 0)
		return recovery_report(&it);
	backup_warn(command, "%s", backup_error(command)->text);
	command->exit_on_error = EXIT_UNHEALTHY;
	return recovery_report(&it)
		       ?: command_fail(command, CELL_UNAVAILABLE, REPLICATE_ADVICE);
}

int missing_restore(struct command *command, int fd, const json_t *contents)
{
	return recovery_run(
		(struct recovery){ .command = command, .fd = fd, .contents = contents });
}

int missing_restore_shelf(const struct shelf *shelf)
{
	return recovery_run((struct recovery){ .command = shelf->command, .shelf = shelf });
}
