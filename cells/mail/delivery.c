/* One attempt. A claim in the mail's row keeps other nodes away until its lease ends. */
#include "mailer.h"
#include "mime.h"
#include "smtp.h"

#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/hints.h>
#include <cell/personal_message.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define RENEW_NS  UINT64_C(10000000000)
#define PAUSE_MS  1000 /* after the tables have failed, or the server was busy */
#define CODE_BUSY 421

struct claim {
	const struct store *store;
	char id[MAIL_ID_LEN + 1];
	uint64_t token;
};

struct delivery {
	struct list node;
	struct mailer *mailer;
	struct claim claim;
	char to[MAIL_ADDRESS_MAX + 1];
	struct place place;
	uint64_t renew_at_ns; /* a clock that is set back must not delay it; 0: no claim */
	bool is_claimed;
	bool is_lost; /* another node was first */
	/* These live in the task's call. */
	struct mail_server server;
	struct entry entry;
	struct mail_message message;
	const char *password;
	struct outcome outcome;
};

int delivery_password(struct cell_call *call, const struct mail_server *server,
		      const char **ret_password)
{
	struct secret_value secret;
	int err;

	if (!*server->password_secret) {
		*ret_password = "";
		return 0;
	}
	err = secret_get(call, &(struct secret_name){ .name = server->password_secret },
			 &secret);
	if (err)
		return err;
	*ret_password = cell_arena_strndup(cell_arena(call), (const char *)secret.value,
					   secret.n_value);
	return *ret_password ? 0 : no_memory(cell_error_slot(call), "a password");
}

/* ---- the transactions ---- */

/* No caller waits for them. */
static struct cell_call *background_call(struct cell_call *call)
{
	return unhurried_call(causal_call(call));
}

static int claim_take(struct cell_call *call, void *userdata)
{
	struct delivery *it = userdata;
	const struct store *store = it->claim.store;
	struct entry *entry = &it->entry;
	int err = store_get(store, call, it->claim.id, entry);
	enum due_step step;
	bool is_held;

	it->is_claimed = false;
	if (err == CELL_NOT_FOUND) /* it was dropped */
		return 0;
	if (err)
		return err;
	step = entry_step(entry);
	it->is_lost = step == DUE_WAIT;
	if (it->is_lost)
		return 0;
	err = due_queue_is_held(&it->mailer->queue, call, "", &is_held);
	if (err || is_held)
		return err;
	if (step == DUE_SHORTEN_LEASE) {
		entry->due = due_lease_end(&mail_rules, due_clock_now());
		return store_put(store, call, entry);
	}
	if (entry_is_forgotten(entry)) {
		entry_reset(entry, MAIL_STATE_FORGOTTEN);
		return store_put(store, call, entry);
	}
	if (!*it->server.url) {
		entry_reset(entry, MAIL_STATE_MAILBOX);
		return store_put(store, call, entry);
	}
	err = store_get_message(store, call, &it->server, &entry->summary, &it->message);
	if (err)
		return err;
	entry->summary.attempts++;
	entry->token = it->claim.token;
	entry->due = due_lease_end(&mail_rules, due_clock_now());
	it->is_claimed = true;
	return store_put(store, call, entry);
}

/* CELL_NOT_FOUND if the mail is gone, or is another attempt's. */
static int claim_read(struct cell_call *call, const struct claim *claim,
		      struct entry *ret_entry)
{
	const int err = store_get(claim->store, call, claim->id, ret_entry);

	if (!err && ret_entry->token != claim->token)
		return cell_refuse(call, CELL_NOT_FOUND, "the lease of mail %s has ended",
				   claim->id);
	return err;
}

static int claim_renew(struct cell_call *call, void *userdata)
{
	const struct claim *claim = userdata;
	struct entry entry;
	const int err = claim_read(call, claim, &entry);

	if (err)
		return err;
	entry.due = due_lease_end(&mail_rules, due_clock_now());
	return store_put(claim->store, call, &entry);
}

static int claim_settle(struct cell_call *call, void *userdata)
{
	const struct delivery *it = userdata;
	int err = claim_read(call, &it->claim, &(struct entry){ 0 });

	if (err)
		return err;
	return store_put(it->claim.store, call, &it->entry);
}

/* ---- the attempt ---- */

/* A server that limits its connections greets further ones with 421. */
static void connection_run(struct cell_call *call, struct delivery *it,
			   const struct smtp_request *request)
{
	struct mailer *mailer = it->mailer;

	mailer->n_attempts++;
	mailer->n_connections++;
	place_set_domain(&it->place, request->summary);
	it->place.connected_at_ns = cell_now_ns();
	smtp_send(call, request, &it->outcome);
	it->place.connected_at_ns = 0;
	mailer->n_connections--;
	if (it->outcome.failure.code != CODE_BUSY)
		return;
	mailer->places.n_admitted = mailer->n_connections;
	mailer->places.busy_at_ns = cell_now_ns();
}

static void reply_redact(struct cell_call *call, const struct mail_summary *summary,
			 struct reply *reply)
{
	cell_personal_redact(call, reply->text);
	for (size_t i = 0; *summary->about && i < summary->n_recipients; i++)
		reply_hide_address(reply, summary->recipients[i].address);
}

