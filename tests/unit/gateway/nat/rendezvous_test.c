#include "gateway/nat/rendezvous.h"

#include "outbox.h"

static struct identity hub, node, caller, stranger;
static struct nat_options options;
static struct rendezvous *rendezvous;
static uint64_t now_ns;
static bool is_node_member;

#define HOME      place(1, 7411)
#define OFFICE    place(2, 7411)
#define ELSEWHERE place(3, 7411)

static bool is_member(void *userdata, const uint8_t key[IDENTITY_KEY_SIZE])
{
	(void)userdata;
	return memcmp(key, node.key, IDENTITY_KEY_SIZE) == 0
		       ? is_node_member
		       : memcmp(key, caller.key, IDENTITY_KEY_SIZE) == 0;
}

static void begin(void)
{
	hub = person(1), node = person(2), caller = person(3), stranger = person(4);
	is_node_member = true;
	now_ns = NAT_S;
	options = nat_options_effective(&(struct nat_options){ 0 });
	rendezvous =
		rendezvous_new(&hub, &options, (const uint8_t[RENDEZVOUS_SECRET_SIZE]){ 7 },
			       (struct membership){ .has = is_member }, outbox_sender);
}

static void end(void)
{
	rendezvous_free(rendezvous);
}

#define CASE(claim, ...)                                                                     \
	TEST(claim, .timeout_s = 60, .before = begin, .after = end, __VA_ARGS__)

static void give(struct endpoint from, struct datagram request, const struct identity *signer)
{
	const struct endpoint_pair pair = { .remote = from };

	now_ns++;
	ck_assert(rendezvous_take(rendezvous, &pair, arrives(request, signer), now_ns));
}

/* A request of WHO about TARGET, with the cookie that FROM gets for it. */
static struct datagram request_of(enum datagram_type type, const struct identity *who,
				  const struct identity *target, struct endpoint from)
{
	struct datagram request = { type, .id = now_ns, .locals = { 1, { place(200, 1) } } };

	memcpy(request.key, who->key, IDENTITY_KEY_SIZE);
	memcpy(request.target, target->key, IDENTITY_KEY_SIZE);
	give(from, request, who);
	assert_sent(0, DATAGRAM_RETRY, from);
	request.cookie = outbox[0].datagram.cookie;
	return request;
}

static unsigned enrol(const struct identity *who, struct endpoint from)
{
	give(from, request_of(DATAGRAM_REGISTER, who, &hub, from), who);
	ck_assert_uint_eq(n_sent, 1);
	return outbox[0].datagram.refusal;
}

/* The last byte of the address at which a caller is told to find the node; 0: at none. */
static unsigned node_host(void)
{
	give(OFFICE, request_of(DATAGRAM_CALL, &caller, &node, OFFICE), &caller);
	return n_sent == 2 ? outbox[1].datagram.observed.ip[15] : 0;
}

/* ---- registrations ---- */

CASE(a_node_learns_its_observed_address_from_a_signed_answer)
{
	ck_assert_int_eq(enrol(&node, HOME), REFUSAL_NONE);
	assert_sent(0, DATAGRAM_REGISTERED, HOME);
	ck_assert(endpoint_is_equal(&outbox[0].datagram.observed, &outbox[0].to));
	ck_assert(datagram_is_signed_by(&outbox[0].datagram, hub.key));
}

CASE(an_unproven_address_gets_one_datagram_of_a_quarter_of_the_size, .times = 2)
{
	struct datagram request = { _i ? DATAGRAM_CALL : DATAGRAM_REGISTER, .id = 1 };
	uint8_t bytes[DATAGRAM_SIZE_MAX];

	(void)enrol(&node, HOME);
	memcpy(request.key, caller.key, IDENTITY_KEY_SIZE);
	memcpy(request.target, _i ? node.key : hub.key, IDENTITY_KEY_SIZE);
	give(ELSEWHERE, request, &caller);
	ck_assert_uint_eq(n_sent, 1);
	assert_sent(0, DATAGRAM_RETRY, ELSEWHERE);
	ck_assert_uint_le(4 * outbox[0].datagram.len,
			  datagram_encode(bytes, &request, &caller));
	ck_assert_uint_eq(rendezvous_sweep(rendezvous, now_ns).registered, 1);
}

CASE(nobody_registers_the_key_of_another)
{
	(void)enrol(&node, HOME);
	give(ELSEWHERE, request_of(DATAGRAM_REGISTER, &node, &hub, ELSEWHERE), &stranger);
	ck_assert_uint_eq(n_sent, 0);
	ck_assert_uint_eq(node_host(), 1);
}

CASE(a_copied_request_is_useless_from_another_address)
{
	struct datagram request = request_of(DATAGRAM_REGISTER, &node, &hub, HOME);

	give(ELSEWHERE, request, &node);
	assert_sent(0, DATAGRAM_RETRY, ELSEWHERE);
	give(place(1, 7412), request, &node);
	assert_sent(0, DATAGRAM_RETRY, place(1, 7412));
	ck_assert_uint_eq(node_host(), 0);
}

