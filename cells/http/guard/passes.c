#include "passes.h"

#include "identify.h"
#include "ticket.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/condition.h>
#include <cell/internal/memory.h>
#include <cell/internal/ticket.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/param.h>

#define GOOD_MAX 16384
#define BAD_MAX  1024
/* Enough for `auth` to start, or to fetch an issuer's keys. */
#define TRADE_MS 10000
/* Short, since a new session may not have reached this node's copy of the tables yet. */
#define REFUSAL_MS 250
/* Between two trades for streams: their credential may be about to expire, or `auth` down. */
#define RENEW_MIN_MS 100
#define RETRY_MS     1000
#define TROUBLE_MS   60000

#define MS UINT64_C(1000000)

struct pass {
	struct hash_link link; /* first */
	struct list node;
	struct pass_shelf *shelf; /* NULL while it is held */
	struct passes *passes;
	uint8_t key[crypto_generichash_BYTES];
	unsigned n_holders; /* those who wait for its trade, and its streams */

	struct cell_ticket *ticket; /* or NULL */
	struct ticket_listener listener;
	int code;             /* of the last trade */
	uint64_t stale_at_ns; /* from then on, a request trades again */
	bool is_trading;
	struct condition traded;

	struct list streams;
	struct cell_timer *renewal; /* only while it has streams */
};

/* One who waits for a trade. */
struct asking {
	struct pass *pass;
	struct credential credential;
};

/* ---- keeping passes ---- */

/* Whether the outcome R of a trade says that the credential is no good. */
static bool is_refusal(int r)
{
	return r == CELL_UNAUTHENTICATED || r == CELL_PERMISSION_DENIED;
}

static void ticket_drop(struct pass *pass)
{
	list_unlink(&pass->listener.node);
	ticket_unref(cell_steal(&pass->ticket));
}

static void pass_hold(struct pass *pass)
{
	if (pass->shelf)
		pass->shelf->n--;
	pass->shelf = NULL;
	list_unlink(&pass->node);
	pass->n_holders++;
}

/* Nobody holds PASS. */
static void pass_free(struct pass *pass)
{
	pass_hold(pass);
	ticket_drop(pass);
	hash_remove(&pass->passes->by_key, &pass->link);
	if (!pass->passes->call && !pass->passes->by_key.n)
		hash_deinit(&pass->passes->by_key);
	free(pass);
}

static void pass_release(struct pass *pass)
{
	struct passes *passes = pass->passes;
	struct pass_shelf *shelf = pass->ticket ? &passes->good : &passes->bad;

	if (--pass->n_holders)
		return;
	if (!passes->call || (!pass->ticket && !is_refusal(pass->code))) {
		pass_free(pass);
		return;
	}
	if (shelf->n == (pass->ticket ? GOOD_MAX : BAD_MAX))
		pass_free(list_entry(shelf->list.next, struct pass, node));
	pass->shelf = shelf;
	list_append(&shelf->list, &pass->node);
	shelf->n++;
}

/* The ticket has ended, or will get no successor. */
static void pass_void(struct pass *pass)
{
	const bool is_revoked = pass->ticket && ticket_is_revoked(pass->ticket);
	struct pass_stream *stream;

	ticket_drop(pass);
	pass->stale_at_ns = 0;
	pass_hold(pass);
	while ((stream = list_first(&pass->streams, struct pass_stream, node))) {
		stream->is_cut = true;
		stream->is_revoked = is_revoked;
		cell_event_set(&stream->cut);
		cell_task_cancel(stream->task);
		pass_stream_close(stream);
	}
	pass_release(pass);
}

static void on_ticket_end(struct ticket_listener *listener)
{
	pass_void(list_entry(listener, struct pass, listener));
}

/* The pass of CREDENTIAL, held; a new one if need be. NULL without memory. */
static struct pass *pass_get(struct passes *passes, struct credential credential)
{
	uint8_t key[crypto_generichash_BYTES];
	struct hash_link *link;
	struct pass *pass;
	uint64_t hash;

	(void)crypto_generichash(key, sizeof key, (const uint8_t *)credential.at,
				 credential.len, passes->secret, sizeof passes->secret);
	/* The same text means another user to another handler. */
	if (credential.handler)
		(void)crypto_generichash(key, sizeof key, (const uint8_t *)credential.handler,
					 sizeof *credential.handler, key, sizeof key);
	/* A cookie's value is no bearer token. */
	key[sizeof key - 1] = credential.kind == CREDENTIAL_COOKIE;
	memcpy(&hash, key, sizeof hash);
	link = hash_first(&passes->by_key, hash);
	while (link && memcmp(((struct pass *)link)->key, key, sizeof key) != 0)
		link = hash_next(link);
	pass = link ? (struct pass *)link : malloc(sizeof *pass);
	if (pass && !link) {
		*pass = (struct pass){ .passes = passes, .listener.on_end = on_ticket_end };
		memcpy(pass->key, key, sizeof key);
		list_init(&pass->streams);
		if (hash_add(&passes->by_key, &pass->link, hash) < 0)
			free(cell_steal(&pass));
	}
	if (pass)
		pass_hold(pass);
	return pass;
}

