#include "convert.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <string.h>

static int query_make(struct cell_call *call, const struct cell_influx_layout *layout,
		      const char *range, struct influx_query *query)
{
	struct influx_point *shape = cell_influx_calloc(call, 1, sizeof *shape);
	const char *zeros = cell_influx_calloc(call, 1, layout->size);
	struct cell_influx_range head;
	int err;

	if (!shape || !zeros)
		return CELL_RESOURCE_EXHAUSTED;
	query->measurement = layout->name;
	query->shape = shape;
	err = cell_influx_from_struct(call, layout, zeros, shape);
	if (err || !range)
		return err;
	memcpy(&head, range, sizeof head);
	query->from_us = head.from;
	query->to_us = head.to;
	query->limit = head.limit;
	query->newest_first = head.newest_first;
	for (size_t i = 0; !err && i < shape->n_tags; i++) {
		struct influx_tag tag = shape->tags[i];

		memcpy(&tag.value, range + sizeof head + i * sizeof tag.value,
		       sizeof tag.value);
		if (tag.value)
			err = cell_append(call, query->n_where, query->where, tag);
	}
	return err;
}

int cell_influx_read(struct cell_call *call, const struct cell_influx_layout *layout,
		     const void *range, size_t *ret_n, void *ret_structs)
{
	struct influx_query query = { 0 };
	struct influx_points reply;
	char *structs;
	int err = query_make(call, layout, range, &query)
			  ?: influx_read(cell_to_default(call), &query, &reply);

	if (err)
		return err;
	structs = cell_influx_calloc(call, reply.n_points, layout->size);
	if (!structs)
		return CELL_RESOURCE_EXHAUSTED;
	for (size_t i = 0; i < reply.n_points; i++) {
		err = cell_influx_to_struct(call, layout, &reply.points[i],
					    structs + i * layout->size);
		if (err)
			return err;
	}
	*ret_n = reply.n_points;
	memcpy(ret_structs, &structs, sizeof structs);
	return 0;
}

struct window {
	cell_time time;
	struct cell_influx_summary summaries[];
};

int cell_influx_windows(struct cell_call *call, const struct cell_influx_layout *layout,
			const void *range, cell_time every, size_t *ret_n, void *ret_windows)
{
	struct influx_query query = { .every_us = every };
	struct influx_windows reply;
	size_t n_numbers = 0, size;
	char *windows;
	const int err = query_make(call, layout, range, &query)
				?: influx_summarize(cell_to_default(call), &query, &reply);

	if (err)
		return err;
	for (size_t i = 0; i < query.shape->n_fields; i++)
		n_numbers += field_is_number(&query.shape->fields[i]);
	size = sizeof(struct window) + n_numbers * sizeof(struct cell_influx_summary);
	windows = cell_influx_calloc(call, reply.n_windows, size);
	if (!windows)
		return CELL_RESOURCE_EXHAUSTED;
	for (size_t i = 0; i < reply.n_windows; i++) {
		struct window *window = (void *)(windows + i * size);

		window->time = reply.windows[i].time_us;
		for (size_t k = 0; k < n_numbers && k < reply.windows[i].n_summaries; k++) {
			const struct influx_summary *it = &reply.windows[i].summaries[k];

			window->summaries[k] =
				(struct cell_influx_summary){ .count = it->count,
							      .mean = it->mean,
							      .min = it->min,
							      .max = it->max };
		}
	}
	*ret_n = reply.n_windows;
	memcpy(ret_windows, &windows, sizeof windows);
	return 0;
}
