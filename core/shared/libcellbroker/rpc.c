/* The methods of proto/broker.proto, and the start of the cell. */
#include "inside.h"

#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/facts.h>

#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"
/* A server says nothing when a topic gets more partitions. So ask this often. */
#define PARTITIONS_MS 5000

/* Names become paths and subjects. */
static int name_check(struct cell_call *call, const char *name, const char *allowed,
		      size_t max)
{
	if (!*name || strlen(name) > max || name[strspn(name, allowed)])
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "'%.60s' is no name of a topic or group", name);
	return 0;
}

/*
 * TOPIC and GROUP may be NULL. A record says who has sent it, so only stream may write one.
 */
static int enter(struct cell_call *call, struct broker *broker, const char *topic,
		 const char *group)
{
	const struct cell_peer *peer = cell_call_peer(call);

	if (*peer->principal || !(peer->is_owner || facts_caller_is(call, "stream")))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "%s serves only the cell stream and the node's owner",
				   broker->driver->cell);
	return (topic ? name_check(call, topic, WORD ".", BROKER_TOPIC_MAX) : 0)
		       ?: (group ? name_check(call, group, WORD, GROUP_MAX) : 0)
		       ?: link_enter(call, broker);
}

/* ---- topics ---- */

static int ensure(struct cell_call *call, void *self, const struct broker_topic *in,
		  struct broker_topic *out)
{
	struct broker *broker = self;

	*out = *in;
	return enter(call, broker, in->name, NULL)
		       ?: link_leave(broker,
				     link_ask(call, broker, ensure, in, &out->partitions));
}

static int append(struct cell_call *call, void *self, const struct broker_batch *in,
		  struct broker_receipts *out)
{
	struct broker_receipt *receipts =
		cell_arena_calloc(cell_arena(call), in->n_records, sizeof *receipts);
	struct broker *broker = self;

	if (!receipts)
		return no_memory(cell_error_slot(call), "%zu receipts", in->n_records);
	*out = (struct broker_receipts){ in->n_records, receipts };
	return enter(call, broker, in->topic, NULL)
		       ?: link_leave(broker, link_ask(call, broker, append, in, receipts));
}

static int read_range(struct cell_call *call, void *self, const struct broker_range *in,
		      struct broker_batch *out)
{
	return enter(call, self, in->topic, *in->group ? in->group : NULL)
		       ?: link_leave(self, records_read(call, self, in, out));
}

static int get_bounds(struct cell_call *call, void *self, const struct broker_place *in,
		      struct broker_bounds *out)
{
	struct broker *broker = self;

	return enter(call, broker, in->topic, NULL)
		       ?: link_leave(broker, link_ask(call, broker, bounds, in, out));
}

static int find(struct cell_call *call, void *self, const struct broker_place *in,
		struct broker_offset *out)
{
	struct broker *broker = self;

	return enter(call, broker, in->topic, NULL)
		       ?: link_leave(broker, link_ask(call, broker, find, in, &out->offset));
}

static int count(struct cell_call *call, void *self, const struct broker_place *in,
		 struct broker_total *out)
{
	struct broker *broker = self;

	if (!broker->driver->count)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s shares no bounds; call GetBounds",
				   broker->driver->cell);
	return enter(call, broker, in->topic, NULL)
		       ?: link_leave(broker,
				     link_ask(call, broker, count, in, &out->records));
}

static int erase(struct cell_call *call, void *self, const struct broker_place *in)
{
	struct broker *broker = self;
	int err = enter(call, broker, in->topic, NULL);

	if (err)
		return err;
	if (broker->driver->erase)
		err = link_ask(call, broker, erase, in);
	return link_leave(broker, err);
}

/* ---- groups ---- */

static bool is_ours(const struct broker *broker, const struct broker_place *place)
{
	return strcmp(claims_reader(broker, place), broker->reader) == 0;
}

static int others_refuse(struct cell_call *call, const struct broker *broker,
			 const struct broker_place *place)
{
	const char *reader = claims_reader(broker, place);

	if (!*reader || is_ours(broker, place))
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "another node reads this group; if it has stopped for good, run "
			   "`cell %s release %s`",
			   broker->driver->cell, reader);
}

