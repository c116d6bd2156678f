#include "store.h"

#include "record.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/internal/thread.h>
#include <endian.h>

/* Both numbers bound the resident memory, whatever the size of the store. */
#define JOURNAL_BYTES ((size_t)4 << 20)
#define TOUCHED_MAX   ((size_t)8 << 20)
#define FAULT_BYTES   ((size_t)64 << 10) /* the kernel maps so much around a page fault */
#define SEND_BYTES    ((size_t)512 << 10)

struct key {
	size_t len; /* 0: too long, which the store refuses */
	uint8_t at[CELL_STORE_KEY_MAX];
};

#define BYTES(it) ((struct cell_store_bytes){ .at = (it).at, .len = (it).len })
#define VALUE(change)                                                                        \
	((struct cell_store_bytes){ .at = (change)->value, .len = (change)->n_value })
#define READING cell_cleanup(cell_store_abort) struct cell_store_txn

static struct key key_of(char kind, const char *topic, const void *rest, size_t len)
{
	const size_t topic_len = topic ? strlen(topic) + 1 : 0;
	struct key key;

	key.len = 0;
	key.at[0] = (uint8_t)kind;
	if (1 + topic_len + len > sizeof key.at)
		return key;
	key.len = 1 + topic_len + len;
	if (topic)
		memcpy(key.at + 1, topic, topic_len);
	memcpy(key.at + 1 + topic_len, rest, len);
	return key;
}

static struct key record_key(const char *topic, uint64_t offset)
{
	return key_of('r', topic, &(uint64_t){ htobe64(offset) }, 8);
}

static uint64_t number_at(const void *at)
{
	uint64_t number;

	memcpy(&number, at, sizeof number);
	return be64toh(number);
}

/* Leaves *NUMBER alone and returns CELL_STORE_ABSENT if there is none. */
static int number_get(struct cell_store_txn *txn, const struct key *key, uint64_t *number,
		      struct cell_error *err)
{
	struct cell_store_bytes value;
	int r = cell_store_get(txn, BYTES(*key), &value, err);

	if (r == 0 && value.len != 8)
		return cell_fail(err, CELL_DATA_LOSS, "an offset has %zu bytes", value.len);
	if (r == 0)
		*number = number_at(value.at);
	return r;
}

static int number_put(struct cell_store_txn *txn, const struct key *key, uint64_t number,
		      struct cell_error *err)
{
	const uint64_t big_endian = htobe64(number);
	const struct cell_store_bytes value = { .at = &big_endian, .len = sizeof big_endian };

	return cell_store_put(txn, BYTES(*key), value, err);
}

static struct cell_store_options options_of(uint64_t max_bytes)
{
	return (struct cell_store_options){ .max_bytes = max_bytes,
					    .readers = 64,
					    .journal_bytes = JOURNAL_BYTES };
}

int store_open(struct store *store, const char *folder, uint64_t max_bytes,
	       struct cell_error *err)
{
	const struct cell_store_options options = options_of(max_bytes);

	return folder_create(folder, err)
		       ?: cell_store_open(&store->map, folder, &options, err);
}

int store_open_logged(struct store *store, const char *folder, uint64_t max_bytes,
		      struct cell_error *err)
{
	const struct cell_store_options options = options_of(max_bytes);

	return folder_create(folder, err)
		       ?: cell_store_open_logged(&store->map, folder, &options, err);
}

void store_close(struct store *store)
{
	writer_stop(&store->writer);
	cell_store_close(cell_steal(&store->map));
}

static void touch(struct store *store, size_t bytes)
{
	store->touched_bytes += bytes;
	if (store->touched_bytes < TOUCHED_MAX)
		return;
	store->touched_bytes = 0;
	cell_store_trim(store->map);
}

/* ---- walking ---- */

/* Returns 0 to go on, WALK_STOP, or an error. REST is the key behind the prefix. */
typedef int walk_fn(void *userdata, struct cell_store_bytes rest,
		    struct cell_store_bytes value);
#define WALK_STOP 1

