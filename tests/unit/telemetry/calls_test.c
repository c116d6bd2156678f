#include "telemetry/calls.h"
#include "telemetry/exposition.h"

#include <cell/internal/latency.h>

#include "test.h"

#define SERIES(caller, status)                                                                        \
	"cell_calls_total{node=\"n\",cell=\"bank\",version=\"2\",method=\"b.B/Pay\",caller=\"" caller \
	"\",status=\"" status "\"} "

/* N calls of 1 ms, all with OK. The cell shop has made BY_SHOP of them. */
static void tell(struct sheet *total, struct counted *instance, uint64_t n, uint64_t by_shop)
{
	struct latency latency = { 0 };
	const struct ops_histogram histogram = { .n_counts = LATENCY_BUCKETS,
						 .counts = latency.counts };
	const struct ops_method_stats method = { .method = "b.B/Pay", .latency = &histogram };
	const struct ops_caller_stats caller = { .method = "b.B/Pay",
						 .cell = "shop",
						 .node = "",
						 .n_calls = 1,
						 .calls = &by_shop };
	const struct figures_stats stats = { .n_methods = 1,
					     .methods = &method,
					     .n_callers = by_shop != 0,
					     .callers = &caller };
	struct sheet now = { .max = 8 };

	latency.counts[latency_bucket(1000000)] = n;
	calls_take(total, &now, instance, &stats);
	sheet_clear(&now);
}

TEST(a_sum_counts_each_call_once_also_from_an_older_libcell)
{
	struct counted one = { "bank", "2", { .max = 8 } }, old = one;
	struct telemetry_snapshot_report report = { .node = "n" };
	struct sheet total = { .max = 8 };
	struct cell_arena arena;
	const char *text;

	cell_arena_init(&arena, 0);
	tell(&total, &one, 5, 5);
	tell(&total, &one, 9, 9);
	tell(&total, &one, 7, 7); /* a late answer */
	tell(&total, &one, 9, 9);
	tell(&total, &old, 3, 0);
	ck_assert(sheet_export(&total, &arena, &report));
	text = exposition_text(&report, &arena);
	ck_assert_has(text, SERIES("shop", "OK") "9\n");
	ck_assert_has(text, SERIES("unknown", "OK") "3\n");
	ck_assert_has(text, "le=\"0.000524288\"} 0\n");
	ck_assert_has(text, "le=\"0.001048576\"} 12\n");
	sheet_clear(&total);
	sheet_clear(&one.last);
	sheet_clear(&old.last);
	cell_arena_deinit(&arena);
}

TEST(a_full_sheet_drops_only_series_that_nobody_writes)
{
	static const struct family family = { "x", TELEMETRY_KIND_COUNTER, "", { "a" } };
	struct sheet sheet = { .max = 2 };

	sheet_add(&sheet, &family, LABELS("old"), 1);
	sheet_add(&sheet, &family, LABELS("live"), 1);
	sheet_add(&sheet, &family, LABELS("new"), 1);
	ck_assert_uint_eq(sheet.no_room, 1);
	sheet_sweep(&sheet);
	ck_assert_uint_eq(sheet.n, 2);
	sheet_add(&sheet, &family, LABELS("live"), 1);
	sheet_sweep(&sheet);
	ck_assert_uint_eq(sheet.n, 1);
	sheet_clear(&sheet);
}
