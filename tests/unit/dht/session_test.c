#include "help.h"

#include "dht/kad/session.h"

static struct kad_sessions sessions[3];
static uint8_t keys[3][KAD_KEY_SIZE];

static void before(void)
{
	uint8_t secret[KAD_SECRET_SIZE];

	ck_assert_int_ge(sodium_init(), 0);
	for (unsigned i = 0; i < 3; i++) {
		crypto_sign_keypair(keys[i], secret);
		kad_sessions_init(&sessions[i], secret);
	}
}

TEST(only_the_holder_of_a_key_can_answer_in_its_name, .before = before)
{
	uint8_t asker[KAD_SESSION_SIZE], session[KAD_SESSION_SIZE], bytes[KAD_PACKET_MAX];
	struct kad_packet reply;

	ck_assert_int_eq(kad_sessions_get(&sessions[0], keys[1], asker), KAD_NEW_KEY);
	ck_assert_int_eq(kad_sessions_get(&sessions[0], keys[1], asker), KAD_KNOWN_KEY);
	kad_packet_init(&reply, KAD_REPLY, 0);
	reply.sender = keys[1];
	for (unsigned who = 1; who < 3; who++) {
		(void)kad_sessions_get(&sessions[who], keys[0], session);
		ck_assert_int_eq(kad_packet_is_authentic(bytes,
							 kad_packet_encode(bytes, &reply,
									   session),
							 asker),
				 who == 1);
	}
}

TEST(refuses_a_key_of_small_order, .before = before)
{
	uint8_t session[KAD_SESSION_SIZE];

	ck_assert_int_eq(kad_sessions_get(&sessions[0], (uint8_t[KAD_KEY_SIZE]){ 0 },
					  session),
			 KAD_NO_KEY);
}

TEST(the_reply_to_a_changed_request_is_refused)
{
	uint8_t asked[KAD_SESSION_SIZE] = { 1 }, served[KAD_SESSION_SIZE] = { 1 },
		bytes[KAD_PACKET_MAX];
	struct kad_packet reply;

	kad_packet_bind(asked, (const uint8_t *)"store", 5);
	kad_packet_bind(served, (const uint8_t *)"ping", 4);
	kad_packet_init(&reply, KAD_REPLY, 0);
	reply.sender = keys[0];
	ck_assert(!kad_packet_is_authentic(bytes, kad_packet_encode(bytes, &reply, served),
					   asked));
}
