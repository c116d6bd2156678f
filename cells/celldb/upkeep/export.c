/*
 * A backup of all databases, in which each transaction is whole or absent:
 *
 *	1. Each database stops preparing, and waits for the decisions of what it has prepared.
 *	   They do so in the order in which transactions prepare, so nobody waits in a circle.
 *	2. Each takes a snapshot. No transaction over several of them is under way now.
 *	3. All prepare again. The backup begins again if one has done so on its own, or if a
 *	   table has moved.
 *	4. The snapshots are sent, one after the other.
 *
 * A snapshot is the first item of a stream, and lasts as long as that. So the streams nest:
 * the first item of each opens the one before it, and that of the first one takes step 3.
 * Shard 0 has the serial numbers, and so is saved after all rows of the others.
 *
 * The shards of other regions are left out, since the file is written on this node.
 */
#include "upkeep.h"

#include "../rpc/tools.h"
#include "../shard/home_steps.h"
#include "../shard/homes.h"
#include "archive.h"
#include "inventory.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <shard.cell.h>
#include <tables_backup.cell.h>

/* Databases prepare again after this time, if this process has died. */
#define HOLD_MS 10000
/* Prepared transactions get so long for their decisions. */
#define DRAIN_MS 3000
#define PAUSE_MS 2
#define TRIES    3
#define RETRY_MS 200

struct export
{
	struct celldb *celldb;
	struct cell_call *call;
	struct celldb_chunk_sink *out;
	/* Of a continuous backup: */
	struct tables_backup_piece_sink *pieces; /* in the place of OUT */
	const struct upkeep_cursor *after;       /* NULL unless it sends only changes */
	struct upkeep_place *places;             /* of each site */

	struct inventory inventory; /* from before step 1 */
	struct site *sites;
	size_t n_sites;
	struct upkeep_dump_request request;
	uint64_t id;
	struct shard_state state; /* of shard 0, before step 1 */
	size_t n_held;
	bool has_begun; /* to send */
	struct archive_sum sum, keys_sum;
};

/* ---- the two files ---- */

static int bytes_send(struct export *export, bool is_keys, const void *bytes, size_t len)
{
	struct celldb_chunk chunk = { .n_data = len, .data = bytes };

	if (is_keys)
		chunk = (struct celldb_chunk){ .n_keys = len, .keys = bytes };
	if (!export->pieces)
		return celldb_chunk_send(export->out, &chunk);
	return tables_backup_piece_send(export->pieces, &(struct tables_backup_piece){
								.n_data = chunk.n_data,
								.data = chunk.data,
								.n_keys = chunk.n_keys,
								.keys = chunk.keys,
							});
}

static int record_send(struct export *export, bool is_keys,
		       const struct archive_record *record)
{
	struct archive_buffer buffer = { 0 };
	int r;

	if (!archive_put(&buffer, record))
		return no_memory(cell_error_slot(export->call), "a backup");
	archive_sum_add(is_keys ? &export->keys_sum : &export->sum, buffer.bytes, buffer.len);
	r = bytes_send(export, is_keys, buffer.bytes, buffer.len);
	sodium_memzero(buffer.bytes, buffer.len);
	archive_buffer_deinit(&buffer);
	return r;
}

static int file_begin(struct export *export, bool is_keys)
{
	archive_sum_init(is_keys ? &export->keys_sum : &export->sum);
	return bytes_send(export, is_keys, ARCHIVE_MAGIC, ARCHIVE_MAGIC_LEN);
}

static int file_end(struct export *export, bool is_keys)
{
	uint8_t end[ARCHIVE_HEAD + ARCHIVE_SUM];

	archive_sum_end(is_keys ? &export->keys_sum : &export->sum, end);
	return bytes_send(export, is_keys, end, sizeof end);
}

static int name_send(struct export *export, bool is_keys, const char *name)
{
	return record_send(export, is_keys,
			   &(struct archive_record){ ARCHIVE_DATABASE,
						     .key = { name, strlen(name) } });
}

static int keys_send(struct export *export, const char *name, const struct celldb_chunk *head)
{
	const struct archive_record keys = { ARCHIVE_KEYS,
					     .value = { head->keys, head->n_keys } };

	if (!head->n_keys)
		return 0;
	return name_send(export, true, name) ?: record_send(export, true, &keys);
}

