/*
 * A group's dead letters are the topic TOPIC.GROUP.dead, in the same log. The group's
 * position in that topic is below the letters that wait, and above those that were redriven.
 */
#include "handover.h"
#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <sodium.h>

#define PAGE_RECORDS 256
#define PAGE_BYTES   ((size_t)1 << 20)
#define WRITE_MS     30000
#define REDRIVE_MS   500 /* then the group's other messages get a turn */

/* A topic may change its log during a redrive, but the group follows only afterwards. */
static struct log *log_of(struct group *group)
{
	return group->is_supervised ? group->log : topic_log(group->self, group->topic);
}

/* If this fails, health says so, and the next look at the letters tries again. */
static void handled_erase(struct group *group, struct cell_call *call, uint64_t position)
{
	struct log *log = log_of(group);
	int r = 0;

	if (log->ops->erase)
		r = log->ops->erase(log, call, group->dead_topic, position);
	if (r < 0)
		(void)cell_wrap(cell_error_slot(call), r, "old dead letters may return");
	(void)group_note(group, TROUBLE_ERASE, call, r);
}

static int dead_topic_ensure(struct group *group, struct log *log, struct cell_call *call)
{
	const struct log_topic request = { .name = group->dead_topic, .partitions = 1 };
	uint32_t partitions = 1;
	int r;

	if (group->has_dead_topic)
		return 0;
	r = log->ops->ensure(log, call, &request, &partitions);
	if (r == 0 && partitions != 1)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "the topic %s must have one partition, not %u",
				   request.name, partitions);
	group->has_dead_topic = r == 0;
	return r;
}

int dead_bounds(struct group *group, struct cell_call *call, struct log_bounds *ret_bounds)
{
	struct log *log = log_of(group);
	struct log_bounds bounds;
	uint64_t position;
	int r = dead_topic_ensure(group, log, call);

	if (r < 0)
		return r;
	r = log->ops->position(log, call, group->dead_topic, group->name, 0, &position);
	if (r < 0)
		return r;
	r = log->ops->bounds(log, call, group->dead_topic, 0, &bounds);
	if (r < 0)
		return r;
	if (position > bounds.first && position <= bounds.end) {
		handled_erase(group, call, position);
		bounds.first = position;
	} else {
		group->troubles[TROUBLE_ERASE].code = 0;
	}
	r = log_count(log, call, group->dead_topic, 0, bounds, &group->n_dead);
	if (r == 0)
		*ret_bounds = bounds;
	return r;
}

/* Moves BOUNDS->first on. */
static int page_read(struct group *group, struct cell_call *call, struct log_bounds *bounds,
		     struct log_batch *ret_batch)
{
	const struct log_range range = { .topic = group->dead_topic,
					 .from = bounds->first,
					 .max = PAGE_RECORDS,
					 .max_bytes = PAGE_BYTES,
					 .waits = true };
	int r = log_of(group)->ops->read(log_of(group), call, &range, ret_batch);

	if (r == 0)
		bounds->first = ret_batch->next;
	return r;
}

/* The record that became LETTER. */
static int letter_open(struct cell_call *call, const struct stream_record *letter,
		       struct stream_record *ret_record)
{
	struct stream_record record = *letter;
	char text[RECORD_TEXT_MAX + 1], *end;
	int r = 0;

	record.partition =
		(uint32_t)strtoul(record_text(letter, HEADER_ORIGIN, text), &end, 10);
	record.offset = *end ? strtoull(end + 1, NULL, 10) : SCHEDULE_NEVER;
	record.n_headers = 0;
	record.headers = NULL;
	for (size_t i = 0; r == 0 && i < letter->n_headers; i++) {
		struct stream_header header = letter->headers[i];

		if (strcmp(header.name, HEADER_FIRST_ID) == 0)
			header.name = HEADER_ID;
		else if (starts_with(header.name, HEADER_DEAD) ||
			 strcmp(header.name, HEADER_ID) == 0)
			continue;
		r = cell_append(call, record.n_headers, record.headers, header);
	}
	*ret_record = record;
	return r;
}

/* The headers that say where LETTER is from, and why RECORD has become it. */
static int reason_add(struct cell_call *call, struct stream_record *letter,
		      const struct stream_record *record, const struct cell_error *why,
		      uint64_t attempts)
{
	struct cell_arena *arena = cell_arena(call);
	const char *origin =
		cell_arena_printf(arena, "%u:%" PRIu64, record->partition, record->offset);
	const char *count = cell_arena_printf(arena, "%" PRIu64, attempts);
	const char *error =
		cell_arena_printf(arena, "%s: %s", cell_status_name(why->code), why->text);
	int r = record_add(call, letter, HEADER_ORIGIN, origin);

	if (r < 0)
		return r;
	r = record_add(call, letter, HEADER_ATTEMPTS, count);
	if (r < 0)
		return r;
	return record_add(call, letter, HEADER_ERROR, error);
}