/* Call FN for the entries from FROM on that share its first PREFIX_LEN bytes. */
static int walk(struct cell_store_txn *txn, const struct key *from, size_t prefix_len,
		walk_fn *fn, void *userdata, struct cell_error *err)
{
	struct cell_store_cursor cursor;
	struct cell_store_bytes key, value;
	int r = cell_store_cursor_open(txn, &cursor, err);

	if (r < 0)
		return r;
	r = cell_store_seek(&cursor, BYTES(*from), false, &key, &value, err);
	while (r == 0 && key.len >= prefix_len && memcmp(key.at, from->at, prefix_len) == 0) {
		const struct cell_store_bytes rest = {
			.at = (const char *)key.at + prefix_len, .len = key.len - prefix_len
		};

		r = fn(userdata, rest, value);
		if (r == 0)
			r = cell_store_next(&cursor, false, &key, &value, err);
	}
	cell_store_cursor_close(&cursor);
	return r < 0 ? r : 0;
}

struct reading {
	struct cell_arena *arena;
	struct cell_error *err;
	const struct log_range *range;
	struct log_batch batch;
	size_t bytes;
};

static int on_record(void *userdata, struct cell_store_bytes rest,
		     struct cell_store_bytes value)
{
	struct reading *it = userdata;
	struct stream_record *record = array_push(it->arena, it->batch.records, it->batch.n);

	if (!record)
		return no_memory(it->err, "%zu records", it->batch.n);
	if (rest.len != 8 ||
	    message_decode(it->arena, &stream_record_type,
			   (struct cell_bytes){ .len = value.len, .at = value.at }, record,
			   it->err) < 0)
		return cell_fail(it->err, CELL_DATA_LOSS, "a record of %s is damaged",
				 it->range->topic);
	record->offset = number_at(rest.at);
	it->batch.next = record->offset + 1;
	it->bytes += value.len;
	if (it->batch.n >= it->range->max || it->bytes >= it->range->max_bytes)
		return WALK_STOP;
	return 0;
}

static int records_read(struct cell_store_txn *txn, struct reading *reading)
{
	const struct log_range *range = reading->range;
	const struct key from = record_key(range->topic, range->from);
	const struct key end = key_of('e', range->topic, "", 0);
	int r = walk(txn, &from, from.len - 8, on_record, reading, reading->err);

	if (r == 0 && !reading->batch.n)
		r = number_get(txn, &end, &reading->batch.next, reading->err);
	return r < 0 ? r : 0;
}

/* ---- changing ---- */

static int append(struct cell_store_txn *txn, const struct topics_change *change,
		  uint64_t *offset, struct cell_error *err)
{
	const struct key end = key_of('e', change->topic, "", 0);
	const struct key id = key_of('i', change->topic, change->name, strlen(change->name));
	struct key key;
	int r;

	/* A record with a known id keeps its first offset. */
	if (*change->name) {
		r = number_get(txn, &id, offset, err);
		if (r != CELL_STORE_ABSENT)
			return r;
	}
	r = number_get(txn, &end, offset, err);
	if (r < 0)
		return r;
	key = record_key(change->topic, *offset);
	r = cell_store_put(txn, BYTES(key), VALUE(change), err);
	if (r)
		return r;
	r = number_put(txn, &end, *offset + 1, err);
	if (r || !*change->name)
		return r;
	return number_put(txn, &id, *offset, err);
}

static int trim(struct cell_store_txn *txn, const struct topics_change *change, uint64_t *n,
		struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct log_range range = { .topic = change->topic,
					 .max = STORE_TRIM_MAX,
					 .max_bytes = JOURNAL_BYTES };
	struct reading reading = { .arena = &arena, .err = err, .range = &range };
	int r = records_read(txn, &reading);

	for (; r >= 0 && *n < reading.batch.n; ++*n) {
		const struct stream_record *record = &reading.batch.records[*n];
		const struct cell_bytes id = record_header(record, HEADER_ID);
		struct key key = record_key(change->topic, record->offset);

		if (record->time_ms >= change->time_ms || record->offset >= change->offset)
			break;
		r = cell_store_delete(txn, BYTES(key), err);
		if (r < 0 || !record_may_repeat(record))
			continue;
		key = key_of('i', change->topic, id.at, id.len);
		r = cell_store_delete(txn, BYTES(key), err);
	}
	return r;
}

