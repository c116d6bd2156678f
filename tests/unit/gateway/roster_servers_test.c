#include "gateway/roster/inside.h"
#include "gateway/roster/succession.h"
#include "gateway/store_text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "test.h"

#define NODES 5

static struct identity identity[NODES];
static struct roster *roster[NODES];
static struct cell_error err;
static uint8_t bytes[ROSTER_RECORD_MAX];
static uint64_t now_ms;
static const char *const names[NODES] = { "n0", "n1", "n2", "n3", "n4" };

static void set_up(void)
{
	now_ms = 1000;
	for (int i = 0; i < NODES; i++) {
		identity_from_seed(&identity[i],
				   (uint8_t[IDENTITY_KEY_SIZE]){ (uint8_t)(i + 1) });
		ck_assert_ok(roster_new(&roster[i], &identity[i], names[i], now_ms, NULL,
					NULL, &err),
			     &err);
	}
}

static void tear_down(void)
{
	for (int i = 0; i < NODES; i++)
		roster_free(roster[i]);
}

TEST_DEFAULTS(.before = set_up, .after = tear_down);

static void on_send(void *userdata, const uint8_t *sent, size_t len)
{
	int *pair = userdata, back[2] = { pair[1], pair[0] };
	uint8_t copy[ROSTER_RECORD_MAX];

	memcpy(copy, sent, len);
	ck_assert_ok(roster_take(roster[pair[1]], copy, len, now_ms, on_send, back, &err),
		     &err);
}

/* As when a link comes up. */
static void meet(int a, int b)
{
	on_send((int[]){ a, b }, bytes, roster_digest(roster[a], bytes));
	on_send((int[]){ b, a }, bytes, roster_digest(roster[b], bytes));
}

static void add(int host, int guest)
{
	ck_assert_ok(roster_add(roster[host], identity[guest].key, names[guest],
				&(struct roster_addresses){ 0 }, ++now_ms, NULL, &err),
		     &err);
}

static int welcome(int host, int guest, bool as_server)
{
	size_t len = roster_welcome(roster[host], identity[guest].key, bytes);

	if (as_server)
		return roster_join_as_server(roster[guest], identity[host].key, bytes, len,
					     &err);
	return roster_join(roster[guest], identity[host].key, bytes, len, &err);
}

static void join(int host, int guest, bool as_server)
{
	add(host, guest);
	if (as_server)
		ck_assert_ok(roster_appoint(roster[host], identity[guest].key, &err), &err);
	ck_assert_ok(welcome(host, guest, as_server), &err);
	meet(guest, host);
}

/* The digits of the nodes that AT takes for servers. */
static const char *servers(int at)
{
	static char digits[NODES + 1];
	char *end = digits;

	for (int i = 0; i < NODES; i++)
		if (roster_is_server(roster[at], identity[i].key))
			*end++ = (char)('0' + i);
	*end = '\0';
	return digits;
}

static void three_servers(void)
{
	ck_assert_ok(roster_be_first(roster[0], &err), &err);
	join(0, 1, true);
	join(0, 2, true);
	meet(0, 1);
}

static void sign(int by, int gone, int to)
{
	ck_assert_ok(roster_remove(roster[by], names[gone], ++now_ms, NULL, &err), &err);
	meet(by, to);
}

static struct roster_appointment signed_by(int by, int of, uint32_t version, bool has_ended)
{
	struct roster_appointment said = { .version = version, .has_ended = has_ended };

	memcpy(said.key, identity[of].key, sizeof said.key);
	appointment_sign(&said, &identity[by]);
	return said;
}

/* SAID comes to node TO as a whole answer. */
static int tell(int to, struct roster_appointment said)
{
	struct cell_writer writer = cell_writer(bytes, sizeof bytes);

	cell_write_u8(&writer, 2);
	cell_write_u8(&writer, 3);
	appointment_write(&writer, &said);
	return roster_take(roster[to], bytes, (size_t)(writer.at - bytes), now_ms, NULL, NULL,
			   &err);
}

TEST(every_member_learns_the_servers)
{
	three_servers();
	join(2, 3, false);
	join(3, 4, false);
	for (int i = 0; i < NODES; i++)
		ck_assert_str_eq(servers(i), "012");
}

