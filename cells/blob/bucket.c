/* Buckets: their rows, and who may use them. */
#include "names.h"
#include "object.h"
#include "peers.h"
#include "rename.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/manifest.h>
#include <cell/internal/release.h>
#include <cell/internal/text.h>
#include <sodium.h>

int bucket_decode(struct cell_arena *arena, const struct blob_row *row,
		  struct blob_bucket *ret_bucket, struct cell_error *err)
{
	const struct cell_bytes details = { .at = row->details, .len = row->n_details };

	return message_decode(arena, &blob_bucket_type, details, ret_bucket, err);
}

bool bucket_has_name(const struct blob_bucket *bucket, const char *name)
{
	return strcmp(bucket->name, name) == 0 ||
	       strings_have(bucket->aliases, bucket->n_aliases, name);
}

/* A program has few buckets, so this reads them all. */
static int alias_read(struct cell_call *call, const struct rows *rows, const char *name,
		      struct blob_bucket *ret_bucket)
{
	const struct blob_row bound = row_at(rows, ROW_BUCKET, "", "");
	const struct cell_scan scan = {
		.from = &bound, .n_from = 2, .to = &bound, .n_to = 2
	};
	struct cell_cursor cursor = cell_table_scan(call, rows->table, &scan);
	struct blob_bucket found = { 0 };
	const struct blob_row *next;
	int err = 0, ended;

	while (!err && (next = cell_cursor_next(&cursor))) {
		struct blob_row row = *next;
		struct blob_bucket bucket;

		err = cell_blob_row_keep(call, &row);
		if (!err)
			err = bucket_decode(cell_arena(call), &row, &bucket,
					    cell_error_slot(call));
		if (!err && bucket_has_name(&bucket, name))
			found = bucket;
	}
	ended = cell_cursor_end(&cursor);
	if (err || ended)
		return err ?: ended;
	if (!found.name)
		return cell_refuse(call, CELL_NOT_FOUND, "there is no bucket %.63s", name);
	*ret_bucket = found;
	return 0;
}

int bucket_read(struct cell_call *call, const struct rows *rows, const char *name,
		struct blob_bucket *ret_bucket)
{
	struct blob_row row = row_at(rows, ROW_BUCKET, name, "");
	int err = cell_table_get(call, rows->table, 0, &row, &row);

	if (err == CELL_NOT_FOUND)
		return alias_read(call, rows, name, ret_bucket);
	if (err)
		return err;
	return bucket_decode(cell_arena(call), &row, ret_bucket, cell_error_slot(call));
}

const char *row_bucket_name(struct cell_call *call, const struct rows *rows,
			    const struct blob_row *row)
{
	struct blob_bucket bucket;

	if (bucket_read(call, rows, row->bucket, &bucket))
		return row->bucket;
	return bucket_declared_name(&bucket);
}

struct rows bucket_rows(struct rows rows, const struct blob_bucket *bucket)
{
	rows.bucket = bucket->name;
	rows.sealing = bucket->seals_names ? &cell_blob_sealing : NULL;
	rows.sealed_kind = bucket->sealed_kind;
	return rows;
}

const char *row_object_name(struct cell_call *call, const struct blob_row *row)
{
	const char *name = NULL;

	(void)cell_blob_sealed_name(call, row, &name);
	return name ?: row->name;
}

int bucket_has_objects(struct cell_call *call, const struct rows *rows,
		       const char *stored_name, bool *ret_has)
{
	const struct blob_key all = { .bucket = stored_name, .name = "" };
	const struct blob_query query = { .prefix = &all, .after = "", .limit = 1 };
	struct blob_object_list list;
	int err = cell_blob_rows_list(call, rows, &query, &list);

	if (!err)
		*ret_has = list.n_objects > 0;
	return err;
}

int bucket_put(struct cell_call *call, const struct rows *rows,
	       const struct blob_bucket *bucket)
{
	const struct cell_bytes details =
		message_encode(cell_arena(call), &blob_bucket_type, bucket);
	struct blob_row row = row_at(rows, ROW_BUCKET, bucket->name, "");

	if (!details.at)
		return no_memory(cell_error_slot(call), "a bucket");
	row.details = details.at;
	row.n_details = details.len;
	row.at = cell_time_now();
	return cell_table_put(call, rows->table, &row);
}

int bucket_drop(struct cell_call *call, const struct rows *rows,
		const struct blob_bucket *bucket)
{
	const struct blob_row row = row_at(rows, ROW_BUCKET, bucket->name, "");

	return cell_table_delete(call, rows->table, &row);
}

