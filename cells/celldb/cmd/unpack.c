/* cell db restore: the records of an archive become stores and key files. */
#include "restore.h"

#include "../raft/home_name.h"

#include <cell/bytes.h>
#include <cell/internal/path.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <unistd.h>

/* Of entries in one transaction of the new store. */
#define COMMIT_BYTES ((size_t)32 << 20)

struct unpacking {
	struct restoring *r;
	struct cell_error *err;
	struct archive_reader reader;
	const char *dir; /* of the database that is being read; NULL: it is left out */
	struct cell_store *store;
	struct cell_store_txn txn;
	size_t txn_bytes;
};

static ssize_t file_read(void *userdata, void *bytes, size_t len, struct cell_error *err)
{
	size_t n = fread(bytes, 1, len, userdata);

	if (n < len && ferror(userdata))
		return cell_fail(err, -errno, "%s", strerror(errno));
	return (ssize_t)n;
}

static int store_end(struct unpacking *u)
{
	int r = 0;

	if (u->txn.handle)
		r = cell_store_commit(&u->txn, u->err);
	cell_store_close(u->store);
	u->store = NULL;
	return r;
}

/* Raft databases become those of a lone node. In a cluster, celldb moves their rows in. */
static int database_begin(struct unpacking *u, bool is_keys)
{
	const char *name = u->reader.name;
	struct restoring *r = u->r;
	bool is_shard = starts_with(name, "shard-") || starts_with(name, HOME_PREFIX);
	int mode = is_shard ? TABLE_SHARDED : table_mode_by_name(name);
	int err = store_end(u);

	u->dir = NULL;
	if (mode < 0)
		return cell_fail(u->err, CELL_DATA_LOSS, "it has the unknown database '%s'",
				 name);
	if (err < 0 || !(r->modes & 1u << mode))
		return err;
	u->dir = mode == TABLE_LOCAL ? r->temporary
				     : restore_path(r, r->temporary,
						    mode == TABLE_GOSSIP
							    ? name
							    : restore_path(r, "alone", name));
	err = folder_create(u->dir, u->err);
	if (err < 0 || is_keys)
		return err;
	r->has |= 1u << mode;
	return cell_store_open(&u->store, u->dir, NULL, u->err);
}

static int entry_put(struct unpacking *u, const struct archive_record *record)
{
	int r = 0;

	if (!u->txn.handle)
		r = cell_store_write(u->store, &u->txn, u->err);
	if (r == 0)
		r = cell_store_put(&u->txn, record->key, record->value, u->err);
	u->r->entries++;
	u->txn_bytes += record->key.len + record->value.len;
	if (r < 0 || u->txn_bytes < COMMIT_BYTES)
		return r;
	u->txn_bytes = 0;
	return cell_store_commit(&u->txn, u->err);
}

static int keys_put(struct unpacking *u, struct cell_store_bytes text)
{
	const char *path = restore_path(u->r, u->dir, "keys");
	int r = path_put(path, text.at, text.len, 0600, PUT_SYNC | PUT_SYNC_NAME);

	if (r < 0)
		return path_fail(u->err, r, "write", path);
	return 0;
}

/* The database's encrypted columns need the key that VALUE names. */
static int keys_check(struct unpacking *u, struct cell_store_bytes value)
{
	const struct options *options = u->r->options;
	const char *path = restore_path(u->r, u->dir, "keys");
	struct seal_name name = { .number = cell_load_u32(value.at) };
	struct seal *seal = NULL;
	bool is_there;
	int r = 0;

	/* The local database's key file may have stayed. */
	if (options->force || (!options->keys && u->dir == u->r->temporary &&
			       path_exists(restore_path(u->r, u->r->folder, "keys"))))
		return 0;
	memcpy(name.print, (const uint8_t *)value.at + 4, sizeof name.print);
	if (path_exists(path))
		r = seal_open(&seal, path, u->err);
	is_there = seal && seal_find(seal, &name);
	seal_close(seal);
	if (r < 0 || is_there)
		return r;
	return cell_fail(
		u->err, CELL_FAILED_PRECONDITION,
		"the encrypted columns of database %s need their key: give --keys with "
		"the file that was written with this backup, or --force to go without",
		u->reader.name);
}

static int record_take(struct unpacking *u, const struct archive_record *record, bool is_keys)
{
	if (record->kind == ARCHIVE_DATABASE)
		return database_begin(u, is_keys);
	if (record->kind == ARCHIVE_END)
		return store_end(u);
	if (record->kind == ARCHIVE_DELETED || record->kind == ARCHIVE_ANEW)
		return cell_fail(u->err, CELL_INVALID_ARGUMENT,
				 "it has only changes: use `cell restore --to`");
	if (is_keys != (record->kind == ARCHIVE_KEYS))
		return cell_fail(
			u->err, CELL_INVALID_ARGUMENT, "%s",
			is_keys ? "it has tables, not keys: if the other file has the keys, swap the two"
				: "it has keys, not tables: put --keys before it");
	if (!u->dir)
		return 0;
	if (record->kind == ARCHIVE_ENTRY)
		return entry_put(u, record);
	if (record->kind == ARCHIVE_SEALED)
		return keys_check(u, record->value);
	return keys_put(u, record->value);
}

int restore_unpack(struct restoring *r, int fd, bool is_keys)
{
	FILE *file = fdopen(dup(fd), "r");
	struct cell_error why = { 0 };
	struct unpacking u = { r, &why, .reader = { .read = file_read, .userdata = file } };
	struct archive_record record = { 0 };
	int err = file ? 0 : cell_fail(&why, -errno, "%s", strerror(errno));

	archive_sum_init(&u.reader.sum);
	while (err == 0 && record.kind != ARCHIVE_END) {
		err = archive_next(&u.reader, &record, &why);
		if (err == 0)
			err = record_take(&u, &record, is_keys);
	}
	cell_store_abort(&u.txn);
	cell_store_close(u.store);
	archive_buffer_deinit(&u.reader.buffer);
	if (file)
		(void)fclose(file);
	if (err < 0)
		return command_fail(r->command, err, "restoring '%s': %s", r->from, why.text);
	return 0;
}
