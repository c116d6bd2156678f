/* A client remembers how long it waited for each method apart. */
#include "duo.h"
#include "test.h"

#include "libcell/call/callstate.h"
#include "libcell/call/connection.h"

TEST(a_slow_method_does_not_change_how_a_quick_one_is_awaited, .timeout_s = 30)
{
	const struct connection *conn;
	const struct wake *quick;
	struct trial_slept slept;
	struct trial_blob blob;
	uint32_t average_ns;
	struct duo duo;

	duo_start(&duo, DUO_RING);
	ck_assert_int_eq(trial_echo(duo.client, &(struct trial_blob){ 0 }, &blob), 0);
	conn = list_entry(duo.client->root->rt->connections.next, struct connection, all);
	quick = conn->wake;
	average_ns = quick->average_ns;
	/* Until the client knows that this one is not worth polling for. */
	do
		ck_assert_int_eq(trial_sleep(duo.client, &(struct trial_delay){ .ms = 2 },
					     &slept),
				 0);
	while (conn->wake->average_ns < 100000);
	ck_assert_uint_eq(quick->average_ns, average_ns);
	ck_assert_int_eq(duo_stop(&duo), 0);
}
