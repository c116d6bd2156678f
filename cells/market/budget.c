#include "budget.h"

#include "expiry.h"
#include "scan.h"

#include <cell/extend.h>
#include <cell/internal/due_worker.h>
#include <cell/internal/memory.h>
#include <cell/own.h>
#include <inttypes.h>

/* A hold outlasts its call's deadline by so much. */
#define HOLD_US (600 * CELL_TIME_SECOND)
/* No purchase takes so long. */
#define HOLD_MAX_US (HOLD_US + 3600 * CELL_TIME_SECOND)

struct budget_row {
	const char *name;
	uint64_t ceiling, spent;
	uint64_t n_holds; /* each hold changes the row, so two cannot take the same credits */
	uint64_t refused; /* the cost of the last purchase, if that did not fit */
	bool has_refused;
};

enum { COLUMN_SPENT = 2 };
static const struct cell_column budget_columns[] = {
	CELL_OWN_COLUMN(budget_row, name, TEXT),
	CELL_OWN_COLUMN(budget_row, ceiling, UINT64),
	[COLUMN_SPENT] = CELL_OWN_COLUMN(budget_row, spent, UINT64),
	CELL_OWN_COLUMN(budget_row, n_holds, UINT64),
	CELL_OWN_MEMBER(budget_row, refused, UINT64, 0,
			offsetof(struct budget_row, has_refused), UINT32_MAX),
};
static const struct cell_table_key budget_keys[] = { CELL_OWN_KEY("name", true, 0) };
static const struct cell_own_table budgets = {
	CELL_OWN_TABLE("cell_market_budgets", budget_row, budget_columns, budget_keys),
};

struct hold {
	const char *budget, *id;
	uint64_t cost;
	cell_time expires;
};

static const struct cell_column hold_columns[] = {
	CELL_OWN_COLUMN(hold, budget, TEXT),
	CELL_OWN_COLUMN(hold, id, TEXT),
	CELL_OWN_COLUMN(hold, cost, UINT64),
	CELL_OWN_TIME(hold, expires),
};
static const struct cell_table_key hold_keys[] = { CELL_OWN_KEY("budget, id", true, 0, 1),
						   CELL_OWN_EXPIRES(3) };
static const struct cell_own_table holds = {
	CELL_OWN_TABLE("cell_market_holds", hold, hold_columns, hold_keys),
};

int budgets_open(struct market *market, struct cell_call *call)
{
	return cell_own_table(call, &budgets, &market->budgets)
		       ?: cell_own_table(call, &holds, &market->holds);
}

static int holds_sum(struct market *market, struct cell_call *call, const char *name,
		     uint64_t *ret_held)
{
	struct cell_cursor cursor =
		scan_like(call, market->holds, &(struct hold){ .budget = name });

	*ret_held = 0;
	for (const struct hold *hold; (hold = cell_cursor_next(&cursor));)
		*ret_held += hold->cost;
	return cell_cursor_end(&cursor);
}

int budget_holds_mend(struct market *market, struct cell_call *call)
{
	struct hold row;

	return expiries_mend(call, market->holds, &row, &row.expires, HOLD_MAX_US);
}

int budgets_list(struct market *market, struct cell_call *call,
		 struct market_budget_list *ret_list)
{
	struct cell_cursor cursor =
		cell_table_scan(call, market->budgets, &(struct cell_scan){ 0 });
	const struct budget_row *row;
	int err = 0;

	*ret_list = (struct market_budget_list){ 0 };
	while (!err && (row = cell_cursor_next(&cursor))) {
		struct market_budget budget = { .name = cell_arena_strdup(cell_arena(call),
									  row->name),
						.limit = row->ceiling,
						.spent = row->spent };

		if (!budget.name)
			return scan_end(&cursor,
					no_memory(cell_error_slot(call), "a budget"));
		err = holds_sum(market, call, budget.name, &budget.held)
			      ?: cell_append(call, ret_list->n_budgets, ret_list->budgets,
					     budget);
	}
	return scan_end(&cursor, err);
}

int budgets_check(struct market *market, struct cell_call *call)
{
	struct cell_cursor cursor =
		cell_table_scan(call, market->budgets, &(struct cell_scan){ 0 });

	for (const struct budget_row *row; (row = cell_cursor_next(&cursor));)
		if (row->has_refused && row->spent + row->refused > row->ceiling)
			return scan_end(
				&cursor,
				cell_refuse(
					call, CELL_RESOURCE_EXHAUSTED,
					"a budget is spent; raise it, or run `cell market refill %s`",
					row->name));
	return cell_cursor_end(&cursor);
}

