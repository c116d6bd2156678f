/*
 * The keys of personal data have a file of their own, which each backup replaces. So a key
 * that is destroyed today opens no older backup. The cell with the fact `[backup] key-file`
 * writes and reads that file, by its verbs `backup` and `restore`.
 *
 * The file's first line ends with its lineage: ORIGIN, or ORIGIN-ID after a restore. Related
 * files have one origin, and a later lineage sorts later. Each lineage has its own file.
 */
#include "record.h"
#include "remote.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/sendfile.h>

#define WHAT       "the keys of personal data"
#define LINE_BYTES 256
#define MAGIC      "cell-keys "
#define PREFIX     "personal-"

static const struct facts *keeper_find(void)
{
	const struct facts *facts = facts_next(NULL);

	while (facts && !facts_get(facts, "backup", "key-file"))
		facts = facts_next(facts);
	return facts;
}

static const char *folder_of(struct command *command, const char *statedir,
			     const struct facts *facts)
{
	return command_text(command, "%s/%s" SHIPPED_STATE_SUFFIX, statedir, facts->name);
}

/* The row of CONTENTS which says that the tar file lacks the keys; NULL if no node had any.
 */
static json_t *row_find(struct command *command, const json_t *contents,
			const struct facts *facts)
{
	const char *folder = folder_of(command, "state", facts);
	const char *file = command_text(command, "%s/%s", folder,
					facts_get(facts, "backup", "key-file"));
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(contents, "left_out"), i, row)
		if (strcmp(show_text(row, "name"), file) == 0 ||
		    strcmp(show_text(row, "name"), folder) == 0)
			return row;
	return NULL;
}

static const char *first_line(struct command *command, int fd)
{
	char line[LINE_BYTES] = "";

	if (pread(fd, line, sizeof line - 1, 0) < 0)
		return "";
	line[strcspn(line, "\n")] = '\0';
	return command_text(command, "%s", line);
}

/* "" if FD is no key file. */
static const char *lineage_of(struct command *command, int fd)
{
	const char *line = first_line(command, fd);

	return starts_with(line, MAGIC) ? strrchr(line, ' ') + 1 : "";
}

/* The path of NAME in the folder of the file PATH. */
static const char *sibling_path(struct command *command, const char *path, const char *name)
{
	return command_text(command, "%.*s%s", (int)(base_name(path) - path), path, name);
}

/* ---- saving ---- */

static int sibling_open(const struct target *file, const char *name)
{
	if (file->remote)
		return remote_download_sibling(file, name);
	return path_open(sibling_path(file->command, file->path, name), SIZE_MAX,
			 &(size_t){ 0 }, &file->command->error);
}

static int given_open(struct target *ret, struct saving *saving)
{
	static const struct backup_options replacing = { .force = true };
	const char *path = saving->options->keys;

	return target_check_file(saving->command, &replacing, path)
		       ?: target_open(ret, saving->command, &replacing, &saving->node, path);
}

/* A node that was restored with older keys lacks some of those that FILE would replace. */
static int replaced_check(const struct target *file, const struct facts *facts,
			  const char *lineage)
{
	const char *const argv[] = { "cell", facts->name, "restore", "--compare", "-", NULL };
	struct command *command = file->command;
	cell_cleanup(fd_close) int old = sibling_open(file, base_name(file->path));

	if (old == -ENOENT || old == CELL_NOT_FOUND) {
		command->error.code = 0;
		return 0;
	}
	if (old < 0)
		return old;
	/* Only the IDs count: the origin changes with the first key. */
	if (strcmp(strchrnul(lineage_of(command, old), '-'), strchrnul(lineage, '-')) != 0)
		return command_fail(command, CELL_ALREADY_EXISTS,
				    "'%s' is of another lineage: give --keys another name",
				    base_name(file->path));
	if (backup_feed(command, argv, old) == 0)
		return 0;
	return command_fail(
		command, CELL_ALREADY_EXISTS,
		"'%s' is no older copy of these keys: move it away if a drill wrote it, or else add it with `cell %s restore FILE`",
		base_name(file->path), facts->name);
}