static int note_put(struct cell_store_txn *txn, const struct topics_change *change,
		    uint64_t *is_done, struct cell_error *err)
{
	const struct key key = key_of('n', NULL, change->name, strlen(change->name));
	struct cell_store_bytes old = { 0 };

	if (change->kind == TOPICS_CHANGE_KIND_SWAP) {
		int r = cell_store_get(txn, BYTES(key), &old, err);

		if (r < 0 || old.len != change->n_expected ||
		    (old.len && memcmp(old.at, change->expected, old.len) != 0))
			return r;
	}
	*is_done = 1;
	if (!change->n_value)
		return cell_store_delete(txn, BYTES(key), err);
	return cell_store_put(txn, BYTES(key), VALUE(change), err);
}

static int change_make(struct cell_store_txn *txn, const struct topics_change *change,
		       uint64_t *result, struct cell_error *err)
{
	*result = 0;
	switch (change->kind) {
	case TOPICS_CHANGE_KIND_APPEND: return append(txn, change, result, err);
	case TOPICS_CHANGE_KIND_TRIM: return trim(txn, change, result, err);
	case TOPICS_CHANGE_KIND_NOTE:
	case TOPICS_CHANGE_KIND_SWAP: return note_put(txn, change, result, err);
	case TOPICS_CHANGE_KIND_RAW:
		return cell_store_put(txn,
				      (struct cell_store_bytes){ .at = change->expected,
								 .len = change->n_expected },
				      VALUE(change), err);
	}
	return cell_fail(err, CELL_UNIMPLEMENTED, "a change is of a later release; upgrade");
}

int store_apply(struct store *store, const struct topics_change *changes, size_t n,
		uint64_t *results, struct cell_error *err)
{
	READING txn = { 0 };
	bool grows = false;
	int r = cell_store_write(store->map, &txn, err);

	for (size_t i = 0; i < n; i++)
		grows |= changes[i].kind == TOPICS_CHANGE_KIND_APPEND ||
			 changes[i].kind == TOPICS_CHANGE_KIND_RAW;
	/* Groups must move on, and retention must work, on a full disk. */
	if (r == 0 && !grows)
		cell_store_make_room(&txn);
	for (size_t i = 0; r >= 0 && i < n; i++)
		r = change_make(&txn, &changes[i], &results[i], err);
	if (r < 0)
		return r;
	return cell_store_commit(&txn, err);
}

struct applying {
	struct store *store;
	const struct topics_change *changes;
	size_t n;
	uint64_t *results;
	struct cell_error err;
};

static int apply_run(void *userdata)
{
	struct applying *it = userdata;

	return store_apply(it->store, it->changes, it->n, it->results, &it->err);
}

int store_apply_aside(struct store *store, struct cell_call *call,
		      const struct topics_change *changes, size_t n, uint64_t *results)
{
	struct applying applying = {
		.store = store, .changes = changes, .n = n, .results = results
	};
	int r = writer_run(&store->writer, call, apply_run, &applying);

	for (size_t i = 0; i < n; i++) {
		if (changes[i].kind == TOPICS_CHANGE_KIND_TRIM)
			touch(store, TOUCHED_MAX);
		else
			touch(store, changes[i].n_value + 256);
	}
	if (r < 0)
		return cell_refuse(call, r, "%s", applying.err.text);
	return 0;
}

/* ---- reading ---- */

static int read_begin(struct store *store, struct cell_call *call, struct cell_store_txn *txn)
{
	if (!store->map)
		return cell_refuse(call, CELL_UNAVAILABLE, "the store is not open");
	return cell_store_read(store->map, txn, cell_error_slot(call));
}

