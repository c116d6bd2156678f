/* The registered node and the caller, when datagrams are forged or replayed. */
#include "gateway/nat/punch.h"
#include "gateway/nat/registration.h"

#include "outbox.h"

#define HUB       place(1, 7411)
#define CALLER    place(2, 7411)
#define ELSEWHERE place(3, 7411)

static const struct endpoint loopback = { { [10] = 0xff, 0xff, 127, 0, 0, 1 }, 53 };
static const struct endpoint multicast = { { 0xff, 0x02, [15] = 1 }, 53 };

static struct identity hub, us;
static struct registration registration;
static struct punch punch;

static void begin(void)
{
	hub = person(1), us = person(2);
	registration = (struct registration){ &us, outbox_sender, HUB, .id = 9,
					      .keep_alive_ns = 15 * NAT_S };
	memcpy(registration.key, hub.key, IDENTITY_KEY_SIZE);
	registration_tick(&registration, 0);
	punch = (struct punch){ &us, outbox_sender, HUB, .id = 9 };
	punch_tick(&punch, 0);
}

static void node_gets(struct endpoint from, struct datagram datagram,
		      const struct identity *signer)
{
	(void)registration_take(&registration, &(struct endpoint_pair){ .remote = from },
				arrives(datagram, signer), 0);
}

static void caller_gets(struct endpoint from, struct datagram datagram)
{
	(void)punch_take(&punch, &(struct endpoint_pair){ .remote = from },
			 arrives(datagram, NULL));
}

TEST(a_node_believes_only_a_fresh_answer_of_its_rendezvous, .before = begin)
{
	struct datagram answer = { DATAGRAM_REGISTERED, 9, .cookie.issued_ns = 5,
				   .observed = CALLER };

	node_gets(HUB, answer, &us);
	node_gets(ELSEWHERE, answer, &hub);
	ck_assert_int_eq(registration.state, REGISTRATION_PENDING);
	node_gets(HUB, answer, &hub);
	ck_assert_int_eq(registration.state, REGISTRATION_DONE);
	ck_assert_uint_eq(registration.due_ns, 15 * NAT_S);

	node_gets(HUB, (struct datagram){ DATAGRAM_REFUSED, .id = 9 }, NULL);
	ck_assert_int_eq(registration.state, REGISTRATION_DONE);
	registration_tick(&registration, 15 * NAT_S);
	node_gets(HUB, answer, &hub);
	ck_assert_uint_eq(registration.n_unanswered, 1);
}

TEST(retries_cost_one_signature_a_round, .before = begin)
{
	const struct datagram retry = { DATAGRAM_RETRY, .id = 9 };

	for (size_t wanted = 1, i = 0; i < 3; i++, wanted = 0) {
		node_gets(HUB, retry, NULL);
		ck_assert_uint_eq(n_sent, wanted);
		caller_gets(HUB, retry);
		ck_assert_uint_eq(n_sent, wanted);
	}
}

TEST(a_node_punches_once_and_only_for_its_rendezvous, .before = begin)
{
	struct datagram introduction = { DATAGRAM_INTRODUCTION, 8, 77, .observed = CALLER };

	node_gets(HUB, introduction, NULL);
	ck_assert_uint_eq(n_sent, 0);
	introduction.id = 9;
	node_gets(ELSEWHERE, introduction, NULL);
	ck_assert_uint_eq(n_sent, 0);
	node_gets(HUB, introduction, NULL);
	ck_assert_uint_eq(n_sent, 1);
	assert_sent(0, DATAGRAM_PUNCH, CALLER);
	introduction.observed = loopback;
	node_gets(HUB, introduction, NULL);
	ck_assert_uint_eq(n_sent, 0);
}

TEST(a_node_answers_only_the_probes_of_introduced_callers, .before = begin)
{
	const struct datagram probe = { DATAGRAM_PROBE, .id = 77 };
	const struct endpoint other_port = place(2, 40000);

	node_gets(other_port, probe, NULL);
	ck_assert_uint_eq(n_sent, 0);
	node_gets(HUB, (struct datagram){ DATAGRAM_INTRODUCTION, 9, 77, .observed = CALLER },
		  NULL);
	ck_assert(!registration_is_punched(&registration, &other_port, 0));
	node_gets(other_port, probe, NULL);
	assert_sent(0, DATAGRAM_PROBE_ACK, other_port);
	ck_assert(registration_is_punched(&registration, &other_port, 0));
	ck_assert(
		!registration_is_punched(&registration, &other_port, REGISTRATION_CALLER_NS));
}

TEST(a_caller_probes_no_loopback_or_multicast_address, .before = begin)
{
	caller_gets(HUB, (struct datagram){ DATAGRAM_CANDIDATES, 9, .observed = ELSEWHERE,
					    .locals = { 2, { loopback, multicast } } });
	ck_assert_uint_eq(n_sent, 1);
	assert_sent(0, DATAGRAM_PROBE, ELSEWHERE);
}

TEST(a_caller_sends_five_probes_a_round_at_most, .before = begin)
{
	size_t n_probes = 0;

	for (int i = 0; i < 100; i++) {
		caller_gets(HUB, (struct datagram){ DATAGRAM_CANDIDATES, 9,
						    .observed = ELSEWHERE });
		n_probes += n_sent;
	}
	ck_assert_uint_eq(n_probes, 5);
}

TEST(a_caller_ignores_strangers_and_a_circuit_it_did_not_ask_for, .before = begin)
{
	caller_gets(ELSEWHERE, (struct datagram){ DATAGRAM_REFUSED, .id = 9 });
	caller_gets(ELSEWHERE, (struct datagram){ DATAGRAM_PROBE_ACK, .id = 8 });
	caller_gets(HUB, (struct datagram){ DATAGRAM_CIRCUIT, .id = 9 });
	ck_assert_int_eq(punch.state, PUNCH_PROBING);
}
