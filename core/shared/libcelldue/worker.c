#include <cell/internal/due_worker.h>

#include <cell/internal/backoff.h>
#include <sys/param.h>

/* After a look or a watch has failed. */
#define PAUSE_FIRST_MS 100
#define PAUSE_MAX_MS   3000

struct look {
	const struct due_worker *worker;
	cell_time next;
};

static int look_run(struct cell_call *call, void *userdata)
{
	struct look *look = userdata;

	return look->worker->look(call, look->worker->userdata, &look->next);
}

/* It ends early if work is due at NEXT. */
static void rest(struct cell_call *call, uint64_t ms, cell_time next)
{
	const cell_time now = due_clock_now();

	if (ms && next > now)
		(void)cell_sleep_ms(call, MIN(ms, (uint64_t)(next - now) / 1000));
}

void due_work(struct cell_call *call, struct due_worker worker)
{
	const struct cell_arena_mark mark = cell_mark(call);
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, pause_ms ?: worker.gather_ms) == 0) {
		const cell_time began = due_clock_now();
		struct look look = { .worker = &worker, .next = CELL_TIME_MAX };
		const int err = cell_call_apart(call, look_run, &look);

		if (err) {
			(void)cell_wrap(cell_error_slot(call), err, "%s", worker.failure);
			cell_set_health(call, cell_error(call)->text);
			pause_ms = backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
		} else {
			pause_ms = 0;
			rest(call, worker.rest_ms, look.next);
			due_wait(call, worker.wake, began, look.next);
		}
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

void due_wait(struct cell_call *call, struct cell_event *wake, cell_time began,
	      cell_time until)
{
	const cell_time now = due_clock_now();

	if (until == CELL_TIME_MAX)
		(void)cell_event_wait(call, wake);
	else if (until > now && now >= began)
		(void)cell_event_wait(cell_within_ms(call,
						     (uint64_t)(until - now) / 1000 + 1),
				      wake);
}

void due_watch(struct cell_call *call, due_table_fn *table_open, void *userdata,
	       struct cell_event *wake)
{
	const struct cell_arena_mark mark = cell_mark(call);
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	do {
		const struct cell_table *table = table_open(call, userdata);

		if (table) {
			struct cell_cursor cursor = cell_table_watch(call, table, UINT64_MAX);

			cell_event_set(wake);
			while (cell_cursor_next(&cursor)) {
				cell_event_set(wake);
				pause_ms = 0;
			}
			(void)cell_cursor_end(&cursor);
		}
		cell_rewind(call, mark);
		pause_ms = backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
	} while (cell_sleep_ms(call, pause_ms) == 0);
	cell_idle_end(call);
}
