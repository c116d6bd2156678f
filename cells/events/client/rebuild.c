/*
 * A rebuild fills a second table, with positions of a new generation. The old table serves
 * and follows meanwhile. Then deliveries wait while the second table catches up, and while
 * its rows replace the old ones.
 *
 * Each transaction reads the control row. So when another rebuild begins, this one ends.
 */
#include "inside.h"

#include "events.cell.h"

#include <stdio.h>
#include <sys/random.h>

#define PAGE_ROWS 200
/* Tables with fewer rows, old and new together, are replaced in one commit. */
#define ATOMIC_ROWS 10000
#define TOKEN_MAX   4096

struct rebuild {
	struct progress progress;
	const struct cell_table *live, *shadow;
	int64_t builder; /* that the control row must have */
	struct events_rebuilt done;
	size_t n_heads; /* of one page */
	struct events_row heads[PAGE_ROWS];
};

/* --- the control row ------------------------------------------------------------------- */

static int control_get(struct cell_call *call, const struct rebuild *it,
		       struct events_row *ret)
{
	int r;

	*ret = (struct events_row){ ROW_CONTROL, it->progress.projection->name, .id = "" };
	r = cell_events_get(call, it->progress.events, ret);
	if (r == 0 && it->builder && ret->builder != it->builder)
		return cell_refuse(call, CELL_ALREADY_EXISTS,
				   "a later rebuild of %s has taken over", ret->name);
	return r;
}

/* Deliveries go on waiting if the last rebuild has stopped in its swap. */
static int control_claim(struct cell_call *call, void *userdata)
{
	struct rebuild *it = userdata;
	struct events_row control;
	int r;

	it->builder = 0;
	r = control_get(call, it, &control);
	control.builder = it->builder =
		control.builder < 0 ? -it->progress.generation : it->progress.generation;
	return r ?: cell_table_put(call, it->progress.events, &control);
}

static int control_hold(struct cell_call *call, void *userdata)
{
	const struct rebuild *it = userdata;
	struct events_row control;
	int r = control_get(call, it, &control);

	control.builder = -it->progress.generation;
	return r ?: cell_table_put(call, it->progress.events, &control);
}

static int control_switch(struct cell_call *call, void *userdata)
{
	const struct rebuild *it = userdata;
	struct events_row control;
	int r = control_get(call, it, &control);

	control.number = control.builder = it->progress.generation;
	return r ?: cell_table_put(call, it->progress.events, &control);
}

/* --- tables, page by page -------------------------------------------------------------- */

typedef int page_fn(struct cell_call *call, struct rebuild *it, struct cell_cursor *rows,
		    const void *how);

/* KEY, if it is not NULL, names the kind and the name of rows of the events' table. */
static int pages_each(struct cell_call *call, struct rebuild *it,
		      const struct cell_table *table, const struct events_row *key,
		      page_fn *on_page, const void *how)
{
	const struct cell_arena_mark mark = cell_mark(call);
	char token[TOKEN_MAX] = "";
	int r;

	do {
		const char *next = "";
		struct cell_cursor rows = rows_like(cell_page(call, PAGE_ROWS, token, &next),
						    table, key, key ? 2 : 0);

		r = on_page(call, it, &rows, how);
		(void)snprintf(token, sizeof token, "%s", next);
		cell_rewind(call, mark);
	} while (r == 0 && *token);
	return r;
}

struct step {
	int (*run)(struct cell_call *call, const struct rebuild *it, const void *row);
};

/* One transaction runs the step HOW for each row. */
static int page_change(struct cell_call *call, struct rebuild *it, struct cell_cursor *rows,
		       const void *how)
{
	const struct step *step = how;
	struct events_row control;
	const void *row;
	int r = cell_txn_begin(call) ?: control_get(call, it, &control), ended;

	while (r == 0 && (row = cell_cursor_next(rows)))
		r = step->run(call, it, row);
	ended = cell_cursor_end(rows);
	return cell_txn_end(call, r ?: ended);
}

static int rows_change(struct cell_call *call, struct rebuild *it,
		       const struct cell_table *table, const struct events_row *key,
		       struct step step)
{
	return pages_each(call, it, table, key, page_change, &step);
}

static int shadow_delete(struct cell_call *call, const struct rebuild *it, const void *row)
{
	return cell_table_delete(call, it->shadow, row);
}

static int live_put(struct cell_call *call, const struct rebuild *it, const void *row)
{
	return cell_table_put(call, it->live, row);
}

static int live_prune(struct cell_call *call, const struct rebuild *it, const void *row)
{
	void *found = cell_arena_alloc(cell_arena(call), it->live->row_size);
	int r = found ? cell_table_get(call, it->shadow, 0, row, found)
		      : cell_refuse(call, -ENOMEM, "no memory for a row");

	return r == CELL_NOT_FOUND ? cell_table_delete(call, it->live, row) : r;
}

