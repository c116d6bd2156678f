#include "signer.h"

#include "credential.h"
#include "ledger.h"
#include "store.h"

#include "ticket.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/condition.h>
#include <cell/internal/encode.h>
#include <cell/internal/ticket.h>
#include <sodium.h>

/* Checks of one credential, while revocations of its user keep coming. */
#define CHECKS_MAX 8

struct signer {
	uint32_t key;
	uint8_t public_key[crypto_sign_PUBLICKEYBYTES];
	uint8_t secret_key[crypto_sign_SECRETKEYBYTES];
	uint64_t serial; /* the last one */
	struct ledger ledger;
	struct condition revoked;
};

/* This clock goes on while the machine sleeps. */
static uint64_t now_ms(void)
{
	return clock_ms(CLOCK_BOOTTIME);
}

/* The serial of a ticket that we have signed, or 0. */
static uint64_t serial_of(const struct signer *signer, struct cell_call *call,
			  const uint8_t *bytes, size_t len)
{
	struct ticket_claims claims;
	struct cell_bytes body;

	if (len <= TICKET_SIGNATURE_BYTES || len > TICKET_MAX_BYTES)
		return 0;
	body = (struct cell_bytes){ .at = bytes + TICKET_SIGNATURE_BYTES,
				    .len = len - TICKET_SIGNATURE_BYTES };
	if (crypto_sign_verify_detached(bytes, body.at, body.len, signer->public_key) != 0 ||
	    message_decode(cell_arena(call), &ticket_claims_type, body, &claims, NULL) < 0)
		return 0;
	return claims.serial;
}

static uint64_t life_ms_of(const struct auth *auth, const struct identity *who)
{
	const int64_t left_ms = who->ends ? (who->ends - cell_time_now()) / 1000 : INT64_MAX;

	if (left_ms <= 0)
		return 0;
	return (uint64_t)left_ms < auth->conf.ticket_life_ms ? (uint64_t)left_ms
							     : auth->conf.ticket_life_ms;
}

/* ENTRY has its `checked_ms` and `renews`. Returns as ledger_add(). */
static int sign(struct auth *auth, struct cell_call *call, const struct identity *who,
		struct ledger_ticket *entry, struct ticket_ticket *out)
{
	struct signer *signer = auth->signer;
	const uint64_t life_ms = life_ms_of(auth, who), now = now_ms();
	const struct ticket_claims claims = { .node = auth->node,
					      .key = signer->key,
					      .serial = ++signer->serial,
					      .expires_ms = now + life_ms,
					      .user = who->user,
					      .name = who->profile.name,
					      .email = who->profile.email,
					      .n_grants = who->n_grants,
					      .grants = who->grants,
					      .n_withheld = who->withheld.n_demands,
					      .withheld = who->withheld.demands };
	struct cell_bytes body =
		message_encode(cell_arena(call), &ticket_claims_type, &claims);
	const size_t len = TICKET_SIGNATURE_BYTES + body.len;
	uint8_t *bytes = body.at ? cell_arena_alloc(cell_arena(call), len) : NULL;

	if (!life_ms)
		return cell_refuse(call, CELL_UNAUTHENTICATED, "the credential has expired");
	if (!bytes)
		return no_memory(cell_error_slot(call), "a ticket");
	if (len > TICKET_MAX_BYTES)
		return cell_refuse(
			call, CELL_RESOURCE_EXHAUSTED,
			"the %zu roles and permissions of '%s' exceed a ticket's %d bytes",
			who->n_grants, who->user, TICKET_MAX_BYTES);
	(void)crypto_sign(bytes, NULL, body.at, body.len, signer->secret_key);
	entry->serial = claims.serial;
	entry->user = who->user;
	entry->session = who->session ?: "";
	entry->expires_ms = claims.expires_ms;
	entry->bytes = (struct cell_bytes){ .at = bytes, .len = len };
	*out = (struct ticket_ticket){ .n_signed = len, .signed_ = bytes };
	ledger_sweep(&signer->ledger, now);
	return ledger_add(&signer->ledger, entry, cell_error_slot(call));
}

/* A ticket for the CREDENTIAL, or without one for USER. */
static int grant(struct auth *auth, struct cell_call *call,
		 const struct ticket_credential *credential, const char *user,
		 uint64_t renews, struct ticket_ticket *out)
{
	for (unsigned i = 0; i < CHECKS_MAX; i++) {
		struct ledger_ticket entry = { .checked_ms = now_ms(), .renews = renews };
		struct identity who = { 0 };
		int err = credential ? credential_check(auth, call, credential->bearer,
							credential->cookie, &who)
				     : credential_assume(auth, call, user, &who);

		if (err)
			return store_blame(auth, err);
		if (!profile_clean(&who.profile, cell_arena(call)))
			return no_memory(cell_error_slot(call), "a ticket");
		err = sign(auth, call, &who, &entry, out);
		if (err != CELL_ABORTED)
			return err;
		/* The next check must begin later than the revocation. */
		err = cell_sleep_ms(call, 2);
		if (err)
			return err;
	}
	return cell_refuse(call, CELL_UNAVAILABLE, "the user keeps being revoked; try again");
}

