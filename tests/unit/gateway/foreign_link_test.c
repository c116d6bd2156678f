/*
 * A gateway whose mesh has accepted "acme", and a visitor that sends whatever the test wants.
 * Both run in this process, linked over loopback.
 */
#include "gateways.h"
#include "test.h"

#include "gateway/dispatch.h"
#include "gateway/federation/envelope.h"
#include "gateway/federation/federation.h"
#include "gateway/federation/partner.h"
#include "gateway/federation/state.h"
#include "gateway/trunk.h"

#include <cell/internal/clock.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define HOUR_MS (UINT64_C(3600) * 1000)
#define STORY   .before = start, .after = stop, .timeout_s = 60

static struct gateway gateway;
static char folder[] = "/tmp/cell-federation.XXXXXX";
/* In whose name the gateway has asked cellcore to connect. */
static char principal[160];

static struct visitor {
	struct identity identity;
	struct link *link;
	struct mux *mux;
	char hello[MUX_NAME_MAX + 1];
	unsigned n_certificates, n_answers, n_others; /* others: parcels, rosters */
	enum mesh_refusal refusal;
	struct cell_error ended; /* its last session */
} visitor;

#define run_until(condition)                                                                 \
	while (!(condition))                                                                 \
	ck_assert_int_eq(cell_sleep_ms(gateway.call, 1), 0)

/* ---- the visitor ----------------------------------------------------------- */

static void mux_sends(void *, unsigned lane, const struct iovec *parts, size_t n_parts)
{
	link_send(visitor.link, lane, parts, n_parts);
}

static size_t mux_room(void *)
{
	return link_room(visitor.link);
}

static void on_hello(void *, const char *node, uint64_t)
{
	(void)snprintf(visitor.hello, sizeof visitor.hello, "%s", node);
}

static void on_end(void *, struct mux_session *session, bool, const struct cell_error *why)
{
	visitor.ended = *why;
	mux_close(visitor.mux, session, 0, NULL);
}

static void on_parcel(void *, const char *, const uint8_t *, size_t)
{
	visitor.n_others++;
}

static void on_mesh(void *, const uint8_t *bytes, size_t len)
{
	struct mesh_envelope envelope;

	if (bytes[0] != ENVELOPE_RECORD) {
		visitor.n_others++;
		return;
	}
	ck_assert_int_eq(envelope_decode(&envelope, bytes + 1, len - 1,
					 cell_arena(gateway.call), NULL),
			 0);
	visitor.n_certificates += envelope.n_certificate > 0;
	visitor.n_answers += envelope.answer != NULL;
	visitor.refusal = envelope.refusal;
}

static void on_round_trip(void *, uint64_t)
{
}

static const struct mux_events mux_events = { .send = mux_sends,
					      .room = mux_room,
					      .on_hello = on_hello,
					      .on_end = on_end,
					      .on_parcel = on_parcel,
					      .on_mesh = on_mesh,
					      .on_round_trip = on_round_trip };

static bool on_key(void *, struct link *, const uint8_t[IDENTITY_KEY_SIZE])
{
	return true;
}

static void on_up(void *, struct link *)
{
	visitor.mux =
		mux_new("member", 0, true, &mux_events, NULL, clock_ns(CLOCK_MONOTONIC));
}

static size_t on_bytes(void *, struct link *, unsigned lane, const uint8_t *bytes, size_t len)
{
	size_t used;

	ck_assert_int_ge(mux_take(visitor.mux, lane, bytes, len, &used,
				  clock_ns(CLOCK_MONOTONIC), NULL),
			 0);
	return used;
}

static void on_room(void *, struct link *)
{
}

static void on_down(void *, struct link *, const struct cell_error *why)
{
	if (visitor.mux)
		mux_break(visitor.mux, why);
	mux_free(visitor.mux);
	visitor.mux = NULL;
	visitor.link = NULL;
}

static const struct link_events link_events = { on_key, on_up, on_bytes, on_room, on_down };

