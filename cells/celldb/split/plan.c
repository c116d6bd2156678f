#include "plan.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/increment.h>
#include <cell/internal/text.h>
#include <string.h>

/* A piece while it grows. */
struct growing {
	struct piece piece;
	uint32_t *numbers; /* for each table of the whole: its number here, plus 1; or 0 */
	struct table_table_ref *tables;
	struct table_row_read *reads;
	struct table_range_read *ranges;
	struct table_write *writes;
};

struct planner {
	const struct table_commit_request *in;
	const struct plan_table *tables;
	const struct shard_map *map;
	bool may_prepare;
	struct cell_arena *arena;
	struct cell_error *err;
	struct plan plan;
	struct growing *at[PLACE_END];
};

static int out_of_memory(struct planner *planner)
{
	return no_memory(planner->err, "the parts of a commit");
}

/* The piece of PLACE. *TABLE becomes its number there. NULL without memory. */
static struct growing *piece_with(struct planner *planner, uint32_t place, uint32_t *table)
{
	struct growing *it = planner->at[place];
	struct table_table_ref *ref;

	if (!it) {
		it = planner->at[place] = cell_arena_calloc(planner->arena, 1, sizeof *it);
		if (!it)
			return NULL;
		it->numbers = cell_arena_calloc(planner->arena, planner->in->n_tables,
						sizeof *it->numbers);
	}
	if (!it->numbers)
		return NULL;
	if (!it->numbers[*table]) {
		ref = array_push(planner->arena, it->tables, it->piece.commit.n_tables);
		if (!ref)
			return NULL;
		*ref = planner->in->tables[*table];
		it->numbers[*table] = (uint32_t)it->piece.commit.n_tables;
	}
	*table = it->numbers[*table] - 1;
	return it;
}

/* The place of TABLE; that of its first shard if it is sharded. */
static int table_place(struct planner *planner, uint32_t table, uint32_t *ret)
{
	static const uint32_t places[] = { [TABLE_LOCAL] = PLACE_LOCAL,
					   [TABLE_RAFT] = PLACE_RAFT,
					   [TABLE_GOSSIP] = PLACE_GOSSIP,
					   [TABLE_SHARDED] = PLACE_SHARDS };

	if (table >= planner->in->n_tables)
		return cell_fail(planner->err, CELL_INVALID_ARGUMENT,
				 "table %u of a commit with %zu", table,
				 planner->in->n_tables);
	*ret = places[planner->tables[table].mode];
	return 0;
}

/* The piece for the row or key BYTES of *TABLE, as piece_with(). Or PLAN_NEW_HOME. */
static int row_piece(struct planner *planner, uint32_t *table, const uint8_t *bytes,
		     size_t len, struct growing **ret)
{
	struct shard_key key = { 0 };
	uint32_t place = 0, shard = 0;
	int r = table_place(planner, *table, &place);

	if (r == 0 && place == PLACE_SHARDS)
		r = shard_key_of_row(planner->tables[*table].schema, bytes, len, &key,
				     planner->arena, planner->err);
	if (r < 0)
		return r;
	if (shard_key_is_unsure(&key, planner->map)) {
		planner->plan.new_home = key.home;
		return PLAN_NEW_HOME;
	}
	if (place == PLACE_SHARDS)
		shard = shard_span_of(&key, planner->map).first;
	*ret = piece_with(planner, place + shard, table);
	if (!*ret)
		return out_of_memory(planner);
	return 0;
}

static int read_add(struct planner *planner, struct table_row_read read)
{
	struct table_row_read *added;
	struct growing *it = NULL;
	int r = row_piece(planner, &read.table, read.key, read.n_key, &it);

	/* A region without shards has no rows, and no other shard may store this key. */
	if (r == PLAN_NEW_HOME && !read.version) {
		planner->plan.needs_all_homes = true;
		return 0;
	}
	if (r)
		return r;
	added = array_push(planner->arena, it->reads, it->piece.commit.n_reads);
	if (!added)
		return out_of_memory(planner);
	*added = read;
	return 0;
}

