/* Each delivery is a task that makes one attempt, and then tells the schedule. */
#include "client/resume.h"
#include "outdated.h"
#include "replay.h"
#include "sealing.h"
#include "stand_in.h"
#include "stream.h"
#include "translate.h"

#include "core.cell.h"

#include <cell/context.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/deliver.h>
#include <cell/internal/encode.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/json/json.h>
#include <cell/internal/node.h>
#include <cell/internal/personal_message.h>
#include <cell/internal/raw.h>
#include <cell/permanent.h>
#include <cell/pool.h>
#include <cell/test_node.h>
#include <sodium.h>
#include <stdio.h>

/* The pauses of a group whose cell cannot be reached. Health omits the short ones. */
#define PAUSE_MIN_MS      10
#define PAUSE_REPORTED_MS 160
#define PAUSE_MAX_MS      10000
/* How long an inbox remembers a message of a topic that keeps it for ever: ten years. */
#define KEEP_MAX_S 315360000
/* Retention is up to an hour late, and a message in memory may wait longer still. */
#define KEEP_MORE_S 86400
#define KEY_BYTES   16

static uint64_t ahead_ms(void)
{
	return (uint64_t)cell_time_ahead() / 1000;
}

uint64_t deliver_now_ms(void)
{
	return clock_ms(CLOCK_MONOTONIC) + ahead_ms();
}

/* ---- one attempt ---- */

char *deliver_id(const struct stream_record *record, char out[static RECORD_TEXT_MAX + 1])
{
	if (!*record_text(record, HEADER_ID, out))
		(void)snprintf(out, RECORD_TEXT_MAX + 1, "%u:%" PRIu64 ":%" PRId64,
			       record->partition, record->offset, record->time_ms);
	return out;
}

/* A process can watch only 64 cells. Without a pool, one instance gets all calls. */
static int pool_open(struct group *group, struct cell_call *call, const char *cell)
{
	struct group *other;
	int r = task_lock_take(&group->pooling, call);

	if (r < 0)
		return r;
	groups_walk(other, group->self)
		if (!group->pool && strcmp(other->declared.cell, cell) == 0)
			group->pool = other->pool;
	if (!group->pool) {
		struct cell_pool *pool =
			cell_pool_open(call, cell, CELL_POOL_LEAST_IN_FLIGHT);

		if (!pool && cell_error(call)->code != CELL_RESOURCE_EXHAUSTED)
			r = cell_error(call)->code;
		group->pool = strcmp(group->declared.cell, cell) == 0 ? pool : NULL;
	}
	task_lock_release(&group->pooling);
	return r;
}

/*
 * CALL, directed to an instance. That starts one if needed, which registers. NULL: see CALL.
 */
static struct cell_call *reach(struct group *group, struct cell_call *call, uint64_t instance)
{
	const char *cell = cell_arena_strdup(cell_arena(call), group->declared.cell);

	if (!cell) {
		(void)no_memory(cell_error_slot(call), "a name");
		return NULL;
	}
	if (group->test)
		return call;
	if (instance)
		return cell_to(call, cell, instance);
	if (!group->pool && pool_open(group, call, cell) < 0)
		return NULL;
	if (group->pool && !group->skips_pool)
		return cell_pool_next(group->pool, call);
	return cell_to(call, cell, 0);
}

/* The topic or the group may have changed since the group's cell started. */
static int fit_learn(struct group *group, struct cell_call *call)
{
	const struct topic *topic = group->topic;

	if (!group->type)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "%s does not subscribe to it", group->declared.cell);
	if (group_check_fit(topic, call, &group->declared, group->type) < 0)
		return cell_wrap(cell_error_slot(call), CELL_FAILED_PRECONDITION,
				 "%s does not fit the topic", group->declared.cell);
	if (topic_check_reader(topic, call, group->declared.cell) < 0)
		return CELL_PERMISSION_DENIED;
	if (sealing_check_kind(topic, call, group->declared.cell, group->type) < 0)
		return CELL_FAILED_PRECONDITION;
	if (topic->type && !fit_is_subset(topic->type, group->type))
		group->fit = FIT_RENUMBERED;
	else
		group->fit = FIT_SAME;
	return 0;
}