static void attempt_make(struct cell_call *call, struct delivery *it)
{
	struct mail_summary *summary = &it->entry.summary;
	const struct smtp_request request = {
		.server = &it->server,
		.password = it->password,
		.sender = it->message.sender->address,
		.summary = summary,
		.text = mime_write(&it->message, summary, cell_arena(call)),
	};
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	connection_run(call, it, &request);
	/* A server quotes addresses. Its reply goes to the log, and to health. */
	reply_redact(call, summary, &it->outcome.failure);
	for (size_t i = 0; i < it->outcome.n_recipients; i++)
		reply_redact(call, summary, &it->outcome.recipients[i]);
	outcome_apply(&it->outcome, summary, it->entry.recipients);
	it->entry.token = 0;
	it->entry.due = due_clock_now() + due_pause_us(&mail_rules, summary->attempts);
	if (summary->state != MAIL_STATE_SENT)
		cell_log(CELL_LOG_WARN, "smtp", "not_sent", "id=%s attempt=%u reason=\"%s\"",
			 summary->id, summary->attempts,
			 cell_log_quote(quoted, sizeof quoted, summary->error));
}

/* It keeps trying, because a mail without its outcome is sent again. */
static void outcome_store(struct cell_call *call, struct delivery *it)
{
	const struct cell_arena_mark mark = cell_mark(call);

	do {
		const int err = cell_atomically(background_call(call), claim_settle, it);

		if (!err || err == CELL_NOT_FOUND)
			return;
		cell_rewind(call, mark);
	} while (cell_sleep_ms(call, PAUSE_MS) == 0);
}

/* A node that lacks the password leaves the mail to the others. */
static int attempt_prepare(struct cell_call *call, struct delivery *it)
{
	int err = store_get_server(it->claim.store, call, &it->server);

	if (err)
		return err;
	err = delivery_password(call, &it->server, &it->password);
	if (err)
		return err;
	return cell_atomically(call, claim_take, it);
}

static void delivery_free(struct delivery *it)
{
	list_unlink(&it->place.node);
	list_unlink(&it->node);
	free(it);
}

static void delivery_task(struct cell_call *call, void *userdata)
{
	struct delivery *it = userdata;
	struct mailer *mailer = it->mailer;
	const int err = attempt_prepare(background_call(call), it);

	if (!err)
		mailer->yields = it->is_lost;
	mailer->claim_trouble.code = 0;
	if (err) {
		mailer->claim_trouble = *cell_error(call);
		(void)cell_sleep_ms(call, PAUSE_MS);
	} else if (it->is_claimed) {
		it->renew_at_ns = cell_now_ns() + RENEW_NS;
		cell_event_set(&mailer->wake);
		attempt_make(call, it);
		outcome_store(call, it);
		it->renew_at_ns = 0;
		/* Other nodes may have all connections. Then the next mail would fail too. */
		if (it->outcome.failure.code == CODE_BUSY)
			(void)cell_sleep_ms(call, PAUSE_MS);
	}
	delivery_free(it);
	cell_event_set(&mailer->wake);
}

int delivery_start(struct mailer *mailer, struct cell_call *call,
		   const struct mail_summary *summary)
{
	const char *to = *summary->about ? summary->about : summary->to;
	struct delivery *it;

	/* So a slow recipient cannot take all places. */
	list_walk(it, &mailer->deliveries, struct delivery, node)
		if (strcasecmp(it->to, to) == 0)
			return 0;
	it = calloc(1, sizeof *it);
	if (!it)
		return no_memory(cell_error_slot(call), "an attempt");
	it->mailer = mailer;
	it->claim.store = &mailer->store;
	(void)snprintf(it->claim.id, sizeof it->claim.id, "%s", summary->id);
	randombytes_buf(&it->claim.token, sizeof it->claim.token);
	(void)snprintf(it->to, sizeof it->to, "%s", to);
	it->place.size_bytes = summary->size_bytes;
	it->place.is_retry = summary->attempts > 0;
	place_set_domain(&it->place, summary);
	list_append(&mailer->places.taken, &it->place.node);
	list_append(&mailer->deliveries, &it->node);
	if (cell_spawn_task(mailer->root, delivery_task, it) == 0)
		return 0;
	delivery_free(it);
	return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no room for another task");
}

void deliveries_renew(struct mailer *mailer, struct cell_call *call, cell_time *next)
{
	const cell_time now = due_clock_now();
	const uint64_t now_ns = cell_now_ns();
	struct claim due[PLACES_MAX]; /* an attempt may end while we wait */
	struct delivery *it;
	size_t n = 0;

	list_walk(it, &mailer->deliveries, struct delivery, node) {
		const uint64_t change_ns = place_next_change_ns(&it->place, now_ns);

		if (change_ns)
			*next = MIN(*next, now + (cell_time)change_ns / 1000 + 1);
		if (!it->renew_at_ns)
			continue;
		if (it->renew_at_ns <= now_ns) {
			it->renew_at_ns = now_ns + RENEW_NS;
			due[n++] = it->claim;
		}
		*next = MIN(*next, now + (cell_time)(it->renew_at_ns - now_ns) / 1000);
	}
	/* A lease outlasts one renewal that fails. */
	for (size_t i = 0; i < n; i++)
		(void)cell_atomically(call, claim_renew, &due[i]);
}
