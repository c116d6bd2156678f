#include "history.h"

#include "inside.h"

#include <cell/internal/follower_past.h>

/* 0 if DB has none. */
static uint64_t log_of(const struct database *db)
{
	struct engine_log *log = db->engine->options.log;

	if (!log)
		return 0;
	return cell_container_of(log, struct replica, writer.log)->follower.log.log;
}

int history_place(struct database *db, struct cell_call *call, struct cell_store_txn *txn,
		  struct upkeep_place *ret)
{
	struct position position = { 0 };
	uint64_t hash = 0;
	int r = 0;

	if (log_of(db))
		r = position_read(txn, &position, cell_error_slot(call))
			    ?: follower_past_hash(call, log_of(db), position.index, &hash);
	if (r == 0)
		*ret = (struct upkeep_place){ .database = "",
					      .origin = position.origin,
					      .index = position.index,
					      .hash = hash };
	return r;
}

/* After a recovery, another entry may have the same index. The hash shows that. */
int history_reaches(struct database *db, struct cell_call *call,
		    const struct upkeep_place *after, const struct upkeep_place *now)
{
	uint64_t hash;
	int r;

	if (!now->origin || after->origin != now->origin || after->index > now->index)
		return 0;
	if (after->index == now->index)
		return after->hash == now->hash;
	r = follower_past_hash(call, log_of(db), after->index, &hash);
	if (r < 0)
		return r;
	return hash && hash == after->hash;
}

struct reading {
	struct database *db;
	struct cell_call *call;
	struct cell_error *err;
	struct spool parts; /* of the transaction that has begun */
	uint64_t index;     /* of the entry that ended the last one */
	history_fn *fn;
	void *userdata;
};

static int changes_read(struct cell_bytes changes, history_fn *fn, void *userdata,
			struct cell_error *err)
{
	struct cell_reader reader = cell_reader(changes.at, changes.len);
	struct entry_change change;
	int r = 0;

	while (r == 0 && !cell_reader_is_done(&reader))
		r = change_read(&reader, &change, err) ?: fn(userdata, &change);
	return r;
}

/* Of the commit that a transaction ends. */
struct pieces {
	uint64_t index; /* they come behind it in the log */
	struct spool spool;
};

/* The transaction deletes them, and their keys have the index. */
static int on_deletion(void *userdata, const struct entry_change *change)
{
	struct pieces *pieces = userdata;

	(void)layout_read_piece(change->key, &pieces->index);
	return 0;
}

static int on_piece(void *userdata, const struct entry_change *change)
{
	struct pieces *pieces = userdata;
	uint64_t index;

	if (change->value.at && layout_read_piece(change->key, &index) &&
	    index == pieces->index)
		spool_add(&pieces->spool, change->value.at, change->value.len);
	return 0;
}

/* The pieces may be from before the reading began. So the log is read once more for them. */
static int pieces_read(struct reading *it, struct cell_bytes ending, uint64_t until)
{
	struct pieces pieces = { .index = until };
	struct cell_bytes changes = { 0 };
	int r = changes_read(ending, on_deletion, &pieces, it->err);

	if (r < 0)
		return r;
	spool_init(&pieces.spool, it->db->dir);
	r = history_read(it->db, it->call, &(struct upkeep_place){ .index = pieces.index },
			 &(struct upkeep_place){ .index = until }, on_piece, &pieces);
	if (r == 0)
		r = spool_read(&pieces.spool, &changes, it->err);
	if (r == 0 && !changes.len)
		r = cell_fail(it->err, CELL_DATA_LOSS,
			      "the log lacks the pieces of a large commit");
	if (r == 0)
		r = changes_read(changes, it->fn, it->userdata, it->err);
	spool_deinit(&pieces.spool);
	return r;
}

static int transaction_read(struct reading *it, const struct entry *last)
{
	struct cell_bytes changes;
	int r = spool_read(&it->parts, &changes, it->err);

	if (r == 0 && last->has_pieces)
		r = pieces_read(it, changes, last->after.index);
	return r ?: changes_read(changes, it->fn, it->userdata, it->err);
}

static int on_entry(void *userdata, const struct logs_entry *logged)
{
	struct reading *it = userdata;
	struct entry entry;
	const int r = entry_decode(&entry, logged->data, logged->n_data, it->err);

	if (r < 0)
		return r;
	if (entry.flags & ENTRY_FIRST)
		spool_reset(&it->parts);
	spool_add(&it->parts, entry.part.at, entry.part.len);
	if (!(entry.flags & ENTRY_LAST))
		return 0;
	if (entry.after.index != it->index)
		return cell_fail(it->err, CELL_DATA_LOSS,
				 "entry %" PRIu64
				 " of the log does not follow entry %" PRIu64,
				 logged->index, it->index);
	it->index = logged->index;
	return transaction_read(it, &entry);
}

int history_read(struct database *db, struct cell_call *call,
		 const struct upkeep_place *after, const struct upkeep_place *now,
		 history_fn *fn, void *userdata)
{
	struct reading it = { .db = db,
			      .call = call,
			      .err = cell_error_slot(call),
			      .index = after->index,
			      .fn = fn,
			      .userdata = userdata };
	int r;

	spool_init(&it.parts, db->dir);
	r = follower_past_read(call, log_of(db), after->index, now->index, on_entry, &it);
	spool_deinit(&it.parts);
	if (r == CELL_OUT_OF_RANGE)
		return HISTORY_TRIMMED;
	if (r == 0 && it.index != now->index)
		return cell_refuse(call, CELL_DATA_LOSS, "the log lacks entry %" PRIu64,
				   now->index);
	return r;
}
