#include "raft.h"

#include "stream.h"

#include "core.cell.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/deliver.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/test_node.h>
#include <stdio.h>
#include <stdlib.h>

#define raft_of(it) cell_container_of(it, struct raft, copy.log)

#define WRITE_MS     10000
#define HAND_OVER_MS 1000
#define AGAIN_MS     50
#define RETRY_MAX_MS 5000
/* How often a node that delivers checks whether its copy is stuck. */
#define LOOK_MS       2000
#define GUEST_LOOK_MS 500
/* A standby that runs the subscriber has this long to take a group before the others try. */
#define HEAD_START_MS 1000

struct cell_call *raft_fellow(struct cell_call *call, const char *node)
{
	return cell_to(call,
		       cell_arena_printf(cell_arena(call), STREAM_CELL "@%s", node) ?: "", 0);
}

/* An outbox tries again after this status. */
int raft_as_transient(struct cell_call *call, int r)
{
	if (r == CELL_FAILED_PRECONDITION)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"replicated topics need a consensus cluster; run: cell deploy consensus");
	if (r == 0 || r == CELL_RESOURCE_EXHAUSTED || r == CELL_CANCELLED)
		return r;
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "the replicated log");
}

/* ---- writing ---- */

/* On the leader. CELL_ABORTED: a member with room takes over. */
static int room_check(struct raft *raft, struct cell_call *call)
{
	if (follower_report_room(&raft->follower, call)) {
		raft->term = 0;
		return cell_refuse(call, CELL_ABORTED, "%s is full, and hands the lead over",
				   raft->self->node);
	}
	if (raft->full.code)
		return cell_refuse(call, raft->full.code, "%s", raft->full.text);
	return 0;
}

/* CELL_ABORTED: it was not appended. *RET_LEADER is set if another node leads. */
static int append_locked(struct raft *raft, struct cell_call *call, struct cell_bytes entry,
			 bool grows, const char **ret_leader)
{
	struct logs_leadership lead = { .term = raft->term, .last = raft->last, .node = "" };
	struct logs_proposal proposal;
	struct logs_position at;
	int r;

	*ret_leader = NULL;
	if (!lead.term) {
		r = logs_lead(call, &raft->follower.log, &lead);
		if (r < 0)
			return r;
	}
	if (!lead.term) {
		if (*lead.node)
			*ret_leader = lead.node;
		return cell_refuse(call, CELL_ABORTED, "this node does not lead");
	}
	if (grows) {
		r = room_check(raft, call);
		if (r < 0)
			return r;
	}
	raft->awaited.index = lead.last + 1;
	proposal = (struct logs_proposal){ .log = raft->follower.log.log,
					   .term = lead.term,
					   .previous = lead.last,
					   .n_data = entry.len,
					   .data = entry.at };
	r = logs_append(call, &proposal, &at);
	raft->term = r == 0 ? lead.term : 0;
	raft->last = lead.last + 1;
	if (r < 0 || !raft->awaited.results)
		return r;
	r = copy_await(raft, call, at.index);
	if (r == 0 && raft->awaited.index)
		return cell_refuse(call, CELL_UNAVAILABLE, "the copy was replaced");
	return r;
}

static int append_here(struct raft *raft, struct cell_call *call, struct cell_bytes entry,
		       bool grows, size_t n, uint64_t *results, const char **ret_leader)
{
	int r = task_lock_take(&raft->appending, call);

	if (r < 0)
		return r;
	raft->awaited.results = results;
	raft->awaited.n = n;
	r = append_locked(raft, call, entry, grows, ret_leader);
	raft->awaited.results = NULL;
	task_lock_release(&raft->appending);
	return r;
}

static int propose_once(struct raft *raft, struct cell_call *call, struct cell_bytes entry,
			bool grows, size_t n, uint64_t *results)
{
	const struct topics_encoded encoded = {
		.n_entry = entry.len, .entry = entry.at, .grows = grows, .changes = n
	};
	struct logs_location where = { 0 };
	struct topics_results out;
	const bool is_stuck = raft->full.code && !raft->is_ready;
	int r = 0;

	if (results && !is_stuck)
		r = copy_await(raft, call, 0);
	/* A node that is no member may still publish, and so may one whose copy is full. */
	if (r == CELL_FAILED_PRECONDITION || (results && is_stuck))
		r = logs_locate(call, &raft->follower.name, &where);
	else if (r == 0)
		r = append_here(raft, call, entry, grows, n, results, &where.leader);
	if (!where.leader)
		return r;
	r = topics_fellow_propose(raft_fellow(call, where.leader), &encoded, &out);
	if (r == 0 && out.n_results != n)
		return cell_refuse(call, CELL_INTERNAL, "%s gave the wrong count of results",
				   where.leader);
	if (r == 0 && n)
		memcpy(results, out.results, n * sizeof *results);
	return r;
}

