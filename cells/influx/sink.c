/*
 * The subscriber. One delivery at a time has the lock, and stores the batches of those that
 * wait with its own. So many small writes become one request.
 */
#include "state.h"

#include <cell/internal/deliver.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/permanent.h>

#define JOINED_BYTES_MAX ((size_t)1 << 20)
/* For one batch. A batch of nothing but bad points must not hold up the others. */
#define SPLITS_MAX 64

enum delivery_state { WAITING, JOINED, ALONE, ENDED };

struct delivery {
	struct list node;
	const struct influx_batch *batch;
	enum delivery_state state;
	struct cell_error outcome; /* once it has ended */
};

/* The search for the refused points of a batch. */
struct search {
	unsigned n_splits;
	size_t n_refused;
	struct cell_error first;
};

static int batches_write(struct cell_call *call, const struct influx_batch *batches, size_t n)
{
	struct influx_server server;

	if (store_get_server(call, &server) < 0)
		return CELL_UNAVAILABLE;
	if (*server.url)
		return server_write(call, &server, batches, n);
	return table_write(call, batches, n);
}

/* It works on copies, since a delivery may be cancelled meanwhile. */
static int waiting_write(struct influx *influx, struct cell_call *call)
{
	const struct influx_batch *batches = NULL;
	size_t n = 0, size_bytes = 0;
	struct delivery *it;

	list_walk(it, &influx->deliveries, struct delivery, node) {
		struct influx_batch copy;
		int err;

		if (it->state != WAITING || size_bytes >= JOINED_BYTES_MAX)
			continue;
		it->state = JOINED;
		size_bytes += influx_batch_type.bound(it->batch);
		err = message_copy(cell_arena(call), &influx_batch_type, it->batch, &copy,
				   cell_error_slot(call));
		if (!err)
			err = cell_append(call, n, batches, copy);
		if (err)
			return err;
	}
	return batches_write(call, batches, n);
}

/* In an outage, the later ones fail too. Else each would wait for its own timeout. */
static void waiting_settle(struct influx *influx, struct cell_call *call, int err)
{
	const bool is_outage = err && err != CELL_INVALID_ARGUMENT;
	struct delivery *it;

	list_walk(it, &influx->deliveries, struct delivery, node) {
		if (is_outage && it->state != ENDED) {
			(void)cell_fail(&it->outcome, err, "%s", cell_error(call)->text);
			it->state = ENDED;
		} else if (it->state == JOINED) {
			it->state = err ? ALONE : ENDED;
		}
	}
}

/* The server does not say which points it refuses, and some versions then store none. */
static int halves_write(struct cell_call *call, struct influx_batch batch,
			struct search *search)
{
	struct influx_batch front = batch;
	const int err = batches_write(call, &batch, 1);

	if (err != CELL_INVALID_ARGUMENT)
		return err;
	if (batch.n_points <= 1 || search->n_splits == SPLITS_MAX) {
		if (!search->n_refused)
			search->first = *cell_error(call);
		search->n_refused += batch.n_points;
		return 0;
	}
	search->n_splits++;
	front.n_points /= 2;
	batch.points += front.n_points;
	batch.n_points -= front.n_points;
	return halves_write(call, front, search) ?: halves_write(call, batch, search);
}

static int delivery_run(struct influx *influx, struct cell_call *call, struct delivery *own,
			struct search *search)
{
	int err = task_lock_take(&influx->storing, call);

	if (err)
		return err;
	while (own->state == WAITING)
		waiting_settle(influx, call, waiting_write(influx, call));
	if (own->state == ALONE)
		err = halves_write(call, *own->batch, search);
	else if (own->outcome.code)
		err = cell_refuse(call, own->outcome.code, "%s", own->outcome.text);
	task_lock_release(&influx->storing);
	return err;
}

static int store(struct cell_call *call, void *self, const struct influx_batch *in)
{
	struct delivery own = { .batch = in };
	struct search search = { 0 };
	struct influx *influx = self;
	int err;

	if (!facts_caller_is(call, STREAM_CELL))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only stream delivers points");
	err = batch_check(call, in);
	if (err)
		return cell_permanent(call, err);
	list_append(&influx->deliveries, &own.node);
	err = delivery_run(influx, call, &own, &search);
	list_unlink(&own.node);
	/* After this status, stream pauses the group, counts no attempt, and tells the
	 * health. */
	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNIMPLEMENTED, "points wait");
	influx->n_stored += in->n_points - search.n_refused;
	influx->n_refused += search.n_refused;
	if (!search.n_refused)
		return 0;
	err = cell_refuse(call, CELL_INVALID_ARGUMENT, "%s%zu of %zu points were refused: %s",
			  search.n_splits == SPLITS_MAX ? "up to " : "", search.n_refused,
			  in->n_points, search.first.text);
	return cell_permanent(call, err);
}

const struct influx_sink_handlers sink_handlers = { .store = store };