/* Warn if the file NAME beside FILE has the key of a forgotten subject. */
static int sibling_check(const struct target *file, const struct facts *facts,
			 const char *name)
{
	const char *const argv[] = {
		"cell", facts->name, "restore", "--still-held", "-", NULL
	};
	struct command *command = file->command;
	cell_cleanup(fd_close) int old = sibling_open(file, name);
	cell_cleanup(fd_close) int held = -1;
	int r;

	if (old < 0)
		return old;
	if (!*lineage_of(command, old))
		return 0;
	held = spool_open(command, file->folder);
	if (held < 0)
		return held;
	r = backup_filter(command, argv, old, held);
	if (r < 0 || !*first_line(command, held))
		return r;
	backup_warn(
		command,
		"'%s' still has the keys of forgotten subjects, such as %s; keep it if other "
		"nodes use it, as the original of a drill does: their backups need it; see Lineages in cell-security(8)",
		sibling_path(command, file->path, name), first_line(command, held));
	return 0;
}

/* The backup or the restore goes on without that check. */
static void unchecked_warn(struct command *command, const char *what)
{
	backup_warn(command, "cannot check %s: %s", what, backup_error(command)->text);
	command->error.code = 0;
	command->exit_on_error = 0;
}

/* No backup replaces the file of another lineage, so no forget reaches it. */
static void siblings_check(const struct target *file, const struct facts *facts)
{
	struct command *command = file->command;
	const char **names;
	size_t n = 0;
	int r;

	if (file->remote)
		r = s3_list(command_call(command), &file->remote->s3, PREFIX, &names, &n);
	else
		r = backup_list(command, file->folder, "*", &names, &n);
	if (r < 0)
		unchecked_warn(command, "the other key files");
	for (size_t i = 0; r == 0 && i < n; i++) {
		if (!strstr(names[i], ".keys") ||
		    strcmp(names[i], base_name(file->path)) == 0)
			continue;
		if (sibling_check(file, facts, names[i]) < 0)
			unchecked_warn(command, names[i]);
	}
}

/* We delete no version: the owner may rely on them, and Object Lock forbids it. */
static void versions_check(const struct target *file, const struct facts *facts)
{
	const char *const argv[] = { "cell",  facts->name, "versions", "-q",
				     "--add", file->path,  NULL };
	struct command *command = file->command;
	bool has_versions;

	if (s3_has_versions(command_call(command), &file->remote->s3, &has_versions) < 0) {
		unchecked_warn(command,
			       "whether the bucket keeps versions of the key file, which "
			       "undo a forget (s3:GetBucketVersioning)");
		return;
	}
	if (!has_versions)
		return;
	backup_warn(
		command,
		"the bucket keeps older versions of '%s', which undo `cell security forget`; "
		"give --keys FILE to save the keys elsewhere, and then delete all its versions",
		base_name(file->path));
	/* Nobody reads the warning of a schedule. */
	if (backup_run(command, argv, -1) < 0)
		unchecked_warn(command, "that a later forget tells of those versions");
}

/* A backup must not replace the newer keys that a round of changes has just written. */
static int writer_lock(struct saving *saving, int *fd)
{
	struct command *command = saving->command;
	const char *path = command_text(command, "%s/keys.lock",
					record_folder(command, saving->node.statedir));

	if (!saving->options->continuous)
		return 0;
	*fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
	if (*fd < 0 || TEMP_FAILURE_RETRY(flock(*fd, LOCK_EX)) < 0)
		return path_fail(&command->error, -errno, "lock", path);
	return 0;
}

static int keys_write(struct saving *saving, const struct facts *facts, const char *lineage,
		      json_t *entry)
{
	const char *const argv[] = { "cell", facts->name, "backup", "-q", "-", NULL };
	cell_cleanup(target_close) struct target file = { .fd = -1 };
	cell_cleanup(fd_close) int lock = -1;
	struct command *command = saving->command;
	int r = writer_lock(saving, &lock);

	if (r < 0)
		return r;
	if (saving->options->keys)
		r = given_open(&file, saving);
	else if (saving->options->pipe)
		r = command_fail(command, CELL_INVALID_ARGUMENT,
				 "with --pipe, name their file: --keys FILE");
	else
		r = target_open_beside(&file, saving->target,
				       command_text(command, PREFIX "%s.keys", lineage));
	if (r < 0)
		return r;
	r = replaced_check(&file, facts, lineage) ?: backup_run(command, argv, file.fd);
	if (r == 0)
		r = target_finish(&file, NULL);
	if (r < 0)
		return r;
	(void)json_object_set_new(entry, "name", json_string(base_name(file.path)));
	command_note(command,
		     "saved " WHAT " in '%s': a restore needs it; keep no older copy",
		     file.path);
	siblings_check(&file, facts);
	if (file.remote)
		versions_check(&file, facts);
	return 0;
}

