/* Sends the entries of one receiver, one call after the other. Only mails overlap. */
#include "outbox.h"

#include "../libcell/wire/entries.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/facts.h>
#include <cell/internal/array.h>
#include <cell/internal/backoff.h>
#include <cell/internal/descriptor.h>
#include <cell/internal/memory.h>
#include <cell/internal/raw.h>
#include <cell/internal/text.h>
#include <cell/permanent.h>
#include <cell/personal_message.h>
#include <stdio.h>
#include <stdlib.h>

#define JOINED_BYTES   ((size_t)1 << 20)
#define BACKOFF_MAX_MS 2000
/* The trail takes 4,096 entries in a call, and a row may hold hundreds of them. */
#define AUDIT_BYTES ((size_t)256 << 10)
/* Mails that are handed over at once. */
#define MAILS_MAX 32
/* An entry waits so long for an instance that may send it. */
#define DENIED_MAX_NS (UINT64_C(30) * 1000000000)
/* So long an entry that fails keeps the later ones from being tried. */
#define PROBE_AFTER_NS (UINT64_C(10) * 1000000000)

enum { NO_GRANT = 1 };

/* The topic to which ROW publishes; else it is empty. */
static struct part topic_of(const struct outbox_row *row)
{
	enum { BATCH_MESSAGES = 1, MESSAGE_TOPIC = 1 };
	const struct part batch = descriptor_of(row->request, row->n_request);

	if (!row->joins || strcmp(row->method, "cell.stream.v1.Stream/Publish") != 0)
		return descriptor_of(NULL, 0);
	return descriptor_get(descriptor_get(batch, BATCH_MESSAGES), MESSAGE_TOPIC);
}

struct outbox_receiver *outbox_receiver_get(struct outbox *outbox,
					    const struct outbox_row *row)
{
	const struct part topic = topic_of(row);
	const size_t len = (size_t)(topic.end - topic.at), cell_size = strlen(row->cell) + 1;
	struct outbox_receiver *receiver;
	uint8_t *behind;

	outbox_receivers_walk(receiver, outbox)
	{
		if (strcmp(receiver->cell, row->cell) == 0 && receiver->topic.len == len &&
		    (!len || memcmp(receiver->topic.at, topic.at, len) == 0))
			return receiver;
	}
	receiver = calloc(1, sizeof *receiver + cell_size + len);
	if (!receiver)
		return NULL;
	receiver->outbox = outbox;
	behind = mempcpy(receiver->cell, row->cell, cell_size);
	if (len)
		receiver->topic = (struct cell_bytes){ .len = len,
						       .at = memcpy(behind, topic.at, len) };
	list_append(&outbox->receivers, &receiver->node);
	return receiver;
}

void outbox_receiver_free(struct outbox_receiver *receiver)
{
	list_unlink(&receiver->node);
	cell_arena_deinit(&receiver->arena);
	free(receiver);
}

static bool row_keep(struct cell_arena *arena, struct outbox_row *row)
{
	return (row->cell = cell_arena_strdup(arena, row->cell)) &&
	       (row->method = cell_arena_strdup(arena, row->method)) &&
	       (row->request = arena_copy(arena, row->request, row->n_request)) &&
	       (row->key = arena_copy(arena, row->key, row->n_key)) &&
	       (row->context = arena_copy(arena, row->context, row->n_context)) &&
	       (row->trace = arena_copy(arena, row->trace, row->n_trace));
}

bool outbox_receiver_add(struct outbox_receiver *receiver, const struct outbox_row *row)
{
	struct outbox_row copy = *row, *kept;

	if (!row_keep(&receiver->arena, &copy))
		return false;
	kept = array_push(&receiver->arena, receiver->rows, receiver->n_rows);
	if (!kept)
		return false;
	*kept = copy;
	receiver->rows_bytes += sizeof copy + copy.n_request;
	return true;
}

/* --- one call -------------------------------------------------------------------------- */

static bool is_transient(int status)
{
	return status == CELL_UNAVAILABLE || status == CELL_DEADLINE_EXCEEDED ||
	       status == CELL_ABORTED || status == CELL_RESOURCE_EXHAUSTED ||
	       status == CELL_CANCELLED || status == -ENOMEM;
}

/* Whether the error is about this one entry. Any other may be that of its whole receiver. */
static bool is_refusal(struct cell_call *call, int status)
{
	return status == CELL_INVALID_ARGUMENT || status == CELL_NOT_FOUND ||
	       status == CELL_ALREADY_EXISTS || status == CELL_FAILED_PRECONDITION ||
	       status == CELL_OUT_OF_RANGE || cell_error_is_permanent(call, status);
}

