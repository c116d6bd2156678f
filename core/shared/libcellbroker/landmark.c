/*
 * A position is wrong once the server gives its offsets to other records. That happens when
 * a topic is deleted and made again, or loses its last writes. No id shows it: librdkafka 2.0
 * hides that of a topic, and NATS may change a stream's time of creation at a restart.
 *
 * So each position has a landmark: a time, and the offset that the server finds for it. New
 * records, retention and compaction can only raise that offset. If it falls, the position is
 * stale. AwaitLoss then ends, stream stops the group, and its next Claim rewinds it.
 */
#include "inside.h"

#include <cell/internal/clock.h>
#include <inttypes.h>
#include <stdio.h>

/* A busy group moves one of its landmarks this often. */
#define MARK_MS UINT64_C(5000)

static bool is_of_group(const struct progress *progress, const struct broker_place *place)
{
	return strcmp(progress->topic, place->topic) == 0 &&
	       strcmp(progress->group, place->group) == 0;
}

struct progress *progress_of(struct broker *broker, const struct broker_place *place)
{
	struct progress *it;

	for (it = broker->progress; it; it = it->next)
		if (it->place.partition == place->partition && is_of_group(it, place))
			return it;
	it = calloc(1, sizeof *it);
	if (!it)
		return NULL;
	(void)snprintf(it->topic, sizeof it->topic, "%s", place->topic);
	(void)snprintf(it->group, sizeof it->group, "%s", place->group);
	it->place = (struct broker_place){ .topic = it->topic,
					   .group = it->group,
					   .partition = place->partition };
	it->next = broker->progress;
	broker->progress = it;
	return it;
}

static int stale_refuse(struct cell_call *call, const struct progress *progress)
{
	return cell_refuse(
		call, CELL_UNAVAILABLE,
		"the topic '%s' was made again, or has lost records; the group goes back when its handlers have ended",
		progress->topic);
}

static int offset_find(struct cell_call *call, struct broker *broker,
		       struct broker_place place, struct landmark *landmark)
{
	place.time_ms = landmark->time_ms;
	if (!place.time_ms)
		return 0;
	return link_ask(call, broker, find, &place, &landmark->offset);
}

/* A new landmark without its offset; none if OLD stays. The node's clock is the last resort.
 */
static struct landmark landmark_choose(const struct progress *progress,
				       const struct broker_bounds *bounds,
				       const struct landmark *old)
{
	if (bounds->newest_ms)
		return (struct landmark){ .time_ms = bounds->newest_ms + 1 };
	if (progress->record_ms > 0 && progress->record_ms < INT64_MAX)
		return (struct landmark){ .time_ms = progress->record_ms + 1,
					  .record_end = progress->record_end };
	if (!old->time_ms)
		return (struct landmark){ .time_ms = (int64_t)clock_ms(CLOCK_REALTIME) };
	return (struct landmark){ 0 };
}

/*
 * Where producers set the times, a new topic may be filled with older records. The landmark's
 * record is then gone. Compaction also removes records, but it leaves the server's position.
 */
static int record_check(struct cell_call *call, struct broker *broker,
			const struct broker_place *place, const struct landmark *old,
			bool *ret_is_replaced)
{
	struct landmark record = { .time_ms = old->time_ms - 1 };
	uint64_t position = 1;
	int err = offset_find(call, broker, *place, &record);

	if (!err && record.offset >= old->record_end)
		err = link_ask(call, broker, position, place, &position);
	if (!err)
		*ret_is_replaced = position == 0;
	return err;
}

int landmark_check(struct cell_call *call, struct broker *broker, struct progress *progress,
		   const struct broker_bounds *bounds, uint64_t position)
{
	struct landmark old, found, fresh = { 0 };
	bool is_replaced = false;
	int err;

	if (progress->is_stale)
		return stale_refuse(call, progress);
	err = state_landmark_get(call, broker, &progress->place, &old);
	if (err)
		return err;
	/* The new one comes first, so that the check of the old one vouches for it. */
	if (position)
		fresh = landmark_choose(progress, bounds, &old);
	err = offset_find(call, broker, progress->place, &fresh);
	if (err)
		return err;
	found = old;
	err = offset_find(call, broker, progress->place, &found);
	if (!err && bounds->first < old.record_end)
		err = record_check(call, broker, &progress->place, &old, &is_replaced);
	if (err)
		return err;
	if (cell_call_is_cancelled(call))
		return cell_refuse(call, CELL_CANCELLED, "the caller has given up");
	if (is_replaced || found.offset < old.offset || position > bounds->end) {
		progress->is_stale = true;
		/* Only the server's own times show which records are still the old ones. */
		progress->rewind_to = bounds->newest_ms ? found.offset : 0;
		condition_wake(&broker->claims.changed);
	}
	if (progress->is_stale)
		return stale_refuse(call, progress);
	if (fresh.time_ms)
		progress->mark_at_ms =
			clock_ms(CLOCK_MONOTONIC) + MARK_MS * bounds->partitions;
	if (!fresh.offset && !fresh.record_end)
		return 0;
	return state_landmark_put(call, broker, &progress->place, &fresh);
}

bool group_is_stale(const struct broker *broker, const struct broker_place *place)
{
	for (const struct progress *it = broker->progress; it; it = it->next)
		if (it->is_stale && is_of_group(it, place))
			return true;
	return false;
}

static int partition_rewind(struct cell_call *call, struct broker *broker,
			    struct progress *progress)
{
	uint64_t position = 0;
	int err = state_get(call, broker, &progress->place, &position);

	if (!err && position > progress->rewind_to)
		err = state_put(call, broker, &progress->place, progress->rewind_to);
	if (err && err != CELL_NOT_FOUND)
		return err;
	err = state_landmark_put(call, broker, &progress->place, &(struct landmark){ 0 });
	if (err)
		return err;
	cell_log(CELL_LOG_ERR, "broker", "topic_replaced",
		 "topic=%s group=%s partition=%u position=%" PRIu64 " new_from=%" PRIu64,
		 progress->topic, progress->group, progress->place.partition, position,
		 progress->rewind_to);
	progress->is_stale = false;
	progress->may_have_lost = true;
	progress->record_ms = 0;
	progress->mark_at_ms = progress->renewed_ms = 0;
	/* They may hold records of the former topic. */
	cursors_drop(broker);
	return 0;
}

int group_rewind(struct cell_call *call, struct broker *broker,
		 const struct broker_place *place)
{
	int err = 0;

	for (struct progress *it = broker->progress; !err && it; it = it->next)
		if (it->is_stale && is_of_group(it, place))
			err = partition_rewind(call, broker, it);
	return err;
}