static int position_get(struct cell_call *call, struct broker *broker,
			const struct broker_place *place, uint64_t *ret_offset)
{
	uint64_t stored;
	int err;

	if (!is_ours(broker, place))
		return link_ask(call, broker, position, place, ret_offset);
	err = state_get(call, broker, place, ret_offset);
	if (err != CELL_NOT_FOUND)
		return err;
	err = link_ask(call, broker, position, place, &stored);
	/* A commit may have come during that wait. */
	err = err ?: state_get(call, broker, place, &stored);
	if (err == CELL_NOT_FOUND)
		err = state_put(call, broker, place, stored);
	if (!err)
		*ret_offset = stored;
	return err;
}

static int get_position(struct cell_call *call, void *self, const struct broker_place *in,
			struct broker_offset *out)
{
	return enter(call, self, in->topic, in->group)
		       ?: link_leave(self,
				     claims_load(call, self)
					     ?: position_get(call, self, in, &out->offset));
}

static int own_position_put(struct cell_call *call, struct broker *broker,
			    const struct broker_place *place)
{
	struct progress *progress = progress_of(broker, place);
	struct broker_bounds bounds;
	int err;

	if (!progress)
		return no_memory(cell_error_slot(call), "a group");
	err = state_put(call, broker, place, place->offset);
	if (err)
		return err;
	if (!progress->is_stale && clock_ms(CLOCK_MONOTONIC) < progress->mark_at_ms)
		return 0;
	return link_ask(call, broker, bounds, place, &bounds)
		       ?: landmark_check(call, broker, progress, &bounds, place->offset);
}

static int position_put(struct cell_call *call, struct broker *broker,
			const struct broker_place *place)
{
	int err = others_refuse(call, broker, place);

	if (!err && is_ours(broker, place))
		err = own_position_put(call, broker, place);
	return err ?: link_ask(call, broker, commit, place);
}

static int commit(struct cell_call *call, void *self, const struct broker_place *in)
{
	return enter(call, self, in->topic, in->group)
		       ?: link_leave(self,
				     claims_load(call, self) ?: position_put(call, self, in));
}

/* If another node has the group, then it has the positions, too. */
static int group_forget(struct cell_call *call, struct broker *broker,
			struct broker_place place)
{
	struct broker_bounds bounds = { 0 };
	int err = state_forget(call, broker, &place);

	if (err || !is_ours(broker, &place))
		return err;
	place.partition = 0;
	place.offset = BROKER_NO_POSITION;
	err = link_ask(call, broker, bounds, &place, &bounds);
	for (; !err && place.partition < bounds.partitions; place.partition++)
		err = link_ask(call, broker, commit, &place);
	return err ?: claims_move(call, broker, &place, broker->reader, "");
}

static int forget(struct cell_call *call, void *self, const struct broker_place *in)
{
	return enter(call, self, in->topic, in->group)
		       ?: link_leave(self, claims_update(call, self)
						   ?: group_forget(call, self, *in));
}

/* 0 if the server does not tell. The group's reads then show why. */
static uint32_t partitions_count(struct cell_call *call, struct broker *broker,
				 const char *topic)
{
	const struct broker_place place = { .topic = topic, .partition = UINT32_MAX };
	struct broker_bounds bounds;

	if (!broker->driver->has_partitions)
		return 1;
	return link_ask(call, broker, bounds, &place, &bounds) ? 0 : bounds.partitions;
}

static int group_claim(struct cell_call *call, struct broker *broker,
		       const struct broker_place *place)
{
	const uint32_t partitions = partitions_count(call, broker, place->topic);
	int err = claims_update(call, broker);

	/*
	 * If we had the group before, another node has moved on since. If not, any position
	 * that we have is from a backup, and belongs to the restored databases.
	 */
	while (!err && !*claims_reader(broker, place))
		err = (claims_was_here(broker, place) ? state_forget(call, broker, place) : 0)
			      ?: claims_move(call, broker, place, "", broker->reader);
	if (!err)
		err = others_refuse(call, broker, place);
	if (err)
		return err;
	claim_find(&broker->claims, place->topic, place->group)->partitions = partitions;
	return group_rewind(call, broker, place);
}

