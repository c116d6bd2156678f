/* One signal's requests: one at a time, with retries. */
#include "../telemetry.h"
#include "exchange.h"
#include "export.h"
#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <stdio.h>

#define GATHER_MS      1000
#define REQUEST_MS     10000
#define PAUSE_FIRST_MS 1000
#define PAUSE_MAX_MS   30000
#define REPLY_BYTES    (1 << 20)

void task_leave_traces(struct cell_call *call)
{
	/* The ids are valid, and the last byte says "not sampled". */
	cell_call_set_trace(call, (const uint8_t[25]){ [0] = 1, [16] = 1 });
}

void sender_report(struct cell_call *call, struct sender *sender, char *slot,
		   const char *text)
{
	char quoted[2 * CELL_ERROR_TEXT_MAX], health[CELL_ERROR_TEXT_MAX + 32] = "";

	/* Our lines are exported, too. So only the start and the end of a trouble get one. */
	if (*text && !*slot)
		cell_log(CELL_LOG_WARN, "otlp", "export_failed", "signal=%s reason=%s",
			 sender->signal, cell_log_quote(quoted, sizeof quoted, text));
	else if (!*text && *slot)
		cell_log(CELL_LOG_INFO, "otlp", "export_resumed", "signal=%s",
			 sender->signal);
	else if (!*text)
		return;
	(void)snprintf(slot, CELL_ERROR_TEXT_MAX, "%s", text);
	for (const struct sender *s = sender->otlp->senders + SIGNALS;
	     s-- > sender->otlp->senders;)
		if (*s->trouble || *s->source_trouble)
			(void)snprintf(health, sizeof health, "OTLP %s: %s", s->signal,
				       *s->trouble ? s->trouble : s->source_trouble);
	cell_set_health(call, *health ? health : sender->otlp->telemetry->http_trouble);
}

/* We read the secret for each request, so a new value applies at once. */
static int headers_add(struct cell_call *call, const char *secret,
		       struct egress_header *headers, size_t *n_headers)
{
	struct secret_value value;
	char *text;
	int n, err = secret_get(call, &(struct secret_name){ secret }, &value);

	if (err)
		return err;
	text = cell_arena_strndup(cell_arena(call), (const char *)value.value, value.n_value);
	n = text ? headers_parse(text, headers + *n_headers) : -1;
	if (n < 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "the secret %s must look like name=value,name=value",
				   secret);
	*n_headers += (size_t)n;
	return 0;
}

static struct verdict post(struct cell_call *call, struct sender *sender,
			   struct cell_bytes body)
{
	struct egress_header headers[HEADERS_MAX + 1] = { { "Content-Type",
							    "application/x-protobuf" } };
	char path[16];
	struct egress_request request = { .url = sender->otlp->url,
					  .path = path,
					  .n_headers = 1,
					  .headers = headers,
					  .n_body = body.len,
					  .body = body.at,
					  .limit_bytes = REPLY_BYTES };
	struct verdict verdict = { .may_retry = true };
	struct egress_failure failure = { 0 };
	struct egress_hidden_reply out = { 0 };
	int err = 0;

	(void)snprintf(path, sizeof path, "/v1/%s", sender->signal);
	if (*sender->otlp->secret)
		err = headers_add(call, sender->otlp->secret, headers, &request.n_headers);
	err = err
		      ?: egress_fetch_hidden(call,
					     &(struct egress_hidden_request){ &request },
					     &out);
	if (!err && out.reply)
		return reply_judge(out.reply, path, sender->in_flight, time(NULL),
				   cell_arena(call));
	/* In these two cases the receiver has answered, and would answer the same again. */
	if (cell_error_detail(call, &egress_failure_type, &failure) &&
	    (failure.reason == EGRESS_REASON_REDIRECT ||
	     failure.reason == EGRESS_REASON_TOO_LARGE))
		verdict = (struct verdict){ .rejected = sender->in_flight };
	(void)snprintf(verdict.trouble, sizeof verdict.trouble, "%s", cell_error(call)->text);
	return verdict;
}

/* Draining waits for the first attempt, but not for retries. */
static void deliver(struct cell_call *call, struct sender *sender, struct cell_bytes body)
{
	uint64_t end_ms = clock_ms(CLOCK_MONOTONIC) + RETRY_FOR_MS, pause_ms = 0;
	struct cell_arena_mark mark = cell_mark(call);
	struct verdict verdict = post(cell_within_ms(call, REQUEST_MS), sender, body);

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		uint64_t wait_ms;

		cell_rewind(call, mark);
		sender_report(call, sender, sender->trouble, verdict.trouble);
		if (!verdict.may_retry) {
			sender->rejected += verdict.rejected;
			sender->sent += sender->in_flight - verdict.rejected;
			break;
		}
		pause_ms = backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
		wait_ms = backoff_jitter(pause_ms, clock_us(CLOCK_MONOTONIC));
		if (cell_sleep_ms(call,
				  wait_ms > verdict.after_ms ? wait_ms : verdict.after_ms) ||
		    clock_ms(CLOCK_MONOTONIC) >= end_ms) {
			sender->queue.dropped += sender->in_flight;
			break;
		}
		sender->retries++;
		verdict = post(cell_within_ms(call, REQUEST_MS), sender, body);
	}
	cell_idle_end(call);
}

void sender_wake(struct sender *sender)
{
	cell_event_set(&sender->news);
}

void sender_run(struct cell_call *call, void *userdata)
{
	struct sender *sender = userdata;
	struct queue *queue = &sender->queue;
	struct cell_arena_mark mark;

	task_leave_traces(call);
	mark = cell_mark(call);
	while (!cell_call_is_cancelled(call)) {
		struct cell_call *gathering;
		struct cell_bytes body;

		if (!queue->bytes) {
			cell_idle_begin(call);
			(void)cell_event_wait(call, &sender->news);
			cell_idle_end(call);
			continue;
		}
		gathering = cell_within_ms(call, GATHER_MS);
		while (queue->bytes < BATCH_BYTES &&
		       cell_event_wait(gathering, &sender->news) == 0)
			;
		body = queue_take(queue, sender->otlp->node, cell_arena(call),
				  &sender->in_flight);
		if (body.at)
			deliver(call, sender, body);
		sender->in_flight = 0;
		cell_rewind(call, mark);
	}
}