static int spent_clear(struct market *market, struct cell_call *call, const char *name)
{
	struct budget_row row = { .name = name };
	const int err = cell_table_get(call, market->budgets, 0, &row, &row);

	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err,
				   "there is no budget '%.100s'; see `cell market budgets`",
				   name);
	row.spent = 0;
	row.has_refused = false;
	return err ?: cell_table_put(call, market->budgets, &row);
}

int budget_refill(struct market *market, struct cell_call *call, const char *name)
{
	struct cell_atomic atomic = cell_atomic_begin(call);
	int err;

	do
		err = spent_clear(market, call, name);
	while (cell_atomic_again(&atomic, &err));
	return err;
}

/* ---- purchases ---- */

struct holding {
	struct market *market;
	const struct claim *claim;
	uint64_t cost;
	bool is_refused;
};

static int hold_put(struct market *market, struct cell_call *call,
		    const struct purchase *purchase)
{
	const uint64_t left_ns = cell_call_left_ns(call);
	struct hold hold = { .budget = purchase->budget,
			     .id = purchase->id,
			     .cost = purchase->cost,
			     .expires = due_clock_now() + HOLD_US };

	if (left_ns != UINT64_MAX)
		hold.expires += (cell_time)(left_ns / 1000);
	return hold.cost ? cell_table_put(call, market->holds, &hold) : 0;
}

static int holds_add(struct cell_call *call, void *userdata)
{
	struct holding *it = userdata;
	const struct claim *claim = it->claim;
	struct budget_row row = { .name = claim->budget };
	int err = cell_table_get(call, it->market->budgets, 0, &row, &row);
	uint64_t held;

	if (err && err != CELL_NOT_FOUND)
		return err;
	err = holds_sum(it->market, call, row.name, &held);
	if (err)
		return err;
	it->is_refused = row.spent + held + it->cost > claim->limit;
	if (it->is_refused)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "the budget has used %" PRIu64 " of %" PRIu64
				   " credits, and this costs %" PRIu64
				   "; raise it, or run `cell market refill %s`",
				   row.spent + held, claim->limit, it->cost, row.name);
	row.ceiling = claim->limit;
	row.has_refused = false;
	row.n_holds++;
	err = cell_table_put(call, it->market->budgets, &row);
	for (size_t i = 0; !err && i < claim->n_purchases; i++)
		err = hold_put(it->market, call, claim->purchases[i]);
	return err;
}

static int refusal_store(struct cell_call *call, void *userdata)
{
	const struct holding *it = userdata;
	struct budget_row row = { .name = it->claim->budget };
	const int err = cell_table_get(call, it->market->budgets, 0, &row, &row);

	if (err ||
	    (row.has_refused && row.refused == it->cost && row.ceiling == it->claim->limit))
		return err;
	row.ceiling = it->claim->limit;
	row.refused = it->cost;
	row.has_refused = true;
	return cell_table_put(call, it->market->budgets, &row);
}

/* For the health. If it fails, the next refusal tries again. */
static int refusal_note(struct cell_call *call, void *userdata)
{
	const struct holding *it = userdata;

	(void)cell_atomically(cell_within_ms(call, PEER_WAIT_MS), refusal_store, userdata);
	cell_event_set(&it->market->wake);
	return 0;
}

int budget_hold(struct market *market, struct cell_call *call, const struct claim *claim)
{
	struct holding it = { .market = market, .claim = claim };
	int err;

	for (size_t i = 0; i < claim->n_purchases; i++)
		it.cost += claim->purchases[i]->cost;
	if (!it.cost)
		return 0;
	if (it.cost > claim->limit)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "this costs %" PRIu64
				   " credits, and the whole budget is %" PRIu64,
				   it.cost, claim->limit);
	err = cell_atomically(call, holds_add, &it);
	if (it.is_refused)
		(void)cell_call_apart(call, refusal_note, &it);
	else if (err) /* The commit may have happened. */
		for (size_t i = 0; i < claim->n_purchases; i++)
			purchase_drop(market, call, claim->purchases[i]);
	return err;
}

int budget_spend(struct market *market, struct cell_call *call,
		 const struct purchase *purchase)
{
	const struct hold hold = { .budget = purchase->budget, .id = purchase->id };
	const struct budget_row row = { .name = purchase->budget };

	if (!purchase->budget || !purchase->cost)
		return 0;
	return cell_table_delete(call, market->holds, &hold)
		       ?: cell_table_increment(call, market->budgets, &row, COLUMN_SPENT,
					       (int64_t)purchase->cost);
}

int budget_release(struct market *market, struct cell_call *call,
		   const struct purchase *purchase)
{
	if (!purchase->budget || !purchase->cost)
		return 0;
	return row_remove(call, market->holds,
			  &(struct hold){ .budget = purchase->budget, .id = purchase->id });
}
