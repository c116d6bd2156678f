#include "fan.h"

#include "shards.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/memoized.h>
#include <stdlib.h>

/* A lane that has queued this many bytes waits until its queue is empty. */
#define QUEUE_BYTES (16u * 1024)

struct queued {
	struct queued *next;
	const void *item;
};

struct lane {
	struct fan *fan;
	struct request request;
	struct sink sink;
	struct cell_call *task; /* while it runs */
	struct cell_arena arena;
	struct queued *first, *last;
	size_t queued_bytes;
	struct cell_event emptied;
	bool has_ended;
	struct cell_error err;
};

struct fan {
	fan_ask_fn *ask;
	void *self;
	struct shards *shards; /* of fan_new() */
	const struct shard_map *map;
	struct cell_call *call;
	struct cell_event news;
	uint32_t n, n_running;
	bool is_cancelled;
	struct lane lanes[];
};

static int lane_add(struct lane *lane, const void *item)
{
	const struct cell_message_type *type = operations[lane->request.op].out;
	struct queued *queued = cell_arena_calloc(&lane->arena, 1, sizeof *queued);

	if (queued)
		queued->item = message_clone(&lane->arena, type, item);
	if (!queued || !queued->item)
		return no_memory(cell_error_slot(lane->task), "the answer of a shard");
	if (lane->first)
		lane->last->next = queued;
	else
		lane->first = queued;
	lane->last = queued;
	lane->queued_bytes += type->size + type->bound(item);
	cell_event_set(&lane->fan->news);
	return 0;
}

static int on_item(struct sink *sink, const void *item)
{
	struct lane *lane = cell_container_of(sink, struct lane, sink);
	int r = 0;

	while (r == 0 && lane->queued_bytes >= QUEUE_BYTES)
		r = cell_event_wait(lane->task, &lane->emptied);
	if (r < 0)
		return r;
	return lane_add(lane, item);
}

static int lane_serve(struct lane *lane, struct cell_call *call)
{
	const struct operation *operation = &operations[lane->request.op];
	uint64_t left_ns = cell_call_left_ns(lane->fan->call);
	int r;

	if (left_ns != UINT64_MAX)
		call = cell_within_ms(call, left_ns / 1000000 + 1);
	if (cell_call_value(lane->fan->call, CELL_MEMOIZED_WATCH))
		call = cell_with_value(call, CELL_MEMOIZED_WATCH, "1");
	lane->request.sink = &lane->sink;
	lane->request.out = cell_arena_calloc(cell_arena(call), 1, operation->out->size);
	if (!lane->request.out)
		return no_memory(cell_error_slot(call), "the answer of a shard");
	r = lane->fan->ask(lane->fan->self, call, (uint32_t)(lane - lane->fan->lanes),
			   &lane->request);
	if (r < 0 || operation->is_stream)
		return r;
	return lane_add(lane, lane->request.out);
}

static void lane_run(struct cell_call *task, void *userdata)
{
	struct lane *lane = userdata;
	int r = CELL_CANCELLED;

	lane->task = task;
	if (!lane->fan->is_cancelled)
		r = lane_serve(lane, task);
	if (r < 0)
		(void)cell_fail(&lane->err, r, "%s", cell_error(task)->text);
	lane->task = NULL;
	lane->has_ended = true;
	lane->fan->n_running--;
	cell_event_set(&lane->fan->news);
}

static int shard_ask(void *self, struct cell_call *call, uint32_t shard,
		     const struct request *request)
{
	const struct fan *fan = self;

	return shards_ask(fan->shards, call, fan->map, shard, request);
}

int fan_new(struct fan **ret, struct shards *shards, struct cell_call *call,
	    const struct shard_map *map, uint32_t n)
{
	int r = fan_new_of(ret, shard_ask, NULL, call, n);

	if (r)
		return r;
	(*ret)->self = *ret;
	(*ret)->shards = shards;
	(*ret)->map = map;
	return 0;
}

