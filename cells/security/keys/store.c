#include "store.h"

#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/ioctl.h>

#define FORMAT "cell-key-slots 1"
/* New keys leave so many slots allocated, so that a full disk still takes tombstones. */
#define RESERVE_SLOTS 1024
/* The index then has 512 MiB. */
#define KEY_SLOTS_MAX 48000000
#define SCAN_SLOTS    64

static int io_fail(struct cell_error *err, int code, const char *verb)
{
	return cell_fail(err, code, "cannot %s the key file: %s", verb, strerror(-code));
}

/* How many slots of LIST are below SLOT. */
static size_t slot_list_rank(const struct slot_list *list, uint32_t slot)
{
	size_t low = 0, high = list->n;

	while (low < high) {
		const size_t middle = (low + high) / 2;

		if (list->slots[middle] < slot)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static int slot_list_add(struct slot_list *list, uint32_t slot, struct cell_error *err)
{
	const size_t i = slot_list_rank(list, slot);

	if (i < list->n && list->slots[i] == slot)
		return 0;
	if (!array_reserve(list->slots, list->room, list->n + 1))
		return no_memory(err, "the list of keys");
	memmove(list->slots + i + 1, list->slots + i, (list->n - i) * sizeof slot);
	list->slots[i] = slot;
	list->n++;
	return 0;
}

static void slot_list_remove(struct slot_list *list, uint32_t slot)
{
	const size_t i = slot_list_rank(list, slot);

	list->n--;
	memmove(list->slots + i, list->slots + i + 1, (list->n - i) * sizeof slot);
}

/* ---- slots ---- */

/* Bytes beyond the end read as zeros. */
static int slots_load(const struct store *store, uint32_t first, uint8_t *bytes, size_t size,
		      struct cell_error *err)
{
	ssize_t n =
		TEMP_FAILURE_RETRY(pread(store->fd, bytes, size, (off_t)first * SLOT_BYTES));

	if (n < 0)
		return io_fail(err, -errno, "read");
	memset(bytes + n, 0, size - (size_t)n);
	return 0;
}

static bool slot_parse(const uint8_t *bytes, uint32_t slot, struct record *record)
{
	struct cell_reader reader = cell_reader(bytes, SLOT_BYTES);
	const bool is_whole = record_read(&reader, record);

	record->slot = slot;
	return is_whole;
}

static int slot_write(struct store *store, const struct record *record,
		      struct cell_error *err)
{
	uint8_t bytes[SLOT_BYTES] = { 0 };
	int r;

	(void)record_encode(record, bytes);
	r = fd_write_all_at(store->fd, bytes, sizeof bytes,
			    (uint64_t)record->slot * SLOT_BYTES);
	if (record->slot)
		store->n_writes++;
	return r < 0 ? io_fail(err, r, "write") : 0;
}

static int slot_blank(struct store *store, uint32_t slot, struct cell_error *err)
{
	const struct record blank = { .kind = RECORD_BLANK,
				      .slot = slot,
				      .stamp = store->next_stamp++ };

	return slot_write(store, &blank, err);
}

static int header_write(struct store *store, uint32_t n_synced, struct cell_error *err)
{
	const struct record header = {
		.kind = RECORD_FRAME, .id = n_synced, .stamp = store->stamp, .name = FORMAT
	};

	return slot_write(store, &header, err);
}

int store_read(struct store *store, uint32_t slot, struct record *ret, struct cell_error *err)
{
	uint8_t bytes[SLOT_BYTES];
	int r = slots_load(store, slot, bytes, sizeof bytes, err);

	if (r < 0 || slot_parse(bytes, slot, ret))
		return r;
	*ret = (struct record){ .kind = RECORD_BLANK, .slot = slot };
	return slot_list_add(&store->damaged, slot, err);
}

const struct history *store_find(struct store *store, const char *name,
				 struct cell_error *err)
{
	struct slot_search search = slot_index_search(&store->index, name);
	struct history *found = &store->found;
	uint32_t slot;

	found->n = 0;
	while ((slot = slot_index_next(&store->index, &search))) {
		if (!array_reserve(found->records, store->found_room, found->n + 1)) {
			(void)no_memory(err, "the keys of %s", name);
			return NULL;
		}
		if (store_read(store, slot, &found->records[found->n], err) < 0)
			return NULL;
		if (strcmp(found->records[found->n].name, name) == 0)
			found->n++;
	}
	return found;
}

/* ---- merging ---- */

static void kind_enter(struct store *store, const char *subject)
{
	const size_t len = strcspn(subject, ":");

	if (len >= GUESS_MAX || store->n_kinds == KINDS_MAX)
		return;
	for (size_t i = 0; i < store->n_kinds; i++)
		if (!store->kinds[i][len] && memcmp(store->kinds[i], subject, len) == 0)
			return;
	memcpy(store->kinds[store->n_kinds++], subject, len);
}

/* Enter a RECORD of the file into the index and the counts. */
static int record_enter(struct store *store, const struct record *record,
			struct cell_error *err)
{
	const bool is_key = record->kind == RECORD_KEY || record->kind == RECORD_ERASED;
	int r;

	if (!slot_index_reserve(&store->index))
		return no_memory(err, "the index of keys");
	slot_index_add(&store->index, record->name, record->slot);
	if (record->kind == RECORD_KEY)
		kind_enter(store, record->name);
	store->n_keys += record->kind == RECORD_KEY;
	store->n_tombstones += record->kind == RECORD_TOMBSTONE;
	store->n_lineages += strcmp(record->name, LINEAGE_NAME) == 0 ||
			     strcmp(record->name, TAKEOVER_NAME) == 0;
	if (is_key && (!store->oldest_ms || record->time_ms < store->oldest_ms))
		store->oldest_ms = record->time_ms;
	if (!record_is_notice(record))
		return 0;
	r = slot_list_add(&store->notices, record->slot, err);
	if (r < 0 || record->kind == RECORD_TOMBSTONE)
		return r;
	return slot_list_add(&store->checked, record->slot, err);
}

int store_reserve(struct store *store, struct cell_error *err)
{
	if (store->n_slots >= KEY_SLOTS_MAX)
		return cell_fail(err, -ENOSPC,
				 "the key file has reached its limit of %d keys",
				 KEY_SLOTS_MAX);
	if (store->n_slots + RESERVE_SLOTS < store->n_reserved)
		return 0;
	if (fallocate(store->fd, FALLOC_FL_KEEP_SIZE, (off_t)store->n_slots * SLOT_BYTES,
		      (off_t)2 * RESERVE_SLOTS * SLOT_BYTES) < 0 &&
	    errno != EOPNOTSUPP)
		return io_fail(err, -errno, "extend");
	store->n_reserved = store->n_slots + 2 * RESERVE_SLOTS;
	return 0;
}

static int append(struct store *store, struct record *record, struct cell_error *err)
{
	int r = record_is_notice(record) ? 0 : store_reserve(store, err);

	if (r < 0)
		return r;
	record->slot = store->n_slots;
	record->stamp = store->next_stamp++;
	r = slot_write(store, record, err);
	if (r < 0)
		return r;
	store->n_slots++;
	store->failure = record_enter(store, record, err);
	return store->failure;
}

static void key_wipe(struct record *key)
{
	key->kind = RECORD_ERASED;
	sodium_memzero(key->secret, sizeof key->secret);
}

/* Erase the keys up to GENERATION among those that were found last. */
static int found_erase(struct store *store, uint32_t generation, struct cell_error *err)
{
	for (size_t i = 0; !store->failure && i < store->found.n; i++) {
		struct record *key = &store->found.records[i];

		if (key->kind != RECORD_KEY || key->generation > generation)
			continue;
		key_wipe(key);
		store->n_keys--;
		store->failure = slot_write(store, key, err);
	}
	return store->failure;
}

int store_merge(struct store *store, const struct record *record, struct cell_error *err)
{
	struct record copy = *record; /* RECORD may be one of `found` */
	const struct history *history = store_find(store, copy.name, err);
	int r;

	if (!history || store_check(store, err) < 0)
		return err->code;
	if (copy.kind == RECORD_KEY && copy.generation < history_first_live(history))
		key_wipe(&copy);
	r = history_has(history, &copy) ? 0 : append(store, &copy, err);
	if (r < 0 || copy.kind != RECORD_TOMBSTONE)
		return r;
	return found_erase(store, copy.generation, err);
}

int store_merge_all(struct store *store, struct cell_bytes records, struct cell_error *err)
{
	struct cell_reader reader;
	struct record record;
	int r = 0;

	if (!records.len)
		return 0;
	reader = cell_reader(records.at, records.len);
	while (r == 0 && !cell_reader_is_done(&reader)) {
		if (!record_read(&reader, &record) || record.kind >= RECORD_FRAME)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "a key's record is malformed");
		r = store_merge(store, &record, err);
	}
	return r;
}

/* A torn erasure leaves the name and the generation, since it does not change them. */
static bool damage_is_mended(struct store *store, uint32_t slot, struct cell_error *err)
{
	const struct history *history;
	uint8_t bytes[SLOT_BYTES];
	struct record remains;

	if (slots_load(store, slot, bytes, sizeof bytes, err) < 0)
		return false;
	(void)slot_parse(bytes, slot, &remains);
	history = store_find(store, remains.name, err);
	return history && (history_has(history, &remains) ||
			   remains.generation < history_first_live(history));
}

int store_clear_damage(struct store *store, bool all, struct cell_error *err)
{
	struct slot_list *damaged = &store->damaged;

	for (size_t i = damaged->n; i-- > 0;) {
		const uint32_t slot = damaged->slots[i];
		int r;

		if (!all && !damage_is_mended(store, slot, err))
			continue;
		r = slot_blank(store, slot, err);
		if (r < 0)
			return r;
		slot_list_remove(damaged, slot);
	}
	return 0;
}

/* ---- syncing ---- */

int store_check(const struct store *store, struct cell_error *err)
{
	return store->failure ? io_fail(err, store->failure, "write") : 0;
}

/* After a failed sync, the kernel may have dropped the pages. A second one would not tell. */
void store_note_sync(struct store *store, uint32_t n_slots, int result)
{
	if (result < 0)
		store->failure = result;
	if (!store->failure)
		(void)header_write(store, n_slots, NULL);
}

int store_sync(struct store *store, struct cell_error *err)
{
	store_note_sync(store, store->n_slots, fdatasync(store->fd) < 0 ? -errno : 0);
	return store_check(store, err);
}

/* ---- cursors ---- */

struct personal_cursor store_cursor(struct store *store, uint32_t position)
{
	struct record last = { .stamp = store->stamp };

	/* After an error the stamp is wrong, and the reader starts again. */
	if (position > 1)
		(void)store_read(store, position - 1, &last, NULL);
	return (struct personal_cursor){ .position = position, .stamp = last.stamp };
}

bool store_has_cursor(struct store *store, const struct personal_cursor *cursor)
{
	return cursor && cursor->position && cursor->position <= store->n_slots &&
	       store_cursor(store, cursor->position).stamp == cursor->stamp;
}

uint32_t store_next_notice(const struct store *store, uint32_t position)
{
	const size_t i = slot_list_rank(&store->notices, position);

	return i < store->notices.n ? store->notices.slots[i] : store->n_slots;
}

/* ---- opening ---- */

static int file_create(struct store *store, const char *folder, uint32_t n_slots,
		       struct cell_error *err)
{
	int flags = 0, r;

	/* Btrfs overwrites in place only with this flag, which only an empty file takes. */
	if (ioctl(store->fd, FS_IOC_GETFLAGS, &flags) == 0) {
		flags |= FS_NOCOW_FL;
		(void)ioctl(store->fd, FS_IOC_SETFLAGS, &flags);
	}
	store->stamp = store->next_stamp++;
	store->n_slots = n_slots;
	r = header_write(store, n_slots, err) ?: store_sync(store, err);
	if (r < 0)
		return r;
	return folder_sync(folder, err);
}

/* ERASED gets the slots of tombstones and of erased keys. */
static int slots_scan(struct store *store, uint32_t n_synced, struct slot_list *erased,
		      struct cell_error *err)
{
	uint8_t chunk[SCAN_SLOTS * SLOT_BYTES];
	int r = 0;

	for (uint32_t slot = 1; r == 0 && slot < store->n_slots; slot++) {
		const size_t i = (slot - 1) % SCAN_SLOTS;
		struct record record;

		if (i == 0 && slots_load(store, slot, chunk, sizeof chunk, err) < 0)
			return err->code;
		if (!slot_parse(chunk + i * SLOT_BYTES, slot, &record)) {
			if (slot < n_synced)
				r = slot_list_add(&store->damaged, slot, err);
			else
				r = slot_blank(store, slot, err);
			continue;
		}
		if (record.kind < RECORD_FRAME)
			r = record_enter(store, &record, err);
		if (r == 0 &&
		    (record.kind == RECORD_ERASED || record.kind == RECORD_TOMBSTONE))
			r = slot_list_add(erased, slot, err);
	}
	return r;
}

/* A tombstone and its erasures share one sync. After a crash, each brings back the others. */
static int erasure_finish(struct store *store, uint32_t slot, struct cell_error *err)
{
	struct record found, tombstone = { .kind = RECORD_TOMBSTONE };
	int r = store_read(store, slot, &found, err);

	if (r < 0)
		return r;
	tombstone.generation = found.generation;
	tombstone.time_ms = clock_ms(CLOCK_REALTIME);
	memcpy(tombstone.name, found.name, sizeof found.name);
	return store_merge(store, &tombstone, err);
}

static int file_recover(struct store *store, const char *path, struct cell_error *err)
{
	struct slot_list erased = { 0 };
	uint32_t n_synced = store->n_slots;
	uint8_t bytes[SLOT_BYTES];
	struct record header;
	int r = slots_load(store, 0, bytes, sizeof bytes, err);

	if (r < 0)
		return r;
	if (slot_parse(bytes, 0, &header))
		n_synced = (uint32_t)header.id;
	if (strcmp(header.name, FORMAT) != 0)
		return cell_fail(
			err, CELL_DATA_LOSS,
			"'%s' is damaged, or of a later release; see cell-security(8)", path);
	store->stamp = header.stamp;
	if (store->n_slots < n_synced)
		store->n_slots = n_synced;
	r = slots_scan(store, n_synced, &erased, err);
	for (size_t i = 0; r == 0 && i < erased.n; i++)
		r = erasure_finish(store, erased.slots[i], err);
	free(erased.slots);
	if (r < 0)
		return r;
	return store_clear_damage(store, false, err) ?: store_sync(store, err);
}

int store_open(struct store *store, const char *folder, bool was_used, struct cell_error *err)
{
	char path[PATH_MAX];
	struct stat status;

	*store = (struct store){ .fd = -1 };
	if (sodium_init() < 0)
		return cell_fail(err, CELL_INTERNAL, "libsodium does not start");
	randombytes_buf(store->index.seed, sizeof store->index.seed);
	randombytes_buf(&store->next_stamp, sizeof store->next_stamp);
	(void)snprintf(path, sizeof path, "%s/" STORE_FILE, folder);
	store->fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (store->fd < 0)
		return path_fail(err, -errno, "open", path);
	if (flock(store->fd, LOCK_EX | LOCK_NB) < 0 || fstat(store->fd, &status) < 0)
		return path_fail(err, -errno, "lock", path);
	if (!was_used && status.st_size <= SLOT_BYTES)
		return file_create(store, folder, 1, err);
	if (!status.st_size)
		return file_create(store, folder, 2, err) ?: file_recover(store, path, err);
	store->n_slots = (uint32_t)((status.st_size + SLOT_BYTES - 1) / SLOT_BYTES);
	return file_recover(store, path, err);
}

void store_close(struct store *store)
{
	fd_close(&store->fd);
	slot_index_deinit(&store->index);
	free(store->notices.slots);
	free(store->checked.slots);
	free(store->damaged.slots);
	free(store->found.records);
}
