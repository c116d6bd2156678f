/* A schedule with a small window, against a log, handlers that fail, and readers that are
 * slow. */
#include "stream/schedule.h"

#include "chance.h"
#include "quick_check.h"
#include "test.h"

#include <cell/cell.h>

enum { N = 3000, WINDOW = 16, BATCH = 8, PARALLEL = 4 };

static struct stream_record records[N];
static uint8_t keys[N];
static bool is_finished[N];
static struct schedule schedule;

/* Offsets have gaps. Key 0 stands for none. */
static void log_fill(unsigned n_keys)
{
	for (size_t i = 0; i < N; i++) {
		keys[i] = (uint8_t)(draw_percent(40) ? 1 : draw(n_keys));
		records[i] = (struct stream_record){ .n_key = keys[i] != 0,
						     .key = &keys[i],
						     .offset = 2 * i + 1 };
	}
	schedule_init(&schedule, 0, WINDOW, SIZE_MAX);
}

static void log_read(enum schedule_reader reader, uint64_t from)
{
	size_t first = from / 2, n = 1 + draw(BATCH);

	n = first + n < N ? n : N - first;
	ck_assert_int_eq(schedule_add(&schedule, reader, from, records + first, n,
				      2 * (first + n)),
			 0);
	ck_assert_uint_le(schedule.used[reader].slots, WINDOW + BATCH);
	ck_assert_uint_le(schedule.keys.n, 5 * (WINDOW + BATCH));
}

static void check_may_run(const struct slot *slot)
{
	const size_t at = slot->offset / 2;

	ck_assert(!is_finished[at]);
	for (size_t i = 0; keys[at] && i < at; i++)
		if (keys[i] == keys[at] && !is_finished[i])
			ck_abort_msg("%zu runs before %zu", at, i);
}

static size_t first_unfinished(void)
{
	size_t i = 0;

	while (i < N && is_finished[i])
		i++;
	return i;
}

TEST(each_message_finishes_once_and_in_the_order_of_its_key, .times = 20)
{
	uint64_t reading[2] = { SCHEDULE_NEVER, SCHEDULE_NEVER }, due_ms = SCHEDULE_NEVER;
	struct slot *running[PARALLEL] = { 0 };
	bool has_skipped = false;

	draw_state = (uint64_t)_i;
	log_fill(2 + 12 * (unsigned)_i);
	for (uint64_t now_ms = 1; schedule_position(&schedule) < 2 * N; now_ms++) {
		const enum schedule_reader reader = (enum schedule_reader)draw(2);
		struct slot **slot = &running[draw(PARALLEL)];

		ck_assert_msg(now_ms < 1000 * N, "it is stuck");
		if (reading[reader] == SCHEDULE_NEVER) {
			reading[reader] = schedule_wanted(&schedule, reader);
		} else if (draw_percent(30)) {
			log_read(reader, reading[reader]);
			reading[reader] = SCHEDULE_NEVER;
		}
		if (!*slot && (*slot = schedule_peek(&schedule, now_ms, &due_ms))) {
			check_may_run(*slot);
			ck_assert_uint_le((*slot)->due_ms, now_ms);
			(*slot)->is_running = true;
		} else if (*slot && draw_percent(5)) {
			schedule_retry(&schedule, *slot, now_ms + 1 + draw(300));
			*slot = NULL;
		} else if (*slot) {
			is_finished[(*slot)->offset / 2] = true;
			schedule_finish(&schedule, *slot);
			*slot = NULL;
			ck_assert_uint_le(schedule_position(&schedule),
					  2 * first_unfinished() + 1);
		} else {
			(void)schedule_spill(&schedule);
		}
		has_skipped |= schedule.n_skipped > 0;
	}
	ck_assert_uint_eq(first_unfinished(), N);
	ck_assert(has_skipped);
	ck_assert_uint_eq(schedule.keys.n + schedule.n_held + schedule.n_skipped, 0);
	schedule_deinit(&schedule);
}

/* Replace the schedule by a new one, which begins at POSITION and has its progress. */
static void schedule_restart(uint64_t position)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct topics_progress progress;

	ck_assert_int_eq(schedule_save(&schedule, &arena, &progress), 0);
	for (size_t i = 0; i < N; i++)
		if (records[i].offset >= position)
			ck_assert(schedule_had_finished(&progress, &records[i]) ==
				  is_finished[i]);
	schedule_deinit(&schedule);
	schedule_init(&schedule, position, WINDOW, SIZE_MAX);
	ck_assert_int_eq(schedule_restore(&schedule, &progress), 0);
}