/* ---- steps 1 and 3 ---- */

static int hold_one(struct export *export, size_t i, uint32_t ms, uint32_t *ret_prepared)
{
	struct upkeep_held held = { 0 };
	int r = site_ask(&export->sites[i], export->call, OP_HOLD,
			 &(struct upkeep_hold){ export->id, ms }, &held);

	*ret_prepared = held.prepared;
	return r;
}

/* Shards must not be saved in the middle of a migration. */
static int migration_last(const struct export *export, struct shard_state *ret)
{
	struct shard_state state = { 0 };
	int r = 0;

	for (size_t i = 0; i < export->n_sites; i++)
		if (strcmp(export->sites[i].name, "shard-0") == 0)
			r = site_ask(&export->sites[i], export->call, OP_SHARD_STATE,
				     &(struct shard_state){ 0 }, &state);
	*ret = state;
	if (r == 0 && (state.is_pending || (export->n_held && state.id != export->state.id)))
		return cell_refuse(export->call, CELL_ABORTED,
				   "a sharded table is being migrated: try again afterwards");
	return r;
}

static int hold(struct export *export)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + DRAIN_MS;
	int r = 0;

	for (size_t i = 0; r == 0 && i < export->n_sites; i++) {
		uint32_t prepared;

		r = hold_one(export, i, HOLD_MS, &prepared);
		export->n_held += r == 0;
		while (r == 0 && prepared && clock_ms(CLOCK_MONOTONIC) < until_ms)
			r = cell_sleep_ms(export->call, PAUSE_MS)
				    ?: hold_one(export, i, HOLD_MS, &prepared);
		if (r == 0 && prepared)
			r = cell_refuse(
				export->call, CELL_ABORTED,
				"a transaction in '%s' is not decided, so the backup might "
				"have half of it: see `cell txn list`, and try again",
				export->sites[i].name);
	}
	return r;
}

/* Returns STATUS, or else the first error. */
static int release(struct export *export, int status)
{
	struct cell_error why = *cell_error(export->call);
	uint32_t prepared;

	while (export->n_held) {
		int r = hold_one(export, --export->n_held, 0, &prepared);

		if (r < 0 && status == 0) {
			status = r;
			why = *cell_error(export->call);
		}
	}
	*cell_error_slot(export->call) = why;
	return status;
}

/* Step 3. If it returns 0, the snapshots may be sent. */
static int snapshots_accept(struct export *export)
{
	const int r =
		release(export, migration_last(export, &(struct shard_state){ 0 }))
			?: inventory_check(export->celldb, export->call, &export->inventory);

	export->has_begun = r == 0;
	return r;
}

/* ---- steps 2 and 4 ---- */

struct part {
	struct sink sink;
	struct export *export;
	size_t site;
	bool has_head;
};

static int parts_send(struct export *export, size_t n);

static int place_take(struct part *part, const struct celldb_chunk *chunk)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct export *export = part->export;
	struct upkeep_place place;
	const int r = message_decode(&arena, &upkeep_place_type,
				     (struct cell_bytes){ chunk->n_keys, chunk->keys },
				     &place, cell_error_slot(export->call));

	if (r < 0)
		return r;
	place.database = export->sites[part->site].name;
	export->places[part->site] = place;
	return 0;
}

/* What the database of PART is to send. */
static struct upkeep_dump_request request_of(const struct part *part)
{
	static const struct upkeep_place unknown = { .database = "" };
	const struct export *export = part->export;
	struct upkeep_dump_request request = export->request;

	if (!export->after)
		return request;
	request.after = &unknown;
	for (size_t i = 0; i < export->after->n_places; i++)
		if (strcmp(export->after->places[i].database,
			   export->sites[part->site].name) == 0)
			request.after = &export->after->places[i];
	return request;
}

static int part_take(struct sink *sink, const void *item)
{
	struct part *part = cell_container_of(sink, struct part, sink);
	struct export *export = part->export;
	const char *name = export->sites[part->site].name;
	const struct celldb_chunk *chunk = item;

	if (part->has_head && chunk->n_keys && export->places)
		return place_take(part, chunk);
	if (part->has_head) {
		archive_sum_add(&export->sum, chunk->data, chunk->n_data);
		return bytes_send(export, false, chunk->data, chunk->n_data);
	}
	part->has_head = true;
	return parts_send(export, part->site)
		       ?: keys_send(export, name, chunk) ?: name_send(export, false, name);
}