static void send_envelope(const struct mesh_envelope *envelope)
{
	static uint8_t bytes[1 + ENVELOPE_SIZE_MAX] = { ENVELOPE_RECORD };

	ck_assert(
		mux_send_mesh(visitor.mux, bytes, 1 + envelope_encode(envelope, bytes + 1)));
}

/* The key of MESH has signed that NODE speaks for it. */
static void show(const char *mesh, const char *node, uint64_t expires_ms)
{
	struct identity signer, subject;
	struct certificate certificate;
	uint8_t bytes[CERTIFICATE_SIZE];

	gateways_identify(&signer, mesh);
	gateways_identify(&subject, node);
	certificate_issue(&certificate, &signer, subject.key, expires_ms);
	certificate_encode(&certificate, bytes);
	send_envelope(&(struct mesh_envelope){ .n_certificate = sizeof bytes,
					       .certificate = bytes });
}

static uint64_t in_an_hour(void)
{
	return clock_ms(CLOCK_REALTIME) + HOUR_MS;
}

static void be_verified(void)
{
	show("acme", "visitor", in_an_hour());
	run_until(visitor.n_certificates);
}

/* It claims every channel, as a node's owner has. Returns when the session is refused. */
static void open_session(const char *as_cell)
{
	struct mux_request request = { .cell = "tax", .as_cell = as_cell };
	struct mux_session *session;

	memset(request.channels, 0xff, sizeof request.channels);
	visitor.ended.code = 0;
	ck_assert_int_eq(mux_open(visitor.mux, &request, NULL, clock_ns(CLOCK_MONOTONIC),
				  &session, NULL),
			 0);
	run_until(visitor.ended.code);
}

/* ---- the gateway ----------------------------------------------------------- */

static int connect_as(struct cell_call *call, const char *, uint64_t,
		      const struct cell_principal *as, int *, uint64_t *)
{
	(void)snprintf(principal, sizeof principal, "%s/%s%s", as->node, as->cell,
		       as->is_owner ? " owner" : "");
	return cell_refuse(call, CELL_UNAVAILABLE, "tax is disabled on far");
}

/* The test calls dispatch_tick() itself, so that no time-out ends a link on a busy machine.
 */
static void accept_acme(struct policy *policy)
{
	char key[IDENTITY_TEXT_SIZE];
	struct identity own, acme;

	gateways_identify(&own, "own");
	gateways_identify(&acme, "acme");
	identity_print(key, acme.key);
	policy->role = POLICY_MEMBER;
	certificate_issue(&policy->certificate, &own, gateway.identity.key, in_an_hour());
	ck_assert_int_eq(policy_accept(policy, "acme", key, NULL), 0);
	partners_follow(gateway.federation);
}

static void start(void)
{
	struct cell_error err = { 0 };

	(void)setenv("CELL_LOG", "err", 1);
	ck_assert_ptr_nonnull(mkdtemp(folder));
	gateway = (struct gateway){ .call = cell_open("gateway"),
				    .node = "far",
				    .connect_as = connect_as };
	gateway.loop = cell_loop_ev(gateway.call);
	dispatch_start(&gateway);
	gateway.tick.repeat = 60.; /* tests tick by hand: no time-out on a busy machine */
	gateways_identify(&gateway.identity, gateway.node);
	gateways_identify(&visitor.identity, "visitor");
	ck_assert_msg(roster_new(&gateway.roster, &gateway.identity, gateway.node, 1, NULL,
				 NULL, &err) == 0 &&
			      federation_start(&gateway, folder, &err) == 0 &&
			      link_listen(&gateway.listener, gateway.loop, "127.0.0.1:0",
					  &gateway.identity, trunk_accept, &gateway,
					  &err) == 0,
		      "%s", err.text);
	ck_assert_int_eq(rmdir(folder), 0);
	accept_acme(&gateway.federation->policy);
	ck_assert_int_eq(link_connect(&visitor.link, gateway.loop, LINK_TLS,
				      link_listener_address(gateway.listener),
				      &visitor.identity, &link_events, NULL, &err),
			 0);
	run_until(visitor.hello[0]);
}