int raft_propose(struct raft *raft, struct cell_call *call, struct cell_bytes entry,
		 bool grows, size_t n, uint64_t *results)
{
	struct cell_call *brief = cell_within_ms(call, WRITE_MS);
	const struct cell_arena_mark mark = cell_mark(call);
	int r;

	while ((r = propose_once(raft, brief, entry, grows, n, results)) == CELL_ABORTED &&
	       cell_call_left_ns(brief) > 2 * AGAIN_MS * UINT64_C(1000000) &&
	       cell_sleep_ms(call, AGAIN_MS) == 0)
		cell_rewind(call, mark);
	return raft_as_transient(call, r);
}

static int appends_write(void *raft, struct cell_call *call, struct cell_bytes entry,
			 size_t n, uint64_t *results)
{
	return raft_propose(raft, call, entry, true, n, results);
}

static int upkeep_write(void *raft, struct cell_call *call, struct cell_bytes entry, size_t n,
			uint64_t *results)
{
	return raft_propose(raft, call, entry, false, n, results);
}

void raft_hand_over(struct raft *raft, struct cell_call *call)
{
	if (raft->is_ready)
		follower_hand_over(&raft->follower, cell_within_ms(call, HAND_OVER_MS));
}

/* A node that is cut off fails here, so it delivers no more than it has in memory. */
static int catch_up(struct embedded *copy, struct cell_call *call)
{
	struct raft *raft = raft_of(&copy->log);
	struct logs_position barrier;
	int r;

	if (guest_check(raft, call))
		return 0;
	call = cell_within_ms(call, WRITE_MS);
	r = copy_await(raft, call, 0);
	if (r == 0)
		r = logs_barrier(call, &raft->follower.log, &barrier);
	if (r == 0)
		r = copy_await(raft, call, barrier.index);
	return raft_as_transient(call, r);
}

/* ---- who delivers: the note "claim TOPIC GROUP" names a node ---- */

static int holder_read(struct raft *raft, struct cell_call *call, const char *topic,
		       const char *group, char holder[static FOLLOWER_NODE_SIZE])
{
	const struct cell_arena_mark mark = cell_mark(call);
	const char *name = cell_arena_printf(cell_arena(call), "claim %s %s", topic, group);
	struct cell_bytes value;
	int r = raft_note(raft, call, name ?: "", &value);

	if (r == 0)
		(void)snprintf(holder, FOLLOWER_NODE_SIZE, "%.*s", (int)value.len,
			       (const char *)value.at);
	cell_rewind(call, mark);
	return r;
}

static bool runs_subscriber(struct cell_call *call, const struct group *group)
{
	struct core_list_request request = { 0 };
	struct core_instance_page page;

	if (group)
		request.cell = cell_arena_strdup(cell_arena(call), group->declared.cell);
	if (!request.cell || core_list_instances(call, &request, &page) < 0)
		return false;
	for (size_t i = 0; i < page.n_instances; i++)
		if (page.instances[i].state == CORE_INSTANCE_STATE_READY)
			return true;
	return false;
}

/* Wait until HOLDER does not deliver to the group, or cannot. */
static int holder_attend(struct cell_call *call, const struct stream_name *name,
			 const char *holder)
{
	struct topics_fellow_attend_cursor cursor =
		topics_fellow_attend(raft_fellow(call, holder), name);

	while (topics_fellow_attend_next(&cursor))
		continue;
	return topics_fellow_attend_end(&cursor);
}