static bool has_home(const struct export *export, const char *region)
{
	char home[HOME_NAME_MAX + 1];

	for (size_t i = 0; i < export->n_sites; i++)
		if (home_of_name(export->sites[i].name, home) && strcmp(home, region) == 0)
			return true;
	return false;
}

/* Note in STATE whether the file has the rows of REGION. */
static int home_note(const struct export *export, struct shard_state *state,
		     const char *region)
{
	struct shard_home_backup backup = { .region = region,
					    .is_missing = !has_home(export, region) };
	struct shard_step step = { .kind = SHARD_STEP_KIND_RESTORED, .backup = &backup };

	if (!backup.is_missing) {
		step.kind = SHARD_STEP_KIND_SAVED;
		backup.saved_ms = clock_ms(CLOCK_REALTIME);
	}
	return home_steps_note(&step, state, cell_arena(export->call),
			       cell_error_slot(export->call));
}

/* A restored shard 0 must list only the homes in the file. This entry replaces its own. */
static int state_send(struct export *export)
{
	struct archive_record record = { .kind = ARCHIVE_ENTRY };
	struct shard_state state = export->state;
	const char *homes[HOMES_MAX];
	struct cell_bytes bytes;
	struct layout_key key;

	if (!state.n_homes)
		return 0;
	state.homes = homes;
	state.n_homes = 0;
	for (size_t i = 0; i < export->state.n_homes && i < HOMES_MAX; i++) {
		int r = home_note(export, &state, export->state.homes[i]);

		if (r < 0)
			return r;
		if (has_home(export, export->state.homes[i]))
			homes[state.n_homes++] = export->state.homes[i];
	}
	bytes = message_encode(cell_arena(export->call), &shard_state_type, &state);
	if (!bytes.at)
		return no_memory(cell_error_slot(export->call), "a backup");
	layout_shard(&key);
	record.key = layout_bytes(&key);
	record.value = (struct cell_store_bytes){ bytes.at, bytes.len };
	return record_send(export, false, &record);
}

/* Of the first N databases. */
static int parts_send(struct export *export, size_t n)
{
	struct part part = { { part_take }, export, n - 1, false };
	int r;

	if (n) {
		const struct upkeep_dump_request request = request_of(&part);

		r = site_ask(&export->sites[n - 1], export->call, OP_DUMP, &request,
			     &part.sink);
		if (r == 0 && strcmp(export->sites[n - 1].name, "shard-0") == 0)
			r = state_send(export);
		return r;
	}
	r = snapshots_accept(export);
	if (r)
		return r;
	return file_begin(export, false) ?: file_begin(export, true);
}

static int cursor_send(struct export *export)
{
	const struct upkeep_cursor cursor = { .n_places = export->n_sites,
					      .places = export->places };
	struct cell_bytes bytes;

	for (size_t i = 0; i < export->n_sites; i++)
		if (!export->places[i].database)
			return cell_refuse(
				export->call, CELL_FAILED_PRECONDITION,
				"a copy of '%s' cannot tell its changes: upgrade all servers",
				export->sites[i].name);
	bytes = message_encode(cell_arena(export->call), &upkeep_cursor_type, &cursor);
	if (!bytes.at)
		return no_memory(cell_error_slot(export->call), "a backup");
	return tables_backup_piece_send(export->pieces,
					&(struct tables_backup_piece){ .n_cursor = bytes.len,
								       .cursor = bytes.at });
}

static int archive_send(struct export *export)
{
	int r = migration_last(export, &export->state) ?: hold(export);

	if (r == 0)
		r = parts_send(export, export->n_sites);
	return release(export, r) ?: file_end(export, false);
}

/* ---- only local tables: the backup is their store ---- */

/* The first bytes come from the snapshot, so the database may prepare again. */
static int store_take(struct sink *sink, const void *item)
{
	struct export *export = cell_container_of(sink, struct part, sink)->export;
	const struct cell_bytes *bytes = item;
	const int r = export->has_begun ? 0 : snapshots_accept(export);

	return r ?: bytes_send(export, false, bytes->at, bytes->len);
}