/* Without its member, a tombstone would look like a message of zeros. */
static int tombstone_make(const struct schema_message *type, struct cell_call *call,
			  struct cell_bytes *ret_request)
{
	json_auto_t *json = json_pack("{s:b}", MEMBER_TOMBSTONE, true);

	if (!json)
		return no_memory(cell_error_slot(call), "a tombstone");
	if (!schema_field_named(type, MEMBER_TOMBSTONE))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"a tombstone deletes this key; to get those, add `bool " MEMBER_TOMBSTONE
			"` to the subscriber's message");
	return json_to_bytes(type, json, 0, type->short_name, cell_arena(call),
			     &ret_request->at, &ret_request->len, cell_error_slot(call));
}

static int request_make(const struct group *group, struct cell_call *call,
			const struct stream_record *record, struct cell_bytes *ret_request)
{
	struct cell_bytes value;
	const struct cell_bytes sealed = record_sealed(record, &value);
	const struct topic *topic = group->topic;
	const struct translation translation = {
		.topic = &topic->declared,
		.from = NAMES_OF(topic),
		.to = NAMES_OF(group),
		.is_one_program = strcmp(topic->declared.program, group->declared.cell) == 0,
		.arena = cell_arena(call),
		.err = cell_error_slot(call),
	};
	char why[RECORD_TEXT_MAX + 1];
	int r = 0;

	if (*record_text(record, HEADER_UNDECODED, why) && strcmp(why, UNDECODED_SEALED) != 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s", why);
	if (record_is_json(record))
		r = translate_json(&translation, value, ret_request);
	else if (group->fit == FIT_RENUMBERED)
		r = translate_protobuf(&translation, value, ret_request);
	else
		*ret_request = value;
	if (r < 0 || !sealed.len)
		return r;
	return translate_sealed(&translation, sealed, ret_request);
}

enum outcome deliver_request(struct group *group, struct cell_call *call,
			     const struct stream_record *record,
			     struct cell_bytes *ret_request)
{
	int r;

	if (group->fit == FIT_UNKNOWN && fit_learn(group, call) < 0)
		return OUTCOME_UNREACHED;
	if (record_header(record, HEADER_TOMBSTONE).at)
		r = tombstone_make(group->type, call, ret_request);
	else
		r = request_make(group, call, record, ret_request);
	if (r == -ENOMEM)
		return OUTCOME_UNREACHED;
	return r < 0 ? OUTCOME_BROKEN : OUTCOME_DONE;
}

static void value_add(struct cell_entry *values, size_t *n, const char *name, const void *at,
		      size_t len)
{
	if (len > RECORD_KEY_MAX)
		len = RECORD_KEY_MAX;
	if (len)
		values[(*n)++] = (struct cell_entry){ .name = name, .value = at, .len = len };
}

/* How long an inbox must remember a message of TOPIC. */
static uint64_t keep_s(const struct topic *topic)
{
	const uint64_t retention_s = (topic->declared.settings->retention_ms + 999) / 1000;

	if (!retention_s || retention_s >= KEEP_MAX_S)
		return KEEP_MAX_S;
	return retention_s + KEEP_MORE_S;
}

/* The idempotency key of RECORD in GROUP, in OUT. Each INSTANCE has its own. */
static struct cell_bytes key_make(const struct group *group, uint64_t instance,
				  const struct stream_record *record,
				  uint8_t out[static KEY_BYTES])
{
	char id[RECORD_TEXT_MAX + 1], text[3 * RECORD_TEXT_MAX];
	int len = snprintf(text, sizeof text, "%s %s %s", group->topic->name, group->name,
			   deliver_id(record, id));

	if (instance)
		len += sprintf(text + len, " %.63s %" PRIu64, group->self->node, instance);
	(void)crypto_generichash(out, KEY_BYTES, (const uint8_t *)text, (size_t)len, NULL, 0);
	return (struct cell_bytes){ .at = out, .len = KEY_BYTES };
}

/* An inbox knows a message by the method that has handled it. Name all but METHOD. */
static void methods_add(struct cell_entry *values, size_t *n, const struct group *group,
			const char *method)
{
	const struct topics_group *declared = &group->declared;

	/* How an inbox writes a method's name depends on the name of its cell. */
	if (declared->n_cell_names || strcmp(declared->method, method) != 0)
		value_add(values, n, "cell-former-method", declared->method,
			  strlen(declared->method));
	for (size_t i = 0; i < declared->n_former_methods && i < FORMER_METHODS_MAX; i++) {
		const char *former = declared->former_methods[i];

		if (strcmp(former, method) != 0)
			value_add(values, n, "cell-former-method", former, strlen(former));
	}
}

/* A rollout does not blame a version for a message that the old one may have failed too. */
static bool is_excused(const struct group *group, const struct attempt *attempt)
{
	/* The group moves here from another cell, or is new. */
	if (group->declared.is_arriving)
		return group->declared.n_cells > 1;
	return attempt->number > 1 || attempt->may_repeat;
}

/* TO, with the values and the trace of RECORD for METHOD. The user is only a value. */
static struct cell_call *with_context(const struct group *group, struct cell_call *to,
				      const char *method, const struct stream_record *record,
				      const struct attempt *attempt)
{
	static const char *const passed[] = { HEADER_FROM, HEADER_USER, HEADER_TYPE };
	char numbers[3][24], place[4 * 24];
	uint8_t trace[TRACE_BYTES];
	struct cell_entry values[10 + FORMER_METHODS_MAX + 1];
	size_t n = 0;

	value_add(values, &n, "cell-topic", group->topic->present_name,
		  strlen(group->topic->present_name));
	value_add(values, &n, "cell-key", record->key, record->n_key);
	value_add(values, &n, "cell-offset", numbers[0],
		  (size_t)sprintf(numbers[0], "%" PRIu64, record->offset));
	value_add(values, &n, "cell-attempt", numbers[1],
		  (size_t)sprintf(numbers[1], "%u", attempt->number));
	if (is_excused(group, attempt))
		value_add(values, &n, "cell-excused", "1", 1);
	value_add(values, &n, "cell-keep", numbers[2],
		  (size_t)sprintf(numbers[2], "%" PRIu64, keep_s(group->topic)));
	if (group->broadcast.is_running) {
		int len = sprintf(place, "%u %u %" PRIu64 " %" PRId64,
				  replay_log_id(group->self, group->topic, group->log),
				  record->partition, record->offset, record->time_ms);

		value_add(values, &n, RESUME_PLACE_VALUE, place, (size_t)len);
	}
	for (size_t i = 0; i < sizeof passed / sizeof *passed; i++) {
		struct cell_bytes value = record_header(record, passed[i]);

		value_add(values, &n, passed[i], value.at, value.len);
	}
	methods_add(values, &n, group, method);
	if (record_trace_read(record, trace))
		cell_call_set_trace(to, trace);
	return cell_with_values(to, (struct cell_entries){ .items = values, .n = n });
}

static void on_reply(void *event)
{
	cell_event_set(event);
}

/* The status of a call that reaches no handler. TO keeps its error. */
static int probe(struct cell_call *to, struct cell_ref *ref, const char *method,
		 const char *request)
{
	const struct cell_error before = *cell_error(to);
	struct cell_bytes reply;
	int r = cell_invoke_bytes(to, ref, CELL_CHANNEL_DELIVER, method,
				  (const uint8_t *)request, strlen(request), &reply.at,
				  &reply.len);

	*cell_error_slot(to) = before;
	return r;
}

/*
 * Whether the cell refuses every call, as one on another node may. No method has an empty
 * name.
 */
static bool refuses_all(struct cell_call *to, struct cell_ref *ref)
{
	return probe(to, ref, "", "") == CELL_PERMISSION_DENIED;
}

/* A library that opens sealed members reports damaged ones as CELL_DATA_LOSS. */
static int opening_check(struct cell_call *to, struct cell_ref *ref, const char *method)
{
	static const char damaged[] = CELL_PERSONAL_TAG "\x01\xff" PERSONAL_MUST_OPEN;

	if (probe(to, ref, method, damaged) != CELL_INVALID_ARGUMENT)
		return 0;
	return cell_refuse(to, CELL_FAILED_PRECONDITION,
			   "the subscriber's libcell is too old for sealed members; "
			   "build and deploy it again");
}

/* A call of a subscriber that waits for its answer. */
struct pending {
	struct list node;
	uint64_t instance; /* 0: on another node */
	bool is_retired;   /* its instance was told to drain, and has not crashed */
};

/* The groups' pools watch the subscribers. */
void deliver_on_instance(void *userdata, const struct core_instance_info *info, const char *)
{
	struct stream *self = userdata;
	struct pending *pending;
	struct group *group;

	groups_walk(group, self)
		if (!info || strcmp(info->cell, group->declared.cell) == 0)
			broadcast_review(group);
	list_walk(pending, &self->pending, struct pending, node)
		if (info && info->instance == pending->instance)
			pending->is_retired = info->retired;
}

/* libcell must not repeat the call: we count the attempts. */
static enum outcome send_once(struct group *group, struct cell_call *to,
			      const char *method_name, struct cell_bytes request,
			      struct attempt *attempt)
{
	static struct cell_ref ref = { .cell = "" };
	const uint32_t timeout_ms = group->declared.settings->timeout_ms;
	const char *name = cell_arena_strdup(cell_arena(to), method_name) ?: "";
	const struct cell_method method = { .name = name,
					    .full_name = name,
					    .hash = cell_method_hash(name),
					    .channel = CELL_CHANNEL_DELIVER,
					    .in = &cell_raw_type,
					    .out = &cell_raw_type };
	struct cell_raw in = { .bytes = request.at, .len = request.len }, out;
	struct cell_event replied = { 0 };
	struct pending pending = { 0 };
	struct cell_future future;
	bool was_lost, was_cut, was_sent, is_permanent;
	int waited, r;

	to = cell_within_ms(to, timeout_ms);
	future = cell_invoke_start(to, &ref, &method, &in);
	cell_future_notify(&future, on_reply, &replied);
	pending.instance = cell_future_instance(&future);
	list_append(&group->self->pending, &pending.node);
	waited = cell_event_wait(to, &replied);
	list_unlink(&pending.node);
	was_lost = cell_future_was_lost(&future);
	was_cut = cell_future_was_cut(&future);
	r = cell_future_take(&future, &out, &was_sent);
	is_permanent = cell_error_is_permanent(to, r);
	if (was_sent && r != CELL_UNIMPLEMENTED)
		attempt->is_unanswered = waited < 0 || was_lost || was_cut ||
					 r == CELL_DEADLINE_EXCEEDED || r == CELL_CANCELLED;
	if (r == CELL_INVALID_ARGUMENT && cell_personal_message_is_sealed(request) &&
	    opening_check(to, &ref, name) < 0)
		return OUTCOME_UNREACHED;
	if (is_permanent)
		return OUTCOME_BROKEN;
	if (r < 0 && error_has_mark(to, MARK_NO_KEY))
		return OUTCOME_UNREACHED;
	group->skips_pool = r == CELL_PERMISSION_DENIED && refuses_all(to, &ref);
	if (r == 0)
		return OUTCOME_DONE;
	/* An old or a new version of the cell may lack the method. */
	if (!was_sent || group->skips_pool || r == CELL_UNIMPLEMENTED ||
	    waited == CELL_CANCELLED)
		return OUTCOME_UNREACHED;
	/* A drain has ended the call. A runtime may answer for a handler that it cancels. */
	if (was_cut || (pending.is_retired && (was_lost || r == CELL_CANCELLED)))
		return OUTCOME_UNREACHED;
	if (waited < 0)
		(void)cell_refuse(to, waited, "no answer within %u ms", timeout_ms);
	else if (was_lost)
		(void)cell_wrap(cell_error_slot(to), r,
				"the subscriber ended during the call");
	return was_lost ? OUTCOME_CRASHED : OUTCOME_FAILED;
}

static enum outcome record_send(struct group *group, struct cell_call *to, uint64_t instance,
				const char *method, const struct stream_record *record,
				struct attempt *attempt, struct cell_bytes request)
{
	uint8_t room[KEY_BYTES];
	const struct cell_bytes key = key_make(group, instance, record, room);

	to = with_context(group, to, method, record, attempt);
	if (group->test)
		return stand_in_deliver(group, to, key, request);
	return send_once(group, cell_with_key(to, key.at, key.len), method, request, attempt);
}

static enum outcome outcome_count(struct group *group, enum outcome outcome)
{
	if (outcome == OUTCOME_DONE)
		group->n_delivered++;
	else if (outcome != OUTCOME_UNREACHED)
		group->n_failed++;
	return outcome;
}

enum outcome deliver_once(struct group *group, struct cell_call *call,
			  const struct stream_record *record, struct attempt *attempt)
{
	return deliver_to(group, call, 0, record, attempt);
}

enum outcome deliver_to(struct group *group, struct cell_call *call, uint64_t instance,
			const struct stream_record *record, struct attempt *attempt)
{
	struct cell_call *to = reach(group, call, instance);
	struct cell_bytes request;
	enum outcome outcome;

	if (!to)
		return OUTCOME_UNREACHED;
	outcome = deliver_request(group, call, record, &request);
	if (outcome != OUTCOME_DONE)
		return outcome_count(group, outcome);
	outcome = record_send(group, to, instance, group->declared.method, record, attempt,
			      request);
	/* The instance is of the other version, which has another name for the function. */
	if (outcome == OUTCOME_UNREACHED && cell_error(to)->code == CELL_UNIMPLEMENTED &&
	    *group->declared.older_method)
		outcome = record_send(group, to, instance, group->declared.older_method,
				      record, attempt, request);
	return outcome_count(group, outcome);
}

/* ---- what follows from it ---- */

struct delivery {
	struct lane *lane;
	struct slot *slot;
	uint64_t serial; /* 0 if others were running when it began */
};

static void group_pause(struct group *group, struct cell_call *call)
{
	const uint64_t now_ms = deliver_now_ms();

	if (now_ms >= group->paused_until_ms) {
		group->pause_ms = backoff_next(group->pause_ms, PAUSE_MIN_MS, PAUSE_MAX_MS);
		group->paused_until_ms = now_ms + group->pause_ms;
	}
	if (group->pause_ms >= PAUSE_REPORTED_MS)
		(void)group_note(group, TROUBLE_REACH, call,
				 cell_error(call)->code ?: CELL_UNAVAILABLE);
}

/*
 * A crash ends all calls of an instance, and only one of them may be to blame. So each of
 * them runs alone next time, and none becomes a dead letter for a crash that it shared.
 */
static void failure_settle(const struct delivery *it, struct cell_call *call,
			   const struct stream_record *record, const struct attempt *attempt,
			   enum outcome outcome)
{
	struct group *group = it->lane->group;
	const struct stream_subscription of = *group->declared.settings;
	const bool is_shared = outcome == OUTCOME_CRASHED && it->serial != group->n_started;
	struct slot *slot = it->slot;
	uint64_t pause_ms = backoff_nth(slot->attempts++, of.backoff_ms, BACKOFF_MAX_MS);

	slot->is_suspect = outcome == OUTCOME_CRASHED;
	if (outcome == OUTCOME_BROKEN || (slot->attempts > of.retries && !is_shared)) {
		if (group_note(group, TROUBLE_DEAD, call,
			       dead_add(it->lane, call, record, attempt)) == 0) {
			schedule_finish(&it->lane->schedule, slot);
			return;
		}
		if (pause_ms > PAUSE_MAX_MS)
			pause_ms = PAUSE_MAX_MS;
	}
	if (slot->attempts >= STUCK_ATTEMPTS)
		(void)group_note(group, TROUBLE_STUCK, call,
				 cell_wrap(cell_error_slot(call), CELL_ABORTED,
					   "message %" PRIu64 " has failed %u times",
					   slot->offset, slot->attempts));
	schedule_retry(&it->lane->schedule, slot,
		       deliver_now_ms() + backoff_jitter(pause_ms, randombytes_random()));
}

static bool has_stuck(const struct group *group)
{
	const struct slot *slot;
	struct lane *lane;

	lanes_walk(lane, group) {
		if (!lane->is_open)
			continue;
		list_walk(slot, &lane->schedule.slots, struct slot, node)
			if (slot->attempts >= STUCK_ATTEMPTS)
				return true;
	}
	return false;
}

static void delivery_task(struct cell_call *call, void *userdata)
{
	const struct delivery it = *(struct delivery *)userdata;
	struct group *group = it.lane->group;
	const bool was_stuck = it.slot->attempts >= STUCK_ATTEMPTS;
	struct attempt attempt = { .number = it.slot->attempts + 1,
				   .may_repeat = it.slot->offset < it.lane->opened_end,
				   .is_unanswered = it.slot->is_unanswered };
	enum outcome outcome = OUTCOME_UNREACHED;
	struct stream_record record;

	free(userdata);
	if (stream_record_type.decode(&record, it.slot->record, it.slot->len,
				      CELL_DECODE_BYTES_STAY, cell_arena(call),
				      cell_error_slot(call)) == 0)
		outcome = deliver_once(group, call, &record, &attempt);
	it.slot->is_unanswered = attempt.is_unanswered;
	if (outcome == OUTCOME_UNREACHED) {
		it.slot->is_running = false;
		group_pause(group, call);
	} else {
		group->pause_ms = 0;
		group->troubles[TROUBLE_REACH].code = 0;
	}
	if (outcome == OUTCOME_DONE) {
		if (it.slot->attempts > group->declared.settings->retries)
			group->troubles[TROUBLE_DEAD].code = 0;
		schedule_finish(&it.lane->schedule, it.slot);
	} else if (outcome != OUTCOME_UNREACHED) {
		failure_settle(&it, call, &record, &attempt, outcome);
	}
	if (was_stuck && !has_stuck(group))
		group->troubles[TROUBLE_STUCK].code = 0;
	group->is_exclusive = false;
	group->n_running--;
	condition_wake(&group->settled);
	lane_proceed(it.lane);
	deliver_due(group);
}

static void lanes_spill(struct group *group)
{
	struct lane *lane;

	lanes_walk(lane, group)
		if (lane->is_open && schedule_spill(&lane->schedule))
			lane_proceed(lane);
}

/* Lanes take turns. Lowers *DUE_MS if a message must wait. */
static bool delivery_start(struct group *group, uint64_t now_ms, uint64_t *due_ms)
{
	struct delivery *it;
	struct slot *slot = NULL;
	struct lane *lane;

	lanes_walk(lane, group)
		if (lane->is_open && (slot = schedule_peek(&lane->schedule, now_ms, due_ms)))
			break;
	if (!slot)
		lanes_spill(group);
	if (!slot || (slot->is_suspect && group->n_running))
		return false;
	it = malloc(sizeof *it);
	if (!it || cell_spawn_task(group->self->root, delivery_task, it) < 0) {
		free(it);
		*due_ms = now_ms + PAUSE_REPORTED_MS;
		return false;
	}
	group->n_started++;
	*it = (struct delivery){ .lane = lane, .slot = slot };
	if (!group->n_running)
		it->serial = group->n_started;
	group->n_running++;
	group->is_exclusive = slot->is_suspect;
	slot->is_running = true;
	list_move(&group->lanes, &lane->node);
	return true;
}

static bool may_start(const struct group *group, uint64_t now_ms)
{
	if (now_ms < group->paused_until_ms || group->self->holds_deliveries)
		return false;
	if (group->is_stopping || group->is_exclusive || group->is_redriving)
		return false;
	if (group->is_held && outdated_holds(group))
		return false;
	return group->n_running < group->declared.settings->parallel;
}

void deliver_due(void *userdata)
{
	const uint64_t now_ms = deliver_now_ms();
	struct group *group = userdata;
	uint64_t due_ms =
		now_ms < group->paused_until_ms ? group->paused_until_ms : SCHEDULE_NEVER;

	while (may_start(group, now_ms) && delivery_start(group, now_ms, &due_ms))
		continue;
	if (!group->timer)
		return;
	if (due_ms == SCHEDULE_NEVER)
		cell_timer_set(group->timer, UINT64_MAX);
	else
		cell_timer_set(group->timer, (due_ms - ahead_ms()) * 1000000);
}
