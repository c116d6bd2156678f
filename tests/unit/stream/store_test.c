#include "stream/store.h"

#include "scratch.h"
#include "test.h"

#include <cell/cell.h>

TEST_DEFAULTS(.before = scratch_enter, .after = scratch_teardown);

#define RAW(key, bytes)                                                                      \
	{                                                                                    \
		.kind = TOPICS_CHANGE_KIND_RAW, .n_expected = sizeof key - 1,                \
		.expected = (const uint8_t *)key, .n_value = sizeof bytes - 1,               \
		.value = (const uint8_t *)bytes                                              \
	}
#define RECORD "\12\1k\22\2hi\32\16\12\7cell-id\22\3a/1\60\5"
#define SEVEN  "\0\0\0\0\0\0\0\7"

/* The keys and values of version 1. They must stay readable. */
static const struct topics_change version_1[] = {
	RAW("rt\0" SEVEN, RECORD),
	RAW("et\0", "\0\0\0\0\0\0\0\10"),
	RAW("it\0a/1", SEVEN),
	RAW("nposition t g 0", "\7\0\0\0\0\0\0\0"),
};

TEST(reads_version_1_and_forgets_an_id_with_its_record)
{
	const struct topics_change again = { .topic = "t",
					     .name = "a/1",
					     .n_value = sizeof RECORD - 1,
					     .value = (const uint8_t *)RECORD };
	struct topics_change trim = { TOPICS_CHANGE_KIND_TRIM, "t", .time_ms = 5,
				      .offset = UINT64_MAX };
	struct cell_call *call = cell_open("test");
	struct cell_error *err = cell_error_slot(call);
	struct store store = { 0 };
	struct log_batch batch;
	struct cell_bytes note;
	uint64_t results[4];

	ck_assert_int_eq(store_open(&store, "store", 0, err), 0);
	ck_assert_int_eq(store_apply(&store, version_1, 4, results, err), 0);
	ck_assert_int_eq(store_read(&store, call, &(struct log_range){ "t", .max = 9 },
				    &batch),
			 0);
	ck_assert_uint_eq(batch.n, 1);
	ck_assert_uint_eq(batch.records->offset, 7);
	ck_assert_mem_eq(batch.records->value, "hi", 2);
	ck_assert_int_eq(store_note(&store, call, "position t g 0", &note), 0);
	ck_assert_uint_eq(cell_load_u64(note.at), 7);

	for (; trim.time_ms <= 6; trim.time_ms++) {
		const struct topics_change both[] = { trim, again };

		ck_assert_int_eq(store_apply(&store, both, 2, results, err), 0);
		ck_assert_uint_eq(results[0], trim.time_ms == 6);
		ck_assert_uint_eq(results[1], trim.time_ms == 6 ? 8 : 7);
	}
	store_close(&store);
	cell_close(call);
}