/* ---- rights ---- */

static bool is_among(const struct blob *blob, const char *const *cells, size_t n,
		     const char *cell)
{
	for (size_t i = 0; i < n; i++)
		if (programs_are_same(blob, cells[i], cell))
			return true;
	return false;
}

static bool bucket_grants(const struct blob *blob, const struct blob_bucket *bucket,
			  const char *cell, enum access access)
{
	if (access == ACCESS_READ && is_among(blob, bucket->readers, bucket->n_readers, cell))
		return true;
	return is_among(blob, bucket->writers, bucket->n_writers, cell);
}

int access_check(struct blob *blob, struct cell_call *call, const struct blob_key *key,
		 enum access access, struct blob_key *ret_key)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct blob_bucket bucket = { 0 };
	int err;

	if (!peer->is_owner && (!*peer->cell || strcmp(peer->node, blob->node) != 0))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's cells and its owner may use buckets");
	if (!key || (!*key->program && !*peer->cell))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "name a program and its bucket");
	*ret_key = *key;
	if (!*key->program)
		ret_key->program = peer->cell;
	if (peer->is_owner || program_owns(blob, peer->cell, ret_key))
		return 0;
	if (access == ACCESS_OWN && bucket_is_moved(blob, ret_key))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "a deploy has moved the bucket %s to another cell",
				   key->bucket);
	if (access == ACCESS_OWN)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only %.63s may do that with its buckets", key->program);
	key = ret_key;
	err = bucket_find(blob, call, key, &bucket);
	if (err && err != CELL_NOT_FOUND)
		return err;
	if (bucket_grants(blob, &bucket, peer->cell, access))
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "%.63s has no bucket %s with %s = [\"%s\"]", key->program,
			   key->bucket, access == ACCESS_READ ? "readers" : "writers",
			   peer->cell);
}

/* ---- declaring ---- */

struct declaring {
	struct rows rows;
	const struct blob_bucket *bucket;
	bool yields_to_release;
	bool is_news; /* for the health of all servers */
};

static int salt_find(struct cell_call *call, const struct rows *rows, const char *stored_name,
		     bool *ret_has)
{
	const struct blob_row bound = row_at(rows, ROW_SALT, stored_name, "");
	const struct cell_scan scan = {
		.from = &bound, .n_from = 3, .to = &bound, .n_to = 3, .limit = 1
	};
	struct cell_cursor cursor = cell_table_scan(call, rows->table, &scan);

	*ret_has = cell_cursor_next(&cursor);
	return cell_cursor_end(&cursor);
}

/* A version that stores the names in another way would miss the objects of OLD. */
static int sealing_change_check(struct cell_call *call, const struct rows *rows,
				const struct blob_bucket *old,
				const struct blob_bucket *bucket)
{
	bool has_objects = false, has_salt = false;
	int err = bucket_has_objects(call, rows, old->name, &has_objects);

	/* A cell of an earlier release drops the mark when it writes the row. */
	if (!err && !old->seals_names)
		err = salt_find(call, rows, old->name, &has_salt);
	if (err || has_salt || (!has_objects && !old->is_released))
		return err;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"the bucket %s %s, so its %s cannot change; declare a new bucket, and copy the objects",
		bucket->name, has_objects ? "has objects" : "is deployed",
		old->seals_names == bucket->seals_names ? "subject" : "seal_names");
}

/* Give BUCKET its `sealed_kind`. OLD has no name if the bucket is new. */
static int sealing_choose(struct cell_call *call, const struct rows *rows,
			  const struct blob_bucket *old, struct blob_bucket *bucket)
{
	const char *kind = bucket->subject;
	int err = 0;

	if (old->seals_names && bucket->seals_names &&
	    (strcmp(kind, old->subject) == 0 || strcmp(kind, old->sealed_kind) == 0)) {
		bucket->sealed_kind = old->sealed_kind;
		return 0;
	}
	if (old->name && (old->seals_names || bucket->seals_names))
		err = sealing_change_check(call, rows, old, bucket);
	bucket->sealed_kind = "";
	if (err || !bucket->seals_names)
		return err;
	if (!strchr(kind, '/'))
		kind = cell_arena_printf(cell_arena(call), "%s/%s", bucket->program, kind);
	bucket->sealed_kind = kind;
	return kind ? 0 : no_memory(cell_error_slot(call), "a name");
}

