/* The lists of topics and groups, and the health. */
#include "outdated.h"
#include "raft.h"
#include "stream.h"

#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/out.h>
#include <stdio.h>

/* How long one list waits for a log that does not answer. */
#define ASK_MS 5000
/* How long health shows a failed publish. */
#define TROUBLE_MS 30000

/* The age of the oldest message that GROUP has not finished; 0 if there is none. */
static uint64_t oldest_age_ms(const struct group *group)
{
	const int64_t now_ms = (int64_t)clock_ms(CLOCK_REALTIME);
	int64_t oldest_ms = now_ms;
	struct lane *lane;

	lanes_walk(lane, group) {
		int64_t time_ms;

		if (!lane->is_open)
			continue;
		time_ms = schedule_oldest_ms(&lane->schedule);
		if (time_ms > 0 && time_ms < oldest_ms)
			oldest_ms = time_ms;
	}
	return (uint64_t)(now_ms - oldest_ms);
}

/* The worst first. Returns OUT->code. */
static int group_trouble(const struct group *group, struct cell_error *out)
{
	const uint64_t retention_ms = group->topic->declared.settings->retention_ms;
	const uint64_t age_ms = oldest_age_ms(group);
	const char *topic = group->topic->present_name, *name = group->present_name;
	const struct cell_error *troubles = group->troubles;
	char age[OUT_NUMBER_SIZE], limit[OUT_NUMBER_SIZE];

	*out = (struct cell_error){ 0 };
	if (group->declared.is_withdrawn)
		return 0;
	if (group->declared.is_dropped && group->declared.is_unheard)
		return cell_fail(
			out, CELL_FAILED_PRECONDITION,
			"it was dropped, but %s still subscribes; to bring it back, run: "
			"cell stream seek %s %s start",
			group->declared.cell, topic, name);
	if (group->declared.is_dropped)
		return 0;
	if (outdated_holds(group))
		return outdated_explain(group, out);
	if (group->lost)
		return cell_fail(out, CELL_DATA_LOSS,
				 "retention has dropped %" PRIu64
				 " unread messages; to accept that, "
				 "run: cell stream seek %s %s here",
				 group->lost, topic, name);
	if (group->may_have_lost)
		return cell_fail(
			out, CELL_DATA_LOSS,
			"the server has removed messages, perhaps unread ones; to accept that, run: cell stream seek %s %s here",
			topic, name);
	if (retention_ms && age_ms > retention_ms - retention_ms / 4)
		return cell_fail(
			out, CELL_DATA_LOSS,
			"retention will drop unread messages: the oldest is %s old, and the "
			"topic keeps %s; raise `retention` or `parallel`%s%s",
			out_duration(age, age_ms * 1000000),
			out_duration(limit, retention_ms * 1000000),
			troubles[TROUBLE_REACH].code ? "; " : "",
			troubles[TROUBLE_REACH].code ? troubles[TROUBLE_REACH].text : "");
	if (troubles[TROUBLE_REACH].code == CELL_PERMISSION_DENIED &&
	    topic_may_be_stranded(group->self, group->topic))
		return cell_fail(out, CELL_UNAVAILABLE,
				 "%s runs on another node, and does not serve this one; run: "
				 "cell stream replicate %s",
				 group->declared.cell, topic);
	if (troubles[TROUBLE_REACH].code)
		return cell_fail(out, CELL_UNAVAILABLE,
				 "%.110s; mend %s, or run: cell stream drop %s %s",
				 troubles[TROUBLE_REACH].text, group->declared.cell, topic,
				 name);
	for (unsigned i = 0; i < TROUBLES; i++)
		if (troubles[i].code) {
			*out = troubles[i];
			return out->code;
		}
	if (broadcast_trouble(group, out) < 0)
		return out->code;
	if (group->n_dead)
		return cell_fail(out, CELL_ABORTED,
				 "%" PRIu64 " dead letter%s; see: cell stream dead %s %s",
				 group->n_dead, group->n_dead == 1 ? "" : "s", topic, name);
	for (unsigned i = 0; i < LOG_KINDS; i++)
		if (group->leftovers[i].code) {
			*out = group->leftovers[i];
			return out->code;
		}
	return 0;
}

/* The cause of a failed publish may pass without another one that would show it. */
static bool trouble_has_passed(struct stream *self, const struct topic *topic)
{
	const bool is_old = clock_ms(CLOCK_MONOTONIC) > topic->troubled_ms + TROUBLE_MS;

	if (topic->trouble.code == CELL_UNAVAILABLE && topic_is_in_raft(self, topic) &&
	    self->raft->is_ready && self->raft->ready_ms > topic->troubled_ms)
		return true;
	if (topic->trouble.code != CELL_RESOURCE_EXHAUSTED)
		return is_old;
	/* Only a publish tells whether a broker has room again. */
	if (self->log != &self->local.log)
		return false;
	/* The full disk may be another member's, which reports it for as long as it lasts. */
	if (topic_is_in_raft(self, topic) && is_old)
		return true;
	return cell_store_room(self->local.store.map) >=
	       topic->troubled_room_bytes + RECORD_VALUE_MAX;
}

