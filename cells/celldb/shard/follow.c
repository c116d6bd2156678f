/*
 * Tables.Watch of a sharded table: a watch on each shard, whose changes go out in the order
 * of cuts.h. A shard's item without changes says that it has sent all up to that version.
 *
 * The cuts of a table with a home have room for all homes. One without shards is at version
 * 0.
 */
#include "cuts.h"
#include "fan.h"
#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>

/* Each round may cost shard 0 a write, so under load a round takes many changes. */
#define ROUND_PAUSE_MS 10
/* Between two looks for new homes. */
#define HOMES_LOOK_MS 1000

struct follow {
	struct shards *shards;
	struct cell_call *call;
	const struct request *request;
	const struct table_watch_request *in;
	struct fan *fan;
	struct shard_map map;
	bool has_home;
	uint64_t look_ms;          /* when to look for new homes */
	uint32_t n;                /* versions in a cut */
	uint32_t n_lanes;          /* that are started */
	uint64_t point;            /* of the last cut that was passed */
	uint64_t done[SHARDS_MAX]; /* no change up to these versions is left to send */
	uint64_t seen[SHARDS_MAX];
	struct table_watch_request watches[SHARDS_MAX];
};

static int cuts_ask(struct follow *follow, struct shard_cut_request in, bool proposes,
		    struct shard_cuts *ret)
{
	int r;

	in.table = follow->in->table;
	in.count = follow->n;
	in.done = follow->done;
	in.seen = follow->seen;
	in.n_done = in.n_seen = proposes ? follow->n : 0;
	*ret = (struct shard_cuts){ 0 };
	r = shards_ask_first(follow->shards, follow->call,
			     &(struct request){ .op = OP_SHARD_CUTS,
						.peer = follow->request->peer,
						.in = &in,
						.out = ret });
	if (r == 0 && (ret->n_versions % follow->n ||
		       (!ret->n_versions && (proposes || in.point != CUTS_LAST))))
		return cell_refuse(follow->call, CELL_INTERNAL, "shard 0 sent a broken cut");
	return r;
}

static void lanes_start(struct follow *follow, bool has_after)
{
	while (follow->n_lanes < shard_map_size(&follow->map)) {
		const uint32_t i = follow->n_lanes++;
		struct request request = *follow->request;

		follow->watches[i] = *follow->in;
		follow->watches[i].has_after = has_after;
		follow->watches[i].after = follow->done[i];
		request.in = &follow->watches[i];
		request.max_age_ms = 0;
		fan_start(follow->fan, i, &request);
	}
}

static int map_refresh(struct follow *follow, struct cell_call *call)
{
	struct shard_map all;
	int r = shards_map(follow->shards, call, &all);

	if (r == 0 && all.n_homes > follow->map.n_homes)
		follow->map = shard_map_of_table(&all, true);
	return r;
}

/* After a failure the next look finds them, and misses no change. */
static void homes_look(struct follow *follow)
{
	struct cell_arena_mark mark = cell_mark(follow->call);

	if (!follow->has_home || clock_ms(CLOCK_MONOTONIC) < follow->look_ms)
		return;
	(void)map_refresh(follow, cell_within_ms(follow->call, HOMES_LOOK_MS));
	cell_rewind(follow->call, mark);
	follow->look_ms = clock_ms(CLOCK_MONOTONIC) + HOMES_LOOK_MS;
	lanes_start(follow, true);
}

/* Another watcher may have found a new home first. */
static int lane_need(struct follow *follow, uint32_t shard)
{
	int r;

	if (shard < follow->n_lanes)
		return 0;
	r = map_refresh(follow, follow->call);
	if (r < 0)
		return r;
	lanes_start(follow, true);
	if (shard < follow->n_lanes)
		return 0;
	return cell_refuse(follow->call, CELL_OUT_OF_RANGE,
			   "%s has lost a region. Watch from now on, then scan the table",
			   follow->in->table->name);
}

static int item_wait(struct follow *follow, uint32_t shard, const struct table_changes **ret)
{
	const void *item = NULL;
	int r = lane_need(follow, shard) ?: fan_first(follow->fan, shard, &item);

	*ret = item;
	/* A watch ends only with an error. */
	if (r >= 0 && !item)
		return CELL_INTERNAL;
	return r;
}