static int range_add_to(struct planner *planner, uint32_t place,
			struct table_range_read range)
{
	struct growing *it = piece_with(planner, place, &range.table);
	struct table_range_read *added;

	if (!it)
		return out_of_memory(planner);
	added = array_push(planner->arena, it->ranges, it->piece.commit.n_ranges);
	if (!added)
		return out_of_memory(planner);
	*added = range;
	return 0;
}

static int range_spread(struct planner *planner, struct table_range_read range,
			const struct shard_key *key)
{
	static const struct table_scan_request whole = { .where = "" };
	const struct shard_map own = shard_map_of_table(planner->map, key->has_home);
	const uint32_t offset = planner->map->n_common - own.n_common;
	const struct shard_span span = shard_span_of(key, &own);
	int r = 0;

	if (shard_key_is_unsure(key, &own)) {
		planner->plan.needs_all_homes = true;
		/* A prepared range is stored with its bounds, which may be values of any
		 * region. */
		if (planner->may_prepare)
			range.scan = &whole;
	}
	for (uint32_t shard = span.first; r == 0 && shard < span.end; shard++) {
		struct table_range_read part;

		if (key->has_home && !shard_home(&own, shard))
			continue;
		r = shard_range_read(&range, key, span, shard, &part, planner->err);
		if (r == 0)
			r = range_add_to(planner, PLACE_SHARDS + offset + shard, part);
	}
	return r;
}

static int range_add(struct planner *planner, const struct table_range_read *range)
{
	struct shard_key key;
	uint32_t place = 0;
	int r = table_place(planner, range->table, &place);

	if (r < 0)
		return r;
	if (place != PLACE_SHARDS)
		return range_add_to(planner, place, *range);
	if (!range->scan)
		return cell_fail(planner->err, CELL_INVALID_ARGUMENT,
				 "a range lacks its scan");
	r = shard_key_of_range(planner->tables[range->table].schema, range->scan, &key,
			       planner->arena, planner->err);
	if (r < 0)
		return r;
	return range_spread(planner, *range, &key);
}

static int write_add(struct planner *planner, size_t i)
{
	struct table_write write = planner->in->writes[i], *added;
	struct growing *it = NULL;
	size_t *origin;
	struct cell_bytes key = write_key(&write);
	int r = row_piece(planner, &write.table, key.at, key.len, &it);

	if (r)
		return r;
	added = array_push(planner->arena, it->writes, it->piece.commit.n_writes);
	origin = array_push(planner->arena, it->piece.origins, it->piece.n_origins);
	if (!added || !origin)
		return out_of_memory(planner);
	*added = write;
	*origin = i;
	return 0;
}

/* A holder has claimed its row, so the row is there. */
static bool is_fence(const struct table_commit_request *in, const struct table_row_read *read)
{
	return read->version && read->table < in->n_tables &&
	       table_is_fence(&in->tables[read->table]);
}

static int fence_add(struct planner *planner, const struct table_row_read *read)
{
	struct table_row_read *added =
		array_push(planner->arena, planner->plan.fences, planner->plan.n_fences);

	if (!added)
		return out_of_memory(planner);
	*added = *read;
	return 0;
}

/* A commit without reads and writes asks whether its tables are provisioned. */
static int tables_add(struct planner *planner)
{
	for (uint32_t i = 0; i < planner->in->n_tables; i++) {
		uint32_t place = 0, table = i;

		(void)table_place(planner, i, &place);
		if (!piece_with(planner, place, &table))
			return out_of_memory(planner);
	}
	return 0;
}

static bool has_pieces(const struct planner *planner)
{
	for (uint32_t place = 0; place < PLACE_END; place++)
		if (planner->at[place])
			return true;
	return false;
}