/* Wait until HOLDER has stopped, or cannot be reached. Then try to take its place. */
static int holder_succeed(struct raft *raft, struct cell_call *call, const char *topic,
			  const char *group, const char *holder)
{
	const struct topics_change swap = {
		.kind = TOPICS_CHANGE_KIND_SWAP,
		.name = cell_arena_printf(cell_arena(call), "claim %s %s", topic, group)
				?: "",
		.n_value = strlen(raft->self->node),
		.value = (const uint8_t *)raft->self->node,
		.n_expected = strlen(holder),
		.expected = (const uint8_t *)holder,
	};
	const struct stream_name name = { .topic = topic, .group = group };
	int r;

	if (!*holder)
		return queue_submit(&raft->copy.upkeep, call, &swap, 1, NULL);
	r = holder_attend(call, &name, holder);
	if (r == CELL_PERMISSION_DENIED)
		return r;
	if (runs_subscriber(call, group_find(raft->self, topic, group)))
		r = cell_sleep_ms(call, AGAIN_MS);
	else
		r = cell_sleep_ms(call, HEAD_START_MS);
	if (r == 0)
		r = queue_submit(&raft->copy.upkeep, call, &swap, 1, NULL);
	/* A holder that lives stops only now. It must first store what it has finished. */
	if (r == 0)
		(void)holder_attend(cell_within_ms(call, LOOK_MS), &name, holder);
	return r;
}

/* A guest hears of no change, so it looks now and then. */
static int change_await(struct raft *raft, struct cell_call *call)
{
	if (raft->is_guest)
		return cell_sleep_ms(call, GUEST_LOOK_MS) ?: catch_up(&raft->copy, call);
	return condition_wait(&raft->copy.changed, call);
}

static int claim(struct log *log, struct cell_call *call, const char *topic,
		 const char *group, struct log_share *share)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct raft *raft = raft_of(log);
	char holder[FOLLOWER_NODE_SIZE];
	int r = 0;

	while (r == 0) {
		bool is_holder;

		cell_rewind(call, mark);
		if (!share->has[0])
			r = catch_up(&raft->copy, call);
		if (r == 0)
			r = holder_read(raft, call, topic, group, holder);
		if (r < 0)
			return r;
		is_holder = strcmp(holder, raft->self->node) == 0;
		if (!share->epoch || share->generation != log->generation ||
		    share->has[0] != is_holder) {
			share->has[0] = is_holder;
			share->generation = log->generation;
			share->epoch++;
			return 0;
		}
		if (is_holder)
			r = change_await(raft, call);
		else
			r = holder_succeed(raft, call, topic, group, holder);
	}
	return r;
}

/* ---- the catalog: the note "topic NAME" has what some node has declared ---- */

/* The leader of an earlier release tells a guest nothing. */
static bool can_read(struct raft *raft, struct cell_call *call)
{
	if (!raft->is_guest)
		return raft->is_ready;
	return guest_ask(raft, call, &(struct topics_question){ 0 },
			 &(struct topics_answer){ 0 }) != CELL_UNIMPLEMENTED;
}

static int topic_announce(struct raft *raft, struct cell_call *call, struct topic *topic,
			  bool reads)
{
	const char *name = cell_arena_printf(cell_arena(call), "topic %s", topic->name) ?: "";
	struct cell_bytes value = { 0 };
	struct stream_topic known = { 0 };
	int r = 0;

	if (reads)
		r = raft_note(raft, call, name, &value);
	if (r == 0 && value.len)
		r = message_decode(cell_arena(call), &stream_topic_type, value, &known,
				   cell_error_slot(call));
	if (r < 0)
		return r;
	if (value.len && !topic->is_news && (known.n_schema || !topic->type) &&
	    known.n_aliases >= topic->declared.n_aliases)
		return 0;
	topic->is_news = false;
	value = message_encode(cell_arena(call), &stream_topic_type, &topic->declared);
	if (value.at)
		r = embedded_note(&raft->copy, call, name, value);
	else
		r = no_memory(cell_error_slot(call), "a topic");
	if (r == 0)
		return 0;
	topic->is_news = true;
	return cell_wrap(cell_error_slot(call), r, "topic %s", topic->name);
}

