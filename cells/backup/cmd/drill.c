/*
 * cell backup --drill: restore a copy on scratch nodes, check it, and remove it. Each step is
 * a command that the owner would run. Our own call still goes to the real node.
 */
#include "chain.h"
#include "drill_nodes.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <fcntl.h>

struct drill {
	struct command *command;
	const struct backup_options *options;
	const char *path; /* as `cell restore` gets it */
	bool has_changes; /* PATH is a folder of --continuous */
	int fd;
	json_t *contents;
	int round_fd; /* the last round of changes, which names the key file; or -1 */
	json_t *round;
	struct key_file keys;
	struct drill_nodes nodes;
	bool lacks_programs;
};

/* ---- the file ---- */

static const char *own_path(const struct drill *it, int fd)
{
	return command_text(it->command, "/proc/%d/fd/%d", (int)getpid(), fd);
}

static int base_find(struct drill *it, const char **ret_path)
{
	const struct shelf shelf = { .command = it->command, .folder = it->path };
	json_auto_t *heads = NULL;
	json_t *head, *rival;
	const int r = chains_read(&shelf, &heads);

	if (r < 0)
		return r;
	head = plan_chain(heads, UINT64_MAX, &rival);
	if (!head)
		return command_fail(it->command, CELL_INVALID_ARGUMENT,
				    "'%s' is a folder without changes: name one of its files",
				    it->path);
	*ret_path = command_text(it->command, "%s/%s", it->path, show_text(head, "base"));
	if (!show_number(head, "rounds"))
		return 0;
	it->round_fd =
		chain_round_open(&shelf, head, show_number(head, "rounds"), &it->round);
	return it->round_fd < 0 ? it->round_fd : 0;
}

/* The scratch nodes cannot download, so all comes from S3 before they start. */
static int file_open(struct drill *it)
{
	struct command *command = it->command;
	const char *path = it->path;
	struct bar bar;
	int r;

	bar_init(&bar, command);
	it->has_changes = path_exists(command_text(command, "%s/", path));
	r = it->has_changes ? base_find(it, &path) : 0;
	if (r < 0)
		return r;
	if (remote_is_url(path))
		it->fd = remote_download(command, it->options, path, &bar);
	else
		it->fd = path_open(path, SIZE_MAX, &(size_t){ 0 }, &command->error);
	if (it->fd < 0)
		return it->fd;
	r = tar_read(it->fd, NULL, NULL, NULL, &it->contents, &command->error);
	if (r < 0)
		return cell_wrap(&command->error, r, "'%s'", path);
	if (it->round)
		r = key_file_open(&it->keys, command, it->options, path, it->round_fd,
				  it->round);
	else
		r = key_file_open(&it->keys, command, it->options, path, it->fd,
				  it->contents);
	if (r == 0 && it->keys.facts && it->keys.fd < 0)
		return command_fail(
			command, CELL_DATA_LOSS,
			"the keys of personal data are not beside the backup: give --keys FILE");
	if (remote_is_url(path))
		it->path = own_path(it, it->fd);
	return r;
}

/* ---- the restore ---- */

static int copy_restore(struct drill *it)
{
	const char *argv[9] = {
		"cell", "restore", "-q", "--copy", "--with-secrets", it->path
	};
	struct command *command = it->command;
	size_t n = 6;
	int r;

	if (it->has_changes)
		argv[n++] = "--to=now";
	if (it->keys.facts)
		argv[n++] = command_text(command, "--keys=%s", own_path(it, it->keys.fd));
	(void)drill_nodes_choose(&it->nodes, 0);
	command_note(command, "restoring a copy on %zu scratch node%s, without a network",
		     it->nodes.n, it->nodes.n == 1 ? "" : "s");
	r = backup_run(command, argv, STDERR_FILENO);
	if (r == 0 || command->exit_on_error != EXIT_UNHEALTHY)
		return r;
	/* The data is in place, and the restore has said what it misses. */
	it->lacks_programs = true;
	command->error.code = 0;
	return 0;
}

/* The restore of one node needs it stopped. */
static int node_restore(struct drill *it)
{
	const int r = copy_restore(it);

	if (r < 0)
		return r;
	return drill_nodes_start(&it->nodes, 0);
}

static int servers_restore(struct drill *it)
{
	int r;

	for (size_t i = 0; i < it->nodes.n; i++) {
		r = drill_nodes_start(&it->nodes, i);
		if (r < 0)
			return r;
	}
	r = drill_nodes_join(&it->nodes);
	if (r < 0)
		return r;
	return copy_restore(it);
}

