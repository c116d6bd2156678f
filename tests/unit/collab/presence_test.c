#include "collab/yjs/presence.h"
#include "collab/yjs/wire.h"

#include "test.h"

static struct presence_sender ada = { .user = "ada" }, ada_again = { .user = "ada" },
			      bob = { .user = "bob" };
static struct presence presence;

/* Returns whether the clients would hear of it. */
static bool claim(struct presence_sender *sender, uint8_t client, uint8_t clock,
		  const char *state)
{
	uint8_t bytes[1024] = { 1, client, clock };
	struct cell_writer writer = cell_writer(bytes + 3, sizeof bytes - 3);
	struct cell_bytes body = { .at = bytes };

	wire_write_bytes(&writer, (struct cell_bytes){ .at = (const uint8_t *)state,
						       .len = strlen(state) });
	body.len = (size_t)(writer.at - bytes);
	presence.is_changed = false;
	ck_assert_int_eq(presence_apply(&presence, sender, body, 0, NULL), 0);
	return presence.is_changed;
}

static bool is_present(void)
{
	return list_entry(presence.entries.next, struct presence_entry, node)->is_present;
}

TEST(lets_only_the_same_user_replace_a_state)
{
	presence_init(&presence);
	ck_assert(claim(&ada, 1, 1, "{}"));
	ck_assert(!claim(&bob, 1, 2, "{}"));
	ck_assert(!claim(&bob, 1, 2, "null"));
	ck_assert(!claim(&ada_again, 1, 1, "{}"));
	ck_assert(claim(&ada_again, 1, 2, "{}"));
	presence_leave(&presence, &ada, 0);
	ck_assert(is_present());
	presence_deinit(&presence);
}

TEST(keeps_a_client_for_its_user_while_it_connects_again)
{
	presence_init(&presence);
	ck_assert(claim(&ada, 1, 1, "{}"));
	presence_leave(&presence, &ada, 0);
	ck_assert(!claim(&bob, 1, 100, "{}"));
	ck_assert(claim(&ada_again, 1, 2, "{}"));
	presence_deinit(&presence);
}

TEST(answers_a_late_echo_with_the_removal)
{
	presence_init(&presence);
	ck_assert(claim(&ada, 1, 1, "{}"));
	presence_leave(&presence, &ada, 0);
	ck_assert(claim(&bob, 1, 1, "{}"));
	ck_assert(!is_present());
	ck_assert(!claim(&bob, 1, 1, "null"));
	presence_deinit(&presence);
}

TEST(forgets_a_silent_client)
{
	presence_init(&presence);
	ck_assert(claim(&ada, 1, 1, "{}"));
	presence_expire(&presence, PRESENCE_TIMEOUT_MS - 1);
	ck_assert(is_present());
	presence_expire(&presence, PRESENCE_TIMEOUT_MS);
	ck_assert(!is_present());
	presence_expire(&presence, UINT32_MAX);
	ck_assert_uint_eq(presence.size_bytes + ada.n_clients, 0);
}

TEST(takes_what_javascript_writes)
{
	presence_init(&presence);
	ck_assert(claim(&ada, 1, 1, "[\"\\ud83d\",\"\\ude00\\\\\"]"));
	ck_assert(claim(&ada, 1, 2, "{\"\\u0000\":-100000000000000000000}"));
	ck_assert(!claim(&ada, 1, 3, "\"\\ud83\""));
	ck_assert(!claim(&ada, 1, 3, "\"\\ud83d"));
	presence_deinit(&presence);
}

TEST(ignores_broken_deep_and_surplus_states)
{
	char deep[401] = "";

	memset(deep, '[', 200);
	memset(deep + 200, ']', 200);
	presence_init(&presence);
	ck_assert(!claim(&ada, 1, 1, "{"));
	ck_assert(!claim(&ada, 1, 1, deep));
	for (uint8_t i = 0; i <= PRESENCE_CLIENTS_MAX; i++)
		ck_assert(claim(&ada, i, 1, "{}") == (i < PRESENCE_CLIENTS_MAX));
	presence_deinit(&presence);
}