static int claim(struct cell_call *call, void *self, const struct broker_place *in)
{
	return enter(call, self, in->topic, in->group)
		       ?: link_leave(self, group_claim(call, self, in));
}

static int loss_wait(struct cell_call *call, struct broker *broker,
		     const struct broker_place *place)
{
	const struct cell_arena_mark mark = cell_mark(call);
	uint32_t partitions = 0;

	while (is_ours(broker, place) && !group_is_stale(broker, place)) {
		const struct claim *claim =
			claim_find(&broker->claims, place->topic, place->group);
		int err;

		if (partitions && partitions != claim->partitions)
			break;
		err = claims_wait(cell_within_ms(call, PARTITIONS_MS), broker);
		if (err == CELL_DEADLINE_EXCEEDED && !cell_call_is_cancelled(call))
			partitions = partitions_count(call, broker, place->topic);
		else if (err)
			return err;
		cell_rewind(call, mark);
	}
	return 0;
}

static int await_loss(struct cell_call *call, void *self, const struct broker_place *in)
{
	int err = enter(call, self, in->topic, in->group);

	if (err)
		return err;
	err = claims_load(call, self);
	cell_idle_begin(call);
	if (!err)
		err = loss_wait(call, self, in);
	cell_idle_end(call);
	return link_leave(self, err);
}

/* Copies, because the claims may be gone after a wait. */
static int groups_list(struct cell_call *call, struct broker *broker,
		       struct broker_groups *out)
{
	struct cell_arena *arena = cell_arena(call);
	int err = claims_update(call, broker);

	for (size_t i = 0; !err && i < broker->claims.n; i++) {
		struct broker_group group = broker->claims.items[i].group;

		if (*group.reader &&
		    (!(group.topic = cell_arena_strdup(arena, group.topic)) ||
		     !(group.group = cell_arena_strdup(arena, group.group)) ||
		     !(group.reader = cell_arena_strdup(arena, group.reader)) ||
		     cell_append(call, out->n_groups, out->groups, group)))
			err = no_memory(cell_error_slot(call), "groups");
	}
	return err;
}

static int list_groups(struct cell_call *call, void *self, struct broker_groups *out)
{
	return enter(call, self, NULL, NULL)
		       ?: link_leave(self, groups_list(call, self, out));
}

static int reader_release(struct cell_call *call, struct broker *broker, const char *reader)
{
	struct broker_groups all = { 0 };
	bool has_any = false;
	int err = groups_list(call, broker, &all);

	for (size_t i = 0; !err && i < all.n_groups; i++) {
		const struct broker_group *group = &all.groups[i];

		if (strcmp(group->reader, reader) != 0)
			continue;
		has_any = true;
		err = claims_move(call, broker,
				  &(struct broker_place){ group->topic, group->group, 0, 0,
							  0 },
				  reader, "");
	}
	if (!err && !has_any)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "'%.80s' reads no group; `cell %s` lists the readers",
				   reader, broker->driver->cell);
	return err;
}

static int release(struct cell_call *call, void *self, const struct broker_reader *in)
{
	return enter(call, self, NULL, NULL)
		       ?: link_leave(self, reader_release(call, self, in->name));
}

static const struct broker_handlers handlers = {
	.ensure = ensure,
	.append = append,
	.read = read_range,
	.get_bounds = get_bounds,
	.find = find,
	.count = count,
	.erase = erase,
	.get_position = get_position,
	.commit = commit,
	.forget = forget,
	.claim = claim,
	.await_loss = await_loss,
	.release = release,
	.list_groups = list_groups,
};

int broker_main(const struct broker_driver *driver)
{
	/* The threads of a link that is closing may outlive this function. */
	static struct broker broker;
	struct cell_call *call = cell_open(driver->cell);
	int err;

	broker = (struct broker){ .driver = driver, .loop = cell_loop_ev(call) };
	link_init(&broker);
	cursors_init(&broker);
	err = state_open(call, &broker) ?: cell_serve(call, &broker_service, &handlers, &broker)
		      ?: cell_loop_run(call);
	link_stop(&broker);
	err = cell_exit(call, err);
	cursors_drop(&broker);
	if (broker.link)
		driver->close(broker.link);
	return err;
}