static int nodes_restore(struct drill *it)
{
	const json_t *saved = json_object_get(it->contents, "nodes");
	int r = drill_nodes_open(&it->nodes, it->command, json_array_size(saved) ?: 1);

	if (r < 0)
		return r;
	for (size_t i = 0; i < it->nodes.n; i++) {
		r = drill_nodes_configure(&it->nodes, i,
					  show_text(json_array_get(saved, i), "home"));
		if (r < 0)
			return r;
	}
	if (!saved)
		return node_restore(it);
	return servers_restore(it);
}

/* ---- the checks ---- */

static int check(struct drill *it, const char *what, const char *const *argv)
{
	struct command *command = it->command;
	cell_cleanup(fd_close) int null = open("/dev/null", O_WRONLY | O_CLOEXEC);

	command_note(command, "checking %s", what);
	if (backup_run(command, argv, command->opts.common.quiet ? null : STDERR_FILENO) == 0)
		return 0;
	command->exit_on_error = EXIT_UNHEALTHY;
	return command_fail(command, CELL_DATA_LOSS, "the drill has failed at %s", what);
}

static bool has_outside_objects(const struct drill *it, const struct facts *facts,
				const char *folder)
{
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(it->contents, "left_out"), i, row) {
		const char *path = text_after(show_text(row, "name"), "state/") ?: "";

		if (starts_with(path, command_text(it->command, "%s/", folder)) &&
		    treatment_of_file(facts, path).flags & TREAT_OUTSIDE)
			return true;
	}
	return false;
}

static int cell_check(struct drill *it, const char *statedir, const struct facts *facts)
{
	const char *folder = command_text(it->command, "%s%s", facts->name,
					  facts_state_suffix(facts, statedir));
	const struct backup_hooks *hooks = hooks_find(facts->name);

	if (!path_exists(command_text(it->command, "%s/%s", statedir, folder)))
		return 0;
	if (facts_get(facts, "backup", "key-file"))
		return check(it, "the personal data",
			     (const char *[]){ "cell", facts->name, "verify", NULL });
	if (hooks && hooks->restore_verb)
		return check(it, "the tables",
			     (const char *[]){ "cell", hooks->restore_verb, "verify", NULL });
	if (!facts_get(facts, "backup-files", "immutable"))
		return 0;
	if (has_outside_objects(it, facts, folder)) {
		backup_warn(it->command,
			    "the objects are on S3, so the drill does not check them");
		return 0;
	}
	return check(it, "the objects",
		     (const char *[]){ "cell", facts->name, "repair", "--verify", NULL });
}

static int nodes_check(struct drill *it)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < it->nodes.n; i++) {
		const char *statedir = drill_nodes_choose(&it->nodes, i);

		for (const struct facts *facts = facts_next(NULL); r == 0 && facts;
		     facts = facts_next(facts))
			r = cell_check(it, statedir, facts);
	}
	return r;
}

static int verdict_print(struct drill *it, const char *path)
{
	struct command *command = it->command;
	const char *lacks = contents_lacks(command, it->contents);
	const int r = contents_check(command, it->contents, "the rest has been restored");

	if (r < 0)
		return r;
	if (it->lacks_programs) {
		command->exit_on_error = EXIT_UNHEALTHY;
		return command_fail(
			command, CELL_UNAVAILABLE,
			"the data of the copy is sound, but its restore has missed something; see above");
	}
	if (remote_is_url(path))
		backup_warn(command,
			    "of S3, a drill takes only the full backup, and no changes");
	command_note(command, "the drill has passed: '%s' can be restored%s%s", path,
		     lacks ? ", but it lacks " : "", lacks ?: "");
	return command->is_json ? contents_print(command, it->contents) : 0;
}

static int drill_run(struct drill *it, const char *path)
{
	int r = file_open(it);

	if (r < 0)
		return r;
	r = nodes_restore(it);
	if (r < 0)
		return r;
	r = nodes_check(it);
	if (r < 0)
		return r;
	return verdict_print(it, path);
}

int backup_drill(struct command *command, const struct backup_options *options,
		 const char *path)
{
	struct drill it = {
		.command = command, .options = options, .path = path, .fd = -1, .round_fd = -1
	};
	const int r = drill_run(&it, path);

	drill_nodes_close(&it.nodes);
	key_file_close(&it.keys);
	json_decref(it.contents);
	json_decref(it.round);
	fd_close(&it.round_fd);
	fd_close(&it.fd);
	return r;
}
