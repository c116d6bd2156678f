/*
 * Requests to several shards at once. Each runs in a task, its lane, and what it answers
 * waits in a short queue.
 */
#pragma once

#include "../request.h"
#include "place.h"

struct fan;
struct shards;

/* N lanes to the shards of MAP, for fan_freep(). Their requests end with CALL. */
int fan_new(struct fan **ret, struct shards *shards, struct cell_call *call,
	    const struct shard_map *map, uint32_t n);
/* The same, but ASK carries out the request of each lane. */
typedef int fan_ask_fn(void *self, struct cell_call *call, uint32_t lane,
		       const struct request *request);
int fan_new_of(struct fan **ret, fan_ask_fn *ask, void *self, struct cell_call *call,
	       uint32_t n);
/* Cancels the lanes, and waits for their end. */
void fan_freep(struct fan **fan);

/* Send REQUEST to SHARD. Its `out` and `sink` do not count; `in` must outlive the fan. */
void fan_start(struct fan *fan, uint32_t shard, const struct request *request);

/*
 * The first item in the lane's queue, or NULL. It is good until fan_drop(). Returns 0, or the
 * lane's error once its queue is empty.
 */
int fan_peek(struct fan *fan, uint32_t shard, const void **ret_item);
/* The same, but it waits for one. NULL: the lane has ended. */
int fan_first(struct fan *fan, uint32_t shard, const void **ret_item);
/* The last item in the lane's queue, or NULL. */
const void *fan_last(const struct fan *fan, uint32_t shard);
void fan_drop(struct fan *fan, uint32_t shard);
/* Wait until a lane may have got an item, or ended. */
int fan_wait(struct fan *fan);
/* The same, but it returns 0 after MS at the latest. */
int fan_wait_ms(struct fan *fan, uint64_t ms);

/*
 * Ask the shards of SPAN the same, and wait for all, also if one fails. RET_REPLIES
 * has room for MAP, or is NULL; replies live in CALL. Returns 0 or the first error.
 */
int fan_ask(struct shards *shards, struct cell_call *call, const struct shard_map *map,
	    struct shard_span span, const struct request *request, const void **ret_replies);
