#include "shared_key.h"

#include <cell/bytes.h>
#include <cell/cell.h>

#define RECORD_BYTES (4 + SEAL_PRINT_BYTES + 4)

int shared_key_read(struct cell_store_txn *txn, struct shared_key *ret,
		    struct cell_error *err)
{
	struct cell_store_bytes bytes;
	struct layout_key key;
	const uint8_t *at;
	int r;

	layout_shared_key(&key);
	*ret = (struct shared_key){ 0 };
	r = cell_store_get(txn, layout_bytes(&key), &bytes, err);
	if (r)
		return r < 0 ? r : 0;
	if (bytes.len != RECORD_BYTES)
		return cell_fail(err, CELL_DATA_LOSS,
				 "the name of the database's key is damaged");
	at = bytes.at;
	ret->name.number = cell_load_u32(at);
	memcpy(ret->name.print, at + 4, SEAL_PRINT_BYTES);
	ret->last_made = cell_load_u32(at + 4 + SEAL_PRINT_BYTES);
	return 0;
}

int shared_key_write(struct engine *engine, const struct shared_key *shared,
		     struct cell_error *err)
{
	uint8_t bytes[RECORD_BYTES];
	struct layout_key key;

	cell_store_u32(bytes, shared->name.number);
	memcpy(bytes + 4, shared->name.print, SEAL_PRINT_BYTES);
	cell_store_u32(bytes + 4 + SEAL_PRINT_BYTES, shared->last_made);
	layout_shared_key(&key);
	engine->is_dirty = true;
	seal_share(engine->seal, &shared->name);
	return cell_store_put(&engine->txn, layout_bytes(&key),
			      (struct cell_store_bytes){ bytes, sizeof bytes }, err);
}

int shared_key_follow(struct engine *engine, struct cell_error *err)
{
	uint64_t seals = atomic_load(&engine->pulse->seal);
	struct shared_key shared;
	int r = 0;

	if (seals != engine->seals)
		r = seal_reload(engine->seal, err);
	if (r == 0)
		r = shared_key_read(&engine->txn, &shared, err);
	if (r < 0)
		return r;
	engine->seals = seals;
	seal_share(engine->seal, &shared.name);
	return 0;
}

int shared_key_demand(struct engine *engine, struct cell_error *err)
{
	struct seal_name name = seal_in_use(engine->seal);

	if (!engine->options.log || seal_find(engine->seal, &name))
		return 0;
	atomic_fetch_add(&engine->pulse->demands, 1);
	return cell_fail(err, CELL_UNAVAILABLE,
			 "the database has no key for encrypted columns");
}