/* An earlier release finds no sealed name, and stores new names in the clear. */
static int peer_sealing_check(struct cell_call *call, const char *node, const char *bucket)
{
	const int err = blob_peer_check_sealing(peer_call(call, node, PEER_TIMEOUT_MS));

	if (err == CELL_UNIMPLEMENTED)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"blob@%s cannot seal the names of the bucket %s; upgrade Cell there",
			node, bucket);
	/* That node has no blob. */
	if (!err || err == CELL_NOT_FOUND)
		return 0;
	return cell_wrap(cell_error_slot(call), err,
			 "asking %s whether it can seal the names of the bucket %s", node,
			 bucket);
}

/* All servers must answer, but only when BUCKET begins to seal its names. */
static int sealing_begin_check(struct blob *blob, struct cell_call *call,
			       const struct rows *rows, const struct blob_bucket *bucket)
{
	struct blob_bucket old = { 0 };
	struct peers peers;
	int err = bucket_read(call, rows, bucket->name, &old);

	if (err && err != CELL_NOT_FOUND)
		return err;
	if (old.seals_names)
		return 0;
	err = peers_list(blob, call, &peers);
	for (size_t i = 0; !err && i < peers.n; i++)
		err = peer_sealing_check(call, peers.at[i].node, bucket->name);
	return err;
}

static int bucket_write(struct cell_call *call, void *userdata)
{
	struct declaring *it = userdata;
	struct blob_bucket bucket = *it->bucket, old = { 0 };
	uint8_t secret[BUCKET_SECRET_BYTES];
	struct cell_bytes now, before;
	int err = bucket_read(call, &it->rows, bucket.name, &old);

	if (err && err != CELL_NOT_FOUND)
		return err;
	err = sealing_choose(call, &it->rows, &old, &bucket);
	if (err || (old.is_released && it->yields_to_release))
		return err;
	it->is_news = !old.name || old.is_undeclared != bucket.is_undeclared ||
		      old.is_unused != bucket.is_unused;
	bucket.aliases = old.aliases;
	bucket.n_aliases = old.n_aliases;
	bucket.declared_name = "";
	if (old.name && strcmp(old.name, bucket.name) != 0) {
		bucket.declared_name = bucket.name;
		bucket.name = old.name;
	}
	randombytes_buf(secret, sizeof secret);
	bucket.secret = old.n_secret == BUCKET_SECRET_BYTES ? old.secret : secret;
	bucket.n_secret = BUCKET_SECRET_BYTES;
	bucket.objects = bucket.size_bytes = 0;
	now = message_encode(cell_arena(call), &blob_bucket_type, &bucket);
	before = message_encode(cell_arena(call), &blob_bucket_type, &old);
	if (!now.at || !before.at)
		return no_memory(cell_error_slot(call), "a bucket");
	/* So a program starts also on a full disk. */
	if (now.len == before.len && memcmp(now.at, before.at, now.len) == 0)
		return 0;
	return bucket_put(call, &it->rows, &bucket);
}

int bucket_store(struct blob *blob, struct cell_call *call, const struct blob_bucket *bucket,
		 bool is_of_release)
{
	const struct blob_program program = { .name = bucket->program,
					      .database = bucket->database };
	struct declaring declaring = {
		.bucket = bucket,
		.yields_to_release =
			!is_of_release && release_is_in_force(call, program.name),
	};
	int err = program_rows(call, program, &declaring.rows);

	if (!err && bucket->seals_names)
		err = sealing_begin_check(blob, call, &declaring.rows, bucket);
	if (err)
		return err;
	err = cell_atomically(call, bucket_write, &declaring);
	if (declaring.is_news)
		upkeep_wake_all(blob);
	return err;
}

static int mark_clear(struct cell_call *call, void *userdata)
{
	const struct declaring *it = userdata;
	struct blob_bucket stored;
	int err = bucket_read(call, &it->rows, it->bucket->name, &stored);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	stored.name = bucket_declared_name(&stored);
	stored.is_released = false;
	return bucket_write(call, &(struct declaring){ .rows = it->rows, .bucket = &stored });
}

int bucket_leave_release(struct cell_call *call, const struct rows *rows, const char *name)
{
	const struct blob_bucket bucket = { .name = name };

	return cell_atomically(call, mark_clear,
			       &(struct declaring){ .rows = *rows, .bucket = &bucket });
}

