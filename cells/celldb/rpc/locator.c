/* Where the rows of tables are: proto/locator.proto says what each method promises. */
#include "../celldb.h"
#include "../directory.h"
#include "../dispatch.h"
#include "../raft/replica.h"
#include "../shard/fan.h"
#include "../shard/home_backups.h"
#include "../shard/homes.h"
#include "../storage/catalog.h"
#include "../storage/reader.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <locator.cell.h>
#include <replica.cell.h>

/* Any copy may say what a table is. */
#define TABLE_AGE_MS 5000
/* A shard without a leader must not hold up the answer for the others. */
#define LEADER_MS 1000

struct locating {
	struct shards *shards;
	struct shard_map map;
	const char *leaders[SHARDS_MAX];
};

/* Append a copy of TEXT to a list in CALL. */
static int text_append(struct cell_call *call, size_t *n, const char *const **list,
		       const char *text)
{
	const char *copy = cell_arena_strdup(cell_arena(call), text);
	const char **items = (const char **)*list;
	int r;

	if (!copy)
		return no_memory(cell_error_slot(call), "a name");
	r = cell_append(call, *n, items, copy);
	*list = items;
	return r;
}

static int leader_ask(void *self, struct cell_call *call, uint32_t shard,
		      const struct request *)
{
	struct locating *it = self;
	struct replica *replica;
	int r = shards_replica(it->shards, call, &it->map, shard, &replica);

	if (r == 0)
		it->leaders[shard] = replica_leader(replica, cell_within_ms(call, LEADER_MS));
	return r;
}

static int leaders_find(struct locating *it, struct cell_call *call, bool has_home,
			struct locator_map *out)
{
	cell_cleanup(fan_freep) struct fan *fan = NULL;
	const uint32_t n = shard_map_size(&it->map), first = has_home ? 1 : 0;
	const void *done;
	int r = fan_new_of(&fan, leader_ask, it, call, n);

	for (uint32_t i = first; r == 0 && i < n; i++)
		fan_start(fan, i, &(struct request){ .op = OP_HEAD });
	for (uint32_t i = first; r == 0 && i < n; i++)
		r = fan_first(fan, i, &done);
	for (uint32_t i = 0; r == 0 && i < n; i++)
		r = text_append(call, &out->n_leaders, &out->leaders, it->leaders[i] ?: "");
	return r;
}

static int shards_locate(struct shards *shards, struct cell_call *call,
			 const struct table_table *table, struct locator_map *out)
{
	const uint32_t home = table_home_column(table);
	struct locating it = { .shards = shards };
	int r = shards_map_aged(shards, call, TABLE_AGE_MS, &it.map);

	for (size_t i = 0; i < table->n_columns; i++) {
		const struct table_column *column = &table->columns[i];

		if (column->number == home)
			out->home = column->name;
		if (column->number == table_shard_column(table)) {
			out->key = column->name;
			out->key_type = column->type;
		}
	}
	it.map = shard_map_of_table(&it.map, home != 0);
	out->common = it.map.n_common;
	for (uint32_t i = 0; r == 0 && i < it.map.n_homes; i++)
		r = text_append(call, &out->n_homes, &out->homes, it.map.homes[i]);
	if (r < 0)
		return r;
	return leaders_find(&it, call, home != 0, out);
}

/* *ret is NULL if MODE has no such table. */
static int table_find(struct celldb *celldb, struct cell_call *call, enum table_mode mode,
		      const struct locator_table *in, const struct table_table **ret)
{
	const struct table_table_ref ref = { .store = in->store, .name = in->name };
	struct replica_past past = { 0 };
	const struct request request = { .op = OP_PAST,
					 .peer = REQUEST_OWNER,
					 .max_age_ms = TABLE_AGE_MS,
					 .in = &ref,
					 .out = &past };
	int r = modes_has(&celldb->modes, mode, call);

	if (r > 0)
		r = celldb_serve(celldb, mode, call, &request);
	*ret = past.n_versions ? past.versions : NULL;
	return r;
}

