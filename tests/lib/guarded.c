#include "guarded.h"
#include "duo.h"
#include "must.h"

#include "libcell/base/clock.h"
#include "libcell/call/callstate.h"
#include "libcell/call/loop.h"
#include "libcell/transport/ring.h"
#include "libcell/transport/sock.h"

#include <cell/auth.h>
#include <cell/extend.h>
#include <cell/internal/ticket.h>
#include <sodium.h>
#include <sys/eventfd.h>
#include <unistd.h>

static struct {
	struct guarded_order order;
	uint8_t successor[TICKET_MAX_BYTES];
	uint64_t revoked[16];
	size_t n_revoked;
	unsigned n_watchers;
	struct condition changed;
} auth = { .order.trust_ms = TICKET_TRUST_MAX_MS };

static uint8_t public_key[crypto_sign_PUBLICKEYBYTES], secret_key[crypto_sign_SECRETKEYBYTES];

/* A year off, as the clock of another machine may be. */
static uint64_t auth_now_ms(void)
{
	return clock_now_ns() / 1000000 + 365 * UINT64_C(86400000);
}

static int watch(struct cell_call *call, void *, const struct ticket_watch_request *in,
		 struct ticket_news_sink *out)
{
	int r = 0;

	if (in->key != GUARDED_KEY || auth.order.has_restarted)
		return cell_refuse(call, CELL_NOT_FOUND, "no such key");
	auth.n_watchers++;
	cell_idle_begin(call);
	while (r == 0 && !auth.order.has_restarted) {
		const struct ticket_news news = { .n_public_key = sizeof public_key,
						  .public_key = public_key,
						  .now_ms = auth_now_ms(),
						  .trust_ms = auth.order.trust_ms,
						  .n_revoked = auth.n_revoked,
						  .revoked = auth.revoked };

		r = auth.order.is_silent ? 0 : ticket_news_send(out, &news);
		r = r ?: condition_wait_ms(&auth.changed, call, auth.order.trust_ms / 3);
	}
	cell_idle_end(call);
	auth.n_watchers--;
	return r;
}

static int renew(struct cell_call *call, void *, const struct ticket_ticket *,
		 struct ticket_ticket *out)
{
	*out = (struct ticket_ticket){ auth.order.n_successor, auth.successor };
	return out->n_signed ? 0 : cell_refuse(call, CELL_NOT_FOUND, "no successor");
}

static int tell(struct cell_call *call, void *, const struct guarded_order *in,
		struct guarded_who *out)
{
	const uint32_t trust_ms = in->trust_ms ?: auth.order.trust_ms;

	auth.order = *in;
	auth.order.trust_ms = trust_ms;
	if (in->n_successor)
		memcpy(auth.successor, in->successor, in->n_successor);
	if (in->revoke)
		auth.revoked[auth.n_revoked++] = in->revoke;
	call->root->rt->is_development = in->is_development;
	condition_wake(&auth.changed);
	out->watchers = auth.n_watchers;
	return 0;
}

static int who(struct cell_call *call, void *, const struct guarded_ask *in,
	       struct guarded_who *out)
{
	out->user = auth_user(call);
	out->may = *in->may && auth_may(call, in->may);
	return 0;
}

/* As cheap as a handler can be, and the same with and without a guard. */
static int nobody(struct cell_call *, void *, const struct guarded_ask *,
		  struct guarded_who *)
{
	return 0;
}

static int follow(struct cell_call *call, void *, struct guarded_ask_source *in,
		  struct guarded_who_sink *out)
{
	struct guarded_who seen;
	struct guarded_ask *ask;
	int r = 0;

	while (r == 0 && (ask = guarded_ask_recv(in)))
		r = guarded_any(cell_to(call, "near", 0), ask, &seen)
			    ?: guarded_who_send(out, &seen);
	return r;
}

static int relay(struct cell_call *call, void *, const struct guarded_ask *in,
		 struct guarded_who *out)
{
	return guarded_maybe(cell_to(*in->may ? cell_without_user(call) : call, in->name, 0),
			     in, out);
}

