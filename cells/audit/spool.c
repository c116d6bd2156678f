/* Each file is a Batch, and is named by its time. Commands write such files, too. */
#include "auditor.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/thread.h>
#include <inttypes.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#define FILES_MAX   100000
#define NAME_SIZE   64
#define ROUND_FILES 256

struct file {
	char path[PATH_MAX];
	struct cell_bytes bytes;
};

static int file_write(void *userdata)
{
	const struct file *file = userdata;

	return path_put(file->path, file->bytes.at, file->bytes.len, 0600,
			PUT_SYNC | PUT_SYNC_NAME | PUT_NEW);
}

static int file_add(struct auditor *auditor, struct cell_call *call, const char *name,
		    struct cell_bytes bytes)
{
	struct file file = { .bytes = bytes };
	int err;

	if (auditor->n_spooled >= FILES_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "%d entries already wait for the chain", FILES_MAX);
	(void)snprintf(file.path, sizeof file.path, "%s/%s", cell_state_folder(), name);
	if (path_exists(file.path))
		return 0;
	err = thread_run(call, file_write, &file);
	if (err)
		return path_fail(cell_error_slot(call), err, "write", file.path);
	auditor->n_spooled++;
	return 0;
}

int spool_keep(struct auditor *auditor, struct cell_call *call, const struct audit_file *file)
{
	const size_t n_digits = strspn(file->name, "0123456789-");
	int err;

	if (n_digits >= NAME_SIZE || strcmp(file->name + n_digits, TRAIL_SPOOL_SUFFIX) != 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "this is no name for a file of entries");
	if (file->n_batch > SPOOL_FILE_BYTES)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a batch of %zu bytes, limit %d", file->n_batch,
				   SPOOL_FILE_BYTES);
	err = task_lock_take(&auditor->spool_lock, call);
	if (err)
		return err;
	err = file_add(auditor, call, file->name,
		       (struct cell_bytes){ .at = file->batch, .len = file->n_batch });
	task_lock_release(&auditor->spool_lock);
	cell_event_set(&auditor->wake);
	return trouble_note(auditor, call, &auditor->spool_trouble, err);
}

int spool_put(struct auditor *auditor, struct cell_call *call, const struct entry *entries,
	      size_t n)
{
	struct trail_batch batch = { 0 };
	struct cell_bytes bytes;
	char name[NAME_SIZE];
	int err = 0;

	for (size_t i = 0; !err && i < n; i++)
		err = cell_append(call, batch.n_entries, batch.entries, entries[i].bytes);
	bytes = message_encode(cell_arena(call), &trail_batch_type, &batch);
	if (err || !bytes.at)
		return no_memory(cell_error_slot(call), "entries");
	(void)snprintf(name, sizeof name, "%" PRId64 "-%" PRIu32 TRAIL_SPOOL_SUFFIX,
		       cell_time_now(), randombytes_random());
	err = spool_keep(auditor, call,
			 &(struct audit_file){
				 .name = name, .n_batch = bytes.len, .batch = bytes.at });
	if (!auditor->is_started)
		membership_wake(&auditor->membership);
	return err;
}

int spool_list(struct cell_call *call, const char *const **ret_names, size_t *ret_n)
{
	const char **names = NULL;
	const int err = folder_list(cell_state_folder(), "*" TRAIL_SPOOL_SUFFIX,
				    cell_arena(call), &names, ret_n, cell_error_slot(call));

	*ret_names = names;
	return err;
}

/* ---- draining ---- */

/* The files of one commit. */
struct round {
	const char *paths[ROUND_FILES];
	size_t n_paths, bytes;
	struct entry *entries;
	size_t n_entries;
};

static int round_read(struct round *round, struct cell_call *call, const char *path)
{
	struct trail_batch batch;
	char *bytes;
	size_t len;
	int err = path_read(path, SPOOL_FILE_BYTES, cell_arena(call), &bytes, &len, NULL);

	if (err)
		return err;
	err = trail_batch_type.decode(&batch, (const uint8_t *)bytes, len,
				      CELL_DECODE_BYTES_STAY, cell_arena(call), NULL);
	if (err || !batch.n_entries)
		return err ?: CELL_INVALID_ARGUMENT;
	round->bytes += len + batch.n_entries * sizeof(struct audit_link);
	for (size_t i = 0; i < batch.n_entries; i++) {
		struct entry entry;

		err = entry_read(call, batch.entries[i], &entry, &(struct trail_entry){ 0 })
			      ?: cell_append(call, round->n_entries, round->entries, entry);
		if (err)
			return err;
	}
	round->paths[round->n_paths++] = path;
	return 0;
}

struct drain {
	const char *const *names;
	size_t n_left;
	struct cell_error damage;
};

/* The chain ignores repeats. So a removal needs no sync, and two drains may run at once. */
static int round_run(struct auditor *auditor, struct cell_call *call, struct drain *drain)
{
	struct round round = { 0 };
	int err;

	while (drain->n_left && round.n_paths < ROUND_FILES &&
	       round.bytes < SPOOL_FILE_BYTES) {
		const char *path = cell_arena_printf(cell_arena(call), "%s/%s",
						     cell_state_folder(), *drain->names++);

		drain->n_left--;
		err = path ? round_read(&round, call, path) : -ENOMEM;
		if (err == -ENOMEM)
			return no_memory(cell_error_slot(call), "entries");
		if (err && err != -ENOENT)
			(void)cell_fail(
				&drain->damage, CELL_DATA_LOSS,
				"an audit entry cannot be read; move %s away, and run "
				"`cell audit verify`",
				path);
	}
	err = writer_append(auditor, call, round.entries, round.n_entries);
	if (err)
		return err;
	for (size_t i = 0; i < round.n_paths; i++) {
		if (unlink(round.paths[i]) < 0 && errno != ENOENT)
			return path_fail(cell_error_slot(call), -errno, "remove",
					 round.paths[i]);
		if (auditor->n_spooled)
			auditor->n_spooled--;
	}
	return 0;
}

int spool_drain(struct auditor *auditor, struct cell_call *call)
{
	struct drain drain = { 0 };
	int err = spool_list(call, &drain.names, &drain.n_left);
	const struct cell_arena_mark mark = cell_mark(call);

	auditor->n_spooled = drain.n_left;
	while (!err && drain.n_left) {
		err = round_run(auditor, call, &drain);
		cell_rewind(call, mark);
	}
	if (err)
		return err;
	auditor->damage = drain.damage;
	return trouble_note(auditor, call, &auditor->spool_trouble, 0);
}