/* CALL with the key, values and trace of ROW. */
static int context_restore(struct cell_call **call, const struct outbox_row *row)
{
	const struct cell_bytes encoded = { .at = row->context, .len = row->n_context };
	struct cell_error *err = cell_error_slot(*call);
	struct cell_entries values;
	char key[33];
	int r = entries_check(encoded, ENTRIES_VALUES, err)
			?: entries_decode(&values, encoded, cell_arena(*call), err);

	if (r < 0)
		return r;
	if (row->n_trace == sizeof(*call)->root->trace)
		cell_call_set_trace(*call, row->trace);
	(void)snprintf(key, sizeof key, "%016" PRIx64 "%016" PRIx64, row->origin,
		       row->number);
	*call = cell_with_values(row->n_key ? cell_with_key(*call, row->key, row->n_key)
					    : cell_with_key(*call, key, strlen(key)),
				 values);
	return 0;
}

/* A call that is under way. It must stay in its place. */
struct sending {
	struct cell_method method;
	struct cell_raw request;
	struct cell_future future;
};

/* Begin to call the method of ROW with IT's request. Returns 0, an error, or NO_GRANT. */
static int sending_start(struct cell_call *task, const struct outbox_row *row,
			 struct sending *it)
{
	static struct cell_ref none = { .cell = "" };
	struct runtime *rt = task->root->rt;
	struct cell_call *call =
		cell_within_ms(cell_to(task, row->cell, 0), rt->call_timeout_ns / 1000000);
	const struct cell_method method = { .name = row->method,
					    .full_name = row->method,
					    .hash = cell_method_hash(row->method),
					    .flags = row->channel & CELL_METHOD_SHIPPED,
					    .channel = (uint8_t)row->channel,
					    .in = &cell_raw_type,
					    .out = &cell_raw_type };
	struct connection *conn = NULL;
	int r = outbox_may_be_mocked(rt) ? 0
					 : call_connect_unhooked(call, &none, &method,
								 call->deadline_ns, &conn);

	if (r == CELL_PERMISSION_DENIED)
		return NO_GRANT;
	/* That is no reply: the cell may come back, or start next time. */
	if (r < 0)
		return CELL_UNAVAILABLE;
	if (conn && outbox_check_channel(call, conn, row->cell, method.channel) < 0)
		return NO_GRANT;
	if (!row->joins)
		r = context_restore(&call, row);
	if (r < 0)
		return r;
	it->method = method;
	it->future = cell_invoke_start(call, &none, &it->method, &it->request);
	return it->future.err;
}

/* Call the method of ROW with REQUEST. Returns its status, or NO_GRANT. */
static int invoke(struct cell_call *task, const struct outbox_row *row,
		  const struct cell_raw *request)
{
	struct sending it = { .request = *request };
	const int r = sending_start(task, row, &it)
			      ?: cell_invoke_wait(&it.future, &(struct cell_raw){ 0 });

	task->root->has_trace = false;
	return r;
}

static struct cell_bytes request_of(const struct outbox_row *row)
{
	return (struct cell_bytes){ .at = row->request, .len = row->n_request };
}

static bool can_join(const struct outbox_row *row)
{
	return row->joins && !cell_personal_message_is_sealed(request_of(row));
}

/* The receiver gets an ordinary call. An entry waits for a key that is out of reach. */
static int request_open(struct cell_call *task, const struct outbox_row *row,
			struct cell_raw *ret_request)
{
	struct cell_bytes request = request_of(row);
	const int r = cell_personal_open_message(task, &request);

	if (r == CELL_PERMISSION_DENIED)
		return NO_GRANT;
	if (r < 0)
		return r;
	*ret_request = (struct cell_raw){ .bytes = request.at, .len = request.len };
	return 0;
}

static int row_send(struct cell_call *task, const struct outbox_row *row)
{
	struct cell_raw request = { 0 };

	return request_open(task, row, &request) ?: invoke(task, row, &request);
}

/* How many of the first MAX ROWS are mails that may go at once. */
static size_t mails_count(const struct outbox_row *rows, size_t max)
{
	size_t n = 0, bytes = 0;

	for (; n < max && n < MAILS_MAX; n++) {
		bytes += rows[n].n_request;
		if (bytes > JOINED_BYTES || strcmp(rows[n].cell, "mail") != 0 ||
		    strcmp(rows[n].method, "cell.mail.v1.Mail/Send") != 0)
			break;
	}
	return n;
}