static int topic_learn(struct raft *raft, struct cell_call *call, struct cell_bytes note)
{
	struct stream_topic in;
	struct topic *topic;
	int r = message_decode(cell_arena(call), &stream_topic_type, note, &in,
			       cell_error_slot(call));

	if (r < 0)
		return r;
	topic = topic_named(raft->self, in.name);
	/* A node that has not heard of the rename has announced it. */
	if (topic && strcmp(topic->name, in.name) != 0)
		return 0;
	if (topic && topic->is_news && topic->declared.settings->is_replicated)
		return 0;
	if (!topic && !in.n_holders && erase_is_recent(raft->self, in.name))
		return 0;
	if (topic && !mode_may_follow(raft->self, call, topic)) {
		survey_ask(raft->self, SURVEY_NOW);
		return 0;
	}
	/* No program has given it settings. */
	if (!*in.program)
		in.settings = NULL;
	r = topic_declare(raft->self, call, &in,
			  &(struct declaring){ .by = in.program,
					       .is_trusted = true,
					       .is_build = true,
					       .is_learned = true,
					       .replicates = true });
	topic = topic_find(raft->self, in.name);
	if (topic)
		topic->is_news = false;
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r,
				 "another node has declared a topic");
	return 0;
}

static int sync_once(struct raft *raft, struct cell_call *call)
{
	struct topics_entry notes = { 0 };
	struct topic *topic;
	bool reads;
	int r = 0;

	(void)catch_up(&raft->copy, call); /* a node that cannot read only announces */
	reads = can_read(raft, call);
	topics_walk(topic, raft->self)
		if (r == 0 && topic->declared.settings->is_replicated &&
		    !topic_gives_way(raft->self, topic))
			r = topic_announce(raft, call, topic, reads);
	if (r < 0 || !can_read(raft, call))
		return r;
	r = catch_up(&raft->copy, call);
	if (r < 0)
		return r;
	r = raft_notes(raft, call, "topic ", &notes);
	/* A topic that fails does not stop the others. */
	for (size_t i = 0; i < notes.n_changes; i++) {
		const int learned = topic_learn(raft, call, NOTE_VALUE(&notes.changes[i]));

		if (learned < 0)
			r = learned;
	}
	return r ?: aside_review_own(raft, call);
}

static void sync_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct raft *raft = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (raft->must_sync && cell_sleep_ms(call, pause_ms) == 0 &&
	       !cell_call_is_cancelled(call)) {
		const uint64_t n_asked = raft->n_asked;

		raft->must_sync = false;
		if (sync_once(raft, call) < 0)
			raft->trouble = *cell_error(call);
		else
			raft->trouble = (struct cell_error){ 0 };
		if (raft->trouble.code) {
			raft->must_sync = true;
			pause_ms = backoff_next(pause_ms, AGAIN_MS, RETRY_MAX_MS);
		} else {
			pause_ms = 0;
		}
		raft->n_synced = n_asked;
		condition_wake(&raft->copy.changed);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	raft->is_syncing = false;
}

void raft_sync(struct raft *raft)
{
	const struct stream *self = raft->self;

	/* A broker has all topics. */
	raft->must_sync = self->log == &self->local.log && !self->is_alone;
	raft->n_asked++;
	if (raft->must_sync)
		(void)mesh_clock_start(&raft->self->clock, raft->self->root);
	if (raft->must_sync && !raft->is_syncing)
		raft->is_syncing = cell_spawn_task(raft->self->root, sync_task, raft) == 0;
}

static int sync_await(struct raft *raft, struct cell_call *call)
{
	const uint64_t n_asked = raft->n_asked;
	int r = 0;

	while (r == 0 && raft->is_syncing && raft->n_synced < n_asked)
		r = condition_wait(&raft->copy.changed, call);
	return r;
}

int raft_sync_await(struct raft *raft, struct cell_call *call)
{
	int r = sync_await(raft, call);

	if (r == 0 && raft->trouble.code)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", raft->trouble.text);
	return r;
}

/* A message must not overtake the schema that says how to read it: not into the log... */
static int append(struct log *log, struct cell_call *call, const char *name,
		  struct stream_record *records, size_t n)
{
	struct raft *raft = raft_of(log);
	const struct topic *topic = topic_find(raft->self, name);
	int r = sync_await(raft, call);

	if (r < 0)
		return r;
	if (topic && topic->is_news && topic->type && raft->trouble.code)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", raft->trouble.text);
	for (size_t i = 0; i < n; i++)
		records[i].time_ms =
			(mesh_clock_latest(&raft->self->clock) - cell_time_ahead()) / 1000;
	return embedded_ops.append(log, call, name, records, n);
}

/* ...and not out of it. */
static int records_read(struct log *log, struct cell_call *call,
			const struct log_range *range, struct log_batch *ret_batch)
{
	struct raft *raft = raft_of(log);
	int r;

	if (guest_check(raft, call)) {
		r = guest_read(raft, call, range, ret_batch);
	} else {
		r = embedded_ops.read(log, call, range, ret_batch);
		if (r == 0 && range->group)
			r = move_skip_handled(raft->self, call, range, ret_batch);
	}
	if (r < 0)
		return r;
	return sync_await(raft, call);
}

