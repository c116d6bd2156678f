/*
 * Serial columns. Shard 0 counts for all shards. Rows may have numbers of their own, in any
 * shard, so all are asked whether new numbers are free.
 */
#include "../rpc/serve.h"
#include "fan.h"
#include "inside.h"

#include <shard.cell.h>

/* Send REQUEST to the shards, and return the largest number in their replies. */
static int largest_ask(struct shards *shards, struct cell_call *call,
		       const struct shard_map *map, const struct request *request,
		       int64_t *ret)
{
	const struct shard_numbers_request *in = request->in;
	const void *replies[SHARDS_MAX];
	struct shard_span span = shard_span_of_all(map);
	int r;

	/* A column that is unique by itself is the shard key, so one number has one shard. */
	if (!in->only_largest && in->next->n == 1) {
		const struct value number = { .kind = VALUE_INT, .integer = in->first };

		span = shard_span_of(&(struct shard_key){ .key = number }, map);
	}
	r = fan_ask(shards, call, map, span, request, replies);
	*ret = 0;
	for (uint32_t i = span.first; r == 0 && i < span.end; i++) {
		const struct shard_numbers *numbers = replies[i];

		if (numbers->number > *ret)
			*ret = numbers->number;
	}
	return r;
}

int serial_next(struct shards *shards, struct cell_call *call, const struct request *request,
		const struct shard_map *map)
{
	struct shard_numbers_request in = { .next = request->in };
	struct shard_numbers given;
	struct request ask = { .peer = request->peer, .in = &in, .out = &given };
	int64_t step = 1, taken = 0;

	if (in.next->n == 0 || in.next->n > SERVE_NUMBERS_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "%u serial numbers requested; ask for 1 to %d", in.next->n,
				   SERVE_NUMBERS_MAX);
	for (;;) {
		int r;

		given = (struct shard_numbers){ 0 };
		in.only_largest = false;
		ask.op = OP_SHARD_NUMBERS;
		r = shards_ask_first(shards, call, &ask);
		/* Without a number it has not counted yet, and begins behind all rows. */
		in.only_largest = !given.number;
		in.first = given.number;
		ask.op = given.number ? OP_SHARD_TAKEN : OP_SHARD_NUMBERS;
		if (r == 0 && (!given.number || given.may_clash))
			r = largest_ask(shards, call, map, &ask, &taken);
		if (r < 0)
			return r;
		if (given.number && (!given.may_clash || !taken))
			break;
		/* Growing steps leave a long run of taken numbers soon. */
		in.first = taken > INT64_MAX - step ? INT64_MAX : taken + step;
		step = step > INT64_MAX / 2 ? step : step * 2;
	}
	((struct table_next_reply *)request->out)->first = given.number;
	return 0;
}