TEST(a_plain_member_makes_and_ends_no_server)
{
	three_servers();
	join(0, 3, false);
	join(0, 4, false);
	meet(0, 3);
	ck_assert_int_eq(roster_appoint(roster[3], identity[4].key, &err),
			 CELL_PERMISSION_DENIED);
	ck_assert_int_eq(roster_be_first(roster[3], &err), CELL_FAILED_PRECONDITION);
	for (int to = 0; to < NODES; to += 4) {
		ck_assert_ok(tell(to, signed_by(3, 3, 1, false)), &err);
		ck_assert_ok(tell(to, signed_by(3, 4, 1, false)), &err);
		ck_assert_ok(tell(to, signed_by(3, 1, 1, true)), &err);
		ck_assert_str_eq(servers(to), "012");
	}
}

TEST(refuses_a_wrong_signature)
{
	struct roster_appointment said = signed_by(3, 3, 1, false);

	three_servers();
	join(0, 3, false);
	memcpy(said.by, identity[1].key, sizeof said.by);
	ck_assert_int_eq(tell(0, said), -EPROTO);
	ck_assert_str_eq(servers(0), "012");
}

TEST(only_its_owner_makes_a_node_a_server)
{
	ck_assert_ok(roster_be_first(roster[0], &err), &err);
	add(0, 1);
	ck_assert_int_eq(welcome(0, 1, true), CELL_UNAUTHENTICATED);
	ck_assert_ok(roster_appoint(roster[0], identity[1].key, &err), &err);
	ck_assert_ok(welcome(0, 1, false), &err);
	meet(1, 0);
	ck_assert_str_eq(servers(1), "0");
}

TEST(a_new_server_forgets_whom_it_believed_as_a_plain_member)
{
	join(0, 1, false);
	join(0, 2, false);
	meet(0, 1);
	ck_assert_ok(roster_be_first(roster[0], &err), &err);
	ck_assert_ok(roster_be_first(roster[2], &err), &err);
	meet(1, 2);
	ck_assert_str_eq(servers(1), "2");
	ck_assert_ok(roster_appoint(roster[0], identity[1].key, &err), &err);
	ck_assert_ok(welcome(0, 1, true), &err);
	ck_assert(!roster_is_joining(roster[1]));
	meet(1, 2);
	meet(0, 2);
	ck_assert_str_eq(servers(0), "01");
	ck_assert_str_eq(servers(1), "01");
	ck_assert_str_eq(servers(2), "2");
}

TEST(servers_outlast_the_first_whose_signature_counts_no_more)
{
	three_servers();
	sign(1, 0, 2);
	ck_assert_str_eq(servers(1), "12");
	sign(2, 0, 1);
	join(1, 3, true);
	join(1, 4, false);
	meet(1, 2);
	meet(1, 3);
	for (int i = 1; i < NODES; i++) {
		ck_assert_ok(tell(i, signed_by(0, 4, 1, false)), &err);
		ck_assert_str_eq(servers(i), "123");
		ck_assert(roster_appointment(roster[i], identity[0].key)->has_ended);
	}
}

TEST(an_old_appointment_does_not_bring_a_removed_server_back)
{
	struct roster_appointment old;

	three_servers();
	old = *roster_appointment(roster[0], identity[2].key);
	sign(0, 2, 1);
	sign(1, 2, 0);
	join(0, 2, false);
	join(0, 3, true);
	for (int i = 0; i < 4; i += 3) {
		ck_assert_ok(tell(i, old), &err);
		ck_assert_str_eq(servers(i), "013");
	}
	join(3, 2, true);
	meet(3, 0);
	ck_assert_str_eq(servers(0), "0123");
}

TEST(a_server_that_was_away_learns_of_one_whose_inviter_is_gone)
{
	three_servers();
	join(0, 3, true);
	meet(0, 1);
	on_send((int[]){ 0, 1 }, bytes, roster_leave(roster[0], ++now_ms, bytes));
	meet(1, 2);
	ck_assert_str_eq(servers(2), "123");
	ck_assert_str_eq(servers(0), "");
}

TEST(a_server_resigns)
{
	three_servers();
	roster_resign(roster[2]);
	meet(2, 0);
	meet(0, 1);
	for (int i = 0; i < 3; i++)
		ck_assert_str_eq(servers(i), "01");
}

static void note_answer(void *userdata, const uint8_t *, size_t)
{
	++*(int *)userdata;
}

