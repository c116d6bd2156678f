/* The verbs of `cell security` for the keys. `cell backup` and `cell restore` run them, too.
 */
#include "cmd.h"
#include "keys/archive.h"
#include "keys/store.h"

#include "security.cell.h"
#include "security_keys.cell.h"

#include <cell/cell.h>
#include <cell/internal/backup_file.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/show.h>
#include <sys/mman.h>

#define LOAD_RECORDS 1024

int verb_keys(struct command *command, const struct options *)
{
	static const struct show listing = {
		.rows = "copies",
		.columns = { { .key = "node" }, { .key = "votes" }, { .key = "state" } },
	};
	char size[OUT_NUMBER_SIZE];
	struct keys_status status;
	int err = keys_admin_describe(long_call(command), &status)
			  ?: show_reply(command, &keys_status_type, &status, &listing);

	if (err)
		return err;
	if (!command->is_json)
		out_print(&command->out, OUT_PLAIN,
			  "\nkeys: %" PRIu32 ", forgotten subjects: %" PRIu32 ", %s\n",
			  status.keys, status.forgotten, out_bytes(size, status.bytes));
	if (!*status.trouble)
		return 0;
	command->exit_on_error = EXIT_UNHEALTHY;
	return command_fail(command, CELL_FAILED_PRECONDITION, "%s", status.trouble);
}

int verb_take_over(struct command *command, const struct options *)
{
	int err = keys_admin_take_over(long_call(command));

	if (!err)
		command_note(command, "a forget now also clears rows on database servers");
	return err;
}

int verb_accept(struct command *command, const struct options *)
{
	int err = keys_admin_accept(long_call(command));

	if (!err)
		command_note(command, "the node goes on with the keys that it has");
	return err;
}

/* ---- backup ---- */

/* The file stays mapped until the command ends. */
static int archive_open(struct command *command, const char *path, struct archive *ret)
{
	cell_cleanup(fd_close) int fd = STDIN_FILENO;
	struct cell_bytes file = { 0 };
	struct stat status;
	int err;

	if (strcmp(path, "-") != 0)
		fd = path_open(path, SIZE_MAX, &file.len, &command->error);
	else
		fd = dup(fd);
	if (fd < 0)
		return fd;
	if (fstat(fd, &status) < 0 || !S_ISREG(status.st_mode))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"stdin must be a file, since it is checked before its use");
	file.len = (size_t)status.st_size;
	if (file.len)
		file.at = mmap(NULL, file.len, PROT_READ, MAP_PRIVATE, fd, 0);
	if (file.at == MAP_FAILED)
		return path_fail(&command->error, -errno, "read", path);
	err = archive_parse(file, ret, &command->error);
	if (err && strcmp(path, "-") != 0)
		return cell_wrap(&command->error, err, "'%s'", path);
	return err;
}

static int node_compare(struct command *command, struct archive *archive)
{
	int err = 0;

	while (!err && archive->records.len) {
		const struct cell_bytes page = archive_take(archive, LOAD_RECORDS);
		const struct keys_chunk chunk = { .data = page.at, .n_data = page.len };

		err = keys_admin_compare(long_call(command), &chunk);
	}
	return err;
}

/* The file at PATH may have the only copy of a key. */
static int replaced_check(struct command *command, const char *path, bool no_keys)
{
	struct keys_status status;
	struct archive old;
	int err;

	if (archive_open(command, path, &old) < 0) {
		command->error.code = 0;
		return 0;
	}
	if (no_keys && old.n_keys)
		return command_fail(command, CELL_ALREADY_EXISTS,
				    "'%s' has keys: give --no-keys another name", path);
	err = keys_admin_describe(long_call(command), &status);
	if (err)
		return err;
	if (status.lineage != old.lineage.id)
		return command_fail(command, CELL_ALREADY_EXISTS,
				    "'%s' is of another lineage: give another name", path);
	return node_compare(command, &old);
}

int verb_backup(struct command *command, const struct options *options)
{
	const struct keys_save_request request = { .no_keys = options->no_keys,
						   .is_local = options->is_local };
	struct keys_admin_save_cursor chunks;
	struct backup_file file = { 0 };
	const struct keys_chunk *chunk;
	int end, err = backup_file_open(&file, command, command_arg(command, 0),
					options->is_forced);

	if (err)
		return err;
	if (file.temporary)
		err = replaced_check(command, file.path, options->no_keys);
	if (err)
		return backup_file_close(&file, command, err);
	chunks = keys_admin_save(long_call(command), &request);
	while (!err && (chunk = keys_admin_save_next(&chunks)))
		err = backup_file_write(&file, command, chunk->data, chunk->n_data);
	end = keys_admin_save_end(&chunks);
	err = backup_file_close(&file, command, err ?: end);
	if (!err && file.temporary && !options->no_keys)
		command_note(command,
			     "saved the keys in '%s': keep it secret, and keep no older copy",
			     file.path);
	return err;
}

/* ---- restore ---- */

static void trouble_warn(struct command *command, const struct archive *archive,
			 const char *text)
{
	/* A list without keys leaves them missing, of course. */
	if (archive->n_keys && *text)
		out_print(&command->err, OUT_WARN, "%s: warning: %s\n", command->name, text);
}

/* Print the subjects that ARCHIVE still holds, or else those that it would forget. Returns
 * their number. */
