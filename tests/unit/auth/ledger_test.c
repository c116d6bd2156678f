#include "test.h"

#include "auth/ledger.h"

#include <stdio.h>

static struct ledger ledger;
static struct cell_error err;

static void setup(void)
{
	ledger_init(&ledger, 1);
}

static void teardown(void)
{
	ledger_deinit(&ledger);
	ck_assert_uint_eq(ledger.bytes, 0);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

/* It lasts 1,000 ms, and its bytes are its serial. */
static int add(uint64_t serial, const char *user, const char *session, uint64_t at_ms,
	       uint64_t renews)
{
	const struct ledger_ticket ticket = { serial,
					      user,
					      session,
					      at_ms,
					      at_ms + 1000,
					      renews,
					      { .at = (const uint8_t *)&serial,
						.len = sizeof serial } };

	return ledger_add(&ledger, &ticket, &err);
}

/* A serial, or the status. */
static int64_t successor(uint64_t serial, uint64_t now_ms)
{
	struct cell_bytes bytes;
	int r = ledger_successor(&ledger, serial, now_ms, &bytes);

	if (r == 0)
		memcpy(&serial, bytes.at, bytes.len);
	return r ? r : (int64_t)serial;
}

TEST(revokes_a_session_a_user_or_everybody)
{
	uint64_t serials[4];

	ck_assert_int_eq(add(1, "ada", "phone", 10, 0) | add(2, "ada", "desk", 10, 0) |
				 add(3, "ada", "", 10, 0) | add(4, "bob", "phone", 10, 0),
			 0);
	ck_assert_uint_eq(ledger_revoke(&ledger, "ada", "phone", 20), 1);
	ck_assert_uint_eq(ledger_news(&ledger, 0, serials), 1);
	ck_assert_uint_eq(serials[0], 1);
	ck_assert_uint_eq(ledger_revoke(&ledger, "ada", "", 20), 2);
	ck_assert_uint_eq(ledger_revoke(&ledger, "", "", 20), 1);
	ck_assert_uint_eq(ledger_news(&ledger, 3, serials), 1);
	ck_assert_uint_eq(serials[0], 4);
	ck_assert_uint_eq(ledger_news(&ledger, 0, NULL), 4);
	ledger_sweep(&ledger, 1010);
	ck_assert_uint_eq(ledger_news(&ledger, 0, NULL), 0);
}

TEST(a_late_revocation_spares_younger_tickets)
{
	ck_assert_int_eq(add(1, "ada", "", 20, 0) | add(2, "ada", "", 21, 0), 0);
	ck_assert_uint_eq(ledger_revoke(&ledger, "ada", "", 20), 1);
	ck_assert_int_eq(successor(1, 30), CELL_UNAUTHENTICATED);
	ck_assert_int_eq(successor(2, 30), CELL_NOT_FOUND);
}

TEST(refuses_a_check_that_began_before_a_revocation, .times = 2)
{
	ck_assert_uint_eq(ledger_revoke(&ledger, _i ? "ada" : "", "", 20), 0);
	ck_assert_int_eq(add(1, "ada", "", 20, 0), CELL_ABORTED);
	ck_assert_int_eq(add(2, "ada", "", 21, 0), 0);
}

TEST(gives_the_newest_successor_until_the_ticket_expires)
{
	ck_assert_int_eq(add(1, "ada", "s", 10, 0) | add(2, "bob", "s", 20, 1) |
				 add(3, "ada", "t", 20, 1),
			 0);
	ck_assert_int_eq(successor(1, 30), CELL_NOT_FOUND);
	ck_assert_int_eq(add(4, "ada", "s", 40, 1) | add(5, "ada", "s", 50, 4), 0);
	ck_assert_int_eq(successor(1, 1009), 5);
	ck_assert_int_eq(successor(1, 1010), CELL_UNAUTHENTICATED);
}

TEST(one_user_cannot_fill_it)
{
	uint64_t serial = 0;
	char user[32];
	int r;

	while (!(r = add(++serial, "ada", "", 10, 0)))
		continue;
	ck_assert_int_eq(r, CELL_RESOURCE_EXHAUSTED);
	ck_assert_uint_lt(ledger.bytes, LEDGER_MAX_BYTES / 10);
	do
		(void)snprintf(user, sizeof user, "user%llu",
			       (unsigned long long)serial / 100);
	while (!(r = add(++serial, user, "", 10, 0)));
	ck_assert_int_eq(r, CELL_RESOURCE_EXHAUSTED);
	ck_assert_uint_gt(serial, 400000);
	ledger_sweep(&ledger, 1010);
	ck_assert_int_eq(add(++serial, "ada", "", 1010, 0), 0);
}