/* The letter gets an id of its own, as a log may leave out one that it has seen. */
static int letter_write(struct group *group, struct cell_call *call,
			const struct stream_record *record, const struct cell_error *why,
			const struct attempt *last)
{
	struct stream_record letter = { .n_key = record->n_key,
					.key = record->key,
					.n_value = record->n_value,
					.value = record->value,
					.time_ms = (int64_t)clock_ms(CLOCK_REALTIME) };
	char id[RECORD_TEXT_MAX + 1];
	int r = record_add(call, &letter, HEADER_ID, rpc_new_id(group->self, call));

	for (size_t i = 0; r == 0 && i < record->n_headers; i++)
		if (strcmp(record->headers[i].name, HEADER_ID) != 0 &&
		    !starts_with(record->headers[i].name, HEADER_DEAD))
			r = cell_append(call, letter.n_headers, letter.headers,
					record->headers[i]);
	if (r < 0)
		return r;
	r = record_add(call, &letter, HEADER_FIRST_ID, deliver_id(record, id));
	if (r < 0)
		return r;
	r = reason_add(call, &letter, record, why, last->number);
	if (r == 0 && last->is_unanswered)
		r = record_add(call, &letter, HEADER_DOUBT, group->declared.cell);
	if (r < 0)
		return r;
	r = log_of(group)->ops->append(log_of(group), call, group->dead_topic, &letter, 1);
	if (r == 0)
		group->n_dead++;
	return r;
}

/* The offset alone is not enough: a topic that is made again gives it to another record. */
static uint64_t record_hash(const struct stream_record *record)
{
	char id[RECORD_TEXT_MAX + 1];
	uint64_t hash[2];

	(void)deliver_id(record, id);
	(void)crypto_generichash((uint8_t *)hash, sizeof hash, (const uint8_t *)id,
				 strlen(id), NULL, 0);
	return hash[0] ^ record->offset;
}

static int by_number(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

/* After a seek or a crash, a lane meets messages again that are dead letters already. */
static int dead_hashes_load(struct lane *lane, struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const uint64_t position = schedule_position(&lane->schedule);
	struct stream_record record;
	struct log_bounds left = { 0 };
	int r = dead_bounds(lane->group, call, &left);

	lane->n_dead_hashes = 0;
	while (r == 0 && left.first < left.end) {
		struct log_batch batch = { 0 };

		r = page_read(lane->group, call, &left, &batch);
		for (size_t i = 0; r == 0 && i < batch.n; i++) {
			r = letter_open(call, &batch.records[i], &record);
			if (r < 0 || record.partition != lane->partition ||
			    record.offset < position)
				continue;
			if (!array_reserve(lane->dead_hashes, lane->dead_hashes_room,
					   lane->n_dead_hashes + 1))
				return no_memory(cell_error_slot(call),
						 "the list of dead letters");
			lane->dead_hashes[lane->n_dead_hashes++] = record_hash(&record);
		}
		cell_rewind(call, mark);
	}
	if (lane->n_dead_hashes)
		qsort(lane->dead_hashes, lane->n_dead_hashes, sizeof *lane->dead_hashes,
		      by_number);
	lane->has_dead_hashes = r == 0;
	return r;
}

int dead_add(struct lane *lane, struct cell_call *call, const struct stream_record *record,
	     const struct attempt *last)
{
	const struct cell_error why = *cell_error(call);
	const uint64_t hash = record_hash(record);
	struct group *group = lane->group;
	int r;

	call = cell_within_ms(call, WRITE_MS);
	r = task_lock_take(&lane->loading_dead, call);
	if (r == 0) {
		if (!lane->has_dead_hashes)
			r = dead_hashes_load(lane, call);
		task_lock_release(&lane->loading_dead);
	}
	if (r == 0 && lane->n_dead_hashes &&
	    bsearch(&hash, lane->dead_hashes, lane->n_dead_hashes, sizeof *lane->dead_hashes,
		    by_number))
		return 0;
	if (r == 0)
		r = letter_write(group, call, record, &why, last);
	if (r < 0) {
		lane->has_dead_hashes = false; /* a write that failed may have taken effect */
		return cell_wrap(cell_error_slot(call), r,
				 "a key waits, as no dead letter can be written");
	}
	cell_log(CELL_LOG_WARN, "deliver", "dead_letter",
		 "topic=%s group=%s offset=%" PRIu64 " attempts=%u status=%s",
		 group->topic->present_name, group->present_name, record->offset,
		 last->number, cell_status_name(why.code));
	return 0;
}

/* ---- redriving ---- */

struct redriving {
	struct group *group;
	const struct stream_redriving *in;
	struct stream_redriven *out;
};

/* A letter that fails again goes to the end of the topic. */
static int letter_redrive(const struct redriving *it, struct cell_call *call,
			  const struct stream_record *letter)
{
	struct group *group = it->group;
	char text[RECORD_TEXT_MAX + 1];
	struct attempt attempt = { 0 };
	struct stream_record record;
	struct cell_error why;
	enum outcome outcome;

	attempt.number =
		(uint32_t)strtoul(record_text(letter, HEADER_ATTEMPTS, text), NULL, 10) + 1;
	if (letter_open(call, letter, &record) < 0)
		return cell_error(call)->code;
	if (*record_text(letter, HEADER_DOUBT, text) && !it->in->accepts_repeats &&
	    !is_own_cell(&group->declared, text))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"%s may have handled message %" PRIu64
			" before the group moved; to deliver it, add --accept-repeats",
			text, record.offset);
	if (group->outdated_ms && letter->time_ms <= group->outdated_ms &&
	    !it->in->accepts_repeats)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"message %" PRIu64
			" may have been redriven since the full backup; to deliver it, add --accept-repeats",
			record.offset);
	cell_call_set_trace(call, NULL);
	outcome = deliver_once(group, call, &record, &attempt);
	why = *cell_error(call);
	if (outcome == OUTCOME_UNREACHED)
		return why.code ?: CELL_UNAVAILABLE;
	if (outcome == OUTCOME_DONE) {
		it->out->done++;
		return 0;
	}
	it->out->failed++;
	return letter_write(group, call, &record, &why, &attempt);
}

