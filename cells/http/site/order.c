#include "order.h"

#include "acme.h"
#include "coord.cell.h"
#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/fd.h>
#include <cell/internal/held.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/file.h>

#define READ_MS  3000
#define WRITE_MS 10000
#define ORDER_MS 90000
/* Longer than an order with its records, so nobody has to renew the lock. */
#define LEASE_S 130

/* ---- the records ---- */

const char *order_secret_name(char out[ORDER_NAME_SIZE], uint64_t id)
{
	(void)snprintf(out, ORDER_NAME_SIZE, SITE_CERTIFICATE_SECRET, id);
	return out;
}

static const char *attempt_name(char out[ORDER_NAME_SIZE], uint64_t id)
{
	(void)snprintf(out, ORDER_NAME_SIZE, SITE_ORDER_SECRET, id);
	return out;
}

static int record_read(struct cell_call *call, const char *name,
		       const struct cell_message_type *type, void *ret_record)
{
	struct secret_value value;
	int err = secret_get(cell_within_ms(call, READ_MS), &(struct secret_name){ name },
			     &value);

	if (err)
		return err;
	return message_decode(cell_arena(call), type,
			      (struct cell_bytes){ .len = value.n_value, .at = value.value },
			      ret_record, cell_error_slot(call));
}

/* Without a RECORD it removes the secret. */
static int record_write(struct cell_call *call, const char *name,
			const struct cell_message_type *type, const void *record)
{
	struct cell_bytes bytes = { 0 };
	int err;

	if (record) {
		bytes = message_encode(cell_arena(call), type, record);
		if (!bytes.at)
			return no_memory(cell_error_slot(call), "the secret %s", name);
	}
	err = secret_keep(call, &(struct secret_kept){ .name = name,
						       .n_value = bytes.len,
						       .value = bytes.at });
	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "storing a secret");
	return 0;
}

int order_read_issued(struct cell_call *call, const struct site_spec *spec,
		      struct issued *ret_issued)
{
	char name[ORDER_NAME_SIZE];
	struct issued issued;
	int err = record_read(call, order_secret_name(name, plan_id(spec)), &http_issued_type,
			      &issued.pem);

	if (err)
		return err;
	if (http_pem_check(&(struct http_pem){ .chain = issued.pem.chain,
					       .key = issued.pem.key },
			   spec->host, &issued.not_before_s, &issued.not_after_s,
			   cell_error_slot(call)) < 0)
		return CELL_NOT_FOUND;
	*ret_issued = issued;
	return 0;
}

int order_read_attempt(struct cell_call *call, uint64_t id, struct http_attempt *ret_attempt)
{
	char name[ORDER_NAME_SIZE];
	int err = record_read(call, attempt_name(name, id), &http_attempt_type, ret_attempt);

	if (err != CELL_NOT_FOUND)
		return err;
	*ret_attempt = (struct http_attempt){ .node = "", .reason = "", .challenge = "" };
	return 0;
}

/* ---- one attempt ---- */

struct attempt {
	const struct order *order;
	const char *folder;
	char name[ORDER_NAME_SIZE];
	struct http_attempt record;
};

static int challenge_share(struct cell_call *call, void *userdata, const char *challenge)
{
	const struct attempt *attempt = userdata;
	struct http_attempt record = attempt->record;

	record.challenge = challenge;
	return record_write(call, attempt->name, &http_attempt_type, &record);
}

static int attempt_fail(struct cell_call *call, struct attempt *attempt,
			const struct problem *problem)
{
	const uint64_t pause_ms =
		plan_pause_ms(attempt->record.number, problem->retry_after_ms);
	char quoted[2 * PROBLEM_REASON_SIZE];
	struct http_attempt record = attempt->record;
	int err;

	cell_log(CELL_LOG_ERR, "site", "order_failed",
		 "host=%s attempt=%" PRIu32 " retry_s=%" PRIu64 " reason=\"%s\"",
		 attempt->order->spec.host, record.number, pause_ms / 1000,
		 cell_log_quote(quoted, sizeof quoted, problem->reason));
	record.reason = problem->reason;
	record.is_limited = problem->kind == PROBLEM_LIMIT;
	record.retry_ms = clock_ms(CLOCK_REALTIME) + pause_ms;
	err = record_write(cell_within_ms(call, WRITE_MS), attempt->name, &http_attempt_type,
			   &record);
	if (err)
		return err;
	return cell_refuse(call, CELL_ABORTED, "%s", problem->reason);
}

/* A certificate that is due at once would be ordered again and again. */
static int pem_check(const struct http_pem *pem, const char *host, struct cell_error *err)
{
	int64_t not_before_s, not_after_s;
	int r = http_pem_check(pem, host, &not_before_s, &not_after_s, err);

	if (r < 0)
		return r;
	if (plan_renewal_s(not_before_s, not_after_s) <=
	    (int64_t)clock_ms(CLOCK_REALTIME) / 1000)
		return cell_fail(
			err, CELL_OUT_OF_RANGE,
			"the new certificate is old already; set this machine's clock");
	return 0;
}