static void stop(void)
{
	federation_stop(gateway.federation);
	link_listener_close(gateway.listener);
	if (visitor.link)
		link_close(visitor.link, "the test is over");
	run_until(link_count() == 0);
	cell_close(gateway.call);
	federation_free(gateway.federation);
	roster_free(gateway.roster);
}

static void expect_refusal(enum mesh_refusal refusal)
{
	run_until(!visitor.link);
	ck_assert_int_eq(visitor.refusal, refusal);
	ck_assert_uint_eq(visitor.n_certificates + visitor.n_answers + visitor.n_others, 0);
}

/* ---- claims ---------------------------------------------------------------- */

TEST(a_mesh_that_is_not_accepted_is_refused, STORY)
{
	show("third", "visitor", in_an_hour());
	expect_refusal(MESH_REFUSAL_NOT_ACCEPTED);
}

TEST(the_certificate_of_another_node_is_refused, STORY)
{
	show("acme", "other", in_an_hour());
	expect_refusal(MESH_REFUSAL_BAD_CERTIFICATE);
}

TEST(a_certificate_that_has_expired_or_lasts_too_long_is_refused, STORY, .times = 2)
{
	show("acme", "visitor", _i ? in_an_hour() + 25 * HOUR_MS : clock_ms(CLOCK_REALTIME));
	expect_refusal(MESH_REFUSAL_BAD_CERTIFICATE);
}

TEST(nothing_is_served_before_the_certificate, STORY)
{
	open_session("billing");
	ck_assert_int_eq(visitor.ended.code, CELL_PERMISSION_DENIED);
	ck_assert_str_eq(principal, "");
	send_envelope(&(struct mesh_envelope){
		.query = &(struct mesh_query){
			.filter = &(struct mesh_filter){ .cell = "tax" } } });
	expect_refusal(MESH_REFUSAL_NONE);
}

TEST(a_caller_is_its_mesh_s_and_never_an_owner, STORY)
{
	be_verified();
	open_session("nucleus");
	ck_assert_str_eq(principal, "mesh:acme/nucleus");
	open_session("");
	ck_assert_str_eq(principal, "mesh:acme/");
}

TEST(another_mesh_hears_no_name_and_no_roster, STORY)
{
	be_verified();
	trunks_tell_roster(&gateway);
	open_session("billing");
	ck_assert_int_eq(visitor.ended.code, CELL_UNAVAILABLE);
	ck_assert_ptr_null(strstr(visitor.ended.text, "far"));
	ck_assert_str_eq(visitor.hello, "-");
	ck_assert_uint_eq(visitor.n_others, 0);
	ck_assert_ptr_null(gateway.peers);
}

TEST(another_mesh_cannot_send_a_roster_or_a_grant, STORY, .times = 2)
{
	uint8_t digest[ROSTER_RECORD_MAX];

	be_verified();
	if (_i)
		send_envelope(&(struct mesh_envelope){ .grant = &(struct mesh_grant){ 0 } });
	else
		ck_assert(mux_send_mesh(visitor.mux, digest,
					roster_digest(gateway.roster, digest)));
	run_until(!visitor.link);
	ck_assert_uint_eq(visitor.n_others, 0);
	ck_assert_uint_eq(gateway.federation->policy.n_accepted, 1);
}

TEST(a_link_ends_when_its_certificate_does, STORY)
{
	be_verified();
	dispatch_tick(&gateway);
	ck_assert(gateway.trunks->foreign.is_verified);
	gateway.trunks->foreign.expires_ms = clock_ms(CLOCK_REALTIME);
	dispatch_tick(&gateway);
	run_until(!visitor.link);
}

TEST(a_renewed_certificate_extends_the_link, STORY)
{
	uint64_t later_ms = in_an_hour() + HOUR_MS;

	be_verified();
	show("acme", "visitor", later_ms);
	run_until(gateway.trunks->foreign.expires_ms == later_ms);
}

TEST(revoking_a_mesh_ends_its_links, STORY)
{
	be_verified();
	ck_assert_int_eq(policy_revoke(&gateway.federation->policy, "acme", NULL), 0);
	partners_follow(gateway.federation);
	run_until(!visitor.link);
}