static int redriven_store(struct group *group, struct cell_call *call, uint64_t position)
{
	struct log *log = log_of(group);
	struct lane *lane;
	int r = log->ops->commit(log, call, group->dead_topic, group->name, 0, position);

	lanes_walk(lane, group)
		lane->has_dead_hashes = false;
	if (r == 0 && log->ops->trim)
		r = log->ops->trim(log, call, group->dead_topic, INT64_MAX, position);
	if (r < 0)
		return r;
	return dead_bounds(group, call, &(struct log_bounds){ 0 });
}

/* It runs apart from its caller: a letter that was delivered must also be noted. */
static int page_redrive(struct cell_call *call, void *userdata)
{
	const struct redriving *it = userdata;
	struct group *group = it->group;
	struct log_batch batch = { 0 };
	struct log_bounds left;
	uint64_t until, position, end_ms;
	size_t i = 0;
	int r = dead_bounds(group, cell_within_ms(call, WRITE_MS), &left);

	if (r < 0)
		return r;
	until = it->in->until && it->in->until < left.end ? it->in->until : left.end;
	position = left.first;
	if (position >= until)
		return 0;
	if (it->in->discards) {
		it->out->done = until == left.end ? group->n_dead : until - position;
		return redriven_store(group, call, until);
	}
	r = page_read(group, cell_within_ms(call, WRITE_MS), &left, &batch);
	while (r == 0 && group->n_running)
		r = condition_wait(&group->settled, call);
	end_ms = clock_ms(CLOCK_MONOTONIC) + REDRIVE_MS;
	for (; r == 0 && i < batch.n && batch.records[i].offset < until; i++) {
		if (i && clock_ms(CLOCK_MONOTONIC) >= end_ms)
			break;
		r = letter_redrive(it, call, &batch.records[i]);
		position = batch.records[i].offset;
	}
	if (r == 0)
		position = i < batch.n ? batch.records[i].offset : batch.next;
	it->out->until = position < until ? until : 0;
	if (r < 0) {
		const struct cell_error why = *cell_error(call);

		(void)redriven_store(group, call, position);
		return cell_refuse(call, r, "%s", why.text);
	}
	return redriven_store(group, call, position);
}

int dead_redrive(struct group *group, struct cell_call *call,
		 const struct stream_redriving *in, struct stream_redriven *out)
{
	int r = task_lock_take(&group->control, call);

	if (r < 0)
		return r;
	/* So no key is in two handlers. */
	group->is_redriving = true;
	r = cell_call_apart(call, page_redrive,
			    &(struct redriving){ .group = group, .in = in, .out = out });
	group->is_redriving = false;
	deliver_due(group);
	task_lock_release(&group->control);
	return r;
}
