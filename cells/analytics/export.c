/* Sends events to Mixpanel. It knows a repeat by its name, time, user and id. */
#include "mixpanel.h"
#include "state.h"

#include <cell/extend.h>
#include <cell/internal/fetch.h>
#include <inttypes.h>

#define REQUEST_MS 20000
/* Mixpanel asks for these pauses. */
#define PAUSE_FIRST_MS 2000
#define PAUSE_MAX_MS   60000

static int post(struct cell_call *call, const struct analytics_mixpanel *mixpanel,
		const struct analytics_batch *batch, const char **refusals)
{
	const struct egress_header header = { .name = "Content-Type",
					      .value = "application/json" };
	const char *body = mixpanel_write(batch, cell_arena(call)), *user = NULL;
	/* Without `strict`, Mixpanel does not report the events that it drops. */
	struct egress_request request = { .method = "POST",
					  .url = mixpanel->url,
					  .path = "/import?strict=1",
					  .n_headers = 1,
					  .headers = &header };
	struct egress_reply reply = { 0 };
	int err;

	if (*mixpanel->user) {
		user = mixpanel->user;
		request.path = cell_arena_printf(cell_arena(call), "%s&project_id=%" PRIu64,
						 request.path, mixpanel->project);
	}
	if (!body || !request.path)
		return no_memory(cell_error_slot(call), "a request to Mixpanel");
	request.body = (const uint8_t *)body;
	request.n_body = strlen(body);
	err = fetch_log_in(call, &request, user, mixpanel->secret);
	if (!err)
		err = fetch_send(cell_within_ms(call, REQUEST_MS), &request,
				 "see \"Another host\" in cell-analytics(1)", &reply);
	if (err)
		return err;
	return mixpanel_read(reply.status,
			     (struct cell_bytes){ .at = reply.body, .len = reply.n_body },
			     refusals, batch->n_events, cell_arena(call),
			     cell_error_slot(call));
}

int export_probe(struct cell_call *call, const struct analytics_mixpanel *mixpanel)
{
	return post(call, mixpanel, &(struct analytics_batch){ 0 }, NULL);
}

static void pause_begin(struct analytics *analytics, const struct cell_error *failure)
{
	const uint64_t now_ns = cell_now_ns();

	analytics->failure = *failure;
	analytics->pause_ms = backoff_next(analytics->pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
	analytics->retry_at_ns =
		now_ns + backoff_jitter(analytics->pause_ms, now_ns) * 1000000;
}

int export_write(struct analytics *analytics, struct cell_call *call,
		 const struct analytics_batch *batch, const char **refusals)
{
	struct analytics_mixpanel mixpanel;
	int err = store_get_mixpanel(call, &mixpanel);

	if (err || !*mixpanel.url)
		return err;
	if (cell_now_ns() < analytics->retry_at_ns)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", analytics->failure.text);
	err = post(call, &mixpanel, batch, refusals);
	if (err) {
		pause_begin(analytics, cell_error(call));
		return err;
	}
	analytics->pause_ms = 0;
	for (size_t i = 0; i < batch->n_events; i++) {
		if (refusals[i])
			analytics->n_refused++;
		else
			analytics->n_sent++;
	}
	return 0;
}