int store_read(struct store *store, struct cell_call *call, const struct log_range *range,
	       struct log_batch *ret_batch)
{
	struct reading reading = { .arena = cell_arena(call),
				   .err = cell_error_slot(call),
				   .range = range };
	READING txn = { 0 };
	int r = read_begin(store, call, &txn);

	if (r < 0)
		return r;
	r = records_read(&txn, &reading);
	if (r < 0)
		return r;
	touch(store, reading.bytes + FAULT_BYTES);
	*ret_batch = reading.batch;
	return 0;
}

static int on_first(void *first, struct cell_store_bytes rest, struct cell_store_bytes)
{
	if (rest.len == 8)
		*(uint64_t *)first = number_at(rest.at);
	return WALK_STOP;
}

int store_bounds(struct store *store, struct cell_call *call, const char *topic,
		 struct log_bounds *ret_bounds)
{
	const struct key from = record_key(topic, 0), end = key_of('e', topic, "", 0);
	struct cell_error *err = cell_error_slot(call);
	struct log_bounds bounds = { 0 };
	READING txn = { 0 };
	int r = read_begin(store, call, &txn);

	if (r < 0)
		return r;
	r = number_get(&txn, &end, &bounds.end, err);
	if (r < 0)
		return r;
	bounds.first = bounds.end;
	r = walk(&txn, &from, from.len - 8, on_first, &bounds.first, err);
	if (r == 0)
		*ret_bounds = bounds;
	return r;
}

struct naming {
	struct cell_call *call;
	struct store_topics topics;
};

static int on_topic(void *userdata, struct cell_store_bytes rest, struct cell_store_bytes)
{
	struct naming *it = userdata;
	const char *name = cell_arena_printf(cell_arena(it->call), "%.*s", (int)rest.len,
					     (const char *)rest.at);

	if (!name)
		return no_memory(cell_error_slot(it->call), "a topic's name");
	return cell_append(it->call, it->topics.n, it->topics.names, name);
}

int store_topics(struct store *store, struct cell_call *call, struct store_topics *ret_topics)
{
	const struct key from = key_of('e', NULL, "", 0);
	struct naming naming = { .call = call };
	READING txn = { 0 };
	int r = read_begin(store, call, &txn);

	if (r == 0)
		r = walk(&txn, &from, from.len, on_topic, &naming, cell_error_slot(call));
	if (r == 0)
		*ret_topics = naming.topics;
	return r;
}

static int on_end(void *count, struct cell_store_bytes, struct cell_store_bytes end)
{
	if (end.len == 8)
		*(uint64_t *)count += number_at(end.at);
	return 0;
}

int store_count_appends(struct store *store, struct cell_call *call, uint64_t *ret_count)
{
	const struct key from = key_of('e', NULL, "", 0);
	READING txn = { 0 };
	int r = read_begin(store, call, &txn);

	*ret_count = 0;
	if (r < 0)
		return r;
	return walk(&txn, &from, from.len, on_end, ret_count, cell_error_slot(call));
}

int store_note(struct store *store, struct cell_call *call, const char *name,
	       struct cell_bytes *ret_value)
{
	const struct key key = key_of('n', NULL, name, strlen(name));
	struct cell_store_bytes value = { 0 };
	READING txn = { 0 };
	const uint8_t *copy;
	int r = read_begin(store, call, &txn);

	if (r < 0)
		return r;
	r = cell_store_get(&txn, BYTES(key), &value, cell_error_slot(call));
	if (r < 0)
		return r;
	copy = arena_copy(cell_arena(call), value.at, value.len);
	if (!copy)
		return no_memory(cell_error_slot(call), "the note %s", name);
	*ret_value = (struct cell_bytes){ .len = value.len, .at = copy };
	return 0;
}