/* Released gateways drop a link that brings an item that they do not know. */
TEST(an_older_gateway_is_sent_no_appointment)
{
	size_t len;
	int n = 0;

	three_servers();
	len = roster_digest(roster[1], bytes);
	bytes[1] = 4; /* it takes votes */
	ck_assert_ok(roster_take(roster[0], bytes, len, now_ms, note_answer, &n, &err), &err);
	ck_assert_int_eq(n, 0);
	add(0, 3);
	len = roster_welcome(roster[0], identity[3].key, bytes);
	ck_assert_uint_lt(len, roster_welcome(roster[0], identity[1].key, bytes));
}

TEST(the_file_keeps_servers_and_refuses_a_changed_line)
{
	char *text;

	three_servers();
	roster_resign(roster[2]);
	meet(2, 0);
	text = store_print_roster(roster[0]);
	for (int is_changed = 0; is_changed <= 1; is_changed++) {
		roster_free(roster[0]);
		ck_assert_ok(roster_new(&roster[0], &identity[0], "n0", now_ms, NULL, NULL,
					&err),
			     &err);
		if (is_changed)
			memset(strstr(text, " ex-server "), ' ', strlen(" ex-"));
		ck_assert_int_eq(store_parse_roster(roster[0], text, &err),
				 is_changed ? CELL_DATA_LOSS : 0);
		ck_assert_str_eq(servers(0), "01");
	}
	free(text);
}

TEST(only_a_server_gives_up_a_member)
{
	size_t len;

	three_servers();
	join(0, 3, false);
	meet(0, 3);
	ck_assert_int_eq(roster_give_up(roster[3], names + 1, 1, now_ms, &err),
			 CELL_FAILED_PRECONDITION);
	len = roster_dismissal(roster[3], roster_find_name(roster[3], "n1"), now_ms, bytes);
	on_send((int[]){ 3, 0 }, bytes, len);
	ck_assert(roster_trusts(roster[0], identity[1].key));

	ck_assert_ok(roster_give_up(roster[0], names + 1, 1, now_ms, &err), &err);
	meet(0, 3);
	ck_assert(roster_is_given_up(roster_find(roster[3], identity[1].key)));
	ck_assert_int_lt(roster_add(roster[0], identity[1].key, "n1",
				    &(struct roster_addresses){ 0 }, now_ms, NULL, &err),
			 0);
}

TEST(a_node_that_is_given_up_trusts_nobody)
{
	size_t len;

	three_servers();
	ck_assert_ok(roster_give_up(roster[0], names + 1, 1, now_ms, &err), &err);
	ck_assert(roster_trusts(roster[1], identity[2].key));
	len = roster_dismissal(roster[0], roster_find(roster[0], identity[1].key), now_ms,
			       bytes);
	on_send((int[]){ 0, 1 }, bytes, len);
	ck_assert(!roster_trusts(roster[1], identity[2].key));
}

TEST(a_key_names_one_successor_which_keeps_its_role_and_block)
{
	const struct succession proof = succession_sign(&identity[1], identity[3].key);

	ck_assert(succession_verify(&proof, identity[3].key));
	ck_assert(!succession_verify(&proof, identity[4].key));
	three_servers();
	ck_assert(!roster_succeed(roster[0], identity[1].key, identity[2].key, now_ms));
	ck_assert(!roster_succeed(roster[0], identity[0].key, identity[3].key, now_ms));
	ck_assert_ok(roster_block(roster[0], "n1", NULL, &err), &err);
	ck_assert(roster_succeed(roster[0], identity[1].key, identity[3].key, now_ms));
	ck_assert(!roster_succeed(roster[0], identity[1].key, identity[4].key, now_ms));
	ck_assert(!roster_trusts(roster[0], identity[3].key));
	ck_assert_ok(roster_keep(roster[0], "n1", NULL, &err), &err);
	ck_assert(roster_is_server(roster[0], identity[3].key));
	ck_assert(!roster_trusts(roster[0], identity[1].key));
}

TEST(members_with_a_pending_removal_are_given_up_too)
{
	three_servers();
	ck_assert_ok(roster_remove(roster[0], "n2", now_ms, NULL, &err), &err);
	ck_assert_ok(roster_give_up(roster[0], names + 1, 2, now_ms, &err), &err);
	ck_assert(roster_is_given_up(roster_find(roster[0], identity[2].key)));
}