static int head_take(struct sink *sink, const void *item)
{
	return keys_send(cell_container_of(sink, struct part, sink)->export, "local", item);
}

static int store_send(struct export *export)
{
	struct part store = { .sink = { .send = store_take }, .export = export },
		    head = { .sink = { .send = head_take }, .export = export };
	int r = hold(export);

	if (r == 0)
		r = backup_stream(export->sites->db, export->call, &store.sink);
	r = release(export, r);
	export->request.only_head = true;
	if (r)
		return r;
	return file_begin(export, true)
		       ?: site_ask(export->sites, export->call, OP_DUMP, &export->request,
				   &head.sink);
}

/* 1 if the backup has SITE, 0 if not, or an error. */
static int is_saved(struct celldb *celldb, struct cell_call *call, enum export_kind kind,
		    const struct site *site)
{
	char home[HOME_NAME_MAX + 1];

	if (kind == EXPORT_OWN)
		return !site->replica;
	if (home_of_name(site->name, home))
		return homes_is_here(celldb->modes.shards, call, home);
	return 1;
}

static int sites_choose(struct export *export, enum export_kind kind)
{
	struct cell_call *call = export->call;
	const struct site *sites;
	size_t n = 0;
	int r = homes_check_moved(export->celldb->modes.shards, call)
			?: sites_list(export->celldb, call, &sites, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		r = is_saved(export->celldb, call, kind, &sites[i]);
		if (r > 0 && export->after && !sites[i].replica)
			r = 0;
		if (r > 0)
			r = cell_append(call, export->n_sites, export->sites, sites[i]);
	}
	return r;
}

static int export_try(struct export *export, enum export_kind kind)
{
	int r = inventory_take(export->celldb, export->call, kind == EXPORT_OWN,
			       &export->inventory)
			?: sites_choose(export, kind);

	if (r)
		return r;
	randombytes_buf(&export->id, sizeof export->id);
	if (export->n_sites == 1 && !export->after)
		return store_send(export) ?: file_end(export, true);
	if (!export->pieces)
		return archive_send(export) ?: file_end(export, true);
	export->request.tells_place = true;
	export->places = cell_arena_calloc(cell_arena(export->call), export->n_sites + 1,
					   sizeof *export->places);
	if (!export->places)
		return no_memory(cell_error_slot(export->call), "a backup");
	return archive_send(export) ?: file_end(export, true) ?: cursor_send(export);
}

/* Each try begins as a copy of FIRST. */
static int export_run(const struct export *first, enum export_kind kind)
{
	/* Another server's backup holds the shared databases for so long at most. */
	const uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + 2 * HOLD_MS;

	for (int n_aborted = 0;;) {
		struct export export = *first;
		const int r = export_try(&export, kind);
		bool may_retry = r == CELL_ABORTED && ++n_aborted < TRIES;

		if (r == CELL_RESOURCE_EXHAUSTED)
			may_retry = clock_ms(CLOCK_MONOTONIC) < until_ms;
		if (!may_retry || export.has_begun)
			return r;
		if (cell_sleep_ms(first->call, RETRY_MS) < 0)
			return r;
	}
}

int export_all(struct celldb *celldb, struct cell_call *call, enum export_kind kind,
	       struct celldb_chunk_sink *out)
{
	const struct export first = { .celldb = celldb,
				      .call = call,
				      .out = out,
				      .request.keys = kind != EXPORT_TABLES };

	return export_run(&first, kind);
}

static int on_save(struct cell_call *call, void *celldb,
		   const struct tables_backup_request *in,
		   struct tables_backup_piece_sink *out)
{
	struct export first = {
		.celldb = celldb, .call = call, .pieces = out, .request.keys = true
	};
	struct upkeep_cursor after;
	int r;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may back up the tables");
	r = message_decode(cell_arena(call), &upkeep_cursor_type,
			   (struct cell_bytes){ in->n_cursor, in->cursor }, &after,
			   cell_error_slot(call));
	if (r < 0)
		return r;
	if (in->only_changes)
		first.after = &after;
	return export_run(&first, EXPORT_WITH_KEYS);
}

int export_serve(struct celldb *celldb, struct cell_call *call)
{
	static const struct tables_backup_handlers handlers = { .save = on_save };

	return cell_serve(call, &tables_backup_service, &handlers, celldb);
}