static int differences_print(struct command *command, struct archive archive, bool lists_held)
{
	int n_printed = 0;

	while (archive.records.len) {
		const struct cell_bytes page = archive_take(&archive, LOAD_RECORDS);
		const struct keys_chunk chunk = { .data = page.at, .n_data = page.len };
		char plain[CELL_ERROR_TEXT_MAX];
		struct keys_differences found;
		const char *const *names;
		size_t n;
		int err = keys_admin_review(long_call(command), &chunk, &found);

		if (err)
			return err;
		names = lists_held ? found.still_held : found.would_forget;
		n = lists_held ? found.n_still_held : found.n_would_forget;
		for (size_t i = 0; i < n; i++)
			out_print(&command->out, OUT_PLAIN, "%s\n",
				  out_plain(plain, sizeof plain, names[i]));
		n_printed += (int)n;
	}
	(void)fflush(command->out.file);
	return n_printed;
}

/* The lineage proves nothing here: older releases let a copy write the original's file. */
static int forgets_check(struct command *command, const struct archive *archive,
			 const struct options *options)
{
	const int n = differences_print(command, *archive, false);

	if (n <= 0)
		return n;
	if (!options->may_forget && !options->is_forced)
		return command_fail(
			command, CELL_ALREADY_EXISTS,
			"the file would forget the listed subjects (%d) for good, so nothing has "
			"changed; if a drill wrote it, leave it out; if they must go, add --forget",
			n);
	command_note(command, "the file forgets the listed subjects (%d)", n);
	return 0;
}

/* Restored data may have the file's forgotten subjects, whose accounts could log in. */
static void node_sweep(struct command *command)
{
	struct cell_call *call = long_call(command);
	struct security_report report;
	const int err = security_sweep(call, &report);

	if (err || report.n_unfinished)
		out_print(
			&command->err, OUT_WARN,
			"%s: warning: forgotten subjects are not cleared yet, and the node keeps trying: %s\n",
			command->name, err ? cell_error(call)->text : report.unfinished[0]);
}

static int node_load(struct command *command, struct archive *archive,
		     const struct options *options)
{
	struct keys_status status;
	int err = forgets_check(command, archive, options);

	while (!err && archive->records.len) {
		const struct cell_bytes page = archive_take(archive, LOAD_RECORDS);
		const struct keys_load_request request = { .records = page.at,
							   .n_records = page.len,
							   .replaces = options->is_forced,
							   .origin_ms =
								   archive->lineage.origin_ms,
							   .lineage = archive->lineage.id,
							   .continues =
								   options->is_same_lineage,
							   .is_last = !archive->records.len };

		err = keys_admin_load(long_call(command), &request);
	}
	if (err)
		return err;
	if (!options->no_sweep)
		node_sweep(command);
	if (keys_admin_describe(long_call(command), &status) == 0)
		trouble_warn(command, archive, status.trouble);
	return 0;
}

static bool store_lacks_keys(struct store *store)
{
	for (size_t i = 0; i < store->checked.n; i++) {
		const struct history *history = NULL;
		struct record record;

		if (store_read(store, store->checked.slots[i], &record, NULL) == 0)
			history = store_find(store, record.name, NULL);
		if (!history || history_missing(history))
			return true;
	}
	return false;
}

static int folder_open(struct store *store, const char *folder, struct cell_error *error)
{
	if (mkdir(folder, 0700) < 0 && errno != EEXIST)
		return path_fail(error, -errno, "make", folder);
	return store_open(store, folder, false, error);
}

static int lineage_put(struct store *store, uint64_t id, struct cell_error *error)
{
	const struct history *lineages = store_find(store, LINEAGE_NAME, error);
	struct record record;

	if (!lineages)
		return error->code;
	record = lineage_record(lineages, id);
	return store_merge(store, &record, error) ?: store_sync(store, error);
}

static int folder_load(struct command *command, const struct archive *archive,
		       const struct options *options)
{
	cell_cleanup(store_close) struct store store = { .fd = -1 };
	struct cell_error *error = &command->error;
	int err = folder_open(&store, options->folder, error);

	if (err)
		return err;
	if (options->is_same_lineage)
		err = lineage_put(&store, archive->lineage.id, error);
	else if (store_needs_fork(&store, archive->lineage.origin_ms))
		err = lineage_put(&store, clock_ms(CLOCK_REALTIME), error);
	if (err)
		return err;
	err = store_merge_all(&store, archive->records, error) ?: store_sync(&store, error);
	if (!err && store_lacks_keys(&store))
		trouble_warn(
			command, archive,
			"these keys are older than the data, or of another node; after the "
			"start, add the right ones: cell security restore FILE");
	return err;
}

int verb_restore(struct command *command, const struct options *options)
{
	char time[TEXT_TIME_SIZE] = "";
	struct archive archive;
	int err = archive_open(command, command_arg(command, 0), &archive);

	if (err)
		return err;
	if (options->only_compares)
		return node_compare(command, &archive);
	if (options->only_lists_held) {
		const int n = differences_print(command, archive, true);

		return n < 0 ? n : 0;
	}
	(void)text_timestamp_write(time, (int64_t)(archive.time_ms / 1000), 0);
	if (options->only_verifies) {
		command_note(command,
			     "the key file of %s is whole; keys: %" PRIu32
			     ", forgotten subjects: %" PRIu32,
			     time, archive.n_keys, archive.n_tombstones);
		return 0;
	}
	if (options->folder)
		err = folder_load(command, &archive, options);
	else
		err = node_load(command, &archive, options);
	if (!err)
		command_note(command,
			     "restored the keys of personal data as of %s; if a subject was "
			     "forgotten later on nodes that are lost, forget it again",
			     time);
	return err;
}

int verb_fork(struct command *command, const struct options *options)
{
	cell_cleanup(store_close) struct store store = { .fd = -1 };
	int err;

	if (options->folder)
		err = folder_open(&store, options->folder, &command->error)
			      ?: lineage_put(&store, clock_ms(CLOCK_REALTIME),
					     &command->error);
	else
		err = keys_admin_fork(long_call(command));
	if (!err)
		command_note(command, "the next backup saves the keys in a new file");
	return err;
}