/* The program had its names in another table before. They must not vanish unnoticed. */
static int former_remove(struct cell_call *call, struct blob_program former, const char *name)
{
	struct blob_bucket bucket;
	bool has_objects = false;
	struct rows rows;
	int err = program_rows(call, former, &rows);

	if (err)
		return err;
	err = bucket_read(call, &rows, name, &bucket);
	if (err)
		return err;
	err = bucket_has_objects(call, &rows, bucket.name, &has_objects);
	if (err)
		return err;
	if (has_objects)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the bucket %s has objects whose names are in %s; save them, or copy that table, and run `cell blob forget %s`",
			name, *former.database ? former.database : "blob's table",
			former.name);
	return bucket_drop(call, &rows, &bucket);
}

/* The stored name of a new bucket is NAME. */
static int attached_read(struct cell_call *call, struct blob_program program,
			 const char *name, struct blob_attached *ret_attached)
{
	struct blob_bucket bucket = { .name = name, .sealed_kind = "" };
	struct rows rows;
	int err = program_rows(call, program, &rows);

	if (err)
		return err;
	err = bucket_read(call, &rows, name, &bucket);
	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_attached = (struct blob_attached){ .stored_name = bucket.name,
						.sealed_kind = bucket.sealed_kind };
	return 0;
}

/* The program of a moved BUCKET would not see its objects, which are in the table of HOME. */
static int second_table_check(struct cell_call *call, const struct blob_bucket *bucket,
			      const struct cell_table *home)
{
	const struct blob_program own = { .name = bucket->program,
					  .database = bucket->database };
	struct rows rows;
	int err;

	if (strcmp(home->store, own.name) == 0)
		return 0;
	err = program_rows(call, own, &rows);
	if (err || table_is_missing(call, &rows))
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "the bucket %s has not come from %s yet; see: cell health",
			   bucket->name, home->store);
}

/* Give BUCKET that name of its cell under which its rows are. */
static int owner_find(struct blob *blob, struct cell_call *call, struct blob_bucket *bucket)
{
	const struct blob_key key = { .program = bucket->program, .bucket = bucket->name };
	const bool is_moved = bucket_is_moved(blob, &key);
	struct blob_bucket found;
	struct rows rows;
	int err;

	if (!program_is_renamed(blob, bucket->program) && !is_moved)
		return 0;
	if (!*bucket->database) {
		bucket->program = program_first_name(blob, call, bucket->program);
		return bucket->program ? 0 : no_memory(cell_error_slot(call), "a name");
	}
	err = bucket_locate(blob, call, &key, &rows, &found);
	if (!err && !*rows.owner && is_moved)
		err = second_table_check(call, bucket, rows.table);
	if (!err && !*rows.owner)
		bucket->program = rows.table->store;
	return err == CELL_NOT_FOUND ? 0 : err;
}

static int owned_declare(struct blob *blob, struct cell_call *call,
			 const struct blob_bucket *bucket, struct blob_attached *ret_attached)
{
	const struct blob_program program = { .name = bucket->program,
					      .database = bucket->database };
	struct blob_attached old;
	int err;

	for (size_t i = 0; i < blob->n_programs; i++) {
		const struct blob_program known = blob->programs[i];

		if (!programs_are_same(blob, known.name, program.name) ||
		    strcmp(known.database, program.database) == 0)
			continue;
		err = renames_apply(blob, call, known)
			      ?: former_remove(call, known, bucket->name);
		if (err && err != CELL_NOT_FOUND)
			return err;
	}
	err = renames_apply(blob, call, program)
		      ?: attached_read(call, program, bucket->name, &old);
	if (err)
		return err;
	if (!ret_attached && *program.database && strcmp(old.stored_name, bucket->name) != 0)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the bucket %s was renamed from %s, and %s is too old for that; build it with this release of Cell",
			bucket->name, old.stored_name, program.name);
	err = bucket_store(blob, call, bucket, false);
	if (!err && ret_attached)
		err = attached_read(call, program, bucket->name, ret_attached);
	if (err)
		return err;
	return programs_add(blob, call, &program, 1) ?: aliases_add(blob, call, program.name);
}

int bucket_declare(struct blob *blob, struct cell_call *call,
		   const struct blob_bucket *bucket, struct blob_attached *ret_attached)
{
	struct blob_bucket owned = *bucket;
	int err = cell_blob_bucket_check(bucket->name, cell_error_slot(call));

	if (err)
		return err;
	if (!cell_name_is_valid(bucket->program))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "'%.63s' is no name of a cell", bucket->program);
	if (bucket->seals_names && !*bucket->subject)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a bucket needs a subject to seal its names");
	return owner_find(blob, call, &owned)
		       ?: owned_declare(blob, call, &owned, ret_attached);
}