bool store_note_on_disk(struct store *store, const char *name, uint8_t *out, size_t len)
{
	const struct key key = key_of('n', NULL, name, strlen(name));
	struct cell_store_bytes value = { 0 };
	READING txn = { 0 };

	if (cell_store_read_settled(store->map, &txn, NULL) < 0 ||
	    cell_store_get(&txn, BYTES(key), &value, NULL) != 0 || value.len != len)
		return false;
	memcpy(out, value.at, len);
	return true;
}

static int flush_run(void *map)
{
	return cell_store_settle(map, NULL);
}

int store_flush(struct store *store, struct cell_call *call)
{
	const int r = thread_run(call, flush_run, store->map);

	if (r < 0)
		return cell_refuse(call, r, "writing the topics to their file: %s",
				   cell_status_name(r));
	return 0;
}

struct listing {
	struct cell_call *call;
	const char *prefix;
	struct topics_entry entry;
	store_pairs_fn *fn;
	void *userdata;
	struct store *store;
	struct cell_arena_mark mark;
	size_t bytes;
};

static int on_note(void *userdata, struct cell_store_bytes rest,
		   struct cell_store_bytes value)
{
	struct listing *it = userdata;
	struct cell_arena *arena = cell_arena(it->call);
	const struct topics_change note = {
		.kind = TOPICS_CHANGE_KIND_NOTE,
		.name = cell_arena_printf(arena, "%s%.*s", it->prefix, (int)rest.len,
					  (const char *)rest.at),
		.n_value = value.len,
		.value = arena_copy(arena, value.at, value.len),
	};

	if (!note.name || !note.value)
		return no_memory(cell_error_slot(it->call), "a note");
	return cell_append(it->call, it->entry.n_changes, it->entry.changes, note);
}

int store_notes(struct store *store, struct cell_call *call, const char *prefix,
		struct topics_entry *ret_notes)
{
	const struct key from = key_of('n', NULL, prefix, strlen(prefix));
	struct listing listing = { .call = call, .prefix = prefix };
	READING txn = { 0 };
	int r = read_begin(store, call, &txn);

	if (r < 0)
		return r;
	r = walk(&txn, &from, from.len, on_note, &listing, cell_error_slot(call));
	if (r == 0)
		*ret_notes = listing.entry;
	return r;
}

static int pairs_flush(struct listing *it)
{
	int r = it->fn(it->userdata, &it->entry);

	touch(it->store, it->bytes);
	it->entry = (struct topics_entry){ 0 };
	it->bytes = 0;
	cell_rewind(it->call, it->mark);
	return r;
}

static int on_pair(void *userdata, struct cell_store_bytes key, struct cell_store_bytes value)
{
	struct listing *it = userdata;
	const struct topics_change pair = { .kind = TOPICS_CHANGE_KIND_RAW,
					    .n_expected = key.len,
					    .expected = key.at,
					    .n_value = value.len,
					    .value = value.at };
	int r = cell_append(it->call, it->entry.n_changes, it->entry.changes, pair);

	it->bytes += sizeof pair + key.len + value.len;
	if (r < 0 || it->bytes < SEND_BYTES)
		return r;
	return pairs_flush(it);
}

int store_each(struct store *store, struct cell_call *call, store_pairs_fn *fn, void *userdata)
{
	struct listing listing = {
		.call = call, .fn = fn, .userdata = userdata, .store = store, .mark = cell_mark(call)
	};
	READING txn = { 0 };
	int r = read_begin(store, call, &txn);

	if (r < 0)
		return r;
	r = walk(&txn, &(struct key){ 0 }, 0, on_pair, &listing, cell_error_slot(call));
	if (r < 0)
		return r;
	return pairs_flush(&listing);
}

bool store_pair_is_note(const struct topics_change *pair, const char *name)
{
	const struct key key = key_of('n', NULL, name, strlen(name));

	return pair->n_expected == key.len && memcmp(pair->expected, key.at, key.len) == 0;
}

static int on_pairs(void *sink, const struct topics_entry *pairs)
{
	return topics_entry_send(sink, pairs);
}

int store_send(struct store *store, struct cell_call *call, struct topics_entry_sink *sink)
{
	return store_each(store, call, on_pairs, sink);
}
