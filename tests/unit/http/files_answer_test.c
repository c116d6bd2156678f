/* Conditions, ranges and codings of a request for a file. */
#include "http/files/answer.h"

#include "test.h"

#define TAG "\"t\""
/* The file has 100 bytes, and is from the second 50. */
#define GETS(status_, offset_, len_, ...)                                                    \
	do {                                                                                 \
		struct answer got =                                                          \
			answer_choose(&(struct conditions){ __VA_ARGS__ }, TAG, 50, 100);    \
                                                                                             \
		ck_assert_uint_eq(got.status, status_);                                      \
		ck_assert(got.offset == offset_ && got.len == len_);                         \
	} while (0)

TEST(a_range_is_cut_to_the_file)
{
	GETS(206, 0, 1, .range = "bytes=0-0");
	GETS(206, 90, 10, .range = "BYTES=90-");
	GETS(206, 99, 1, .range = "bytes=99-99999999999999999999999");
	GETS(206, 95, 5, .range = "bytes=-5");
	GETS(206, 0, 100, .range = "bytes=-500");
	GETS(416, 0, 0, .range = "bytes=100-");
	GETS(416, 0, 0, .range = "bytes=-0");
}

TEST(other_ranges_get_the_whole_file)
{
	static const char *const ranges[] = { "",          "bytes=",    "bytes=-",
					      "bytes=5",   "bytes=5-4", "bytes=0-1,5-6",
					      "lines=1-2", "bytes=1--2" };

	for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++)
		GETS(200, 0, 100, .range = ranges[i]);
	GETS(200, 0, 100, .range = "bytes=1-1", .if_range = "W/" TAG);
	GETS(200, 0, 100, .range = "bytes=1-1", .if_range = "a date", .if_range_time = 51);
	GETS(206, 1, 1, .range = "bytes=1-1", .if_range = "a date", .if_range_time = 50);
	GETS(206, 1, 1, .range = "bytes=1-1", .if_range = TAG);
}

TEST(tags_count_before_times)
{
	GETS(304, 0, 0, .if_none_match = "\"a\", W/" TAG, .range = "bytes=1-1");
	GETS(304, 0, 0, .if_none_match = "*");
	GETS(200, 0, 100, .if_none_match = "\"tt\"", .if_modified_since = 50);
	GETS(304, 0, 0, .if_modified_since = 50);
	GETS(200, 0, 100, .if_modified_since = 51);
	GETS(412, 0, 0, .if_match = "W/" TAG);
	GETS(412, 0, 0, .if_unmodified_since = 49);
	GETS(200, 0, 100, .if_match = TAG, .if_unmodified_since = 49);
}

TEST(a_coding_needs_its_name_and_a_weight)
{
	ck_assert(answer_accepts("gzip, deflate, BR", "br"));
	ck_assert(answer_accepts("br;q=0, gzip ; q=0.001", "gzip"));
	ck_assert(answer_accepts("br;q=1.0", "br"));
	ck_assert(!answer_accepts("br;q=0.0, gzip", "br"));
	ck_assert(!answer_accepts("brotli,,;", "br"));
}
