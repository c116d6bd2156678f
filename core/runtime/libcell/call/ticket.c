#include "ticket.h"

#include "../base/clock.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <sodium.h>
#include <stdlib.h>

#include <ticket.cell.h>

#define MS UINT64_C(1000000)
/* About 16 MiB. Beyond this the oldest unused tickets go, and are verified again. */
#define TICKETS_KEPT 32768
/* Each new ticket looks at so many old ones for one that is unused. */
#define EVICTION_LOOKS 8

static_assert(TICKET_SIGNATURE_BYTES == crypto_sign_BYTES &&
		      TICKET_KEY_BYTES == crypto_sign_PUBLICKEYBYTES,
	      "tickets are signed with Ed25519");

struct cell_ticket *ticket_ref(struct cell_ticket *ticket)
{
	ticket->refs++;
	return ticket;
}

void ticket_unref(struct cell_ticket *ticket)
{
	if (ticket && --ticket->refs == 0)
		free(ticket);
}

const char *ticket_user(const struct cell_ticket *ticket)
{
	return ticket->user;
}

const char *const *ticket_grants(const struct cell_ticket *ticket)
{
	return ticket->grants;
}

struct cell_bytes ticket_bytes(const struct cell_ticket *ticket)
{
	return ticket->bytes;
}

uint64_t ticket_left_ms(const struct cell_ticket *ticket)
{
	const uint64_t now_ns = clock_coarse_ns();

	return ticket_holds(ticket, now_ns) ? (ticket->expires_ns - now_ns + MS - 1) / MS : 0;
}

bool ticket_is_revoked(const struct cell_ticket *ticket)
{
	return ticket->is_revoked;
}

void ticket_listen(struct cell_ticket *ticket, struct ticket_listener *listener)
{
	list_append(&ticket->listeners, &listener->node);
}

void ticket_end(struct cell_ticket *ticket, int status, const char *text)
{
	struct signer *signer = cell_steal(&ticket->signer);
	struct ticket_listener *listener;

	if (!signer)
		return;
	ticket->end_status = status;
	ticket->end_text = text;
	hash_remove(&signer->rt->tickets->by_signature, &ticket->by_signature);
	hash_remove(&signer->tickets, &ticket->by_serial);
	list_unlink(&ticket->by_age);
	wheel_disarm(&signer->rt->wheel, &ticket->expiry);
	while ((listener = list_first(&ticket->listeners, struct ticket_listener, node))) {
		list_unlink(&listener->node);
		listener->on_end(listener);
	}
	ticket_unref(ticket);
	signer_put(signer);
}

static void on_expiry(struct wheel_timer *timer)
{
	ticket_end(list_entry(timer, struct cell_ticket, expiry), CELL_UNAUTHENTICATED,
		   "the user's ticket has expired");
}

static void evict(struct tickets *all)
{
	for (unsigned i = 0; i < EVICTION_LOOKS && all->by_signature.n >= TICKETS_KEPT; i++) {
		struct cell_ticket *oldest =
			list_entry(all->by_age.next, struct cell_ticket, by_age);

		if (oldest->refs == 1)
			ticket_end(oldest, CELL_UNAVAILABLE, "");
		else
			list_move(&all->by_age, &oldest->by_age);
	}
}

/* One block: the struct, the list of grants, the bytes, and then the texts. */
static struct cell_ticket *ticket_new(struct cell_bytes bytes,
				      const struct ticket_claims *claims)
{
	const size_t list_size = (claims->n_grants + claims->n_withheld + 1) * sizeof(char *);
	struct cell_ticket *ticket = calloc(1, sizeof *ticket + list_size + 2 * bytes.len);
	const char **grants;
	char *at;

	if (!ticket)
		return NULL;
	ticket->grants = grants = (const char **)(ticket + 1);
	at = (char *)grants + list_size;
	ticket->bytes = (struct cell_bytes){ .at = memcpy(at, bytes.at, bytes.len),
					     .len = bytes.len };
	ticket->user = at += bytes.len;
	at = stpcpy(at, claims->user) + 1;
	at = stpcpy(at, claims->name) + 1;
	at = stpcpy(at, claims->email) + 1;
	for (size_t i = 0; i < claims->n_grants; i++) {
		grants[i] = at;
		at = stpcpy(at, claims->grants[i]) + 1;
	}
	for (size_t i = 0; i < claims->n_withheld; i++) {
		grants[claims->n_grants + i] = at;
		*at++ = TICKET_WITHHELD;
		at = stpcpy(at, claims->withheld[i]) + 1;
	}
	list_init(&ticket->listeners);
	ticket->expiry.on_due = on_expiry;
	ticket->refs = 1;
	return ticket;
}

