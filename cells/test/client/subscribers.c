/*
 * The subscribers that are linked into a test run in the test, as its jobs do.
 *
 * The linker takes this file only for test_run_jobs(), so nothing else may need it. A test
 * that waits in another way may be blocked meanwhile, and so leaves its messages to the real
 * cell.
 */
#include "runner.h"

#include <cell/context.h>
#include <cell/extend.h>
#include <cell/permanent.h>
#include <cell/test_node.h>
#include <core.cell.h>
#include <ops.cell.h>
#include <stdio.h>
#include <stream.cell.h>
#include <string.h>

#define OUTBOX_MS 30000

/* --- the runner ------------------------------------------------------------------------ */

static int subscribers_find(struct cell_call *call, struct stream_linked *linked)
{
	linked_walk(at) {
		const struct cell_linked_mark *mark = cell_test_mark(*at, MARK_SUBSCRIBE);
		struct stream_linked_subscriber subscriber;
		int err;

		if (!mark)
			continue;
		subscriber = (struct stream_linked_subscriber){
			.service = mark->service, .method = cell_test_method_of(mark)
		};
		err = cell_append(call, linked->n_subscribers, linked->subscribers,
				  subscriber);
		if (err)
			return err;
	}
	return 0;
}

/* A stand-in tells the schema of the whole program. */
static int schema_find(struct cell_call *call, struct stream_linked *linked)
{
	struct ops_schema_report report;
	int err = ops_schema(cell_to(call, linked->subscribers[0].service, 0), &report);

	if (err)
		return err;
	linked->n_schema = report.n_file_descriptor_set;
	linked->schema = report.file_descriptor_set;
	linked->n_services = report.n_services;
	linked->services = report.services;
	return 0;
}

static int subscriber_call(struct cell_call *call, const struct stream_delivery *delivery)
{
	const struct cell_bytes input = { .at = delivery->input, .len = delivery->n_input };
	struct cell_entries values = { 0 };

	for (size_t i = 0; i < delivery->n_values; i++) {
		const struct cell_entry value = {
			.name = delivery->values[i].name,
			.value = (const char *)delivery->values[i].value,
			.len = delivery->values[i].n_value
		};
		int err = cell_append(call, values.n, values.items, value);

		if (err)
			return err;
	}
	if (delivery->n_trace)
		cell_call_set_trace(call, delivery->trace);
	call = cell_with_key(call, delivery->key, delivery->n_key);
	call = cell_with_values(call, values);
	return cell_test_deliver(cell_within_ms(call, delivery->timeout_ms), delivery->method,
				 input, &(struct cell_bytes){ 0 });
}

/* A test may want a subscriber to fail, so that is printed, but is no mistake. */
static int attempt_run(struct cell_call *call, const void *item)
{
	const struct stream_delivery *delivery = item;
	struct stream_outcome outcome = { .token = delivery->token };
	const int err = subscriber_call(call, delivery);
	const struct cell_error error = *cell_error(call);

	/* The test is ending. The cell `stream` then takes the message back. */
	if (cell_call_is_cancelled(call))
		return 0;
	if (err) {
		(void)fprintf(stderr, "%s: an attempt of the subscriber %s has failed: %s\n",
			      program_invocation_short_name, delivery->method, error.text);
		outcome.status = cell_status_to_wire(err);
		outcome.is_permanent = cell_error_is_permanent(call, err);
		outcome.error = (const uint8_t *)error.text;
		outcome.n_error = strlen(error.text);
	}
	return stream_report(call, &outcome);
}

static int deliveries_take(struct cell_call *call, struct runner *runner)
{
	struct stream_linked linked = { 0 };
	struct stream_stand_in_cursor cursor;
	const struct stream_delivery *delivery;
	int err = subscribers_find(call, &linked);

	if (err || !linked.n_subscribers)
		return err;
	err = schema_find(call, &linked);
	if (err)
		return err;
	cursor = stream_stand_in(call, &linked);
	if (!stream_stand_in_next(&cursor))
		return stream_stand_in_end(&cursor);
	cell_test_runner_begin(runner);
	cell_idle_begin(call);
	while (!err && (delivery = stream_stand_in_next(&cursor)))
		err = cell_test_attempt_start(call, runner, delivery);
	cell_idle_end(call);
	return stream_stand_in_end(&cursor) ?: err;
}

static const struct runner_kind subscribers = { .name = "subscribers",
						.slot = RUNNER_SLOT,
						.take = deliveries_take,
						.delivery_type = &stream_delivery_type,
						.attempt = attempt_run };

/* --- waiting for the messages ---------------------------------------------------------- */

/* The attempts that `stream` had made when it was last asked. */
static const struct cell_slot attempts_slot = { .size = sizeof(uint64_t), .is_shared = true };

/* Returns 1 if a message was handled, since that may have made more work anywhere. */
static int messages_settle(struct cell_call *call, void *userdata, cell_time *next)
{
	const struct core_list_request request = { .cell = "stream", .after_name = "" };
	uint64_t *attempts = userdata;
	struct core_instance_page page;
	struct stream_settled settled;
	int err = core_list_instances(call, &request, &page);

	if (err || !page.n_instances)
		return err;
	err = cell_outbox_wait(cell_within_ms(call, OUTBOX_MS), "stream");
	if (err)
		return err;
	err = stream_settle(call, &settled);
	if (err)
		return err;
	if (settled.next_us && settled.next_us < *next)
		*next = settled.next_us;
	if (settled.attempts == *attempts)
		return 0;
	*attempts = settled.attempts;
	return 1;
}

int cell_test_subscribers_start(struct cell_call *call)
{
	uint64_t *attempts = cell_slot_get(call, &attempts_slot);

	if (!attempts)
		return cell_error(call)->code;
	cell_on_advance(call, messages_settle, attempts);
	return cell_test_runner_start(call, &subscribers);
}

int test_run_jobs(void)
{
	return cell_test_node_ask("test_run_jobs", "0");
}
