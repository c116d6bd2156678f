/* The listeners of a feed share one chain of messages, so a message is stored only once. */
#include "feed.h"

#include "position.h"
#include "resume.h"

#include <cell/cell.h>
#include <cell/drain.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <cell/personal_message.h>
#include <stdlib.h>
#include <sys/queue.h>

/* A listener that is further behind is cut off. So this also bounds a whole feed. */
#define BEHIND_MAX_BYTES ((size_t)4 << 20)

struct item {
	struct item *next;
	size_t n_listeners; /* that have not taken it yet */
	struct resume_place place;
	size_t len;
	uint8_t bytes[];
};

struct listener {
	LIST_ENTRY(listener) in_program;
	struct listener *next_of_call;
	const char *feed;
	struct item *first, *last;
	size_t behind_bytes;
	bool is_cut;
	struct cell_event changed;
	struct cell_arena arena; /* has the message of the last wait */
	struct resume resume;
};

struct program {
	LIST_HEAD(, listener) listeners;
	bool has_task, is_draining;
};

static void item_drop(struct listener *listener)
{
	struct item *item = listener->first;

	listener->first = item->next;
	listener->behind_bytes -= sizeof *item + item->len;
	if (--item->n_listeners == 0)
		free(item);
}

static void listener_cut(struct listener *listener)
{
	if (listener->is_cut)
		return;
	listener->is_cut = true;
	LIST_REMOVE(listener, in_program);
	while (listener->first)
		item_drop(listener);
}

static void on_call_end(void *state)
{
	struct listener **first = state;

	while (*first) {
		struct listener *listener = *first;

		*first = listener->next_of_call;
		listener_cut(listener);
		cell_arena_deinit(&listener->arena);
		cell_resume_deinit(&listener->resume);
		free(listener);
	}
}

static void on_program_end(void *state)
{
	struct program *program = state;

	while (!LIST_EMPTY(&program->listeners))
		listener_cut(LIST_FIRST(&program->listeners));
}

static const struct cell_slot call_slot = { .size = sizeof(struct listener *),
					    .on_end = on_call_end };
static const struct cell_slot program_slot = { .size = sizeof(struct program),
					       .is_shared = true,
					       .on_end = on_program_end };

static int out_of_memory(struct cell_call *call, const char *feed)
{
	return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_RESOURCE_EXHAUSTED,
			      "no memory for the listeners of %s", feed);
}

/* ---- putting ---- */

static void item_add(struct listener *listener, struct item *item)
{
	if (listener->first)
		listener->last->next = item;
	else
		listener->first = item;
	listener->last = item;
	listener->behind_bytes += sizeof *item + item->len;
	item->n_listeners++;
	if (listener->behind_bytes > BEHIND_MAX_BYTES)
		listener_cut(listener);
	cell_event_set(&listener->changed);
}

/* A message is left out. Listeners that have resumed read it from the topic. Returns ERR. */
static int gap_tell(struct program *program, const char *feed, int err)
{
	for (struct listener *listener = LIST_FIRST(&program->listeners); listener;
	     listener = LIST_NEXT(listener, in_program)) {
		if (listener->feed != feed)
			continue;
		listener->resume.is_behind = true;
		cell_event_set(&listener->changed);
	}
	return err;
}

int cell_feed_put(struct cell_call *call, int err, const char *feed,
		  const struct cell_message_type *type, const void *message)
{
	struct program *program = cell_slot_find(call, &program_slot);
	struct listener *listener, *next;
	struct item *item = NULL;
	size_t bound;

	if (!program || LIST_EMPTY(&program->listeners))
		return err;
	if (err)
		return gap_tell(program, feed, err);
	bound = type->bound(message);
	if (bound != SIZE_MAX)
		item = malloc(sizeof *item + bound);
	if (!item)
		return gap_tell(program, feed, out_of_memory(call, feed));
	/* This function counts as one, so a listener that is cut does not free it. */
	*item = (struct item){ .n_listeners = 1, .place = cell_resume_place(call) };
	item->len = (size_t)(type->encode(message, item->bytes) - item->bytes);
	for (listener = LIST_FIRST(&program->listeners); listener; listener = next) {
		next = LIST_NEXT(listener, in_program);
		if (listener->feed == feed)
			item_add(listener, item);
	}
	if (--item->n_listeners == 0)
		free(item);
	return 0;
}

/* ---- listening ---- */