/* ---- trading ---- */

/* As ticket_verify(). Requests that came after a revocation may wait for this trade, too. */
static int ticket_take(struct cell_call *call, struct cell_bytes bytes,
		       struct cell_ticket **ret_ticket)
{
	struct cell_ticket *ticket;
	int r = ticket_verify(call, bytes, &ticket);

	if (r < 0)
		return r;
	r = ticket_catch_up(call, ticket);
	if (r == 0 && !ticket_left_ms(ticket))
		r = cell_refuse(call, CELL_UNAUTHENTICATED, "the user's ticket has ended");
	if (r < 0)
		ticket_unref(ticket);
	else
		*ret_ticket = ticket;
	return r;
}

/* RENEWS is NULL, or the ticket of open streams. */
static int auth_ask(struct cell_call *call, struct credential credential,
		    const struct cell_ticket *renews, struct cell_ticket **ret_ticket)
{
	char *text = cell_arena_strndup(cell_arena(call), credential.at, credential.len);
	const struct cell_bytes old =
		renews ? ticket_bytes(renews) : (struct cell_bytes){ 0 };
	struct ticket_credential in = { .n_renews = old.len, .renews = old.at };
	struct ticket_ticket out;
	int r;

	if (!text)
		return no_memory(cell_error_slot(call), "a credential");
	*(credential.kind == CREDENTIAL_COOKIE ? &in.cookie : &in.bearer) = text;
	r = ticket_tickets_trade(cell_to(call, AUTH_CELL, 0), &in, &out);
	sodium_memzero(text, credential.len);
	if (r == CELL_UNAUTHENTICATED || r == CELL_ABORTED)
		return r;
	if (r < 0)
		return CELL_UNAVAILABLE;
	r = ticket_take(call, (struct cell_bytes){ out.n_signed, out.signed_ }, ret_ticket);
	/* The ticket has ended on its way. Only another trade can judge the credential. */
	return r == CELL_UNAUTHENTICATED ? CELL_ABORTED : r;
}

/* The same, but a handler first turns its credential into a token. */
static int trade_ask(struct cell_call *call, struct credential credential,
		     const struct cell_ticket *renews, struct cell_ticket **ret_ticket)
{
	struct credential token = { .kind = CREDENTIAL_BEARER };
	int r;

	if (!credential.handler)
		return auth_ask(call, credential, renews, ret_ticket);
	r = identify(call, credential, &token.at);
	if (r < 0)
		return r;
	token.len = strlen(token.at);
	r = auth_ask(call, token, renews, ret_ticket);
	/* Only the handler can judge the credential. */
	return r == CELL_UNAUTHENTICATED ? CELL_ABORTED : r;
}