static int locate(struct cell_call *call, void *self, const struct locator_table *in,
		  struct locator_map *out)
{
	const struct table_table *table = NULL;
	struct celldb *celldb = self;
	int r = 0;

	for (size_t i = 0; r == 0 && !table && i < TABLE_MODES; i++)
		r = table_find(celldb, call, directory_order[i], in, &table);
	if (r < 0)
		return r;
	if (!table)
		return cell_refuse(call, CELL_NOT_FOUND, "no table '%.63s'", in->name);
	if (table_mode_of(table) == TABLE_SHARDED)
		return shards_locate(celldb->modes.shards, call, table, out);
	if (table_mode_of(table) != TABLE_RAFT)
		return 0;
	out->common = 1;
	return text_append(call, &out->n_leaders, &out->leaders,
			   replica_leader(celldb->modes.raft,
					  cell_within_ms(call, LEADER_MS)));
}

static int list_homes(struct cell_call *call, void *self,
		      const struct locator_homes_request *, struct locator_homes *out)
{
	struct shards *shards = ((struct celldb *)self)->modes.shards;
	struct shard_map *map = cell_arena_calloc(cell_arena(call), 1, sizeof *map);
	struct locator_home *homes =
		cell_arena_calloc(cell_arena(call), HOMES_MAX, sizeof *homes);
	int r;

	if (!map || !homes)
		return no_memory(cell_error_slot(call), "a list of regions");
	r = shards_exist(shards, call);
	if (r > 0)
		r = shards_map(shards, call, map);
	for (uint32_t i = 0; r >= 0 && i < map->n_homes; i++) {
		r = homes_is_here(shards, call, map->homes[i]);
		homes[i] = (struct locator_home){ .region = map->homes[i], .is_here = r > 0 };
	}
	*out = (struct locator_homes){ .homes = homes, .n_homes = map->n_homes };
	return r < 0 ? r : home_backups_list_missing(shards, call, out);
}

static int change_finish(struct cell_call *call, struct celldb *celldb,
			 struct locator_homes *out)
{
	home_backups_report(celldb->modes.shards, call);
	return list_homes(call, celldb, NULL, out);
}

static int note_backup(struct cell_call *call, void *self,
		       const struct locator_homes_request *, struct locator_homes *out)
{
	const struct celldb *celldb = self;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may record a backup");
	return home_backups_note(celldb->modes.shards, call)
		       ?: change_finish(call, self, out);
}

static int forget_home(struct cell_call *call, void *self, const struct locator_home *in,
		       struct locator_homes *out)
{
	const struct celldb *celldb = self;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may give up a region");
	return homes_forget(celldb->modes.shards, call, in->region)
		       ?: change_finish(call, self, out);
}

static int stores_add(struct cell_call *call, struct database *db, struct locator_stores *out)
{
	const struct catalog_table *const *tables;
	const struct view *view;
	size_t n;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	tables = catalog_tables(view->catalog, &n);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const enum table_mode mode = table_mode_of(tables[i]->schema->told);

		if ((mode == TABLE_RAFT || mode == TABLE_SHARDED) &&
		    !strings_have(out->names, out->n_names, tables[i]->store))
			r = text_append(call, &out->n_names, &out->names, tables[i]->store);
	}
	return r;
}

static int list_stores(struct cell_call *call, void *self,
		       const struct locator_stores_request *, struct locator_stores *out)
{
	struct celldb *celldb = self;
	struct database *db;

	/* A copy that cannot be read must not hide the others. */
	list_walk(db, &celldb->context.databases, struct database, link)
		if (!db->is_retired && stores_add(call, db, out) == -ENOMEM)
			return -ENOMEM;
	return 0;
}

const struct locator_handlers celldb_locator_handlers = {
	.locate = locate,
	.list_homes = list_homes,
	.note_backup = note_backup,
	.forget_home = forget_home,
	.list_stores = list_stores,
};