/* An instance that drains gets no more messages, so its listeners must go to another. */
static void drain_task(struct cell_call *call, void *userdata)
{
	struct program *program = userdata;
	struct listener *listener;
	int r;

	cell_idle_begin(call);
	r = cell_drain_wait(call);
	cell_idle_end(call);
	if (r < 0)
		return;
	program->is_draining = true;
	for (listener = LIST_FIRST(&program->listeners); listener;
	     listener = LIST_NEXT(listener, in_program))
		cell_event_set(&listener->changed);
}

/* NULL without memory. */
static struct listener *listener_get(struct cell_call *call, const char *feed)
{
	struct program *program = cell_slot_get(call, &program_slot);
	struct listener **first = cell_slot_get(call, &call_slot), *listener;

	if (!program || !first)
		return NULL;
	for (listener = *first; listener; listener = listener->next_of_call)
		if (listener->feed == feed)
			return listener;
	if (!program->has_task && cell_spawn_task(call, drain_task, program) < 0)
		return NULL;
	program->has_task = true;
	listener = malloc(sizeof *listener);
	if (!listener)
		return NULL;
	*listener = (struct listener){ .next_of_call = *first, .feed = feed };
	*first = listener;
	LIST_INSERT_HEAD(&program->listeners, listener, in_program);
	return listener;
}

int cell_feed_listen(struct cell_call *call, const char *feed)
{
	return listener_get(call, feed) ? 0 : out_of_memory(call, feed);
}

int cell_feed_resume(struct cell_call *call, const char *feed, const char *topic,
		     const char *group, const char *after)
{
	struct listener *listener = listener_get(call, feed);

	if (!listener)
		return out_of_memory(call, feed);
	/* AFTER may be the listener's own id. */
	after = cell_arena_strdup(cell_arena(call), after ?: "");
	if (!after)
		return out_of_memory(call, feed);
	cell_resume_deinit(&listener->resume);
	listener->resume = (struct resume){ .topic = topic, .group = group };
	return cell_resume_begin(&listener->resume, call, after);
}

const char *cell_feed_id(struct cell_call *call, const char *feed)
{
	const struct listener *listener = listener_get(call, feed);

	if (!listener || !listener->resume.id)
		return NULL;
	return cell_position_write(&listener->resume.position, listener->resume.id);
}

static int change_await(struct listener *listener, struct cell_call *call)
{
	const struct program *program = cell_slot_find(call, &program_slot);

	if (listener->is_cut)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "this stream is too slow for its messages; connect again");
	if (program->is_draining)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "this instance is ending; connect again");
	return cell_event_wait(call, &listener->changed);
}

/* Wait for the next message. *STORED stays NULL if that is the listener's first item. */
static int message_await(struct listener *listener, struct cell_call *call,
			 const struct stream_record **stored)
{
	struct resume *resume = &listener->resume;
	int r = 0;

	while (r == 0) {
		if (resume->id)
			r = cell_resume_next(resume, call, stored);
		if (r < 0 || *stored)
			return r;
		if (!listener->first)
			r = change_await(listener, call);
		else if (resume->id && !cell_resume_take(resume, listener->first->place))
			item_drop(listener);
		else
			return 0;
	}
	return r;
}

/* A stored message has passed no handler, so it may be sealed. */
static int stored_decode(struct listener *listener, struct cell_call *call,
			 const struct stream_record *stored,
			 const struct cell_message_type *type, void *ret_message)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct cell_bytes value = { .at = stored->value, .len = stored->n_value };
	int r = cell_personal_open_message(call, &value);

	if (r == 0)
		r = type->decode(ret_message, value.at, value.len, 0, &listener->arena,
				 cell_error_slot(call));
	cell_rewind(call, mark);
	return r;
}

int cell_feed_wait(struct cell_call *call, const char *feed,
		   const struct cell_message_type *type, void *ret_message)
{
	struct listener *listener = listener_get(call, feed);
	const struct stream_record *stored = NULL;
	int r;

	if (!listener)
		return out_of_memory(call, feed);
	cell_arena_reset(&listener->arena);
	r = message_await(listener, call, &stored);
	if (r < 0)
		return r;
	if (stored)
		return stored_decode(listener, call, stored, type, ret_message);
	r = type->decode(ret_message, listener->first->bytes, listener->first->len, 0,
			 &listener->arena, cell_error_slot(call));
	item_drop(listener);
	return r;
}
