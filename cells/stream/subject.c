#include "subject.h"

#include "secrecy.h"

#include <cell/internal/holder.h>
#include <cell/internal/memory.h>
#include <cell/internal/personal_message.h>
#include <stdio.h>

#define PAGE_RECORDS 1024
#define PAGE_BYTES   ((size_t)1 << 20)

struct search {
	struct cell_call *call;
	const char *subject;
	struct ops_held_record_sink *out;
	struct log *log;
	const char *place;
};

/* The cell security picks out the subject's values. An event has them inside its envelope. */
static int record_search(const struct search *it, const struct stream_record *record)
{
	struct cell_bytes message = { .at = record->value, .len = record->n_value };
	struct ops_held_value value = { .name = "value",
					.form = OPS_HELD_VALUE_FORM_MESSAGE };
	char id[48];
	const struct ops_held_record held = {
		.place = it->place, .id = id, .n_values = 1, .values = &value
	};

	if (!personal_members_prepend(cell_arena(it->call),
				      record_header(record, PERSONAL_HEADER), &message))
		return no_memory(cell_error_slot(it->call), "a record");
	if (!message.len ||
	    !memmem(message.at, message.len, it->subject, strlen(it->subject)))
		return 0;
	value.value = message.at;
	value.n_value = message.len;
	(void)snprintf(id, sizeof id, "%u:%" PRIu64, record->partition, record->offset);
	return ops_held_record_send(it->out, &held);
}

static int partition_search(const struct search *it, const char *topic, uint32_t partition,
			    struct log_bounds bounds)
{
	const struct cell_arena_mark mark = cell_mark(it->call);
	struct log_range range = { .topic = topic,
				   .partition = partition,
				   .from = bounds.first,
				   .max = PAGE_RECORDS,
				   .max_bytes = PAGE_BYTES,
				   .waits = true };
	int r = 0;

	while (r == 0 && range.from < bounds.end) {
		struct log_batch batch = { 0 };

		r = it->log->ops->read(it->log, it->call, &range, &batch);
		for (size_t i = 0; r == 0 && i < batch.n; i++)
			r = record_search(it, &batch.records[i]);
		range.from = batch.next;
		cell_rewind(it->call, mark);
	}
	return r;
}

static int letters_search(struct search *it, struct group *group)
{
	struct log_bounds bounds;
	const int r = dead_bounds(group, it->call, &bounds);

	if (r < 0)
		return r;
	it->place = cell_arena_printf(cell_arena(it->call), "dead letters %s/%s",
				      group->topic->present_name, group->present_name);
	if (!it->place)
		return no_memory(cell_error_slot(it->call), "a name");
	return partition_search(it, group->dead_topic, 0, bounds);
}

static int topic_search(struct stream *self, struct search *it, struct topic *topic)
{
	struct group *group;
	int r = move_await(self, it->call, topic) ?: topic_refresh(self, it->call, topic);

	it->log = topic_log(self, topic);
	it->place = cell_arena_printf(cell_arena(it->call), "topic %s", topic->present_name);
	if (!it->place)
		return no_memory(cell_error_slot(it->call), "a name");
	for (uint32_t i = 0; r == 0 && i < topic->partitions; i++) {
		struct log_bounds bounds;

		r = it->log->ops->bounds(it->log, it->call, topic->name, i, &bounds)
			    ?: partition_search(it, topic->name, i, bounds);
	}
	groups_walk(group, self)
		if (r == 0 && group->topic == topic)
			r = letters_search(it, group);
	return r ?: move_check_read(self, it->call, topic, it->log);
}

/* A personal field is secret, and a topic remembers those. One of events has no schema. */
static bool may_be_personal(const struct topic *topic)
{
	return !topic->schema || topic->declared.n_former_secrets ||
	       secrecy_grows(NULL, topic->schema);
}

static int find(struct cell_call *call, void *userdata, const struct ops_subject *in,
		struct ops_held_record_sink *out)
{
	struct search it = { .call = call, .subject = in->name, .out = out };
	struct stream *self = userdata;
	struct topic *topic;
	int r = holder_check(call);

	topics_walk(topic, self)
		if (r == 0 && may_be_personal(topic))
			r = topic_search(self, &it, topic);
	return r;
}

int subject_serve(struct stream *self, struct cell_call *call)
{
	static const struct ops_holder_handlers handlers = { .find = find };

	return cell_serve(call, &ops_holder_service, &handlers, self);
}