static int all_add(struct planner *planner)
{
	const struct table_commit_request *in = planner->in;
	struct plan *plan = &planner->plan;
	int r = 0;

	for (size_t i = 0; r == 0 && i < in->n_reads; i++) {
		if (is_fence(in, &in->reads[i]))
			r = fence_add(planner, &in->reads[i]);
		else
			r = read_add(planner, in->reads[i]);
	}
	for (size_t i = 0; r == 0 && i < in->n_ranges; i++)
		r = range_add(planner, &in->ranges[i]);
	for (size_t i = 0; r == 0 && i < in->n_writes; i++)
		r = write_add(planner, i);
	if (r == 0 && !has_pieces(planner))
		r = tables_add(planner);
	/* The local database does not take part for the fences alone. */
	for (size_t i = 0; r == 0 && planner->at[PLACE_LOCAL] && i < plan->n_fences; i++)
		r = read_add(planner, plan->fences[i]);
	return r;
}

static struct piece piece_of(const struct planner *planner, uint32_t place)
{
	const struct growing *it = planner->at[place];
	struct piece piece = it->piece;

	piece.place = place;
	piece.commit.n_id = planner->in->n_id;
	piece.commit.id = planner->in->id;
	piece.commit.tables = it->tables;
	piece.commit.reads = it->reads;
	piece.commit.ranges = it->ranges;
	piece.commit.writes = it->writes;
	piece.commit.want_rows = planner->in->want_rows;
	return piece;
}

static const char *first_written(const struct piece *piece)
{
	return piece->commit.tables[piece->commit.writes[0].table].name;
}

/* Cell writes some tables in the program's transaction, so the program cannot split that. */
static const char *advice_for(const char *table)
{
	if (strcmp(table, "cell_inbox") == 0 || strcmp(table, "cell_job_steps") == 0)
		return "remove db::atomic or db::idempotent from the handler, which may then "
		       "write twice";
	if (strcmp(table, "cell_events") == 0)
		return "write it outside of projections and of transactions that emit events";
	return "use two transactions";
}

int plan_refuse_gossip(const struct piece *piece, const char *other, struct cell_error *err)
{
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "one transaction cannot write the gossip table %s together with %s; "
			 "give it replicate = \"raft\", or %s",
			 first_written(piece), other, advice_for(other));
}

static int gossip_check(struct plan *plan, struct cell_error *err)
{
	const struct piece *last = &plan->pieces[plan->n_pieces - 1], *it = plan->pieces;

	while (it < last && !it->commit.n_writes)
		it++;
	if (last->place != PLACE_GOSSIP || it == last)
		return 0;
	if (last->commit.n_writes)
		return plan_refuse_gossip(last, first_written(it), err);
	plan->n_pieces--;
	return 0;
}

int plan_make(struct plan *ret, const struct table_commit_request *in,
	      const struct plan_table *tables, const struct shard_map *map, bool may_prepare,
	      struct cell_arena *arena, struct cell_error *err)
{
	struct planner planner = { .in = in,
				   .tables = tables,
				   .map = map,
				   .may_prepare = may_prepare,
				   .arena = arena,
				   .err = err };
	struct plan *plan = &planner.plan;
	int r;

	if (!in->n_tables)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a commit has no tables");
	r = all_add(&planner);
	for (uint32_t place = 0; r == 0 && place < PLACE_END; place++) {
		struct piece *piece;

		if (!planner.at[place])
			continue;
		piece = array_push(arena, plan->pieces, plan->n_pieces);
		if (!piece)
			return out_of_memory(&planner);
		*piece = piece_of(&planner, place);
	}
	if (r == 0)
		r = gossip_check(plan, err);
	if (r >= 0)
		*ret = *plan;
	return r;
}

const char *place_name(const struct shard_map *map, uint32_t place,
		       char out[static SHARD_NAME_SIZE])
{
	if (place == PLACE_RAFT)
		return "raft";
	if (place == PLACE_LOCAL)
		return "";
	return shard_name(map, place - PLACE_SHARDS, out);
}