TEST(a_restored_schedule_runs_just_the_unfinished_messages, .times = 10)
{
	uint64_t due_ms = SCHEDULE_NEVER;
	unsigned n_restarts_ahead = 0;

	draw_state = (uint64_t)_i;
	log_fill(2 + 12 * (unsigned)_i);
	for (uint64_t now_ms = 1; schedule_position(&schedule) < 2 * N; now_ms++) {
		const enum schedule_reader reader = (enum schedule_reader)draw(2);
		const uint64_t from = schedule_wanted(&schedule, reader);
		struct slot *slot;

		ck_assert_msg(now_ms < 1000 * N, "it is stuck");
		if (from < 2 * N)
			log_read(reader, from);
		slot = schedule_peek(&schedule, now_ms, &due_ms);
		if (!slot) {
			(void)schedule_spill(&schedule);
			continue;
		}
		check_may_run(slot);
		if (draw_percent(5)) {
			schedule_retry(&schedule, slot, now_ms + 1 + draw(300));
		} else {
			is_finished[slot->offset / 2] = true;
			schedule_finish(&schedule, slot);
		}
		if (draw_percent(2)) {
			n_restarts_ahead += schedule.done_end > schedule_position(&schedule);
			schedule_restart(schedule_position(&schedule));
		}
	}
	ck_assert_uint_eq(first_unfinished(), N);
	ck_assert_uint_gt(n_restarts_ahead, 0);
	schedule_deinit(&schedule);
}

TEST(the_hashes_of_a_stored_progress_keep_their_meaning)
{
	const struct topics_progress_key stored[] = {
		{ .hash = UINT64_C(0x194279bbc20731f9),
		  .offset = 3 }, /* the offset 3, without a key */
		{ .hash = UINT64_C(0xaf63dc4c8601ec8c), .offset = 5 }, /* the key "a" */
	};
	const struct topics_progress progress = { .end = 9, .n_keys = 2, .keys = stored };
	struct stream_record record = { .offset = 3 };

	ck_assert(!schedule_had_finished(&progress, &record));
	record = (struct stream_record){ .n_key = 1,
					 .key = (const uint8_t *)"a",
					 .offset = 4 };
	ck_assert(schedule_had_finished(&progress, &record));
	record.offset = 5;
	ck_assert(!schedule_had_finished(&progress, &record));
}

TEST(a_key_that_fails_for_ever_holds_back_no_other)
{
	uint64_t due_ms = SCHEDULE_NEVER;

	log_fill(20);
	for (bool has_work = true; has_work;) {
		const uint64_t from = schedule_wanted(&schedule, SCHEDULE_FORWARD);
		struct slot *slot;

		has_work = from < 2 * N;
		if (has_work)
			log_read(SCHEDULE_FORWARD, from);
		for (; (slot = schedule_peek(&schedule, 1, &due_ms)); has_work = true) {
			is_finished[slot->offset / 2] = keys[slot->offset / 2] != 1;
			if (is_finished[slot->offset / 2])
				schedule_finish(&schedule, slot);
			else
				schedule_retry(&schedule, slot, 500);
		}
		has_work |= schedule_spill(&schedule);
	}
	for (size_t i = 0; i < N; i++)
		ck_assert_int_eq(is_finished[i], keys[i] != 1);
	ck_assert_uint_eq(due_ms, 500);
	ck_assert_uint_eq(schedule_position(&schedule), 2 * first_unfinished() + 1);
	ck_assert_uint_eq(schedule_wanted(&schedule, SCHEDULE_BACK), SCHEDULE_NEVER);
	schedule_deinit(&schedule);
}

/* Read and handle all that can be. A handler of a key below N_BUSY never ends. */
static void run_beside(unsigned n_busy)
{
	uint64_t due_ms = SCHEDULE_NEVER;

	for (size_t steps = 0; steps < 3 * N; steps++) {
		const uint64_t forward = schedule_wanted(&schedule, SCHEDULE_FORWARD);
		const uint64_t back = schedule_wanted(&schedule, SCHEDULE_BACK);
		struct slot *slot = schedule_peek(&schedule, 1, &due_ms);

		if (slot) {
			check_may_run(slot);
			slot->is_running = true;
			is_finished[slot->offset / 2] = keys[slot->offset / 2] >= n_busy;
			if (is_finished[slot->offset / 2])
				schedule_finish(&schedule, slot);
		} else if (forward < 2 * N) {
			log_read(SCHEDULE_FORWARD, forward);
		} else if (back != SCHEDULE_NEVER) {
			log_read(SCHEDULE_BACK, back);
		} else if (!schedule_spill(&schedule)) {
			return;
		}
	}
	ck_abort_msg("it reads the same messages again and again");
}

TEST(busy_keys_hold_back_no_other_even_if_that_reads_back)
{
	struct slot *slot;

	log_fill(8);
	for (size_t i = 0; i < N; i++)
		records[i].n_key = 1;
	for (unsigned n_busy = 6; n_busy > 0; n_busy--) {
		run_beside(n_busy);
		for (size_t i = 0; i < N; i++)
			ck_assert_int_eq(is_finished[i], keys[i] >= n_busy);
		list_walk(slot, &schedule.slots, struct slot, node)
			slot->is_running = false;
	}
	schedule_deinit(&schedule);
}