static int bounds(struct log *log, struct cell_call *call, const char *topic,
		  uint32_t partition, struct log_bounds *ret_bounds)
{
	if (guest_check(raft_of(log), call))
		return guest_bounds(raft_of(log), call, topic, ret_bounds);
	return embedded_ops.bounds(log, call, topic, partition, ret_bounds);
}

static int find(struct log *log, struct cell_call *call, const char *topic,
		uint32_t partition, int64_t time_ms, uint64_t *ret_offset)
{
	const struct topics_question question = { .topic = topic,
						  .has_time_ms = true,
						  .time_ms = time_ms };
	struct topics_answer answer;
	int r;

	if (!guest_check(raft_of(log), call))
		return embedded_ops.find(log, call, topic, partition, time_ms, ret_offset);
	r = guest_ask(raft_of(log), call, &question, &answer);
	if (r == 0)
		*ret_offset = answer.next;
	return r;
}

static int position(struct log *log, struct cell_call *call, const char *topic,
		    const char *group, uint32_t partition, uint64_t *ret_offset)
{
	char name[NOTE_NAME_SIZE];
	struct cell_bytes value;
	int r = catch_up(&raft_of(log)->copy, call);

	if (r == 0)
		r = raft_note(raft_of(log), call,
			      position_name(name, topic, group, partition), &value);
	if (r == 0)
		*ret_offset = note_number(value);
	return r;
}

const struct cell_error *raft_trouble(const struct raft *raft)
{
	if (raft->full.code)
		return &raft->full;
	if (raft->is_guest)
		return &raft->trouble;
	return raft->follower.is_running && raft->failure.code ? &raft->failure
							       : &raft->trouble;
}

/* ---- the service Fellow ---- */

static int fellow_check(struct cell_call *call)
{
	if (facts_caller_is(call, STREAM_CELL))
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the cell stream calls this method");
}

static int on_wake(struct cell_call *call, void *raft)
{
	return fellow_check(call) ?: copy_await(raft, call, 0);
}

static int on_propose(struct cell_call *call, void *raft, const struct topics_encoded *in,
		      struct topics_results *out)
{
	const struct cell_bytes entry = { .len = in->n_entry, .at = in->entry };
	uint64_t *results = NULL;
	const char *leader;
	int r;

	if (in->changes <= in->n_entry)
		results =
			cell_arena_calloc(cell_arena(call), in->changes + 1, sizeof *results);
	if (!results)
		return no_memory(cell_error_slot(call), "%" PRIu64 " results", in->changes);
	*out = (struct topics_results){ .n_results = in->changes, .results = results };
	r = fellow_check(call);
	if (r < 0)
		return r;
	r = copy_await(raft, call, 0);
	if (r < 0)
		return r;
	return append_here(raft, call, entry, in->grows, in->changes, results, &leader);
}

static int on_copy(struct cell_call *call, void *userdata, struct topics_entry_sink *out)
{
	struct raft *raft = userdata;
	int r = fellow_check(call);

	if (r == 0 && !raft->is_ready) {
		follower_start(&raft->follower);
		r = cell_refuse(call, CELL_UNAVAILABLE, "the copy of %s is not ready",
				raft->self->node);
	}
	if (r < 0)
		return r;
	raft->n_senders++;
	r = store_send(&raft->copy.store, call, out);
	raft->n_senders--;
	condition_wake(&raft->copy.changed);
	return r;
}

/* The standbys of all groups share a recent answer. */
static bool is_stuck(struct raft *raft, struct cell_call *call)
{
	if (task_lock_take(&raft->stuck.looking, call) < 0)
		return false;
	if (clock_ms(CLOCK_MONOTONIC) >= raft->stuck.looked_ms + LOOK_MS / 2) {
		const bool is_so = copy_is_stuck(raft, call);

		/* A standby that has left learns nothing about the copy. */
		if (!cell_call_is_cancelled(call)) {
			raft->stuck.is_so = is_so;
			raft->stuck.looked_ms = clock_ms(CLOCK_MONOTONIC);
		}
	}
	task_lock_release(&raft->stuck.looking);
	return raft->stuck.is_so;
}