static const struct cell_error *topic_trouble(struct stream *self, struct topic *topic)
{
	if (trouble_has_passed(self, topic))
		topic->trouble.code = 0;
	return &topic->trouble;
}

/* Why messages of TOPIC stay on one node. Its code is 0 if none do by accident. */
static const struct cell_error *topic_stranding(const struct topic *topic)
{
	const struct stream_settings *settings = topic->declared.settings;

	if (settings->is_replicated || settings->is_local)
		return &topic->move.trouble;
	return &topic->stranded;
}

static void recount_task(struct cell_call *call, void *userdata)
{
	struct stream *self = userdata;
	struct group *group;

	groups_walk(group, self)
		if (group->n_dead)
			(void)dead_bounds(group, cell_within_ms(call, ASK_MS),
					  &(struct log_bounds){ 0 });
	self->is_recounting = false;
}

/* Another node may have redriven the dead letters that this one reports. */
static void recount_start(struct stream *self)
{
	struct group *group;

	groups_walk(group, self)
		if (group->n_dead && !self->is_recounting && !self->is_ending)
			self->is_recounting =
				cell_spawn_task(self->root, recount_task, self) == 0;
}

void report_health(struct cell_call *call, void *userdata)
{
	struct stream *self = userdata;
	struct cell_error first = *raft_trouble(self->raft), one;
	unsigned n = first.code != 0;
	struct topic *topic;
	struct group *group;

	if (aside_trouble(self->raft, &one) < 0 && !n++)
		first = one;
	if (self->merge.trouble.code && !n++)
		first = self->merge.trouble;
	topics_walk(topic, self)
		if (topic_trouble(self, topic)->code && !n++)
			(void)cell_fail(&first, topic->trouble.code,
					"topic %s takes no messages: %s", topic->present_name,
					topic->trouble.text);
	topics_walk(topic, self)
		if (topic_stranding(topic)->code && !n++)
			(void)cell_fail(&first, CELL_FAILED_PRECONDITION, "topic %s: %s",
					topic->present_name, topic_stranding(topic)->text);
	groups_walk(group, self)
		if (group_trouble(group, &one) < 0 && !n++)
			(void)cell_fail(&first, one.code, "group %s of %s: %s",
					group->present_name, group->topic->present_name,
					one.text);
	if (n > 1)
		(void)cell_wrap(&first, first.code, "%u troubles; the first", n);
	cell_set_health(call, n ? first.text : NULL);
	survey_ask(self, SURVEY_SOON);
	recount_start(self);
}

static const char *text_copy(struct cell_call *call, const struct cell_error *error)
{
	return error->code ? cell_arena_strdup(cell_arena(call), error->text) : "";
}

int topic_count(struct stream *self, struct cell_call *call, struct topic *topic,
		uint64_t *ret_messages, uint64_t *ret_end)
{
	struct log *log = topic_log(self, topic);
	uint64_t messages = 0, end = 0;
	int r = topic_refresh(self, call, topic);

	/* In this order, a moving message may count twice, but is never missed. */
	if (r == 0)
		r = move_count_left(self, call, topic, &messages);
	for (uint32_t i = 0; r == 0 && i < topic->partitions; i++) {
		struct log_bounds bounds = { 0 };
		uint64_t n = 0;

		r = log->ops->bounds(log, call, topic->name, i, &bounds);
		if (r == 0)
			r = log_count(log, call, topic->name, i, bounds, &n);
		messages += n;
		end += bounds.end;
	}
	if (r < 0)
		return r;
	*ret_messages = messages;
	*ret_end = end;
	return 0;
}

static int names_list(struct cell_call *call, const struct topic *topic,
		      struct stream_topic_info *info)
{
	const struct stream_topic *declared = &topic->declared;
	int r = 0;

	if (declared->n_aliases)
		r = alias_add(call, &info->n_names, &info->names, topic->name);
	for (size_t i = 0; r == 0 && i < declared->n_aliases; i++)
		r = alias_add(call, &info->n_names, &info->names, declared->aliases[i]);
	return r;
}

/* Commands show this declaration, and publish by its name. */
static const struct stream_topic *declared_copy(struct cell_call *call,
						const struct topic *topic)
{
	struct stream_topic shown = topic->declared;

	shown.name = topic->present_name;
	return message_clone(cell_arena(call), &stream_topic_type, &shown);
}

static struct stream_topic_info topic_describe(struct stream *self, struct cell_call *call,
					       struct topic *topic)
{
	struct log *log = topic_log(self, topic);
	struct stream_topic_info info = { .name = topic->present_name, .log = log->kind };
	int r = move_count_left(self, call, topic, &info.moving)
			?: topic_count(self, call, topic, &info.messages, &info.end);
	struct group *group;

	if (log == &self->local.log && topic->declared.settings->is_replicated)
		info.log = self->raft->copy.log.kind;
	info.partitions = topic->partitions;
	info.retention_ms = topic->declared.settings->retention_ms;
	info.trouble = text_copy(call, r < 0 ? cell_error(call) : topic_trouble(self, topic));
	if (info.trouble && !*info.trouble)
		info.trouble = text_copy(call, topic_stranding(topic));
	info.program = cell_arena_strdup(cell_arena(call), topic->declared.program);
	info.is_local = topic->declared.settings->is_local;
	groups_walk(group, self)
		if (group->topic == topic && !group->declared.is_dropped)
			info.groups++;
	return info;
}