/*
 * Mails have no order, and each call waits for a commit. So N of them go at once, and share
 * it. Those behind one that fails are sent again, and the cell mail knows them by their keys.
 * Returns the status of the first. *ret_n of them have that status.
 */
static int mails_send(struct cell_call *task, const struct outbox_row *rows, size_t n,
		      size_t *ret_n)
{
	struct sending *all = cell_arena_calloc(cell_arena(task), n, sizeof *all);
	size_t n_started = 0, n_sent;
	int r = 0;

	*ret_n = 1;
	if (!all)
		return no_memory(cell_error_slot(task), "the outbox");
	for (; n_started < n; n_started++) {
		r = request_open(task, &rows[n_started], &all[n_started].request)
			    ?: sending_start(task, &rows[n_started], &all[n_started]);
		task->root->has_trace = false;
		if (r != 0)
			break;
	}
	/* Backwards, so the error that stays in TASK is that of the first. */
	n_sent = n_started;
	for (size_t i = n_started; i-- > 0;) {
		r = cell_invoke_wait(&all[i].future, &(struct cell_raw){ 0 });
		if (r < 0)
			n_sent = i;
	}
	if (n_sent)
		*ret_n = n_sent;
	return r;
}

/* Send ROWS[0], and as many of the next MAX - 1 as can join it. *ret_n is always set. */
static int rows_send(struct cell_call *task, const struct outbox_row *rows, size_t max,
		     size_t *ret_n)
{
	struct cell_raw request = { rows->request, rows->n_request };
	const size_t bytes_max =
		strcmp(rows->cell, OUTBOX_AUDIT_CELL) == 0 ? AUDIT_BYTES : JOINED_BYTES;
	uint8_t *at;
	size_t n = 1;

	for (; n < max && can_join(rows) && can_join(&rows[n]) &&
	       request.len + rows[n].n_request <= bytes_max &&
	       strcmp(rows[n].method, rows->method) == 0;
	     n++)
		request.len += rows[n].n_request;
	*ret_n = n;
	if (n == 1)
		return row_send(task, rows);
	request.bytes = at = cell_arena_alloc(cell_arena(task), request.len + 1);
	if (!at)
		return no_memory(cell_error_slot(task), "the outbox");
	for (size_t i = 0; i < n; i++)
		at = mempcpy(at, rows[i].request, rows[i].n_request);
	return invoke(task, rows, &request);
}

/* --- the task -------------------------------------------------------------------------- */

/* A text column takes only UTF-8, and the cut of an error's text may split a character. */
static const char *error_of(struct cell_call *call, int status)
{
	char *text = cell_arena_printf(cell_arena(call), "%s: %s", cell_status_name(status),
				       cell_error(call)->text);

	if (text)
		cell_personal_redact(call, text);
	for (char *at = text; at && *at; at += utf8_read(at, strlen(at), NULL))
		if (!utf8_read(at, strlen(at), NULL))
			*at = '?';
	return text ?: "";
}

uint64_t outbox_trouble_note(struct outbox_trouble *trouble, struct cell_call *call,
			     int status)
{
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	(void)snprintf(trouble->text, sizeof trouble->text, "%s", error_of(call, status));
	if (!trouble->backoff_ms)
		cell_log(CELL_LOG_WARN, "outbox", "held_up", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, trouble->text));
	trouble->backoff_ms =
		backoff_next(trouble->backoff_ms, OUTBOX_BACKOFF_FIRST_MS, BACKOFF_MAX_MS);
	return backoff_jitter(trouble->backoff_ms, cell_now_ns());
}

/* ROW, which has its error, stays in the table, out of the way of the others. */
static int row_fail(struct cell_call *call, const struct cell_table *table,
		    struct outbox_row *row)
{
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	int r;

	cell_log(CELL_LOG_ERR, "outbox", "entry_failed", "to=%s method=%s reason=\"%s\"",
		 row->cell, row->method, cell_log_quote(quoted, sizeof quoted, row->error));
	r = cell_txn_begin(call) ?: cell_table_delete(call, table, row);
	row->state = OUTBOX_FAILED;
	r = cell_txn_end(call, r ?: cell_table_put(call, table, row));
	return r == CELL_NOT_FOUND ? 0 : r;
}