/* The rest of the backup is still of use. Without the keys, it replaces no whole one. */
static int gap_note(struct command *command, json_t *row)
{
	(void)json_object_set_new(row, "what", json_string(WHAT));
	(void)json_object_set_new(row, "is_gap", json_true());
	(void)json_object_set_new(row, "advice", json_string(backup_error(command)->text));
	command->error.code = 0;
	command->exit_on_error = 0;
	return 0;
}

static int both_save(struct saving *saving, const struct facts *facts, json_t *row)
{
	const char *const argv[] = { "cell",      facts->name, "backup", "-q",
				     "--no-keys", "-",         NULL };
	struct command *command = saving->command;
	cell_cleanup(fd_close) int list = spool_open(command, saving->folder);
	uint64_t bytes = 0;
	json_t *entry;
	int r;

	if (list < 0)
		return list;
	out_progress_end(&saving->bar.line);
	if (backup_run(command, argv, list) < 0)
		return gap_note(command, row);
	/* The cell has run, but has nothing. */
	if (lseek(list, 0, SEEK_END) == 0) {
		(void)json_object_set_new(saving->contents, "key_file", json_false());
		return 0;
	}
	r = save_fd(saving, ONLINE_FORGOTTEN, list, &bytes);
	out_progress_end(&saving->bar.line);
	if (r < 0)
		return r;
	entry = json_pack("{s:I, s:I}", "offset",
			  (json_int_t)plan_offset(bytes, saving->tar.bytes), "bytes",
			  (json_int_t)bytes);
	if (json_object_set_new(saving->contents, "key_file", entry) < 0)
		return command_fail(command, -ENOMEM, "no memory for the list of contents");
	if (!saving->options->no_keys &&
	    keys_write(saving, facts, lineage_of(command, list), entry) < 0)
		return gap_note(command, row);
	return 0;
}

int key_file_save(struct saving *saving)
{
	const struct facts *facts = keeper_find();
	json_t *row = facts ? row_find(saving->command, saving->contents, facts) : NULL;

	if (!row || !saving->target || save_is_without(saving, facts->name))
		return 0;
	return both_save(saving, facts, row);
}

void key_file_note(struct saving *saving)
{
	const struct facts *facts = keeper_find();
	struct command *command = saving->command;

	if (facts && path_exists(folder_of(command, saving->node.statedir, facts)))
		save_leave_out(saving, folder_of(command, "state", facts), WHAT);
}

/* ---- restoring ---- */

static int list_extract(struct key_file *file, struct command *command, int fd,
			const json_t *entry)
{
	off_t at = (off_t)show_number(entry, "offset");
	size_t left = show_number(entry, "bytes");

	file->list = spool_open(command, spool_folder());
	if (file->list < 0)
		return file->list;
	while (left) {
		const ssize_t n = sendfile(file->list, fd, &at, left);

		if (n <= 0)
			return path_fail(&command->error, n ? -errno : -EIO, "write in",
					 spool_folder());
		left -= (size_t)n;
	}
	return 0;
}

/* OTHER is the lineage of the file at PATH, which lies beside FILE. */
static void later_warn(const struct key_file *file, struct command *command, const char *path,
		       const char *other)
{
	const char *own = lineage_of(command, file->fd < 0 ? file->list : file->fd);

	if (!*own || strncmp(own, other, strcspn(own, "-")) != 0 || strcmp(other, own) <= 0)
		return;
	backup_warn(
		command,
		"'%s' has a later lineage of these keys, which is not used; unless a drill "
		"wrote it, add a local copy after the restore: cell %s restore %s",
		path, file->facts->name, shell_word(cell_arena(command_call(command)), path));
}