/*
 * A standby must take over if this node cannot deliver: its copy is stuck, as on a full disk,
 * or the subscriber has moved away.
 */
static int steering_await(struct raft *raft, struct cell_call *call, struct group *group)
{
	const struct cell_arena_mark mark = cell_mark(call);
	int r = condition_wait(&group->steered, cell_within_ms(call, LOOK_MS));

	if (cell_call_is_cancelled(call))
		return r;
	if (group->troubles[TROUBLE_REACH].code && !group->n_running) {
		condition_wake(&group->steered); /* all standbys must hear of it at once */
		return cell_refuse(call, CELL_UNAVAILABLE, "%s does not reach %s",
				   raft->self->node, group->declared.cell);
	}
	if (r == CELL_DEADLINE_EXCEEDED) {
		if (!raft->is_guest && is_stuck(raft, call))
			return cell_refuse(call, CELL_UNAVAILABLE, "the copy of %s is stuck",
					   raft->self->node);
		r = 0;
	}
	cell_rewind(call, mark);
	return r;
}

/* Whether this node delivers to GROUP, or has claimed it and is about to. */
static bool holds_group(struct raft *raft, struct cell_call *call, const struct group *group)
{
	char holder[FOLLOWER_NODE_SIZE];

	if (!list_is_empty(&group->lanes))
		return true;
	if (!group->is_supervised ||
	    holder_read(raft, call, group->topic->name, group->name, holder) < 0)
		return false;
	return strcmp(holder, raft->self->node) == 0;
}

static int on_attend(struct cell_call *call, void *userdata, const struct stream_name *in,
		     struct common_empty_sink *)
{
	struct raft *raft = userdata;
	struct group *group = group_find(raft->self, in->topic, in->group);
	int r = fellow_check(call);

	if (r < 0 || !group)
		return r;
	cell_idle_begin(call);
	r = catch_up(&raft->copy, call);
	while (r == 0 && holds_group(raft, call, group))
		r = steering_await(raft, call, group);
	cell_idle_end(call);
	return r;
}

static int on_ask(struct cell_call *call, void *raft, const struct topics_question *in,
		  struct topics_answer *out)
{
	return fellow_check(call) ?: guest_answer(raft, call, in, out);
}

static int on_replicate(struct cell_call *call, void *userdata, const struct stream_name *in,
			struct stream_move *out)
{
	struct raft *raft = userdata;

	return fellow_check(call)
		       ?: mode_replicate_for_peer(raft->self, call, in->topic, out);
}

static int on_offer(struct cell_call *call, void *raft, const struct topics_candidate *in,
		    struct topics_candidate *out)
{
	return fellow_check(call) ?: seed_offer(raft, call, in->log, out);
}

int raft_new(struct stream *self, struct cell_call *call)
{
	static const struct topics_fellow_handlers handlers = {
		.wake = on_wake,
		.propose = on_propose,
		.copy = on_copy,
		.attend = on_attend,
		.ask = on_ask,
		.replicate = on_replicate,
		.offer = on_offer,
	};
	struct raft *raft = self->raft = calloc(1, sizeof *raft);
	struct cell_arena *arena = cell_arena(call);

	if (!raft)
		return no_memory(cell_error_slot(call), "the replicated log");
	raft->folder = cell_arena_printf(arena, "%s/raft", self->folder);
	raft->new_folder = cell_arena_printf(arena, "%s/raft.new", self->folder);
	raft->old_folder = cell_arena_printf(arena, "%s/raft.old", self->folder);
	if (!raft->folder || !raft->new_folder || !raft->old_folder)
		return no_memory(cell_error_slot(call), "the replicated log");
	raft->self = self;
	raft->ops = embedded_ops;
	raft->ops.append = append;
	raft->ops.read = records_read;
	raft->ops.bounds = bounds;
	raft->ops.find = find;
	raft->ops.position = position;
	raft->ops.claim = claim;
	raft->copy.log = (struct log){ .ops = &raft->ops, .kind = "raft" };
	raft->copy.catch_up = catch_up;
	copy_init(raft);
	queue_init(&raft->copy.appends, appends_write, raft);
	queue_init(&raft->copy.upkeep, upkeep_write, raft);
	return cell_serve(call, &topics_fellow_service, &handlers, raft);
}

void raft_free(struct raft *raft)
{
	if (raft)
		store_close(&raft->copy.store);
	free(raft);
}
