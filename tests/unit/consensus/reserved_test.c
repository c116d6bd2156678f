#include "consensus/rpc/reserved.h"
#include "test.h"

#include <string.h>

static const struct {
	const char *key, *end;
	bool is_prefix, is_refused;
} cases[] = {
	{ "cell.autoscaler/shop", "", .is_refused = true },
	{ "cell.autoscaler/", "", .is_refused = true },
	{ "cell.autoscaler", "", .is_refused = false },
	{ "cell.autoscaler0", "", .is_refused = false },
	{ "deploy/shop", "", .is_refused = false },
	{ "", "", true, true },
	{ "cell.", "", true, true },
	{ "cell/", "", true, false },
	{ "a", "z", .is_refused = true },
	{ "a", "cell.autoscaler/", .is_refused = false },
	{ "a", "cell.autoscaler/a", .is_refused = true },
	{ "cell", "cellar", .is_refused = true },
	{ "cell.autoscaler0", "z", .is_refused = false },
};

TEST(only_the_autoscaler_and_the_owner_change_its_keys, .times = sizeof cases / sizeof *cases)
{
	struct kv_operation it = { .action = KV_ACTION_DELETE,
				   .n_key = strlen(cases[_i].key),
				   .key = (const uint8_t *)cases[_i].key,
				   .n_end = strlen(cases[_i].end),
				   .end = (const uint8_t *)cases[_i].end,
				   .prefix = cases[_i].is_prefix };
	const struct kv_transaction then = { .n_then = 1, .then = &it };
	const struct kv_transaction otherwise = { .n_otherwise = 1, .otherwise = &it };
	const struct cell_peer shop = { .cell = "shop" };
	int expected = cases[_i].is_refused ? CELL_PERMISSION_DENIED : 0;
	struct cell_error err;

	ck_assert_int_eq(reserved_check(&shop, &then, &err), expected);
	ck_assert_int_eq(reserved_check(&shop, &otherwise, &err), expected);
	ck_assert_int_eq(reserved_check(&(struct cell_peer){ .cell = "autoscaler" }, &then,
					&err),
			 0);
	ck_assert_int_eq(reserved_check(&(struct cell_peer){ .cell = "", .is_owner = true },
					&then, &err),
			 0);
	ck_assert_int_eq(reserved_check(&(struct cell_peer){ .cell = "telemetry" }, &then,
					&err),
			 CELL_PERMISSION_DENIED);
	it.action = KV_ACTION_GET;
	ck_assert_int_eq(reserved_check(&shop, &then, &err), 0);
}
