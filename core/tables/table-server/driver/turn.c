/* Transactions that have lost a race wait in turn: see Replicated.TakeTurn in table.proto. */
#include "inside.h"
#include "request.h"

#include <cell/internal/table/turn.h>

/* A commit that has passed the turns, and not yet ended. */
struct passed {
	struct list node;
	uint64_t number;
};

int driver_on_commit(struct cell_call *call, void *self,
		     const struct table_commit_request *in, struct table_committed *out)
{
	struct driver_commit commit = { .in = in };
	struct driver *driver = self;
	struct passed passed = { 0 };
	int r = request_has_hold(in) ? 0 : turns_before_commit(&driver->turns, call, in);

	if (r)
		return r;
	if (list_is_empty(&driver->passed))
		list_init(&driver->passed);
	passed.number = ++driver->n_passed;
	list_append(&driver->passed, &passed.node);
	r = driver_commit_run(call, driver, &commit, out);
	list_unlink(&passed.node);
	condition_wake(&driver->commit_ended);
	turns_after_commit(&driver->turns, in, r);
	return r;
}

/* The holder must see all commits that did not wait for it, or it would lose once more. */
static int passed_await(struct cell_call *call, struct driver *driver)
{
	/* Those that waited for the last holder go first. */
	int r = cell_sleep_ms(call, 1);
	const uint64_t last = driver->n_passed;
	const struct passed *first;

	while (!r && (first = list_first(&driver->passed, const struct passed, node)) &&
	       first->number <= last)
		r = condition_wait(&driver->commit_ended, call);
	return r;
}

static int rights_check(struct cell_call *call, struct driver *driver,
			const struct table_turn *in)
{
	DRIVER_SESSION s = { .call = call, .driver = driver };
	DRIVER_VIEW *view = NULL;
	const int r = driver_open(&s) ?: driver_view_find(&s, in->table, &view);

	if (r || !turn_is_of_table(in))
		return r;
	return driver_check_write(&s, view);
}

int driver_on_take_turn(struct cell_call *call, void *self, const struct table_turn *in,
			struct table_turned *)
{
	struct driver *driver = self;
	const int r = rights_check(call, driver, in) ?: turns_take(&driver->turns, call, in);

	if (r || !turn_is_of_table(in))
		return r;
	return passed_await(call, driver);
}

int driver_on_leave_turn(struct cell_call *, void *self, const struct table_turn *in,
			 struct table_turned *)
{
	struct driver *driver = self;

	turns_leave(&driver->turns, in->ticket);
	return 0;
}
