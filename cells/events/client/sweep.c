/*
 * Events that several nodes share can outlive the messages that announce them: a node may be
 * lost with its own topic. So each instance looks for events that a projection has missed.
 */
#include "inside.h"

#include <cell/cell.h>
#include <stdio.h>

#define PAGE_ROWS 200
#define TOKEN_MAX 4096
/* A younger event is left to its delivery. */
#define OVERDUE (10 * CELL_TIME_SECOND)
/* A pause lasts so long, and further so many times as long as the last sweep has read. */
#define PAUSE_MS    10000
#define PAUSE_READS 50

struct sweep {
	const struct cell_projection *projection;
	const struct cell_table *events;
	int64_t generation;
	char token[TOKEN_MAX];
	uint64_t applying_ns;
	uint64_t n_repaired;
	struct cell_error failure; /* of one id; it does not stop the others */
};

static int head_sweep(struct cell_call *call, struct sweep *it,
		      const struct events_event *head)
{
	struct events_row position = { .kind = ROW_POSITION,
				       .name = it->projection->name,
				       .id = head->id,
				       .version = it->generation };
	struct events_row next = { .kind = ROW_EVENT,
				   .name = it->projection->aggregate,
				   .id = head->id };
	uint64_t began_ns;
	int r = cell_events_get(call, it->events, &position);

	if (r < 0 || (uint64_t)position.number >= head->version)
		return r;
	next.version = position.number + 1;
	r = cell_events_get(call, it->events, &next);
	if (r < 0 || next.at > cell_time_now() - OVERDUE)
		return r;
	began_ns = cell_now_ns();
	if (cell_events_project(call, it->projection, head) < 0)
		it->failure = *cell_error(call);
	else
		it->n_repaired++;
	it->applying_ns += cell_now_ns() - began_ns;
	return 0;
}

/* Sweep the page of heads at `token`, and move that on. */
static int page_sweep(struct cell_call *call, struct sweep *it)
{
	const struct events_row key = { .kind = ROW_HEAD, .name = it->projection->aggregate };
	const char *next = "";
	struct cell_cursor rows =
		rows_like(cell_page(call, PAGE_ROWS, it->token, &next), it->events, &key, 2);
	const struct events_event *heads = NULL;
	const struct events_row *row;
	size_t n = 0;
	int r = 0, ended;

	while (r == 0 && (row = cell_cursor_next(&rows))) {
		const struct events_event head = { .id = cell_arena_strdup(cell_arena(call),
									   row->id),
						   .version = (uint64_t)row->number };

		r = head.id ? cell_append(call, n, heads, head) : -ENOMEM;
	}
	ended = cell_cursor_end(&rows);
	if (ended < 0)
		return ended;
	(void)snprintf(it->token, sizeof it->token, "%s", next);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = head_sweep(call, it, &heads[i]);
	return r;
}

static int sweep_run(struct cell_call *call, struct sweep *it)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct events_row control = { .kind = ROW_CONTROL,
				      .name = it->projection->name,
				      .id = "" };
	int r = cell_events_table(call, &it->events)
			?: cell_events_get(call, it->events, &control);

	/* A rebuild has yet to give the table its rows. */
	if (r < 0 || !control.number || control.builder < 0)
		return r;
	it->generation = control.number;
	do {
		r = page_sweep(call, it);
		cell_rewind(call, mark);
	} while (r == 0 && *it->token);
	return r;
}

static void sweep_log(const struct sweep *it)
{
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	if (it->n_repaired)
		cell_log(CELL_LOG_INFO, "events", "swept", "projection=%s ids=%" PRIu64,
			 it->projection->name, it->n_repaired);
	if (it->failure.code)
		cell_log(CELL_LOG_WARN, "events", "sweep_failed",
			 "projection=%s reason=\"%s\"", it->projection->name,
			 cell_log_quote(quoted, sizeof quoted, it->failure.text));
}

void cell_events_sweep_task(struct cell_call *call, void *projection)
{
	const struct cell_arena_mark mark = cell_mark(call);
	uint64_t read_ms = 0;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, PAUSE_MS + PAUSE_READS * read_ms) == 0) {
		struct sweep it = { .projection = projection };
		const uint64_t began_ns = cell_now_ns();
		const uint64_t limit_ms = 2 * read_ms + 200;

		if (sweep_run(call, &it) < 0)
			it.failure = *cell_error(call);
		if (cell_call_is_cancelled(call))
			break;
		read_ms = (cell_now_ns() - began_ns - it.applying_ns) / 1000000;
		/* One read that waits for an election must not put off the repair. */
		if (read_ms > limit_ms)
			read_ms = limit_ms;
		sweep_log(&it);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}
