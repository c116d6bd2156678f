/*
 * Emitting and loading. Both read the aggregate's head, and an emit writes it. So of two
 * transactions that have seen one version, only one commits.
 */
#include "inside.h"

#include "events.cell.h"

#include <cell/auth.h>
#include <cell/origin.h>
#include <cell/personal_message.h>
#include <stdio.h>

#define ID_MAX 200
/* The topic takes 1 MiB, with the envelope. */
#define DATA_MAX (((size_t)1 << 20) - 4096)
/* Another build's snapshot stays so long: during a rollout, two builds run. */
#define OTHER_SNAPSHOT_KEPT (3600 * CELL_TIME_SECOND)

/* One aggregate, in one call. */
struct subject {
	struct known *known;
	const struct cell_table *table;
	struct events_row head;
};

struct cell_events_id *cell_events_id(struct cell_events_id *room, uint64_t id)
{
	(void)snprintf(room->text, sizeof room->text, "%" PRIu64, id);
	return room;
}

int cell_events_get(struct cell_call *call, const struct cell_table *table,
		    struct events_row *row)
{
	int r = cell_table_get(call, table, 0, row, row);

	return r == CELL_NOT_FOUND ? 0 : r;
}

struct cell_cursor cell_events_scan(struct cell_call *call, const struct cell_table *table,
				    const char *aggregate, const char *id, int64_t after,
				    int64_t last)
{
	const struct events_row from = { ROW_EVENT, aggregate, id, .version = after + 1 };
	const struct events_row to = { ROW_EVENT, aggregate, id, .version = last };

	return cell_table_scan(call, table,
			       &(struct cell_scan){
				       .from = &from, .n_from = 4, .to = &to, .n_to = 4 });
}

static int subject_open(struct cell_call *call, const struct cell_aggregate *aggregate,
			const char *id, struct subject *ret)
{
	if (!id || !*id || strlen(id) > ID_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "an id of %s has 1 to %d bytes", aggregate->name, ID_MAX);
	*ret = (struct subject){ cell_events_known(call, aggregate->name),
				 .head = { ROW_HEAD, aggregate->name, .id = id } };
	return ret->known ? cell_events_table(call, &ret->table) : cell_error(call)->code;
}

/* ROW gets MESSAGE as its data. */
static int data_set(struct cell_call *call, struct events_row *row,
		    const struct cell_message_type *type, const void *message)
{
	const size_t bound = type->bound(message);
	uint8_t *bytes =
		bound == SIZE_MAX ? NULL : cell_arena_alloc(cell_arena(call), bound + 1);
	struct cell_bytes data = { .at = bytes };

	if (bytes)
		data.len = (size_t)(type->encode(message, bytes) - bytes);
	if (cell_personal_seal_typed(call, type, CELL_PERSONAL_SEAL, &data) < 0)
		return cell_error(call)->code;
	row->data = data.at;
	row->n_data = data.len;
	if (!bytes || row->n_data > DATA_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "this %s cannot be encoded in %zu bytes", type->name,
				   DATA_MAX);
	return 0;
}

static int data_get(struct cell_call *call, const struct events_row *row,
		    const struct cell_message_type *type, void *ret)
{
	return cell_personal_decode(
		call, type, (struct cell_bytes){ .at = row->data, .len = row->n_data }, ret);
}

/* --- loading --------------------------------------------------------------------------- */

static int event_apply(struct cell_call *call, struct known *known,
		       const struct events_row *row, void *event, void *state)
{
	const struct known_apply *found = cell_events_apply(call, known, row->type);

	return !found ? CELL_FAILED_PRECONDITION
		      : data_get(call, row, found->apply->type, event)
				?: found->apply->run(call, state, event);
}

/* Apply the events after AFTER, up to LAST. What they point to stays in CALL. */
static int replay(struct cell_call *call, const struct subject *it, int64_t after,
		  int64_t last, void *state)
{
	struct cell_cursor cursor;
	const struct events_row *row;
	size_t size = 1;
	void *event;
	int r = 0, ended;

	for (size_t i = 0; i < it->known->n; i++)
		if (size < it->known->applies[i].apply->type->size)
			size = it->known->applies[i].apply->type->size;
	event = cell_arena_alloc(cell_arena(call), size);
	if (!event)
		return cell_refuse(call, -ENOMEM, "no memory for an event");
	cursor = cell_events_scan(call, it->table, it->head.name, it->head.id, after, last);
	while (r == 0 && (row = cell_cursor_next(&cursor)) && row->version == after + 1) {
		r = event_apply(call, it->known, row, event, state);
		after++;
	}
	ended = cell_cursor_end(&cursor);
	if (r == 0 && ended == 0 && after != last)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_DATA_LOSS,
				      "%s %s has lost its event %" PRId64, it->head.name,
				      it->head.id, after + 1);
	return r ?: ended;
}

static void old_snapshots_delete(struct cell_call *call, const struct subject *it,
				 const struct events_row *snapshot)
{
	struct cell_cursor cursor = rows_like(call, it->table, snapshot, 3);

	for (const struct events_row *row; (row = cell_cursor_next(&cursor));)
		if (row->at < snapshot->at - OTHER_SNAPSHOT_KEPT)
			(void)cell_table_delete(call, it->table, row);
	(void)cell_cursor_end(&cursor);
}

/* A snapshot is only a cache, so no failure here counts. */
static void snapshot_put(struct cell_call *call, const struct subject *it,
			 struct events_row *snapshot, const void *state)
{
	snapshot->at = cell_time_now();
	if (data_set(call, snapshot, it->known->aggregate->type, state) < 0)
		return;
	if (!snapshot->number)
		old_snapshots_delete(call, it, snapshot);
	snapshot->number = it->head.number;
	(void)cell_table_put(call, it->table, snapshot);
}

