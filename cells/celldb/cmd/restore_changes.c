/* The changes of a continuous backup: one archive for each round, applied in order. */
#include "restore.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/backup_hooks.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <fcntl.h>

#define MAGIC_LEN (sizeof BACKUP_CHANGES_MAGIC - 1)
/* Of entries in one transaction of a store. */
#define COMMIT_BYTES ((size_t)8 << 20)

/* A database stays open from one round to the next. */
struct changed {
	char name[ARCHIVE_NAME_SIZE];
	const char *dir;
	struct cell_store *store;
	struct cell_store_txn txn;
	size_t txn_bytes;
	uint64_t round; /* the last one that has named it */
};

struct replaying {
	struct restoring *r;
	struct cell_error *err;
	FILE *file;
	uint64_t round, left_bytes; /* of that round */
	struct changed **all, *current;
	size_t n;
};

bool restore_is_of_changes(const char *path)
{
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	char head[MAGIC_LEN];

	return pread(fd, head, sizeof head, 0) == sizeof head &&
	       memcmp(head, BACKUP_CHANGES_MAGIC, sizeof head) == 0;
}

static ssize_t round_read(void *userdata, void *bytes, size_t len, struct cell_error *err)
{
	struct replaying *it = userdata;
	const size_t n =
		fread(bytes, 1, len < it->left_bytes ? len : it->left_bytes, it->file);

	if (ferror(it->file))
		return cell_fail(err, -errno, "%s", strerror(errno));
	it->left_bytes -= n;
	return (ssize_t)n;
}

static const char *alone_path(const struct replaying *it, const char *name)
{
	return restore_path(it->r, restore_path(it->r, it->r->folder, "alone"), name);
}

static struct changed *database_find(const struct replaying *it, const char *name)
{
	for (size_t i = 0; i < it->n; i++)
		if (strcmp(it->all[i]->name, name) == 0)
			return it->all[i];
	return NULL;
}

static int database_open(struct changed *db, struct cell_error *err)
{
	return folder_create(db->dir, err) ?: cell_store_open(&db->store, db->dir, NULL, err);
}

static void database_close(struct changed *db)
{
	cell_store_abort(&db->txn);
	cell_store_close(cell_steal(&db->store));
}

static int database_commit(struct changed *db, struct cell_error *err)
{
	db->txn_bytes = 0;
	return db->txn.handle ? cell_store_commit(&db->txn, err) : 0;
}

static int database_choose(struct replaying *it, const char *name)
{
	struct cell_arena *arena = cell_arena(command_call(it->r->command));
	struct changed *db = database_find(it, name);

	if (!db) {
		db = cell_arena_calloc(arena, 1, sizeof *db);
		if (!db || !array_push(arena, it->all, it->n))
			return no_memory(it->err, "a database");
		it->all[it->n - 1] = db;
		(void)snprintf(db->name, sizeof db->name, "%s", name);
		db->dir = alone_path(it, name);
	}
	db->round = it->round;
	it->current = db;
	return db->store ? 0 : database_open(db, it->err);
}

static int entry_change(struct changed *db, const struct archive_record *record,
			struct cell_error *err)
{
	int r = db->txn.handle ? 0 : cell_store_write(db->store, &db->txn, err);

	if (r < 0)
		return r;
	if (record->kind == ARCHIVE_DELETED)
		r = cell_store_delete(&db->txn, record->key, err);
	else
		r = cell_store_put(&db->txn, record->key, record->value, err);
	if (r < 0)
		return r;
	db->txn_bytes += record->key.len + record->value.len;
	return db->txn_bytes < COMMIT_BYTES ? 0 : database_commit(db, err);
}

static int record_apply(struct replaying *it, const struct archive_reader *reader,
			const struct archive_record *record)
{
	switch (record->kind) {
	case ARCHIVE_DATABASE: return database_choose(it, reader->name);
	case ARCHIVE_ENTRY:
	case ARCHIVE_DELETED: return entry_change(it->current, record, it->err);
	case ARCHIVE_ANEW:
		database_close(it->current);
		return path_remove(it->current->dir, it->err)
			       ?: database_open(it->current, it->err);
	default: return 0;
	}
}

static int round_apply(struct replaying *it)
{
	struct archive_reader reader = { .read = round_read, .userdata = it };
	struct archive_record record = { 0 };
	char magic[ARCHIVE_MAGIC_LEN];
	int r = 0;

	if (round_read(it, magic, sizeof magic, it->err) != sizeof magic ||
	    memcmp(magic, ARCHIVE_MAGIC, sizeof magic) != 0)
		return cell_fail(it->err, CELL_DATA_LOSS, "it is damaged");
	it->round++;
	archive_sum_init(&reader.sum);
	while (r == 0 && record.kind != ARCHIVE_END)
		r = archive_next(&reader, &record, it->err)
			    ?: record_apply(it, &reader, &record);
	archive_buffer_deinit(&reader.buffer);
	return r;
}

static int rounds_apply(struct replaying *it)
{
	uint8_t head[8];
	size_t n = 0;
	int r = fseek(it->file, MAGIC_LEN, SEEK_SET) < 0 ? -errno : 0;

	while (r == 0 && (n = fread(head, 1, sizeof head, it->file)) == sizeof head) {
		it->left_bytes = cell_load_u64(head);
		r = round_apply(it);
	}
	if (r == 0 && (n || ferror(it->file)))
		return cell_fail(it->err, CELL_DATA_LOSS, "it is cut short");
	for (size_t i = 0; r == 0 && i < it->n; i++)
		r = database_commit(it->all[i], it->err);
	return r;
}

/* Each round names all databases, so one that the last round lacks was dropped. */
static int dropped_remove(struct replaying *it)
{
	const char **names;
	size_t n = 0;
	int r = folder_list(restore_path(it->r, it->r->folder, "alone"), "*",
			    cell_arena(command_call(it->r->command)), &names, &n, it->err);

	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct changed *db = database_find(it, names[i]);

		if (!db || db->round != it->round)
			r = path_remove(alone_path(it, names[i]), it->err);
	}
	return r;
}

int restore_changes(struct restoring *r, const char *path)
{
	struct replaying it = { .r = r,
				.err = &r->command->error,
				.file = fopen(path, "re") };
	int err;

	if (!it.file)
		return path_fail(it.err, -errno, "read", path);
	err = rounds_apply(&it);
	for (size_t i = 0; i < it.n; i++)
		database_close(it.all[i]);
	(void)fclose(it.file);
	if (err < 0)
		return cell_wrap(it.err, err, "restoring '%s'", path);
	return dropped_remove(&it);
}