static int keep(struct cell_ticket *ticket, struct signer *signer, uint64_t serial)
{
	struct tickets *all = signer->rt->tickets;

	evict(all);
	if (hash_add(&all->by_signature, &ticket->by_signature, ticket_hash(ticket->bytes)) <
	    0)
		return -ENOMEM;
	if (hash_add(&signer->tickets, &ticket->by_serial, serial) < 0) {
		hash_remove(&all->by_signature, &ticket->by_signature);
		return -ENOMEM;
	}
	list_append(&all->by_age, &ticket->by_age);
	wheel_arm(&signer->rt->wheel, &ticket->expiry, ticket->expires_ns);
	ticket->signer = signer;
	signer->n_users++;
	return 0;
}

static int refuse(struct cell_call *call, const char *why)
{
	return call_refuse(call, CELL_UNAUTHENTICATED, "the user's ticket %s", why);
}

static int verify(struct cell_call *call, struct signer *signer, struct cell_bytes bytes,
		  const struct ticket_claims *claims, struct cell_ticket **ret_ticket)
{
	const uint64_t now_ns = clock_coarse_ns();
	const uint64_t expires_ns = claims->expires_ms * MS + (uint64_t)signer->ahead_ns;
	/* Another call may have brought the same ticket while we waited for the key. */
	struct cell_ticket *ticket = ticket_find(signer->rt, bytes);

	if (!ticket && !signer->is_test &&
	    crypto_sign_verify_detached(bytes.at, bytes.at + crypto_sign_BYTES,
					bytes.len - crypto_sign_BYTES,
					signer->public_key) != 0)
		return refuse(call, "has a wrong signature");
	if (hash_first(&signer->revoked, claims->serial))
		return refuse(call, "was revoked");
	if ((int64_t)(expires_ns - now_ns) <= 0 || (ticket && !ticket_holds(ticket, now_ns)))
		return refuse(call, "has expired");
	/* The second is for the time that news take to come. */
	if (expires_ns - now_ns > (TICKET_LIFE_MAX_MS + 1000) * MS && !signer->is_test)
		return refuse(call, "holds for more than five minutes");
	if (!ticket) {
		ticket = ticket_new(bytes, claims);
		if (ticket)
			ticket->expires_ns = expires_ns;
		if (!ticket || keep(ticket, signer, claims->serial) < 0) {
			free(ticket);
			return no_memory(&call->root->error, "a ticket");
		}
	}
	*ret_ticket = ticket_ref(ticket);
	return 0;
}

static int tickets_begin(struct runtime *rt, struct cell_error *err)
{
	if (rt->tickets)
		return 0;
	if (sodium_init() < 0)
		return cell_fail(err, CELL_INTERNAL, "libsodium does not start");
	rt->tickets = calloc(1, sizeof *rt->tickets);
	if (!rt->tickets)
		return no_memory(err, "tickets");
	list_init(&rt->tickets->by_age);
	list_init(&rt->tickets->signers);
	return 0;
}

int ticket_verify(struct cell_call *call, struct cell_bytes bytes,
		  struct cell_ticket **ret_ticket)
{
	struct call_root *root = call->root;
	struct cell_ticket *ticket = root->rt ? ticket_find(root->rt, bytes) : NULL;
	struct ticket_claims claims;
	struct signer *signer;
	int r;

	if (ticket && ticket_holds(ticket, clock_coarse_ns())) {
		*ret_ticket = ticket_ref(ticket);
		return 0;
	}
	if (!root->rt)
		return root->error.code;
	if (bytes.len <= TICKET_SIGNATURE_BYTES || bytes.len > TICKET_MAX_BYTES ||
	    ticket_claims_type.decode(&claims, bytes.at + TICKET_SIGNATURE_BYTES,
				      bytes.len - TICKET_SIGNATURE_BYTES, 0, &root->arena,
				      &root->error) < 0 ||
	    !*claims.user)
		return refuse(call, "is malformed");
	r = tickets_begin(root->rt, &root->error)
		    ?: signer_get(call, claims.node, claims.key, &signer);
	if (r < 0)
		return r;
	r = verify(call, signer, bytes, &claims, ret_ticket);
	signer_put(signer);
	return r;
}

void tickets_free(struct runtime *rt)
{
	struct signer *signer;

	if (!rt->tickets)
		return;
	while ((signer = list_first(&rt->tickets->signers, struct signer, in_runtime)))
		signer_end(signer, CELL_CANCELLED, "the program is closing");
	hash_deinit(&rt->tickets->by_signature);
	free(cell_steal(&rt->tickets));
}