static int begin_now(struct follow *follow)
{
	struct shard_cut_request in = { .point = CUTS_LAST };
	struct shard_cuts last;
	int r = cuts_ask(follow, in, false, &last);

	if (r == 0 && follow->has_home)
		r = map_refresh(follow, follow->call);
	if (r == 0)
		lanes_start(follow, false);
	for (uint32_t i = 0; r == 0 && i < follow->n_lanes; i++) {
		const struct table_changes *now;

		r = item_wait(follow, i, &now);
		if (r < 0)
			return r;
		follow->done[i] = follow->seen[i] = now->at;
	}
	/* A shard that was restored or recovered will use its versions again. */
	for (uint32_t i = 0; r == 0 && last.n_versions && i < follow->n; i++)
		if (follow->done[i] < last.versions[i])
			in.void_point = last.point;
	if (r == 0)
		r = cuts_ask(follow, in, true, &last);
	if (r < 0)
		return r;
	cuts_versions(last.versions, last.versions, follow->n, 0, follow->done);
	follow->point = last.point;
	return follow->request->sink->send(follow->request->sink,
					   &(struct table_changes){ .at = last.point });
}

static int begin_after(struct follow *follow)
{
	uint64_t after = follow->in->after;
	/* No chain comes so far, but CUTS_LAST has another meaning. */
	struct shard_cut_request in = { .point = after == CUTS_LAST ? after - 1 : after };
	struct shard_cuts cuts;
	int r = cuts_ask(follow, in, after == CUTS_ZEROS, &cuts);

	if (r < 0)
		return r;
	if (after > cuts.point)
		cuts_versions(cuts.versions, cuts.versions + follow->n, follow->n,
			      after - cuts.point, follow->done);
	else
		cuts_versions(cuts.versions, cuts.versions, follow->n, 0, follow->done);
	follow->point = cuts.point;
	lanes_start(follow, true);
	return 0;
}

/* The item is the first in its lane, so all before it is done. */
static bool item_is_news(struct follow *follow, uint32_t shard,
			 const struct table_changes *item)
{
	if (item->at <= follow->done[shard])
		return false;
	follow->done[shard] = item->at - (item->n_changes > 0);
	return item->n_changes > 0;
}

/* Wait until a shard has a change to send. */
static int changes_wait(struct follow *follow)
{
	bool has_news = false;
	int r = 0;

	while (r == 0) {
		homes_look(follow);
		for (uint32_t i = 0; r == 0 && i < follow->n; i++) {
			const struct table_changes *last;
			const void *item;

			while ((r = fan_peek(follow->fan, i, &item)) == 0 && item &&
			       !item_is_news(follow, i, item))
				fan_drop(follow->fan, i);
			last = fan_last(follow->fan, i);
			has_news |= last != NULL;
			follow->seen[i] = last ? last->at : follow->done[i];
		}
		if (r || has_news)
			break;
		if (follow->has_home)
			r = fan_wait_ms(follow->fan, HOMES_LOOK_MS);
		else
			r = fan_wait(follow->fan);
	}
	return r;
}

/* Send the shard's changes behind the version FROM, which is at follow->point, up to TO. */
static int shard_pass(struct follow *follow, uint32_t shard, uint64_t from, uint64_t to)
{
	struct sink *out = follow->request->sink;

	while (follow->done[shard] < to) {
		const struct table_changes *item;
		struct table_changes sent;
		int r = item_wait(follow, shard, &item);

		if (r < 0)
			return r;
		if (item_is_news(follow, shard, item)) {
			if (item->at > to)
				break;
			sent = *item;
			sent.at = follow->point + (item->at - from);
			r = out->send(out, &sent);
		}
		if (r < 0)
			return r;
		fan_drop(follow->fan, shard);
	}
	follow->point += to - from;
	return 0;
}

static int round_run(struct follow *follow)
{
	struct shard_cuts cuts;
	int r = changes_wait(follow);

	if (r == 0)
		r = cuts_ask(follow, (struct shard_cut_request){ .point = follow->point },
			     true, &cuts);
	if (r < 0)
		return r;
	follow->point = cuts.point;
	for (size_t at = follow->n; r == 0 && at < cuts.n_versions; at += follow->n) {
		const uint64_t *from = &cuts.versions[at - follow->n],
			       *to = &cuts.versions[at];

		for (uint32_t shard = 0; r == 0 && shard < follow->n; shard++)
			r = shard_pass(follow, shard, from[shard], to[shard]);
	}
	if (r < 0)
		return r;
	return cell_sleep_ms(follow->call, ROUND_PAUSE_MS);
}

int follow_watch(struct shards *shards, struct cell_call *call, const struct request *request,
		 const struct shard_map *map, bool has_home)
{
	struct follow follow = {
		.shards = shards,
		.call = call,
		.request = request,
		.in = request->in,
		.map = *map,
		.has_home = has_home,
		.n = map->n_common + (has_home ? HOMES_MAX * HOME_SHARDS : 0),
	};
	int r = fan_new(&follow.fan, shards, call, &follow.map, follow.n);

	if (r)
		return r;
	if (follow.in->has_after)
		r = begin_after(&follow);
	else
		r = begin_now(&follow);
	while (r == 0) {
		struct cell_arena_mark mark = cell_mark(call);

		r = round_run(&follow);
		cell_rewind(call, mark);
	}
	fan_freep(&follow.fan);
	return r;
}