static int trade(struct cell_call *call, void *self, const struct ticket_credential *in,
		 struct ticket_ticket *out)
{
	struct auth *auth = self;

	return caller_must_be_door(auth, call)
		       ?: grant(auth, call, in, NULL,
				serial_of(auth->signer, call, in->renews, in->n_renews), out);
}

static int impersonate(struct cell_call *call, void *self,
		       const struct ticket_impersonation *in, struct ticket_ticket *out)
{
	struct auth *auth = self;

	return caller_must_be_owner(auth, call)
		       ?: grant(auth, call, NULL, in->user,
				serial_of(auth->signer, call, in->renews, in->n_renews), out);
}

static int renew(struct cell_call *call, void *self, const struct ticket_ticket *in,
		 struct ticket_ticket *out)
{
	const struct signer *signer = ((struct auth *)self)->signer;
	struct cell_bytes next;
	int err = ledger_successor(&signer->ledger,
				   serial_of(signer, call, in->signed_, in->n_signed),
				   now_ms(), &next);

	if (err)
		return cell_refuse(call, err, "the ticket has %s",
				   err == CELL_NOT_FOUND ? "no successor yet" : "ended");
	out->signed_ = arena_copy(cell_arena(call), next.at, next.len);
	out->n_signed = next.len;
	return out->signed_ ? 0 : no_memory(cell_error_slot(call), "a ticket");
}

/* Send the revocations after *SENT, which moves on. */
static int news_send(struct auth *auth, struct cell_call *call, struct ticket_news *news,
		     uint64_t *sent, struct ticket_news_sink *out)
{
	struct ledger *ledger = &auth->signer->ledger;
	uint64_t *serials;

	news->now_ms = now_ms();
	ledger_sweep(ledger, news->now_ms);
	serials = cell_arena_calloc(cell_arena(call), ledger_news(ledger, *sent, NULL) + 1,
				    sizeof *serials);
	if (!serials)
		return no_memory(cell_error_slot(call), "revocations");
	news->n_revoked = ledger_news(ledger, *sent, serials);
	news->revoked = serials;
	*sent = ledger->n_revoked;
	return ticket_news_send(out, news);
}

static int watch(struct cell_call *call, void *self, const struct ticket_watch_request *in,
		 struct ticket_news_sink *out)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct auth *auth = self;
	struct signer *signer = auth->signer;
	struct ticket_news news = { .n_public_key = sizeof signer->public_key,
				    .public_key = signer->public_key,
				    .trust_ms = (uint32_t)auth->conf.trust_ms };
	uint64_t sent = 0;
	int err = 0;

	if (in->key != signer->key)
		return cell_refuse(
			call, CELL_NOT_FOUND,
			"auth on %s has restarted, so its earlier tickets are void",
			auth->node);
	cell_idle_begin(call);
	while (!err) {
		err = news_send(auth, call, &news, &sent, out);
		news.n_public_key = 0;
		if (!err && sent == signer->ledger.n_revoked)
			err = condition_wait_ms(&signer->revoked, call, news.trust_ms / 3);
		if (!err)
			cell_rewind(call, mark);
	}
	cell_idle_end(call);
	return err;
}

void signer_revoke(struct auth *auth, const char *user, const char *session, uint64_t age_ms)
{
	const uint64_t now = now_ms();

	if (age_ms <= now &&
	    ledger_revoke(&auth->signer->ledger, user, session, now - age_ms))
		condition_wake(&auth->signer->revoked);
}

/* The handlers of Watch are woken already, so they run before this sleep ends. */
void signer_flush(struct cell_call *call)
{
	(void)cell_sleep_ms(call, 0);
}

int signer_open(struct auth *auth, struct cell_call *call)
{
	static const struct ticket_tickets_handlers handlers = {
		.watch = watch, .trade = trade, .renew = renew, .impersonate = impersonate
	};
	struct signer *signer = auth->signer = calloc(1, sizeof *signer);
	uint64_t seed;

	if (!signer)
		return no_memory(cell_error_slot(call), "a key");
	signer->key = randombytes_uniform(UINT32_MAX) + 1;
	(void)crypto_sign_keypair(signer->public_key, signer->secret_key);
	randombytes_buf(&seed, sizeof seed);
	ledger_init(&signer->ledger, seed);
	return cell_serve(call, &ticket_tickets_service, &handlers, auth);
}

void signer_close(struct auth *auth)
{
	if (!auth->signer)
		return;
	ledger_deinit(&auth->signer->ledger);
	sodium_memzero(auth->signer, sizeof *auth->signer);
	free(auth->signer);
}