int fan_new_of(struct fan **ret, fan_ask_fn *ask, void *self, struct cell_call *call,
	       uint32_t n)
{
	struct fan *fan = calloc(1, sizeof *fan + n * sizeof *fan->lanes);

	if (!fan)
		return no_memory(cell_error_slot(call), "a request to %u shards", n);
	*fan = (struct fan){ .ask = ask, .self = self, .call = call, .n = n };
	for (uint32_t i = 0; i < n; i++) {
		fan->lanes[i] = (struct lane){ .fan = fan, .sink.send = on_item };
		cell_arena_init(&fan->lanes[i].arena, 0);
	}
	*ret = fan;
	return 0;
}

static int lanes_join(struct cell_call *call, void *userdata)
{
	struct fan *fan = userdata;
	int r = 0;

	while (r == 0 && fan->n_running)
		r = cell_event_wait(call, &fan->news);
	return 0;
}

void fan_freep(struct fan **fanp)
{
	struct fan *fan = *fanp;

	if (!fan)
		return;
	fan->is_cancelled = true;
	for (uint32_t i = 0; i < fan->n; i++)
		if (fan->lanes[i].task)
			cell_task_cancel(fan->lanes[i].task);
	/* Wait in another call: the fan's own may be cancelled, and then cannot wait. */
	if (fan->n_running)
		(void)cell_call_apart(fan->call, lanes_join, fan);
	cell_assert(fan->n_running == 0);
	for (uint32_t i = 0; i < fan->n; i++)
		cell_arena_deinit(&fan->lanes[i].arena);
	free(fan);
}

void fan_start(struct fan *fan, uint32_t shard, const struct request *request)
{
	struct lane *lane = &fan->lanes[shard];
	int r = cell_spawn_task(fan->call, lane_run, lane);

	lane->request = *request;
	if (r == 0)
		fan->n_running++;
	lane->has_ended = r < 0;
	if (r < 0)
		(void)cell_fail(&lane->err, r, "cannot start a request to shard %u", shard);
}

int fan_peek(struct fan *fan, uint32_t shard, const void **ret_item)
{
	const struct lane *lane = &fan->lanes[shard];

	*ret_item = lane->first ? lane->first->item : NULL;
	if (lane->first || !lane->err.code)
		return 0;
	return cell_refuse(fan->call, lane->err.code, "%s", lane->err.text);
}

int fan_first(struct fan *fan, uint32_t shard, const void **ret_item)
{
	int r = 0;

	while (r == 0 && !fan->lanes[shard].first && !fan->lanes[shard].has_ended)
		r = fan_wait(fan);
	if (r < 0)
		return r;
	return fan_peek(fan, shard, ret_item);
}

const void *fan_last(const struct fan *fan, uint32_t shard)
{
	return fan->lanes[shard].first ? fan->lanes[shard].last->item : NULL;
}

void fan_drop(struct fan *fan, uint32_t shard)
{
	struct lane *lane = &fan->lanes[shard];

	lane->first = lane->first->next;
	if (lane->first)
		return;
	cell_arena_reset(&lane->arena);
	lane->queued_bytes = 0;
	cell_event_set(&lane->emptied);
}

int fan_wait(struct fan *fan)
{
	return cell_event_wait(fan->call, &fan->news);
}

int fan_wait_ms(struct fan *fan, uint64_t ms)
{
	struct cell_arena_mark mark = cell_mark(fan->call);
	int r = cell_event_wait(cell_within_ms(fan->call, ms), &fan->news);

	cell_rewind(fan->call, mark);
	if (r == CELL_DEADLINE_EXCEEDED && cell_call_left_ns(fan->call))
		return 0;
	return r;
}

int fan_ask(struct shards *shards, struct cell_call *call, const struct shard_map *map,
	    struct shard_span span, const struct request *request, const void **ret_replies)
{
	cell_cleanup(fan_freep) struct fan *fan = NULL;
	int r = fan_new(&fan, shards, call, map, span.end);

	for (uint32_t i = span.first; r == 0 && i < span.end; i++)
		fan_start(fan, i, request);
	while (r == 0 && fan->n_running)
		r = fan_wait(fan);
	for (uint32_t i = span.first; r == 0 && i < span.end; i++) {
		const void *reply;

		r = fan_peek(fan, i, &reply);
		if (r || !ret_replies)
			continue;
		ret_replies[i] =
			message_clone(cell_arena(call), operations[request->op].out, reply);
		if (!ret_replies[i])
			return no_memory(cell_error_slot(call), "the answer of a shard");
	}
	return r;
}