/* The snapshot is read first, so that it is not ahead of the head. */
static int load(struct cell_call *call, struct subject *it, uint64_t version, void *state)
{
	const struct cell_aggregate *aggregate = it->known->aggregate;
	const struct events_row none = { ROW_SNAPSHOT, it->head.name, it->head.id,
					 it->known->fingerprint,
					 .data = (const uint8_t *)"" };
	struct events_row snapshot = none;
	const struct events_row *from;
	int64_t last;
	int r = (aggregate->snapshot ? cell_events_get(call, it->table, &snapshot) : 0)
			?: cell_events_get(call, it->table, &it->head);

	if (r < 0)
		return r;
	if (version != UINT64_MAX && version > (uint64_t)it->head.number)
		return cell_refuse(call, CELL_OUT_OF_RANGE,
				   "%s %s has %" PRId64 " events, not %" PRIu64,
				   it->head.name, it->head.id, it->head.number, version);
	last = version == UINT64_MAX ? it->head.number : (int64_t)version;
	from = snapshot.number <= last ? &snapshot : &none;
	r = data_get(call, from, aggregate->type, state);
	if (r == 0 && from->number < last)
		r = replay(call, it, from->number, last, state);
	if (r == 0 && aggregate->snapshot && last == it->head.number &&
	    last - snapshot.number >= (int64_t)aggregate->snapshot)
		snapshot_put(call, it, &snapshot, state);
	return r;
}

int cell_events_load(struct cell_call *call, const struct cell_aggregate *aggregate,
		     const char *id, uint64_t version, void *ret_state)
{
	void *state = cell_arena_alloc(cell_arena(call), aggregate->type->size);
	struct subject it;
	int r = !state ? cell_refuse(call, -ENOMEM, "no memory for %s", aggregate->name)
		       : subject_open(call, aggregate, id, &it) ?: load(call, &it, version, state);

	if (r == 0)
		memcpy(ret_state, state, aggregate->type->size);
	return r;
}

int cell_events_version(struct cell_call *call, const struct cell_aggregate *aggregate,
			const char *id, uint64_t *ret_version)
{
	struct subject it;
	int r = subject_open(call, aggregate, id, &it)
			?: cell_events_get(call, it.table, &it.head);

	if (r == 0)
		*ret_version = (uint64_t)it.head.number;
	return r;
}

int cell_events_decode(struct cell_call *call, const struct cell_apply *apply,
		       const struct events_event *event, void *ret_event)
{
	if (strcmp(event->type, apply->name) != 0)
		return cell_refuse(call, CELL_NOT_FOUND, "the event is no %s", apply->name);
	return cell_personal_decode(call, apply->type,
				    (struct cell_bytes){ .at = event->data,
							 .len = event->n_data },
				    ret_event);
}

/* --- emitting -------------------------------------------------------------------------- */

struct emit {
	struct subject it;
	struct known_apply *of;
	struct events_row event, type;
};

/* In a call of its own: a row that only this transaction has written may yet vanish. */
static int type_look(struct cell_call *call, void *userdata)
{
	struct emit *emit = userdata;
	struct events_row found = emit->type;
	int r = cell_table_get(call, emit->it.table, 0, &found, &found);

	emit->of->is_stored = r == 0 && strcmp(found.type, emit->type.type) == 0;
	return r == CELL_NOT_FOUND ? 0 : r;
}

static int publish(struct cell_call *call, const char *topic, const struct events_row *event)
{
	const struct events_envelope envelope = { event->id,   (uint64_t)event->version,
						  event->type, event->n_data,
						  event->data, event->at,
						  event->user };

	return cell_topic_send(call, topic, event->id, &events_envelope_type, &envelope);
}

static int append(struct cell_call *call, void *userdata)
{
	const struct emit *emit = userdata;
	const struct cell_aggregate *aggregate = emit->it.known->aggregate;
	struct events_row event = emit->event;
	struct subject it = emit->it;
	void *state;
	int r = cell_events_get(call, it.table, &it.head);

	event.version = ++it.head.number;
	r = r ?: cell_table_put(call, it.table, &it.head) ?: cell_table_insert(call, it.table, &event)
	      ?: emit->of->is_stored ? 0 : cell_table_put(call, it.table, &emit->type);
	r = r ?: publish(call, aggregate->topic, &event);
	if (r < 0 || !aggregate->snapshot || (uint64_t)event.version % aggregate->snapshot)
		return r;
	/* A load renews the snapshot. */
	state = cell_arena_alloc(cell_arena(call), aggregate->type->size);
	return state ? load(call, &it, UINT64_MAX, state) : 0;
}

int cell_events_emit(struct cell_call *call, const struct cell_apply *apply, const char *id,
		     const void *event)
{
	const char *name = apply->aggregate->name;
	struct emit emit = {
		.event = { ROW_EVENT, name, id, .type = apply->name, .at = cell_time_now(),
			   .user = auth_user(call) },
		.type = { ROW_TYPE, name, apply->name, .type = apply->type->shape },
	};
	int r = subject_open(call, apply->aggregate, id, &emit.it)
			?: data_set(call, &emit.event, apply->type, event);

	if (r < 0)
		return r;
	emit.of = cell_events_apply(call, emit.it.known, apply->name);
	if (!emit.of->is_stored)
		r = cell_call_apart(call, type_look, &emit);
	return r ?: cell_atomically(call, append, &emit);
}