static void adopt(struct cell_call *call, struct carrier *carrier, const char *target)
{
	const struct cell_peer peer = { .cell = target ?: "client",
					.node = "",
					.principal = "" };
	struct connection *conn;
	struct cell_error err;

	must(connection_new(&conn, call->root->rt, carrier,
			    target ? CONNECTION_CLIENT : CONNECTION_SERVER, &peer, &err) == 0,
	     err.text);
	memset(conn->channels, 0xff, sizeof conn->channels);
	if (target && strcmp(target, "far") == 0)
		conn->channels[0] = 1u << CELL_CHANNEL_APP;
	must(!target || runtime_set_target(call->root->rt, target, conn) == 0, "target");
}

static void reach_itself(struct cell_call *call, const char *as)
{
	struct carrier carrier;
	struct cell_error err;
	int fds[2];

	must(sock_pair(fds, SOCK_STREAM, &err) == 0, err.text);
	for (int i = 0; i < 2; i++) {
		must(carrier_open_socket(&carrier, CARRIER_STREAM, fds[i], &err) == 0,
		     err.text);
		adopt(call, &carrier, i ? as : NULL);
	}
}

static void serve(struct cell_call *call)
{
	static const struct guarded_handlers guarded = { .plain = nobody,
							 .any = who,
							 .maybe = who,
							 .write = who,
							 .own = who,
							 .off = who,
							 .follow = follow,
							 .relay = relay,
							 .tell = tell };
	static const struct guarded_staff_handlers staff = { .enter = nobody, .fire = who };
	static const struct ticket_tickets_handlers tickets = { .watch = watch,
								.renew = renew };
	struct runtime *rt = call->root->rt;

	strcpy(rt->node, "here");
	strcpy(rt->cell, "guarded");
	must((cell_serve(call, &guarded_service, &guarded, NULL)
		      ?: cell_serve(call, &guarded_staff_service, &staff, NULL)
		      ?: cell_serve(call, &ticket_tickets_service, &tickets, NULL)) == 0,
	     cell_error(call)->text);
	reach_itself(call, "auth");
	reach_itself(call, "near");
	reach_itself(call, "far");
	runtime_run(rt, call->root);
	cell_close(call);
	exit(0);
}

struct cell_call *guarded_start(pid_t *ret_pid)
{
	int memfd, bells[2] = { eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
				eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK) };
	struct cell_call *call;
	struct carrier carrier;
	struct cell_error err;
	int lifeline[2], side;

	must(sodium_init() >= 0 && crypto_sign_keypair(public_key, secret_key) == 0, "a key");
	must(ring_create(&memfd, &err) == 0 && sock_pair(lifeline, SOCK_SEQPACKET, &err) == 0,
	     err.text);
	*ret_pid = duo_fork();
	side = *ret_pid == 0;
	(void)close(lifeline[!side]);
	must(carrier_open_ring(&carrier, memfd, (unsigned)side, bells[side], bells[!side],
			       lifeline[side], &err) == 0,
	     err.text);
	(void)close(memfd);
	call = cell_open(side ? "guarded" : "client");
	adopt(call, &carrier, side ? NULL : "guarded");
	if (side)
		serve(call);
	return call;
}

struct cell_bytes guarded_sign(struct cell_call *call, struct ticket_claims claims)
{
	uint8_t *bytes = cell_arena_alloc(cell_arena(call), TICKET_MAX_BYTES);
	uint8_t *body = bytes + crypto_sign_BYTES;
	size_t len;

	claims.node = claims.node ?: "here";
	claims.key = claims.key ?: GUARDED_KEY;
	claims.expires_ms += auth_now_ms();
	len = (size_t)(ticket_claims_type.encode(&claims, body) - body);
	must(crypto_sign_detached(bytes, NULL, body, len, secret_key) == 0, "a signature");
	return (struct cell_bytes){ .at = bytes, .len = crypto_sign_BYTES + len };
}

struct cell_call *guarded_with(struct cell_call *call, struct cell_bytes bytes)
{
	struct cell_bytes *kept = cell_arena_alloc(cell_arena(call), sizeof *kept);

	call = cell_without_user(call);
	*kept = bytes;
	call->ticket = kept;
	return call;
}
