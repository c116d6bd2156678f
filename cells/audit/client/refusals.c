/* Calls that end before their function runs. Anybody can cause those without a user: they are
 * summed. */
#include "run.h"

#include <cell/cell.h>
#include <cell/drain.h>
#include <cell/extend.h>
#include <cell/trail.h>
#include <errno.h>
#include <stdlib.h>

#define SUM_MS 10000
/* Their numbers on the wire are below this. */
#define N_STATUSES 17

struct handler {
	struct handler *next;
	const char *full_name, *action;
	uint32_t retention_s;
	uint64_t n_anonymous[N_STATUSES];
};

/* Of a cell_open(). */
struct refusals {
	struct handler *handlers;
	uint64_t n_anonymous;
	bool has_task;
};

static void refusals_end(void *state)
{
	struct refusals *refusals = state;

	for (struct handler *handler; (handler = refusals->handlers); free(handler))
		refusals->handlers = handler->next;
}

static const struct cell_slot refusals_slot = { .size = sizeof(struct refusals),
						.is_shared = true,
						.on_end = refusals_end };

static bool report(struct cell_call *call, const struct handler *handler, int status,
		   uint64_t count)
{
	return cell_audit_report(
		&(struct cell_audit_run){ .call = call,
					  .entry = { .action = handler->action,
						     .outcome = TRAIL_OUTCOME_REFUSED,
						     .status = cell_status_name(status),
						     .count = count,
						     .retention_s = handler->retention_s } });
}

/* A sum that cannot be written stays for the next time. */
static void sums_report(struct cell_call *call, struct refusals *refusals)
{
	for (struct handler *handler = refusals->handlers; handler; handler = handler->next) {
		for (uint32_t i = 0; i < N_STATUSES; i++) {
			const uint64_t n = handler->n_anonymous[i];

			if (n && !report(call, handler, cell_status_from_wire(i), n))
				return;
			handler->n_anonymous[i] -= n;
			refusals->n_anonymous -= n;
		}
	}
}

static void sums_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct refusals *refusals = userdata;
	int waited;

	do {
		waited = cell_drain_wait(cell_within_ms(call, SUM_MS));
		sums_report(call, refusals);
		cell_rewind(call, mark);
	} while (refusals->n_anonymous && waited == CELL_DEADLINE_EXCEEDED);
	refusals->has_task = false;
}

static void on_failure(struct cell_call *call, int status, bool has_user)
{
	struct refusals *refusals = cell_slot_find(call, &refusals_slot);
	struct handler *handler = refusals->handlers;

	while (handler && strcmp(handler->full_name, cell_call_method(call)->full_name) != 0)
		handler = handler->next;
	if (!handler || cell_audit_has_run(call))
		return;
	if (has_user) {
		(void)report(call, handler, status, 0);
		return;
	}
	handler->n_anonymous[cell_status_to_wire(status) % N_STATUSES]++;
	refusals->n_anonymous++;
	if (!refusals->has_task)
		refusals->has_task = cell_spawn_task(call, sums_task, refusals) == 0;
}

static const char *full_name_find(const char *service, const char *method)
{
	for (const struct cell_linked *const *at = __start_cell_linked;
	     at < __stop_cell_linked; at++) {
		const struct cell_linked_method *record = (const void *)*at;

		if ((*at)->kind == CELL_LINKED_METHOD &&
		    strcmp(record->service, service) == 0 &&
		    strcmp(record->method.name, method) == 0)
			return record->method.full_name;
	}
	return NULL;
}

int cell_audit_watch(struct cell_call *call, const char *service, const char *method,
		     const char *action, uint32_t retention_s)
{
	struct refusals *refusals = cell_slot_get(call, &refusals_slot);
	const char *full_name = full_name_find(service, method);
	struct handler *handler;

	if (!full_name)
		return cell_refuse(call, CELL_INTERNAL, "audit::log: %s has no method %s",
				   service, method);
	handler = refusals ? malloc(sizeof *handler) : NULL;
	if (!handler)
		return cell_refuse(call, -ENOMEM, "no memory for audit::log");
	*handler = (struct handler){ .next = refusals->handlers,
				     .full_name = full_name,
				     .action = action,
				     .retention_s = retention_s };
	refusals->handlers = handler;
	return cell_trail_on_failure(call, on_failure);
}