static int local_open(struct key_file *file, struct command *command, const char *path)
{
	const char **names;
	size_t n = 0;
	const int r =
		backup_list(command, sibling_path(command, path, "."), "*.keys", &names, &n);

	if (r < 0)
		unchecked_warn(command, "the other key files");
	file->path = path;
	file->fd = path_open(path, SIZE_MAX, &(size_t){ 0 }, &command->error);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *other = sibling_path(command, path, names[i]);
		cell_cleanup(fd_close) int fd =
			path_open(other, SIZE_MAX, &(size_t){ 0 }, NULL);

		later_warn(file, command, other, lineage_of(command, fd));
	}
	return file->fd < 0 ? file->fd : 0;
}

/* On S3, each key file has its lineage in its name. */
static int url_open(struct key_file *file, struct command *command,
		    const struct backup_options *options, const char *url, const char *name)
{
	json_auto_t *listed = json_array();
	const struct beside beside = { .name = name, .prefix = PREFIX, .listed = listed };
	struct bar bar;

	bar_init(&bar, command);
	file->path = name;
	file->fd = remote_download_beside(command, options, url, &beside, &bar);
	for (size_t i = 0; i < json_array_size(listed); i++) {
		const char *other = json_string_value(json_array_get(listed, i));
		const char *rest = text_after(other, PREFIX) ?: "";

		later_warn(file, command, other,
			   command_text(command, "%.*s", (int)len_before(rest, ".keys"),
					rest));
	}
	return file->fd < 0 ? file->fd : 0;
}

static int beside_open(struct key_file *file, struct command *command,
		       const struct backup_options *options, const char *path,
		       const char *name)
{
	int r;

	if (remote_is_url(path))
		r = url_open(file, command, options, path, name);
	else
		r = local_open(file, command, sibling_path(command, path, name));
	if (r < 0 && r != -ENOENT && r != CELL_NOT_FOUND)
		return r;
	command->error.code = 0;
	return 0;
}

static bool has_database_server(const json_t *contents)
{
	table_engine_each(engine)
		if (restore_lacks(contents, table_engine_title(engine)))
			return true;
	return false;
}

/* Add the names of the key files beside the backup at PATH to NAMES. */
static void beside_list(struct command *command, const struct backup_options *options,
			const char *path, json_t *names)
{
	const char **found;
	struct bar bar;
	size_t n = 0;
	int r;

	bar_init(&bar, command);
	if (remote_is_url(path))
		r = remote_download_beside(command, options, path,
					   &(struct beside){ .prefix = PREFIX,
							     .listed = names },
					   &bar);
	else
		r = backup_list(command, sibling_path(command, path, "."), PREFIX "*.keys",
				&found, &n);
	if (r < 0 && r != CELL_NOT_FOUND)
		unchecked_warn(command, "the key files");
	command->error.code = 0;
	for (size_t i = 0; i < n; i++)
		(void)json_array_append_new(names, json_string(sibling_path(command, path,
									    found[i])));
}

/* The backup at PATH knows of no key file, so it would undo each forget in one. */
static const char *unused_advice(struct command *command,
				 const struct backup_options *options, const char *path)
{
	json_auto_t *names = json_array();
	const char *last;

	beside_list(command, options, path, names);
	if (!json_array_size(names))
		return NULL;
	last = json_string_value(json_array_get(names, json_array_size(names) - 1));
	return command_text(
		command,
		"the backup is older than the keys beside it, and would undo their forgets; "
		"if they are of other nodes, restore with " NO_KEYS
		"; if not, %swith --keys %s",
		remote_is_url(path) ? "download them, and restore " : "",
		shell_word(cell_arena(command_call(command)), last));
}

