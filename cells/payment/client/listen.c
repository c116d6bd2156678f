/*
 * payment::on. Each listener is a task, and an event is a run with the event's id. The run
 * stays after its end, and so keeps a repeat out.
 */
#include "charge.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/jobs.h>
#include <cell/outbox.h>
#include <string.h>

#define METHOD "PaymentWebhook"
/* The tag of service_guard in proto/auth_marks.proto. */
#define GUARD_TAG "\212\206\147"

static struct cell_payment_listener *listeners;

static int event_store(struct cell_call *call, const struct payment_event *event)
{
	for (const struct cell_payment_listener *it = listeners; it; it = it->next) {
		int err;

		if (strcmp(it->type, event->type) != 0)
			continue;
		/* As for a workflow, a finished run is not replaced. */
		err = cell_jobs_add(call, it->job, true, &payment_event_type, event, NULL,
				    NULL, "%s", event->id);
		if (err)
			return err;
	}
	return 0;
}

static int events_store(struct cell_call *call, const struct payment_reply *reply)
{
	for (size_t i = 0; i < reply->n_events; i++) {
		const int err = event_store(call, &reply->events[i]);

		if (err)
			return err;
	}
	return 0;
}

static int on_webhook(const void *, struct cell_call *call, void *, const void *in, void *)
{
	struct payment_reply reply;
	const int err = payment_api_verify(call, in, &reply);

	/* Stripe's dashboard shows this text. */
	if (err == CELL_INVALID_ARGUMENT) {
		const struct cell_error why = *cell_error(call);

		return cell_refuse(call, err, "%s", why.text);
	}
	return err ?: events_store(call, &reply);
}

/* All listeners share one route, so no macro can write it. They fill in the names. */
static struct cell_linked_method webhook = {
	.linked = { CELL_LINKED_METHOD, sizeof webhook },
	.method = { .name = METHOD,
		    .flags = CELL_METHOD_IDEMPOTENT,
		    .channel = CELL_CHANNEL_APP,
		    .in = &payment_webhook_type,
		    .out = &cell_empty_type },
	.invoke = on_webhook,
	.doc = "Takes the webhooks of Stripe.",
};
static struct cell_linked_mark route = {
	.linked = { CELL_LINKED_MARK, sizeof route },
	.name = METHOD,
	.field = "",
};

static bool guards_route(const struct cell_linked *record)
{
	const struct cell_linked_mark *mark = (const void *)record;

	if (record->kind != CELL_LINKED_MARK || mark->option_len < strlen(GUARD_TAG) ||
	    memcmp(mark->option, GUARD_TAG, strlen(GUARD_TAG)) != 0)
		return false;
	return !*mark->service || strcmp(mark->service, route.service) == 0;
}

static int start(struct cell_call *call, void *self)
{
	for (const struct cell_linked *const *at = __start_cell_linked;
	     at < __stop_cell_linked; at++)
		if (guards_route(*at))
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"the guard of the service %s would also cover Stripe's webhooks; "
				"guard its handlers, or move payment::on to another service",
				route.service);
	return cell_jobs_attach(call, self);
}

static const struct cell_linked_hook attach = {
	.linked = { CELL_LINKED_START, sizeof attach },
	.service = "",
	.name = "payment::on",
	.run = start,
};
CELL_LINK(webhook_link, webhook);
CELL_LINK(route_link, route);
CELL_LINK(attach_link, attach);

void cell_payment_listen(struct cell_payment_listener *listener)
{
	listener->next = listeners;
	listeners = listener;
	cell_payment_on_events = events_store;
	/* The route must not depend on the order of linking. */
	if (webhook.service && strcmp(webhook.service, listener->service) <= 0)
		return;
	webhook.service = route.service = listener->service;
	webhook.method.full_name = listener->webhook;
	webhook.method.hash = cell_method_hash(listener->webhook);
	route.option = listener->route;
	route.option_len = strlen(listener->route);
}

int cell_payment_run_once(struct cell_call *call, cell_payment_event_fn *fn,
			  const struct payment_event *event)
{
	struct cell_inbox *inbox = cell_inbox_begin(call, event, NULL);
	int err = 0;

	while (cell_inbox_next(inbox, &err))
		err = fn(call, event);
	return err;
}
