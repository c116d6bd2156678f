/* Calls of audited handlers that end before their function runs. */
#include "run.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/trail.h>
#include <errno.h>
#include <stdlib.h>

struct handler {
	struct handler *next;
	const char *full_name, *action;
	uint32_t retention_s;
};

/* Of a cell_open(). */
struct refusals {
	struct handler *handlers;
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

static void on_failure(struct cell_call *call, int status, bool has_user)
{
	struct refusals *refusals = cell_slot_find(call, &refusals_slot);
	struct handler *handler = refusals->handlers;

	while (handler && strcmp(handler->full_name, cell_call_method(call)->full_name) != 0)
		handler = handler->next;
	if (!handler || cell_audit_has_run(call))
		return;
	if (!has_user) {
		cell_trail_count_refusal(call, handler->full_name, handler->action,
					 handler->retention_s, status);
		return;
	}
	cell_audit_report(
		&(struct cell_audit_run){ .call = call,
					  .entry = { .action = handler->action,
						     .outcome = TRAIL_OUTCOME_REFUSED,
						     .status = cell_status_name(status),
						     .retention_s = handler->retention_s } });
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