CASE(a_replay_does_not_move_a_node_back_or_revive_it)
{
	struct datagram old = request_of(DATAGRAM_REGISTER, &node, &hub, HOME);

	give(HOME, old, &node);
	(void)enrol(&node, ELSEWHERE);
	give(HOME, old, &node);
	ck_assert_uint_eq(node_host(), 3);
	now_ns += RENDEZVOUS_LIFETIME_NS;
	give(HOME, old, &node);
	ck_assert_uint_eq(node_host(), 0);
}

CASE(a_request_for_another_rendezvous_is_refused)
{
	give(ELSEWHERE, request_of(DATAGRAM_REGISTER, &node, &stranger, ELSEWHERE), &node);
	ck_assert_int_eq(outbox[0].datagram.refusal, REFUSAL_OTHER_KEY);
	ck_assert_uint_eq(node_host(), 0);
}

CASE(only_the_audience_is_served_and_only_while_it_is_that)
{
	ck_assert_int_eq(enrol(&stranger, ELSEWHERE), REFUSAL_NOT_SERVED);
	ck_assert_int_eq(enrol(&node, HOME), REFUSAL_NONE);
	is_node_member = false;
	ck_assert_uint_eq(node_host(), 0);
	options.introduce = NAT_ANYONE;
	ck_assert_int_eq(enrol(&stranger, ELSEWHERE), REFUSAL_NONE);
	options.introduce = NAT_NOBODY;
	ck_assert_int_eq(enrol(&caller, OFFICE), REFUSAL_NOT_SERVED);
}

CASE(strangers_fill_their_share_and_leave_room_for_members)
{
	struct identity one_more = person(999);

	options.introduce = NAT_ANYONE;
	for (unsigned i = 0; i < RENDEZVOUS_STRANGERS_MAX; i++) {
		struct identity who = person(1000 + i);

		now_ns += 10 * NAT_MS;
		ck_assert_int_eq(enrol(&who, place(10 + i / RENDEZVOUS_SITE_MAX, 1 + i)),
				 REFUSAL_NONE);
		if (i + 1 == RENDEZVOUS_SITE_MAX)
			ck_assert_int_eq(enrol(&one_more, place(10, 9999)), REFUSAL_FULL);
	}
	ck_assert_int_eq(enrol(&one_more, ELSEWHERE), REFUSAL_FULL);
	ck_assert_int_eq(enrol(&node, place(10, 9999)), REFUSAL_NONE);
	now_ns += RENDEZVOUS_LIFETIME_NS;
	ck_assert_int_eq(enrol(&one_more, ELSEWHERE), REFUSAL_NONE);
}

/* How many of N calls from FROM, all at once, are answered. */
static unsigned flood(struct endpoint from, unsigned n)
{
	const struct endpoint_pair pair = { .remote = from };
	const struct datagram *call =
		arrives(request_of(DATAGRAM_CALL, &stranger, &hub, from), &stranger);

	for (unsigned i = 0; i < n; i++)
		(void)rendezvous_take(rendezvous, &pair, call, now_ns);
	return (unsigned)n_sent;
}

CASE(a_flood_costs_bounded_work_and_no_member_its_registration)
{
	unsigned n_answered = 0;

	(void)enrol(&node, HOME);
	now_ns += NAT_S;
	ck_assert_uint_eq(flood(ELSEWHERE, 1000), RENDEZVOUS_SITE_PER_S);
	for (unsigned host = 10; host < 20; host++)
		n_answered += flood(place(host, 1), 1000);
	ck_assert_uint_eq(n_answered, RENDEZVOUS_ALL_PER_S - RENDEZVOUS_SITE_PER_S);
	ck_assert_int_eq(enrol(&node, HOME), REFUSAL_NONE);
	assert_sent(0, DATAGRAM_REGISTERED, HOME);
}

/* ---- calls ---- */

CASE(any_key_may_call_and_only_neighbours_learn_local_addresses)
{
	(void)enrol(&node, HOME);
	give(OFFICE, request_of(DATAGRAM_CALL, &stranger, &node, OFFICE), &stranger);
	assert_sent(0, DATAGRAM_INTRODUCTION, HOME);
	assert_sent(1, DATAGRAM_CANDIDATES, OFFICE);
	ck_assert(endpoint_is_equal(&outbox[0].datagram.observed, &outbox[1].to));
	ck_assert_uint_eq(outbox[1].datagram.locals.n, 0);
	give(place(1, 5), request_of(DATAGRAM_CALL, &stranger, &node, place(1, 5)),
	     &stranger);
	ck_assert_uint_eq(outbox[1].datagram.locals.n, 1);
}

/* ---- circuits ---- */

static unsigned circuit_ask(const struct identity *who, struct endpoint from, uint64_t id)
{
	struct datagram call = request_of(DATAGRAM_CALL, who, &node, from);

	call.id = id;
	call.wants_relay = true;
	give(from, call, who);
	ck_assert_uint_eq(n_sent, 1);
	return outbox[0].datagram.refusal;
}

