/*
 * A delivery only says that an aggregate has events. The projection reads them from the
 * table, from its position on. So a repeat does nothing, and a message that was lost leaves
 * no gap.
 */
#include "inside.h"

static int event_project(struct cell_call *call, const struct cell_projection *projection,
			 const struct events_row *row)
{
	const struct events_event event = { row->id,   (uint64_t)row->version,
					    row->type, row->n_data,
					    row->data, row->at,
					    row->user };
	const struct cell_arena_mark mark = cell_mark(call);
	int r = projection->run(call, &event);

	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "%s, at event %" PRId64 " of %s",
				 projection->name, row->version, row->id);
	cell_rewind(call, mark);
	return 0;
}

int cell_events_advance(struct cell_call *call, struct progress *progress, const char *id,
			int64_t last)
{
	const struct cell_projection *projection = progress->projection;
	struct events_row position = { ROW_POSITION, projection->name, id,
				       .version = progress->generation };
	const struct events_row *row;
	struct cell_cursor cursor;
	int r = cell_events_get(call, progress->events, &position), ended;

	if (r < 0 || position.number >= last || !progress->left)
		return r;
	if (last - position.number > progress->left)
		last = position.number + progress->left;
	cursor = cell_events_scan(call, progress->events, projection->aggregate, id,
				  position.number, last);
	for (; r == 0 && (row = cell_cursor_next(&cursor)); progress->left--) {
		position.number = row->version;
		r = event_project(call, projection, row);
	}
	ended = cell_cursor_end(&cursor);
	return r ?: ended ?: position.number ? cell_table_put(call, progress->events, &position) : 0;
}

struct delivery {
	struct progress progress;
	const struct events_event *event;
};

static int deliver(struct cell_call *call, void *userdata)
{
	struct delivery *it = userdata;
	const char *name = it->progress.projection->name;
	struct events_row control = { ROW_CONTROL, name, .id = "" };
	int r = cell_events_get(call, it->progress.events, &control);

	if (r == 0 && control.builder < 0)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"a rebuild replaces the rows of %s; if it has stopped, run: "
			"cell events rebuild %s/%s",
			name, it->progress.events->store, name);
	it->progress.generation = control.number;
	it->progress.left = EVENTS_PER_COMMIT;
	return r
		       ?: cell_events_advance(call, &it->progress, it->event->id,
					      (int64_t)(it->event->version & INT64_MAX));
}

int cell_events_project(struct cell_call *call, const struct cell_projection *projection,
			const struct events_event *event)
{
	struct delivery it = { .progress.projection = projection, .event = event };
	int r = cell_events_table(call, &it.progress.events);

	while (r == 0 && !it.progress.left)
		r = cell_atomically(call, deliver, &it);
	return r;
}