static int attempt_run(struct cell_call *call, struct attempt *attempt)
{
	const struct site_spec *spec = &attempt->order->spec;
	struct acme_order acme = { .spec = spec,
				   .folder = attempt->folder,
				   .on_challenge = challenge_share,
				   .userdata = attempt };
	char name[ORDER_NAME_SIZE];
	struct cell_error why;
	/* A write that timed out may still be stored, and would pause all doors for minutes.
	 */
	struct cell_call *ordering = cell_within_ms(call, ORDER_MS);
	/* Write the record first: then a crash also pauses, and the secrets work. */
	int err = record_write(ordering, attempt->name, &http_attempt_type, &attempt->record);

	if (err)
		return err;
	cell_log(CELL_LOG_INFO, "site", "ordering", "host=%s directory=%s", spec->host,
		 spec->directory);
	if (!acme_run(ordering, &acme))
		return attempt_fail(call, attempt, &acme.problem);
	if (pem_check(&acme.pem, spec->host, &why) < 0) {
		acme.problem = problem_read("", "", why.text, 0);
		return attempt_fail(call, attempt, &acme.problem);
	}
	call = cell_within_ms(call, 2 * WRITE_MS);
	err = record_write(call, order_secret_name(name, plan_id(spec)), &http_issued_type,
			   &(struct http_issued){ .chain = acme.pem.chain,
						  .key = acme.pem.key });
	if (err)
		return err;
	cell_log(CELL_LOG_INFO, "site", "issued", "host=%s", spec->host);
	return record_write(call, attempt->name, &http_attempt_type, NULL);
}

/* With both locks. Another door may have had them a moment ago. */
static int run_if_due(struct cell_call *call, const struct order *order, const char *folder)
{
	const uint64_t now_ms = clock_ms(CLOCK_REALTIME), id = plan_id(&order->spec);
	struct attempt attempt = { .order = order, .folder = folder };
	struct http_attempt last;
	struct issued issued;
	int err = order_read_issued(call, &order->spec, &issued);

	if (err && err != CELL_NOT_FOUND)
		return err;
	if (!err && !order->is_forced &&
	    (int64_t)now_ms / 1000 < plan_renewal_s(issued.not_before_s, issued.not_after_s))
		return 0;
	err = order_read_attempt(call, id, &last);
	if (err)
		return err;
	if (!plan_may_order(&order->spec, &last, now_ms)) {
		if (!order->is_forced)
			return 0;
		if (last.is_limited)
			return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
					   "the CA's limit lasts for %" PRIu64
					   " min more; %s",
					   (last.retry_ms - now_ms) / 60000 + 1, last.reason);
	}
	attempt_name(attempt.name, id);
	attempt.record = plan_attempt(&order->spec, &last, order->node, now_ms);
	return attempt_run(call, &attempt);
}

/* ---- one door at a time ---- */

static int busy_fail(struct cell_call *call)
{
	return cell_refuse(call, CELL_ALREADY_EXISTS,
			   "another order is under way; see `cell http sites`");
}

static int run_in_mesh(struct cell_call *call, const struct order *order, const char *folder)
{
	char name[ORDER_NAME_SIZE];
	struct coord_hold_request request = { .name = attempt_name(name,
								   plan_id(&order->spec)),
					      .lease_s = LEASE_S,
					      .no_wait = true,
					      .detached = true };
	struct coord_hold_cursor hold;
	struct cell_error outcome;
	int err;

	randombytes_buf(&request.ticket, sizeof request.ticket);
	request.ticket = request.ticket >> 1 | 1;
	hold = coord_hold(cell_within_ms(call, WRITE_MS), &request);
	while (coord_hold_next(&hold))
		continue;
	err = coord_hold_end(&hold);
	if (err == CELL_ALREADY_EXISTS)
		return busy_fail(call);
	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "the servers cannot agree on who orders");
	err = run_if_due(call, order, folder);
	outcome = *cell_error(call);
	(void)coord_release(cell_within_ms(call, READ_MS),
			    &(struct coord_ticket){ request.ticket },
			    &(struct coord_done){ 0 });
	return err ? cell_refuse(call, err, "%s", outcome.text) : 0;
}

int order_run(struct cell_call *call, const struct order *order)
{
	const char *folder = cell_arena_printf(cell_arena(call), "%s/acme", order->state);
	cell_cleanup(fd_close) int lock = -1;
	const int err = held_check(call, HELD_CERTIFICATES);

	if (err)
		return err;
	if (!folder)
		return no_memory(cell_error_slot(call), "a path");
	if (mkdir(folder, 0700) < 0 && errno != EEXIST)
		return path_fail(cell_error_slot(call), -errno, "create", folder);
	/* The instances of this node share the folder. */
	lock = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (lock < 0)
		return path_fail(cell_error_slot(call), -errno, "open", folder);
	if (flock(lock, LOCK_EX | LOCK_NB) < 0)
		return busy_fail(call);
	if (order->is_shared)
		return run_in_mesh(call, order, folder);
	return run_if_due(call, order, folder);
}
