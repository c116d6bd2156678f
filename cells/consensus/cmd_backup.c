/* cell consensus backup and restore. The cell writes the format, and checks it. */
#include "cmd.h"

#include "kv/backup.h"
#include "kv/kv.h"

#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define READ_BYTES (256 * 1024)

/* Figures of a backup. Equal stores give equal figures, whichever member wrote them. */
struct summary {
	uint64_t revision, keys, hash;
	bool is_whole;
	struct kv_buffer rest; /* the start of a piece */
	struct cell_error error;
};

struct file {
	struct summary summary;
	const char *name;
	int fd;
	uint64_t bytes; /* copied so far */
	int err;        /* -errno of reading or writing it */
};

static int file_fail(struct command *command, int err, const char *name)
{
	return command_fail(command, err, "%s: %s", name, strerror(-err));
}

/* ---- backup ---- */

static int summary_read(struct summary *summary, struct cell_store_bytes piece)
{
	struct kv_backup_item item;
	struct cell_reader records;
	int r = kv_piece_open(piece, &records, &summary->error);

	while (!r &&
	       !(r = kv_backup_read(&records, &summary->hash, &item, &summary->error))) {
		if (item.kind == KV_BACKUP_START)
			summary->revision = item.revision;
		summary->keys += item.kind == KV_BACKUP_PAIR;
		summary->is_whole = item.kind == KV_BACKUP_END;
	}
	return r < 0 ? r : 0;
}

static void summary_add(struct summary *summary, const struct kv_piece *more)
{
	struct kv_buffer *rest = &summary->rest;
	size_t size;

	if (more->n_data && !kv_buffer_add(rest, more->data, more->n_data))
		(void)no_memory(&summary->error, "a piece of the backup");
	while (!summary->error.code &&
	       kv_piece_size(rest->bytes, rest->used, &size, &summary->error) == 0 && size &&
	       summary_read(summary, (struct cell_store_bytes){ rest->bytes, size }) == 0) {
		rest->used -= size;
		memmove(rest->bytes, rest->bytes + size, rest->used);
	}
}

static int pieces_receive(struct cell_call *call, bool stale, struct file *file)
{
	const struct kv_backup_request request = { .stale = stale };
	struct kv_cluster_backup_cursor cursor = kv_cluster_backup(call, &request);
	const struct kv_piece *piece;

	while (!file->err && !file->summary.error.code &&
	       (piece = kv_cluster_backup_next(&cursor))) {
		summary_add(&file->summary, piece);
		file->err = fd_write_all(file->fd, piece->data, piece->n_data);
		file->bytes += piece->n_data;
	}
	return kv_cluster_backup_end(&cursor);
}

static int backup_write(struct command *command, const struct options *options,
			struct file *file)
{
	struct tries tries = tries_of_read(command, options);

	while (!file->bytes && tries_next(&tries))
		tries.err = pieces_receive(tries.call, options->stale, file);
	kv_buffer_deinit(&file->summary.rest);
	if (file->err)
		return file_fail(command, file->err, file->name);
	if (file->summary.error.code)
		return command_fail(command, file->summary.error.code, "%s",
				    file->summary.error.text);
	if (!tries.err && !file->summary.is_whole)
		return command_fail(command, CELL_DATA_LOSS, "the backup is cut short");
	return tries_end(&tries);
}

/* Give TEMPORARY the name of FILE, durably. 0 or -errno. */
static int file_publish(const struct file *file, const char *temporary)
{
	if (fsync(file->fd) < 0 || rename(temporary, file->name) < 0)
		return -errno;
	return folder_flush_above(file->name);
}

/* The file appears whole or not at all, and only its owner may read it. */
static int backup_to_file(struct command *command, const struct options *options,
			  struct file *file)
{
	char temporary[PATH_MAX];
	struct stat old;
	bool exists = lstat(file->name, &old) == 0;
	int err;

	if (exists && !S_ISREG(old.st_mode))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is not a regular file; '-' writes to stdout",
				    file->name);
	if (exists && !options->force)
		return command_fail(command, CELL_ALREADY_EXISTS,
				    "'%s' exists already: give another name, or --force",
				    file->name);
	if (snprintf(temporary, sizeof temporary, "%s.part-XXXXXX", file->name) >= PATH_MAX)
		return file_fail(command, -ENAMETOOLONG, file->name);
	file->fd = mkostemp(temporary, O_CLOEXEC);
	if (file->fd < 0)
		return file_fail(command, -errno, file->name);
	err = backup_write(command, options, file);
	if (!err) {
		file->err = file_publish(file, temporary);
		err = file->err ? file_fail(command, file->err, file->name) : 0;
	}
	if (err)
		(void)unlink(temporary);
	fd_close(&file->fd);
	return err;
}

