/* The memory in which a thread keeps its spans and metrics. */
#include "telemetry/metrics.h"

#include "test.h"

#include <cell/internal/records.h>
#include <string.h>

static struct records records;
static struct records_samples last;
static unsigned n_taken;

static void on_samples(void *, const struct records_samples *samples)
{
	last = *samples;
	n_taken++;
}

/* Returns how many values were refused. */
static uint64_t read_samples(void)
{
	n_taken = 0;
	return records_read_samples(&records, on_samples, NULL);
}

static void clear(void)
{
	memset(&records, 0, sizeof records);
}

static bool span_put(const struct records_entry *entry, uint64_t start_ns)
{
	struct records_span *span = records_span_next(&records);

	if (!span)
		return false;
	*span = (struct records_span){
		.start_ns = start_ns,
		.entry = (uint32_t)((const uint8_t *)entry - records.entries),
	};
	records_add(&records.tail, 1);
	return true;
}

TEST(a_reader_gets_each_rise_once)
{
	struct records_entry *entry;

	clear();
	entry = records_entry_get(&records, RECORDS_HISTOGRAM, "h");
	ck_assert_ptr_ne(records_entry_get(&records, RECORDS_COUNTER, "h"), entry);
	ck_assert_ptr_eq(records_entry_get(&records, RECORDS_HISTOGRAM, "h"), entry);
	ck_assert(!records_have_news(&records));
	for (uint64_t round = 1; round <= 2; round++) {
		records_observe(entry, true, 10001);
		records_observe(entry, true, 25000);
		ck_assert(records_have_news(&records));
		ck_assert_uint_eq(read_samples(), 0);
		ck_assert(n_taken == 1 && last.failed && last.bucket == 1);
		ck_assert(last.count == 2 && last.ns == 35001);
	}
	ck_assert_uint_eq(read_samples() + n_taken, 0);
}

TEST(the_buckets_are_those_of_telemetry)
{
	for (size_t i = 0; i < RECORDS_BOUNDS; i++)
		ck_assert_double_eq((double)records_bounds_ns[i] / 1e9, metric_bounds[i]);
}

TEST(a_count_that_falls_and_a_name_that_is_no_text_are_refused)
{
	struct records_entry *good, *bad;

	clear();
	bad = records_entry_get(&records, RECORDS_COUNTER, "c\nkey:\xff");
	good = records_entry_get(&records, RECORDS_COUNTER, "c");
	bad->buckets[0][0].count = 1;
	good->buckets[0][0].count = 5;
	ck_assert(read_samples() == 1 && n_taken == 1 && last.count == 5);
	good->buckets[0][0].count = 4;
	ck_assert(read_samples() == 1 && n_taken == 0);
}

TEST(a_full_ring_takes_spans_again_once_it_is_read)
{
	const struct records_entry *entry;
	struct records_cursor cursor;
	uint64_t n_put = 0, n_read = 0;

	clear();
	entry = records_entry_get(&records, RECORDS_COUNTER, "c\nkey:value");
	for (uint64_t round = 1; round <= 2; round++) {
		while (span_put(entry, n_put))
			n_put++;
		ck_assert_uint_eq(n_put, round * RECORDS_SPANS);
		records_cursor_init(&cursor, &records);
		while (records_cursor_next(&cursor))
			ck_assert_uint_eq(cursor.span.start_ns, n_read++);
		ck_assert_uint_eq(n_read, n_put);
		ck_assert_str_eq(cursor.name, "c");
	}
}

TEST(spans_that_make_no_sense_are_left_out)
{
	struct records_cursor cursor;

	clear();
	ck_assert(span_put(records_entry_get(&records, RECORDS_SPAN, "s"), 1));
	records.spans[0].entry = RECORDS_ENTRIES_BYTES;
	records_cursor_init(&cursor, &records);
	ck_assert(!records_cursor_next(&cursor) && cursor.n_refused == 1);
	records.tail += RECORDS_SPANS + 1;
	records_cursor_init(&cursor, &records);
	ck_assert(!records_cursor_next(&cursor) && cursor.n_refused == 1);
	ck_assert(!records_have_news(&records));
}