/* In a rollout, the version that has stored ROW may have a grant that this one lacks. */
static bool awaits_grant(struct outbox_receiver *receiver, const struct outbox_row *row)
{
	/* Another instance has sent the entry that was held up. */
	const bool has_moved_on = receiver->trouble.backoff_ms && receiver->held_at != row->at;

	if (!receiver->denied_at_ns || has_moved_on)
		receiver->denied_at_ns = cell_now_ns();
	return cell_now_ns() - receiver->denied_at_ns < DENIED_MAX_NS;
}

/* The rows before the place PASSED are to blame for their errors, since that one was sent. */
static int rows_pass(struct cell_call *call, struct outbox_receiver *receiver, size_t passed)
{
	for (; receiver->n_done < passed; receiver->n_done++) {
		const int r = row_fail(call, receiver->outbox->table,
				       &receiver->rows[receiver->n_done]);

		if (r < 0)
			return r;
	}
	return 0;
}

/*
 * The first row has failed with STATUS, which proves nothing. Now and then, try the later
 * ones to find out who is to blame. Returns 0 if one has passed; `n_done` is then its place.
 */
static int receiver_probe(struct cell_call *call, struct outbox_receiver *receiver,
			  int status)
{
	const struct cell_error first = *cell_error(call);
	const bool is_due = receiver->probe_at_ns && cell_now_ns() >= receiver->probe_at_ns;
	int r = status;

	if (is_due || !receiver->probe_at_ns)
		receiver->probe_at_ns = cell_now_ns() + PROBE_AFTER_NS;
	for (size_t i = receiver->n_done + 1; is_due && i < receiver->n_rows; i++) {
		if (r == NO_GRANT || is_transient(r) || !receiver->outbox->renew_at_ns)
			break;
		receiver->rows[i - 1].error = error_of(call, r);
		r = row_send(call, &receiver->rows[i]);
		if (r == 0)
			return rows_pass(call, receiver, i);
	}
	return cell_refuse(call, status, "calling %s: %s", receiver->cell, first.text);
}

/* It stops early if the sender loses its lease. */
static int batch_send(struct cell_call *call, struct outbox_receiver *receiver)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const struct outbox *outbox = receiver->outbox;
	size_t max = OUTBOX_BATCH, n;

	while (receiver->n_done < receiver->n_rows && outbox->renew_at_ns) {
		struct outbox_row *row = &receiver->rows[receiver->n_done];
		const size_t left = receiver->n_rows - receiver->n_done;
		const size_t n_mails = mails_count(row, left);
		bool is_denied;
		int r;

		cell_rewind(call, mark);
		if (n_mails > 1 && !receiver->trouble.backoff_ms &&
		    !outbox_may_be_mocked(call->root->rt))
			r = mails_send(call, row, n_mails, &n);
		else
			r = rows_send(call, row, max < left ? max : left, &n);
		is_denied = r == NO_GRANT;
		if (!is_denied)
			receiver->denied_at_ns = 0;
		else if (awaits_grant(receiver, row))
			return CELL_PERMISSION_DENIED;
		else
			r = CELL_PERMISSION_DENIED;
		if (r < 0 && n > 1 && (!is_transient(r) || r == CELL_RESOURCE_EXHAUSTED)) {
			max = n / 2; /* to find the entry that is to blame */
			continue;
		}
		if (is_transient(r))
			return cell_wrap(cell_error_slot(call), r, "calling %s", row->cell);
		if (r < 0)
			max = OUTBOX_BATCH;
		if (r < 0 && (is_denied || is_refusal(call, r))) {
			row->error = error_of(call, r);
			r = row_fail(call, outbox->table, row);
		} else if (r < 0) {
			r = receiver_probe(call, receiver, r);
		}
		if (r < 0)
			return r;
		receiver->trouble.backoff_ms = receiver->probe_at_ns = 0;
		receiver->n_done += n;
	}
	return 0;
}

static void sending_end(struct cell_call *call, struct outbox_receiver *receiver, int status)
{
	if (status < 0) {
		const uint64_t pause_ms =
			outbox_trouble_note(&receiver->trouble, call, status);

		receiver->retry_at_ns = cell_now_ns() + pause_ms * 1000000;
		receiver->held_at = receiver->rows[receiver->n_done].at;
	}
	receiver->is_sending = false;
	condition_wake(&receiver->outbox->changed);
}

static void sending_task(struct cell_call *call, void *receiver)
{
	sending_end(call, receiver, batch_send(call, receiver));
}

void outbox_receiver_start(struct cell_call *call, struct outbox_receiver *receiver)
{
	int r = cell_spawn_task(call, sending_task, receiver);

	receiver->is_sending = true;
	if (r < 0)
		sending_end(call, receiver, r);
}