static int backup_report(struct command *command, const struct file *file, bool as_json)
{
	const struct summary *summary = &file->summary;
	char size[OUT_NUMBER_SIZE], hash[17];

	(void)snprintf(hash, sizeof hash, "%016" PRIx64, summary->hash);
	if (as_json)
		return command_json(command,
				    json_pack("{s:o?, s:I, s:I, s:I, s:s}", "file",
					      json_string(file->name), "bytes",
					      (json_int_t)file->bytes, "revision",
					      (json_int_t)summary->revision, "keys",
					      (json_int_t)summary->keys, "hash", hash));
	command_note(command, "%s in '%s': revision %" PRIu64 ", %" PRIu64 " key%s, hash %s",
		     out_bytes(size, file->bytes), file->name, summary->revision,
		     summary->keys, summary->keys == 1 ? "" : "s", hash);
	return 0;
}

int cmd_backup(struct command *command, const struct options *options)
{
	struct file file = { .name = command_arg(command, 0) };
	bool is_stdout = strcmp(file.name, "-") == 0;
	int err;

	if (is_stdout && command->out.is_terminal)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "stdout is a terminal: name a file");
	if (is_stdout)
		file = (struct file){ .name = "stdout", .fd = STDOUT_FILENO };
	err = is_stdout ? backup_write(command, options, &file)
			: backup_to_file(command, options, &file);
	return err ? err : backup_report(command, &file, command->is_json && !is_stdout);
}

/* ---- restore ---- */

static int pieces_send(struct cell_call *call, struct file *file, bool replace,
		       struct kv_restored *ret_restored)
{
	static uint8_t data[READ_BYTES];
	struct kv_cluster_restore_stream stream = kv_cluster_restore_open(call);
	struct kv_piece piece = { .data = data, .replace = replace };
	ssize_t n;

	while ((n = TEMP_FAILURE_RETRY(read(file->fd, data, sizeof data))) > 0) {
		piece.n_data = (size_t)n;
		if (kv_cluster_restore_send(&stream, &piece))
			break;
	}
	/* The cell refuses what it has got then, as it does any backup that is cut short. */
	if (n < 0)
		file->err = -errno;
	return kv_cluster_restore_close(&stream, ret_restored);
}

static int restore_from(struct command *command, const struct options *options,
			struct file *file)
{
	struct tries tries = tries_of_change(command, options);
	off_t start = lseek(file->fd, 0, SEEK_CUR);
	struct kv_restored restored = { 0 };

	tries.may_repeat = false;
	while (tries_next(&tries)) {
		tries.err = pieces_send(tries.call, file, options->replace, &restored);
		/* A pipe cannot be read again. */
		if (start < 0 || lseek(file->fd, start, SEEK_SET) < 0)
			tries.retry_ns = 0;
	}
	if (tries.err && file->err)
		return file_fail(command, file->err, file->name);
	if (tries.err == CELL_FAILED_PRECONDITION && !options->replace)
		command_note(command, "a store that has keys needs --replace");
	if (tries.err)
		return cell_wrap(&command->error, tries_end(&tries), "%s", file->name);
	if (command->is_json)
		return command_json(command, json_pack("{s:I, s:I}", "revision",
						       (json_int_t)restored.revision, "keys",
						       (json_int_t)restored.keys));
	command_note(command, "%" PRIu64 " key%s, at revision %" PRIu64, restored.keys,
		     restored.keys == 1 ? "" : "s", restored.revision);
	return 0;
}

int cmd_restore(struct command *command, const struct options *options)
{
	struct file file = { .name = "stdin", .fd = STDIN_FILENO };
	const char *path = command_arg(command, 0);
	cell_cleanup(fd_close) int fd = -1;

	if (strcmp(path, "-") != 0) {
		fd = open(path, O_RDONLY | O_CLOEXEC);
		if (fd < 0)
			return file_fail(command, -errno, path);
		file = (struct file){ .name = path, .fd = fd };
	}
	if (isatty(file.fd))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s is a terminal: name a file", file.name);
	return restore_from(command, options, &file);
}