/* Whether 1,000 bytes from FROM are forwarded on circuit ID. */
static bool passes(struct endpoint from, uint64_t id)
{
	const struct endpoint_pair pair = { .remote = from };
	uint8_t bytes[1000] = { [999] = 42 };
	struct datagram datagram;

	datagram_wrap(bytes, id);
	ck_assert(datagram_decode(&datagram, bytes, sizeof bytes));
	n_sent = 0;
	(void)rendezvous_take(rendezvous, &pair, &datagram, now_ns);
	return n_sent == 1 && memcmp(outbox[0].bytes, bytes, sizeof bytes) == 0;
}

CASE(the_relay_is_off_by_default_and_stops_when_it_is_turned_off)
{
	(void)enrol(&node, HOME);
	ck_assert_int_eq(circuit_ask(&caller, OFFICE, 5), REFUSAL_NO_RELAY);
	ck_assert(!passes(OFFICE, 5));
	options.relay = NAT_MEMBERS;
	ck_assert_int_eq(circuit_ask(&caller, OFFICE, 5), REFUSAL_NONE);
	ck_assert(passes(OFFICE, 5));
	options.relay = NAT_NOBODY;
	ck_assert(!passes(OFFICE, 5));
}

CASE(a_relay_for_members_needs_one_at_either_end)
{
	options.relay = NAT_MEMBERS;
	options.introduce = NAT_ANYONE;
	(void)enrol(&node, HOME);
	ck_assert_int_eq(circuit_ask(&stranger, ELSEWHERE, 5), REFUSAL_NONE);
	is_node_member = false;
	ck_assert(!passes(ELSEWHERE, 5));
	ck_assert_int_eq(circuit_ask(&stranger, ELSEWHERE, 6), REFUSAL_NO_RELAY);
	ck_assert_int_eq(circuit_ask(&caller, OFFICE, 7), REFUSAL_NONE);
}

CASE(a_circuit_serves_only_its_two_ends)
{
	options.relay = NAT_ANYONE;
	(void)enrol(&node, HOME);
	(void)circuit_ask(&caller, OFFICE, 5);
	ck_assert_int_ne(circuit_ask(&stranger, ELSEWHERE, 5), REFUSAL_NONE);
	ck_assert(!passes(ELSEWHERE, 5));
	ck_assert(!passes(OFFICE, 6));
	ck_assert(passes(OFFICE, 5));
	assert_sent(0, DATAGRAM_RELAYED, HOME);
	ck_assert(passes(HOME, 5));
	assert_sent(0, DATAGRAM_RELAYED, OFFICE);
}

CASE(a_circuit_passes_its_rate_each_way_and_no_more)
{
	unsigned n_passed = 0;

	options.relay = NAT_ANYONE;
	options.relay_rate = 100000;
	(void)enrol(&node, HOME);
	(void)circuit_ask(&caller, OFFICE, 5);
	for (unsigned i = 0; i < 2000; i++, now_ns += NAT_MS)
		n_passed += passes(HOME, 5);
	/* Two seconds and the burst, less what a pause holds back. */
	ck_assert_uint_le(n_passed, 250);
	ck_assert_uint_ge(n_passed, 250 - 18);
	ck_assert_uint_eq(rendezvous_sweep(rendezvous, now_ns).dropped_bytes,
			  (2000 - n_passed) * UINT64_C(1000));
	for (unsigned i = 0; i < 50; i++)
		ck_assert(passes(OFFICE, 5));
}

CASE(the_first_packet_after_a_drop_leaves_room_for_retransmissions)
{
	options.relay = NAT_ANYONE;
	options.relay_rate = NAT_RELAY_RATE_MIN;
	(void)enrol(&node, HOME);
	(void)circuit_ask(&caller, OFFICE, 5);
	while (passes(HOME, 5))
		;
	while (!passes(HOME, 5))
		now_ns += NAT_MS;
	for (unsigned i = 0; i < 16; i++)
		ck_assert(passes(HOME, 5));
}

CASE(a_circuit_ends_when_the_node_is_silent)
{
	options.relay = NAT_ANYONE;
	(void)enrol(&node, HOME);
	(void)circuit_ask(&caller, OFFICE, 5);
	now_ns += RELAY_IDLE_NS - 1;
	ck_assert(passes(HOME, 5));
	now_ns += RELAY_IDLE_NS - 1;
	ck_assert(passes(OFFICE, 5));
	now_ns += 1;
	ck_assert(!passes(OFFICE, 5));
}

CASE(strangers_get_half_of_the_circuits)
{
	uint64_t id = 1;

	options.relay = NAT_MEMBERS;
	options.relay_circuits = 20;
	(void)enrol(&node, HOME);
	while (circuit_ask(&stranger, ELSEWHERE, id) == REFUSAL_NONE)
		id++;
	ck_assert_uint_eq(id - 1, RELAY_SITE_MAX);
	while (circuit_ask(&stranger, place(4, 1), id) == REFUSAL_NONE)
		id++;
	ck_assert_uint_eq(id - 1, 10);
	while (circuit_ask(&caller, OFFICE, id) == REFUSAL_NONE)
		id++;
	ck_assert_uint_eq(id - 1, 20);
	ck_assert_int_eq(outbox[0].datagram.refusal, REFUSAL_FULL);
}