static void trouble_note(struct passes *passes, struct cell_call *call,
			 const struct handler *handler, int r)
{
	const char *cell = handler ? handler->cell : "";
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	if (r != CELL_UNAVAILABLE) {
		/* A handler may refuse wrong keys well, and fail only for good ones. */
		if (strcmp(cell, passes->troubled_cell) == 0 && (r == 0 || !handler))
			passes->trouble = (struct cell_error){ 0 };
		return;
	}
	if (handler)
		(void)cell_wrap(cell_error_slot(call), r, "the auth::handler of %s", cell);
	if (cell_now_ns() >= passes->logs_at_ns) {
		passes->logs_at_ns = cell_now_ns() + TROUBLE_MS * MS;
		cell_log(CELL_LOG_WARN, "guard", "trade_failed", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	}
	passes->trouble = *cell_error(call);
	if (!handler)
		(void)cell_wrap(&passes->trouble, r, "the cell auth gives no tickets");
	(void)snprintf(passes->troubled_cell, sizeof passes->troubled_cell, "%s", cell);
	passes->trouble_at_ns = cell_now_ns();
}

/* Keep the outcome R of a trade, and its TICKET. */
static void pass_settle(struct pass *pass, int r, struct cell_ticket *ticket)
{
	uint64_t ms = is_refusal(r) ? REFUSAL_MS : pass->ticket ? RETRY_MS : 0;

	pass->code = r;
	if (is_refusal(r))
		pass_void(pass);
	if (r == 0) {
		ticket_drop(pass);
		pass->ticket = ticket;
		ticket_listen(ticket, &pass->listener);
		ms = MAX(ticket_left_ms(ticket) * 3 / 5, RENEW_MIN_MS);
	}
	pass->stale_at_ns = cell_now_ns() + ms * MS;
	if (pass->renewal)
		cell_timer_set(pass->renewal, pass->stale_at_ns);
}

/* Trade, or wait for the trade that is on its way. The outcome is in the pass. */
static int trade(struct cell_call *call, void *userdata)
{
	const struct asking *asking = userdata;
	struct pass *pass = asking->pass;
	struct cell_ticket *old, *ticket = NULL;
	int r;

	if (pass->is_trading)
		return condition_wait(&pass->traded, call);
	pass->is_trading = true;
	call = cell_within_ms(call, TRADE_MS);
	old = pass->renewal ? ticket_ref(pass->ticket) : NULL;
	r = trade_ask(call, asking->credential, old, &ticket);
	if (r == CELL_ABORTED || (r < 0 && old && !ticket_left_ms(old)))
		r = trade_ask(call, asking->credential, NULL, &ticket);
	ticket_unref(old);
	if (r < 0 && !is_refusal(r) && r != CELL_RESOURCE_EXHAUSTED)
		r = CELL_UNAVAILABLE;
	trouble_note(pass->passes, call, asking->credential.handler, r);
	pass_settle(pass, r, ticket);
	pass->is_trading = false;
	condition_wake(&pass->traded);
	return 0;
}

/* ---- streams ---- */

static void renew_task(struct cell_call *call, void *userdata)
{
	struct pass *pass = userdata;
	const struct pass_stream *stream =
		list_first(&pass->streams, struct pass_stream, node);
	struct asking asking = { pass,
				 stream ? stream->credential : (struct credential){ 0 } };
	struct handler handler;

	/* That stream may end meanwhile, and its table of routes with it. */
	if (asking.credential.handler) {
		handler = *asking.credential.handler;
		asking.credential.handler = &handler;
	}
	if (stream &&
	    (asking.credential.at = cell_arena_strndup(cell_arena(call), asking.credential.at,
						       asking.credential.len)))
		(void)trade(call, &asking);
	pass_release(pass);
}

static void on_renewal(void *userdata)
{
	struct pass *pass = userdata;

	cell_timer_set(pass->renewal, cell_now_ns() + RETRY_MS * MS);
	if (pass->passes->call && cell_spawn_task(pass->passes->call, renew_task, pass) == 0)
		pass_hold(pass);
}

static int pass_stream_open(struct pass *pass, struct pass_stream *stream)
{
	pass->renewal = pass->renewal ?: cell_timer_new(stream->task, on_renewal, pass);
	if (!pass->renewal)
		return CELL_UNAVAILABLE;
	cell_timer_set(pass->renewal, pass->stale_at_ns);
	stream->pass = pass;
	list_append(&pass->streams, &stream->node);
	pass_hold(pass);
	return 0;
}

void pass_stream_close(struct pass_stream *stream)
{
	struct pass *pass = cell_steal(&stream->pass);

	if (!pass)
		return;
	list_unlink(&stream->node);
	if (list_is_empty(&pass->streams))
		cell_timer_free(cell_steal(&pass->renewal));
	pass_release(pass);
}

/* ---- requests ---- */

/* Whether PASS has a ticket that holds. */
static bool pass_check(struct pass *pass)
{
	if (pass->ticket && !ticket_left_ms(pass->ticket))
		pass_void(pass);
	return pass->ticket;
}

int passes_ticket(struct passes *passes, struct cell_call *call, struct credential credential,
		  const struct cell_ticket *refused, struct pass_stream *stream,
		  struct cell_ticket **ret_ticket)
{
	struct pass *pass = pass_get(passes, credential);
	int r;

	if (!pass)
		return CELL_UNAVAILABLE;
	if (pass->ticket && ticket_catch_up(call, pass->ticket) < 0) {
		pass_release(pass);
		return CELL_UNAVAILABLE;
	}
	if (pass_check(pass) && pass->ticket == refused)
		pass_void(pass);
	/*
	 * Apart, so that a client who leaves does not fail the others. They need not wait for
	 * the trade while the old ticket holds.
	 */
	if (cell_now_ns() >= pass->stale_at_ns &&
	    !(pass->is_trading && pass->ticket && !stream))
		(void)cell_call_apart(call, trade, &(struct asking){ pass, credential });
	r = pass_check(pass) ? 0 : pass->code ?: CELL_UNAVAILABLE;
	if (r == 0 && stream)
		r = pass_stream_open(pass, stream);
	if (r == 0)
		*ret_ticket = ticket_ref(pass->ticket);
	pass_release(pass);
	return r;
}

void passes_init(struct passes *passes, struct cell_call *call)
{
	*passes = (struct passes){ .call = call };
	randombytes_buf(passes->secret, sizeof passes->secret);
	list_init(&passes->good.list);
	list_init(&passes->bad.list);
}

void passes_deinit(struct passes *passes)
{
	struct pass *pass;

	passes->call = NULL;
	list_walk(pass, &passes->good.list, struct pass, node)
		pass_free(pass);
	list_walk(pass, &passes->bad.list, struct pass, node)
		pass_free(pass);
	if (!passes->by_key.n)
		hash_deinit(&passes->by_key);
}

const char *passes_trouble(const struct passes *passes)
{
	return cell_now_ns() - passes->trouble_at_ns < TROUBLE_MS * MS ? passes->trouble.text
								       : "";
}
