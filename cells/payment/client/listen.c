/*
 * payment::on. Each listener is a task, and an event is a run with the event's id. The run
 * stays after its end, and so keeps a repeat out.
 */
#include "charge.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/jobs.h>
#include <cell/outbox.h>
#include <cell/test_node.h>
#include <string.h>

#define METHOD "PaymentWebhook"
/* The tag of service_guard in proto/auth_marks.proto. */
#define GUARD_TAG "\212\206\147"
#define RETRY_MS  10000
#define FOLLOW_MS 60000
/* It has two names and an id. */
#define POSITION_BYTES_MAX 1024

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

struct reader {
	struct payment_follow_call next;
	uint8_t position[POSITION_BYTES_MAX];
	uint64_t pause_ms;
};

/* After an error the cell sends the same events again. */
static int feed_store(struct cell_call *call, void *userdata)
{
	struct reader *reader = userdata;
	struct payment_feed feed;
	int err = payment_api_follow(cell_within_ms(call, FOLLOW_MS), &reader->next, &feed);

	if (err)
		return err;
	if (feed.n_position > sizeof reader->position)
		return cell_refuse(call, CELL_INTERNAL, "a position of %zu bytes",
				   feed.n_position);
	for (size_t i = 0; i < feed.n_events; i++) {
		err = event_store(call, &feed.events[i]);
		if (err)
			return err;
	}
	if (feed.n_position)
		memcpy(reader->position, feed.position, feed.n_position);
	reader->next = (struct payment_follow_call){ .stored = reader->position,
						     .n_stored = feed.n_position };
	reader->pause_ms = feed.pause_ms;
	return 0;
}

/* Webhooks only make events faster. A test's node has no Stripe, and its time jumps. */
static void follow_task(struct cell_call *call, void *)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct reader reader = { .next.is_first = true };

	cell_idle_begin(call);
	while (cell_sleep_ms(call, reader.pause_ms) == 0 && cell_node_need_test(call) < 0) {
		if (cell_call_apart(call, feed_store, &reader) < 0)
			reader.pause_ms = RETRY_MS;
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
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
	return cell_jobs_attach(call, self) ?: cell_spawn_task(call, follow_task, NULL);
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