/* After a restore with --to, the replicated log may have a topic that our catalog lacks. */
static int topic_recall(struct stream *self, struct cell_call *call, const char *name)
{
	const char *key = cell_arena_printf(cell_arena(call), "topic %s", name);
	struct store *copy = &self->raft->copy.store;
	struct cell_bytes note;

	if (!key || topic_named(self, name) || copy_peek(self->raft, call) < 0 || !copy->map)
		return 0;
	if (store_note(copy, call, key, &note) < 0 || !note.len)
		return 0;
	raft_sync(self->raft);
	return raft_sync_await(self->raft, call);
}

int report_topics(struct cell_call *call, void *self, const struct stream_name *in,
		  struct stream_topic_list *out)
{
	struct topic *topic, *named = NULL;
	int r = 0;

	if (*in->topic)
		r = topic_recall(self, call, in->topic)
			    ?: rpc_topic(self, call, in->topic, &named);
	call = cell_within_ms(call, ASK_MS);
	out->can_move = true;
	topics_walk(topic, (struct stream *)self) {
		struct stream_topic_info info;

		if (r < 0 || (named && topic != named) || topic_gives_way(self, topic))
			continue;
		info = topic_describe(self, call, topic);
		if (named)
			info.declared = declared_copy(call, topic);
		r = names_list(call, topic, &info);
		if (r == 0)
			r = cell_append(call, out->n_topics, out->topics, info);
	}
	return r;
}

/* A lane knows better than the log, which hears of it a little later. */
static int lag_add(struct group *group, struct cell_call *call, uint32_t partition,
		   uint64_t *lag)
{
	struct log *log = topic_log(group->self, group->topic);
	const char *topic = group->topic->name;
	struct log_bounds bounds;
	uint64_t position, n = 0;
	struct lane *lane;
	int r = log->ops->position(log, call, topic, group->name, partition, &position);

	if (r < 0)
		return r;
	r = log->ops->bounds(log, call, topic, partition, &bounds);
	if (r < 0)
		return r;
	lanes_walk(lane, group)
		if (lane->partition == partition && lane->is_open)
			position = schedule_position(&lane->schedule);
	if (position > bounds.first)
		bounds.first = position;
	r = log_count(log, call, topic, partition, bounds, &n);
	*lag += n;
	return r;
}

static int lag_count(struct group *group, struct cell_call *call, uint64_t *lag)
{
	int r;

	if (group->declared.settings->broadcast)
		return broadcast_lag(group, call, lag);
	r = move_count_left(group->self, call, group->topic, lag);
	for (uint32_t i = 0; r == 0 && i < group->topic->partitions; i++)
		r = lag_add(group, call, i, lag);
	return r;
}

static const char *group_state(const struct group *group)
{
	if (group->declared.is_dropped)
		return "dropped";
	if (group->declared.is_withdrawn)
		return "withdrawn";
	if (!list_is_empty(&group->broadcast.readers))
		return "active";
	return list_is_empty(&group->lanes) ? "standby" : "active";
}

static struct stream_group_info group_describe(struct group *group, struct cell_call *call)
{
	struct stream_group_info info = { .topic = group->topic->present_name,
					  .group = group->present_name };
	int r = topic_ensure(group->self, call, group->topic);
	struct cell_error trouble;
	struct lane *lane;

	info.is_broadcast = group->declared.settings->broadcast;
	if (r == 0 && !group->declared.is_dropped)
		r = lag_count(group, call, &info.lag);
	if (r == 0 && !info.is_broadcast)
		r = dead_bounds(group, call, &(struct log_bounds){ 0 });
	lanes_walk(lane, group)
		info.held += (uint32_t)lane->schedule.n_held;
	info.cell = cell_arena_strdup(cell_arena(call), group->declared.cell);
	info.state = group_state(group);
	info.is_only_built = !group->type;
	info.oldest_ms = oldest_age_ms(group);
	info.running = group->n_running;
	info.dead = group->n_dead;
	info.lost = group->lost;
	info.delivered = group->n_delivered;
	info.failed = group->n_failed;
	(void)group_trouble(group, &trouble);
	info.trouble = text_copy(call, r < 0 ? cell_error(call) : &trouble);
	return info;
}

int report_lag(struct cell_call *call, void *self, const struct stream_name *in,
	       struct stream_group_list *out)
{
	struct topic *named = NULL;
	struct group *group;
	int r = 0;

	if (*in->topic)
		r = rpc_topic(self, call, in->topic, &named);
	call = cell_within_ms(call, ASK_MS);
	groups_walk(group, (struct stream *)self)
		if (r == 0 && (!named || group->topic == named) &&
		    (!*in->group || group_has_name(group, in->group)))
			r = cell_append(call, out->n_groups, out->groups,
					group_describe(group, call));
	return r;
}