int key_file_open(struct key_file *ret, struct command *command,
		  const struct backup_options *options, const char *path, int fd,
		  const json_t *contents)
{
	const json_t *entry = json_object_get(contents, "key_file");
	const struct facts *facts = keeper_find();
	char name[NAME_MAX + 1];

	*ret = (struct key_file){ .fd = -1, .list = -1 };
	if (!facts)
		return 0;
	if (!options->keys && (json_is_false(entry) || !row_find(command, contents, facts))) {
		ret->needs_only_lineage = has_database_server(contents);
		if (!options->no_keys)
			ret->unused = unused_advice(command, options, path);
		return 0;
	}
	ret->facts = facts;
	ret->is_same_lineage = options->same_node || options->same_mesh;
	if (json_is_object(entry) && list_extract(ret, command, fd, entry) < 0)
		return command->error.code;
	if (options->keys)
		return local_open(ret, command, options->keys);
	if (!*out_plain(name, sizeof name, base_name(show_text(entry, "name"))))
		return 0;
	return beside_open(ret, command, options, path, command_text(command, "%s", name));
}

/* Run the cell's verb `restore` with OPTION on FD. The data is not back yet, so it sweeps
 * later. */
static int feed(const struct key_file *file, struct command *command, int fd,
		const char *option)
{
	const char *argv[9] = { "cell", file->facts->name, "restore", "--no-sweep", option,
				"-" };
	size_t n = 6;
	int r;

	if (fd < 0)
		return 0;
	if (fd == file->list || command->opts.common.quiet)
		argv[n++] = "-q";
	/* The backup's own lineage goes on, also if --keys names the file of another. */
	if (file->is_same_lineage && (fd == file->list || file->list < 0))
		argv[n++] = "--same-lineage";
	/* Our stdout has the list of contents. */
	r = backup_filter(command, argv, fd, STDERR_FILENO);
	if (r < 0 && fd == file->fd)
		return cell_wrap(&command->error, r, "'%s'", file->path);
	return r;
}

static void missing_warn(const struct key_file *file, struct command *command,
			 const char *advice)
{
	if (file->path)
		backup_warn(command, "'%s' is missing, which has " WHAT "; %s", file->path,
			    advice);
	else
		backup_warn(command, "the backup was made without " WHAT "; %s", advice);
}

/* INTO is an option, or NULL. */
static int lineage_begin(struct command *command, const char *into)
{
	const char *const argv[] = { "cell", keeper_find()->name, "fork", "-q", into, NULL };

	return backup_run(command, argv, -1);
}

static const char *into_option(struct command *command, const char *statedir)
{
	if (!statedir)
		return NULL;
	return command_text(command, "--into=%s",
			    folder_of(command, statedir, keeper_find()));
}

/* A backup without keys has no lineage to continue. The node's mark tells of a copy. */
static int keyless_restore(struct command *command, const char *statedir)
{
	struct core_node_status node = { .statedir = statedir };
	const int r = statedir ? 0 : core_status(command_call(command), &node);

	if (r < 0 || !path_exists(command_text(command, "%s/" COPY_FILE, node.statedir)))
		return r;
	return lineage_begin(command, into_option(command, statedir));
}

int key_file_restore(const struct key_file *file, struct command *command,
		     const char *statedir)
{
	const char *into;
	int r = 0;

	if (file->fd < 0 && keeper_find())
		backup_warn(
			command,
			"without a key file, people who were forgotten after the backup come back; "
			"if there are any, give the node their newest key file: cell %s restore FILE",
			keeper_find()->name);
	if (file->needs_only_lineage)
		return keyless_restore(command, statedir);
	if (!file->facts)
		return 0;
	if (file->fd < 0)
		missing_warn(
			file, command,
			command_text(
				command,
				"that data is unreadable until the node joins servers that have them, or you run: cell %s restore FILE",
				file->facts->name));
	into = into_option(command, statedir);
	if (!file->is_same_lineage)
		r = lineage_begin(command, into);
	if (r < 0)
		return r;
	/* In this order, the key of a forgotten subject never reaches the disk. */
	return feed(file, command, file->list, into ?: "--force")
		       ?: feed(file, command, file->fd, into ?: "--force");
}

int key_file_verify(const struct key_file *file, struct command *command)
{
	if (file->unused)
		backup_warn(command, "%s", file->unused);
	if (!file->facts)
		return 0;
	if (file->fd < 0)
		missing_warn(file, command, "--keys FILE checks another file");
	return feed(file, command, file->fd, "--verify");
}

void key_file_close(struct key_file *file)
{
	if (!file->facts)
		return;
	fd_close(&file->fd);
	fd_close(&file->list);
}