static int position_prune(struct cell_call *call, const struct rebuild *it, const void *row)
{
	const struct events_row *position = row;

	return position->version == it->progress.generation
		       ? 0
		       : cell_table_delete(call, it->progress.events, row);
}

/* --- filling the shadow ---------------------------------------------------------------- */

static int heads_advance(struct cell_call *call, void *userdata)
{
	struct rebuild *it = userdata;
	struct events_row control;
	int r = control_get(call, it, &control)
			?: cell_table_redirect(call, it->live, it->shadow);

	it->progress.left = EVENTS_PER_COMMIT;
	for (size_t i = 0; r == 0 && it->progress.left && i < it->n_heads; i++)
		r = cell_events_advance(call, &it->progress, it->heads[i].id,
					it->heads[i].number);
	(void)cell_table_redirect(call, NULL, NULL);
	return r;
}

/* The heads are read outside of the transaction, which would lose to each emit. */
static int page_fill(struct cell_call *call, struct rebuild *it, struct cell_cursor *rows,
		     const void *how)
{
	const struct events_row *head;
	struct cell_arena_mark mark;
	int r = 0;

	(void)how;
	for (it->n_heads = 0; it->n_heads < PAGE_ROWS && (head = cell_cursor_next(rows));) {
		const char *id = cell_arena_strdup(cell_arena(call), head->id);

		r = id ? r : cell_refuse(call, -ENOMEM, "no memory for an id");
		it->heads[it->n_heads++] =
			(struct events_row){ .id = id, .number = head->number };
	}
	r = cell_cursor_end(rows) ?: r;
	mark = cell_mark(call);
	for (it->progress.left = 0; r == 0 && !it->progress.left; cell_rewind(call, mark)) {
		r = cell_atomically(call, heads_advance, it);
		it->done.events += (uint64_t)(EVENTS_PER_COMMIT - it->progress.left);
	}
	return r;
}

static int shadow_fill(struct cell_call *call, struct rebuild *it)
{
	const struct events_row heads = { ROW_HEAD,
					  .name = it->progress.projection->aggregate };

	return pages_each(call, it, it->progress.events, &heads, page_fill, NULL);
}

/* --- all of it ------------------------------------------------------------------------- */

static int rows_replace(struct cell_call *call, void *userdata)
{
	struct rebuild *it = userdata;

	return rows_change(call, it, it->live, NULL, (struct step){ live_prune })
		       ?: rows_change(call, it, it->shadow, NULL, (struct step){ live_put })
		       ?: cell_atomically(call, control_switch, it);
}

/* It runs apart: deliveries would wait for ever if a caller's end stopped it. */
static int swap(struct cell_call *call, void *userdata)
{
	struct rebuild *it = userdata;
	uint64_t n_live = 0;
	int r = cell_atomically(call, control_hold, it);

	it->builder = -it->progress.generation;
	r = r ?: shadow_fill(call, it) ?: cell_table_count(call, it->live, &n_live)
	      ?: cell_table_count(call, it->shadow, &it->done.rows);
	if (r == 0)
		r = n_live + it->done.rows < ATOMIC_ROWS
			    ? cell_atomically(call, rows_replace, it)
			    : rows_replace(call, it);
	it->builder = it->progress.generation;
	return r;
}

int cell_events_rebuild(struct cell_call *call, const struct cell_projection *projection,
			struct events_rebuilt *ret)
{
	const struct events_row positions = { ROW_POSITION, .name = projection->name };
	const struct step clear = { shadow_delete };
	struct rebuild *it = cell_arena_calloc(cell_arena(call), 1, sizeof *it);
	uint64_t random;
	int r;

	if (!it || getrandom(&random, sizeof random, 0) != sizeof random)
		return cell_refuse(call, CELL_INTERNAL, "no memory, or no random numbers");
	it->progress.projection = projection;
	it->progress.generation = (int64_t)(random >> 1 | 2);
	it->live = projection->table;
	r = cell_events_table(call, &it->progress.events)
		    ?: cell_table_shadow(call, it->live, &it->shadow)
		    ?: cell_atomically(call, control_claim, it)
		    ?: rows_change(call, it, it->shadow, NULL, clear) ?: shadow_fill(call, it)
		    ?: cell_call_apart(call, swap, it) ?: rows_change(call, it, it->shadow, NULL, clear)
		    ?: rows_change(call, it, it->progress.events, &positions,
				   (struct step){ position_prune });
	if (r == 0)
		*ret = it->done;
	return r;
}