/* ---- comparing: each table gives a bucket another secret ---- */

static int bucket_compare(struct cell_call *call, const struct blob_key *key,
			  const struct blob_bucket *ours, const struct peer *peer)
{
	const struct blob_name_request request = { .action = BLOB_ACTION_DESCRIBE,
						   .key = key };
	struct blob_name_reply theirs;

	if (!peer->is_up)
		return 0;
	if (ours->seals_names &&
	    peer_sealing_check(call, peer->node, bucket_declared_name(ours)) ==
		    CELL_FAILED_PRECONDITION)
		return CELL_FAILED_PRECONDITION;
	if (blob_peer_names(peer_call(call, peer->node, PEER_TIMEOUT_MS), &request, &theirs) <
	    0)
		return 0;
	if (!theirs.bucket || theirs.bucket->n_secret != BUCKET_SECRET_BYTES ||
	    ours->n_secret != BUCKET_SECRET_BYTES ||
	    sodium_memcmp(theirs.bucket->secret, ours->secret, BUCKET_SECRET_BYTES) == 0)
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "%s has a second bucket %s, with other objects; see cell-blob(8)",
			   peer->node, key->bucket);
}

static int page_compare(struct cell_call *call, const struct page *page, void *userdata)
{
	const struct peers *peers = userdata;
	int err = 0;

	for (size_t i = 0; !err && i < page->n; i++) {
		const struct blob_key key = { .program = page->program.name,
					      .bucket = page->at[i].bucket };
		struct blob_bucket ours;

		err = bucket_decode(cell_arena(call), &page->at[i], &ours,
				    cell_error_slot(call));
		for (size_t k = 0; !err && k < peers->n; k++)
			err = bucket_compare(call, &key, &ours, &peers->at[k]);
	}
	return err;
}

int buckets_compare(struct blob *blob, struct cell_call *call, struct peers *peers)
{
	return names_walk_all(blob, call, ROW_BUCKET, page_compare, peers);
}

/* ---- listing ---- */

struct listing {
	struct cell_arena *arena;
	struct blob_bucket *buckets;
	size_t n;
};

static int buckets_add(struct cell_call *call, const struct page *page, void *userdata)
{
	struct listing *listing = userdata;

	for (size_t i = 0; i < page->n; i++) {
		struct blob_bucket *bucket =
			array_push(listing->arena, listing->buckets, listing->n);
		int err;

		if (!bucket)
			return no_memory(cell_error_slot(call), "a bucket");
		err = bucket_decode(listing->arena, &page->at[i], bucket,
				    cell_error_slot(call));
		if (err)
			return err;
		bucket->program = page->program.name;
		bucket->n_secret = 0;
	}
	return 0;
}

static int objects_count(struct cell_call *, const struct page *page, void *userdata)
{
	const struct listing *listing = userdata;

	for (size_t i = 0; i < listing->n; i++) {
		struct blob_bucket *bucket = &listing->buckets[i];

		if (strcmp(bucket->program, page->program.name) != 0)
			continue;
		for (size_t k = 0; k < page->n; k++) {
			if (strcmp(page->at[k].bucket, bucket->name) != 0)
				continue;
			bucket->objects++;
			bucket->size_bytes += page->at[k].size;
		}
	}
	return 0;
}

int buckets_list(struct blob *blob, struct cell_call *call, struct blob_bucket_list *list)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct listing listing = { .arena = &arena };
	struct blob_bucket_list found;
	int err = names_walk_all(blob, call, ROW_BUCKET, buckets_add, &listing);

	if (err)
		return err;
	err = names_walk_all(blob, call, ROW_OBJECT, objects_count, &listing);
	if (err)
		return err;
	found = (struct blob_bucket_list){ .buckets = listing.buckets };
	for (size_t i = 0; i < listing.n; i++) {
		struct blob_bucket bucket = listing.buckets[i];

		bucket.name = bucket_declared_name(&bucket);
		bucket.program = program_present_name(blob, bucket.program);
		if (bucket.objects || !bucket.is_undeclared)
			listing.buckets[found.n_buckets++] = bucket;
	}
	return message_copy(cell_arena(call), &blob_bucket_list_type, &found, list,
			    cell_error_slot(call));
}
