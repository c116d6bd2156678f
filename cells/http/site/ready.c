#include "ready.h"

#include "../door.h"
#include "deploy.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/http/server.h>

#define ASK_MS 500
/* The resolver's answer is good for so long. */
#define FRESH_MS 200
/* If the node has not stopped so long after it should, `cell down` was interrupted. */
#define ABANDONED_MS 10000

/* Without an answer, the last one holds. */
static void drained_ask(struct door *door, struct cell_call *call)
{
	struct readiness *ready = &door->ready;
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct deploy_copies copies;

	if (!*door->resolver || now_ms - ready->asked_ms < FRESH_MS)
		return;
	ready->asked_ms = now_ms;
	if (deploy_agent_list(cell_within_ms(cell_to(call, door->resolver, 0), ASK_MS),
			      &copies) == 0)
		ready->is_drained = copies.drained;
}

/* Why this node should get no requests; or NULL. */
static const char *refusal(const struct readiness *ready, uint64_t now_ms)
{
	if (ready->is_drained)
		return "drained\n";
	if (now_ms < ready->leaves_until_ms)
		return "stopping\n";
	if (!ready->contact.is_known)
		return "starting\n";
	return ready->contact.is_lost ? "no majority\n" : NULL;
}

void ready_serve(struct cell_call *call, struct exchange *exchange, struct door *door)
{
	struct readiness *ready = &door->ready;
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	const char *text;

	probes_note(&ready->probes, exchange->client, now_ms);
	contact_watch(door, call);
	drained_ask(door, call);
	text = refusal(ready, now_ms);
	if (!text) {
		text = "ready\n";
		ready->turned_ms = 0;
	} else if (!ready->turned_ms) {
		ready->turned_ms = now_ms;
	}
	exchange_add_header(exchange, "cache-control", "no-store");
	(void)exchange_reply(call, exchange, ready->turned_ms ? 503 : 200, "text/plain", text,
			     strlen(text));
}

void ready_leave(struct door *door, struct http_leaving *out)
{
	struct readiness *ready = &door->ready;
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	const uint64_t notice_ms = probes_notice_ms(&ready->probes, now_ms);

	if (!ready->turned_ms)
		ready->turned_ms = now_ms;
	if (ready->turned_ms + notice_ms > now_ms)
		out->wait_ms = ready->turned_ms + notice_ms - now_ms;
	out->is_public = notice_ms || door->sites.n;
	ready->leaves_until_ms = now_ms + PROBES_NOTICE_MAX_MS + ABANDONED_MS;
}

/* The manifest has `restart = always`, so the next instance listens again. */
static void reopen_task(struct cell_call *call, void *)
{
	int err;

	cell_idle_begin(call);
	err = cell_sleep_ms(call, ABANDONED_MS);
	cell_idle_end(call);
	if (!err)
		cell_loop_stop(call);
}

int ready_close(struct door *door, struct cell_call *call, uint64_t drain_ms)
{
	http_server_drain(door->server, cell_within_ms(call, drain_ms));
	return cell_spawn_task(call, reopen_task, NULL);
}
