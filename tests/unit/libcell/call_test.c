/*
 * The rules of calls, over a ring, over a Unix stream, and to another node over either kind of
 * link: each test runs on all.
 */
#include "child.h"
#include "duo.h"
#include "gateways.h"
#include "libcell/call/callstate.h"
#include "trial.h"

#include <cell/defaults.h>
#include <cell/internal/clock.h>
#include <cell/pool.h>
#include <cell/server.h>
#include <ev.h>
#include <fcntl.h>
#include <ops.cell.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chance.h"
#include "test.h"

/* gcc's thread sanitizer takes 0.8 MiB for each. */
#ifdef __SANITIZE_THREAD__
#define STACKS_ARE_LARGE true
#else
#define STACKS_ARE_LARGE false
#endif

static const enum duo_link links[] = { DUO_RING, DUO_STREAM, DUO_TLS, DUO_QUIC };
#define N_LINKS 4

static void stop_well(struct duo *duo)
{
	ck_assert_exited(duo_stop(duo), 0);
}

/* A test on each kind of link. Its DUO has started, and must end well. */
#define LINK_TEST(claim)                                                                     \
	static void claim##_on(struct duo *duo);                                             \
	TEST(claim, .times = N_LINKS)                                                        \
	{                                                                                    \
		struct duo duo;                                                              \
                                                                                             \
		duo_start(&duo, links[_i]);                                                  \
		claim##_on(&duo);                                                            \
		stop_well(&duo);                                                             \
	}                                                                                    \
	static void claim##_on(struct duo *duo)

static uint8_t *pattern(struct cell_call *call, size_t len)
{
	uint8_t *bytes = cell_arena_alloc(cell_arena(call), len + 1);

	ck_assert_ptr_nonnull(bytes);
	for (size_t i = 0; i < len; i++)
		bytes[i] = (uint8_t)(i * 31 + (i >> 8) + 7);
	return bytes;
}

TEST_DEFAULTS(.timeout_s = 60);

LINK_TEST(bodies_of_all_sizes_arrive_intact)
{
	static const size_t sizes[] = { 0,
					1,
					7,
					8,
					30 * 1024 - 8,
					30 * 1024,
					30 * 1024 + 1,
					64 * 1024,
					1024 * 1024,
					16 * 1024 * 1024 - 16 };

	for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
		struct cell_arena_mark mark = cell_mark(duo->client);
		uint8_t *bytes = pattern(duo->client, sizes[i]);
		struct trial_blob out;
		int r = trial_echo(duo->client,
				   &(struct trial_blob){ .n_data = sizes[i], .data = bytes },
				   &out);

		ck_assert_msg(r == 0, "%zu bytes: %s", sizes[i],
			      cell_error(duo->client)->text);
		ck_assert_uint_eq(out.n_data, sizes[i]);
		ck_assert(sizes[i] == 0 || memcmp(out.data, bytes, sizes[i]) == 0);
		cell_rewind(duo->client, mark);
	}
}

LINK_TEST(body_over_the_limit_is_refused_and_the_connection_lives)
{
	size_t len = 16 * 1024 * 1024 + 1;
	struct trial_blob out;
	int r;

	r = trial_echo(duo->client,
		       &(struct trial_blob){ .n_data = len,
					     .data = pattern(duo->client, len) },
		       &out);
	ck_assert_int_eq(r, CELL_RESOURCE_EXHAUSTED);
	ck_assert_ptr_nonnull(strstr(cell_error(duo->client)->text, "cell_payload_new"));
	ck_assert_int_eq(trial_echo(duo->client, &(struct trial_blob){ 0 }, &out), 0);
}

LINK_TEST(error_keeps_its_status_and_text)
{
	for (int wire = 1; wire <= 16; wire++) {
		int r = trial_fail(duo->client,
				   &(struct trial_failure){ .status = -1000 - wire,
							    .text = "no account with id 9" });

		ck_assert_int_eq(r, -1000 - wire);
		ck_assert_str_eq(cell_error(duo->client)->text, "no account with id 9");
	}
}

TEST(every_reply_reaches_its_caller, .times = N_LINKS)
{
	enum { N = 100 };
	struct cell_future futures[N];
	static struct trial_ref { struct cell_ref ref; } ref = { CELL_REF("trial") };
	const struct cell_method *sleep_method = NULL;
	struct duo duo;

	for (size_t i = 0; i < trial_service.n_methods; i++)
		if (strcmp(trial_service.methods[i].name, "Sleep") == 0)
			sleep_method = &trial_service.methods[i];
	duo_start(&duo, links[_i]);
	for (uint32_t i = 0; i < N; i++)
		futures[i] =
			cell_invoke_start(duo.client, &ref.ref, sleep_method,
					  &(struct trial_delay){ .ms = draw(60), .tag = i });
	for (uint32_t i = 0; i < N; i++) {
		struct trial_slept out;

		ck_assert_ok(cell_invoke_wait(&futures[i], &out), cell_error(duo.client));
		ck_assert_uint_eq(out.tag, i);
	}
	stop_well(&duo);
}

/* Returns how long a call with a deadline of 50 ms took. */
static uint64_t exceed_deadline(enum duo_link link)
{
	struct trial_slept out;
	struct duo duo;
	uint64_t began, took_ms;
	int r;

	duo_start(&duo, link);
	ck_assert_int_eq(trial_sleep(duo.client, &(struct trial_delay){ .ms = 0 }, &out), 0);
	began = clock_ms(CLOCK_MONOTONIC);
	r = trial_sleep(cell_within_ms(duo.client, 50), &(struct trial_delay){ .ms = 5000 }, &out);
	ck_assert_int_eq(r, CELL_DEADLINE_EXCEEDED);
	took_ms = clock_ms(CLOCK_MONOTONIC) - began;
	/* The handler saw it, long before its time, and the connection serves on. */
	do
		ck_assert_int_eq(trial_last(duo.client, &out), 0);
	while (!out.cancelled && clock_ms(CLOCK_MONOTONIC) - began < 5000);
	ck_assert(out.cancelled);
	ck_assert_int_lt(out.status, 0);
	ck_assert_uint_le(out.left_ms, 60);
	stop_well(&duo);
	return took_ms;
}

TEST(deadline_ends_the_call_and_its_handler, .times = N_LINKS)
{
	/*
	 * A gateway takes half of its link's round trip off the deadline. On a busy machine a
	 * new link may measure a round trip that is far too long, so those links get more
	 * tries.
	 */
	int tries = links[_i] == DUO_TLS || links[_i] == DUO_QUIC ? 5 : 1;
	uint64_t took_ms;

	do
		took_ms = exceed_deadline(links[_i]);
	while (took_ms < 50 && --tries > 0);
	ck_assert_uint_ge(took_ms, 50);
}

LINK_TEST(late_reply_is_dropped_and_counted_once)
{
	struct ops_stats_report stats;
	const struct runtime *rt;
	struct trial_blob out;

	rt = duo->client->root->rt;
	ck_assert_int_eq(trial_once(duo->client, &(struct trial_blob){ 0 }, &out), 0);
	for (uint64_t n = 1; n <= 3; n++) {
		/* It sees request and cancel together, and has answered before it reads the latter. */
		ck_assert_int_eq(kill(duo->server_pid, SIGSTOP), 0);
		ck_assert_int_eq(trial_once(cell_within_ms(duo->client, 5),
					    &(struct trial_blob){ .n_data = 4,
								  .data = (void *)"late" },
					    &out),
				 CELL_DEADLINE_EXCEEDED);
		ck_assert_uint_eq(rt->stats.late, n - 1);
		ck_assert_int_eq(kill(duo->server_pid, SIGCONT), 0);
		ck_assert_int_eq(trial_once(duo->client,
					    &(struct trial_blob){ .n_data = 4,
								  .data = (void *)"next" },
					    &out),
				 0);
		ck_assert_uint_eq(out.n_data, 4);
		ck_assert(memcmp(out.data, "next", 4) == 0);
		ck_assert_uint_eq(rt->stats.late, n);
		/* The server counted the cancel of a call that had ended, and tells so. */
		ck_assert_int_eq(ops_stats(cell_to(duo->client, "trial", 0), &stats), 0);
		ck_assert_uint_eq(stats.late, n);
		ck_assert_uint_eq(stats.broken_peers, 0);
	}
	ck_assert_uint_eq(rt->stats.broken_peers, 0);
}

LINK_TEST(default_deadline_is_thirty_seconds)
{
	struct trial_slept out;

	ck_assert_int_eq(trial_sleep(duo->client, &(struct trial_delay){ .ms = 0 }, &out), 0);
	ck_assert_uint_ge(out.left_ms, 29000);
	ck_assert_uint_le(out.left_ms, 30010);
}

LINK_TEST(one_way_calls_are_counted)
{
	struct trial_count count = { 0 };

	for (int i = 0; i < 500; i++)
		ck_assert_int_eq(trial_note_post(duo->client, &(struct trial_blob){ 0 }), 0);
	ck_assert_int_eq(trial_notes(duo->client, &count), 0);
	ck_assert_uint_eq(count.items, 500);
}

/* What was posted has been taken: at the latest when all of it was read. */
static void await_notes(const struct duo *duo, uint64_t n)
{
	uint64_t until = clock_ms(CLOCK_MONOTONIC) + 5000;

	while (*(const volatile uint64_t *)&duo->trial->notes < n &&
	       clock_ms(CLOCK_MONOTONIC) < until)
		(void)usleep(500);
	ck_assert_uint_eq(duo->trial->notes, n);
}

static void post_and_close(struct duo *duo, int n)
{
	static const uint8_t bytes[200];

	for (int i = 0; i < n; i++)
		ck_assert_ok(trial_note_post(duo->client,
					     &(struct trial_blob){ .n_data = sizeof bytes,
								   .data = bytes }),
			     cell_error(duo->client));
	cell_close(duo->client);
	duo->client = NULL;
}

LINK_TEST(closing_hands_over_what_was_posted)
{
	post_and_close(duo, 1000);
	await_notes(duo, 1000);
}

/* The server reads nothing at first, so most of it has to wait for room. */
LINK_TEST(closing_waits_for_room_for_what_was_posted)
{
	pid_t helper;

	ck_assert_int_eq(kill(duo->server_pid, SIGSTOP), 0);
	helper = fork();
	ck_assert_int_ge(helper, 0);
	if (helper == 0) {
		(void)usleep(50000);
		_exit(kill(duo->server_pid, SIGCONT) != 0);
	}
	post_and_close(duo, 1000);
	ck_assert_exited(child_wait(helper), 0);
	await_notes(duo, 1000);
}

TEST(closing_gives_up_on_a_server_that_reads_nothing, .times = N_LINKS)
{
	struct trial_blob out;
	struct duo duo;
	uint64_t began;

	duo_start(&duo, links[_i]);
	ck_assert_int_eq(trial_once(duo.client, &(struct trial_blob){ 0 }, &out), 0);
	ck_assert_int_eq(kill(duo.server_pid, SIGSTOP), 0);
	began = clock_ms(CLOCK_MONOTONIC);
	/* A socket's buffer may take in all that one may post. */
	post_and_close(&duo, 1000);
	ck_assert(links[_i] != DUO_RING ||
		  clock_ms(CLOCK_MONOTONIC) - began >= CELL_CLOSE_TIMEOUT_MS);
	ck_assert_int_eq(kill(duo.server_pid, SIGCONT), 0);
	stop_well(&duo);
}

struct long_task {
	int status;
	bool has_begun, has_ended;
};

static void long_task(struct cell_call *call, void *userdata)
{
	struct long_task *task = userdata;
	struct trial_slept out;
	char *own = strdup("freed by the task alone");

	task->has_begun = true;
	task->status = trial_sleep(call, &(struct trial_delay){ .ms = 20000 }, &out);
	ck_assert(cell_call_is_cancelled(call));
	ck_assert_int_eq(cell_sleep_ms(call, 20000), CELL_CANCELLED);
	free(own);
	task->has_ended = true;
}

TEST(closing_ends_the_tasks_that_wait, .times = N_LINKS)
{
	struct long_task waits[3] = { 0 }, never_ran = { 0 };
	struct trial_blob out;
	struct duo duo;

	duo_start(&duo, links[_i]);
	for (int i = 0; i < 3; i++)
		ck_assert_int_eq(cell_spawn_task(duo.client, long_task, &waits[i]), 0);
	while (!waits[0].has_begun || !waits[1].has_begun || !waits[2].has_begun)
		ck_assert_int_eq(cell_sleep_ms(duo.client, 1), 0);
	ck_assert_int_eq(trial_once(duo.client, &(struct trial_blob){ 0 }, &out), 0);
	ck_assert_int_eq(cell_spawn_task(duo.client, long_task, &never_ran), 0);
	stop_well(&duo);
	for (int i = 0; i < 3; i++) {
		ck_assert(waits[i].has_ended);
		ck_assert_int_eq(waits[i].status, CELL_CANCELLED);
	}
	ck_assert(never_ran.has_begun == never_ran.has_ended);
}

static void closing_task(struct cell_call *call, void *userdata)
{
	(void)call;
	cell_close(userdata);
}

/* It stands on what would be freed. */
TEST(closing_in_a_task_leaves_the_freeing_to_who_opened, .times = N_LINKS)
{
	struct long_task waits = { 0 };
	struct trial_blob out;
	struct duo duo;

	duo_start(&duo, links[_i]);
	ck_assert_int_eq(trial_once(duo.client, &(struct trial_blob){ 0 }, &out), 0);
	ck_assert_int_eq(cell_spawn_task(duo.client, long_task, &waits), 0);
	ck_assert_int_eq(cell_spawn_task(duo.client, closing_task, duo.client), 0);
	ck_assert_int_eq(cell_sleep_ms(duo.client, 20000), CELL_CANCELLED);
	ck_assert_int_eq(cell_spawn_task(duo.client, long_task, &waits), CELL_CANCELLED);
	stop_well(&duo);
	ck_assert(waits.has_ended);
}

struct meeting {
	struct cell_event came, answered;
	int status;
	unsigned n;
};

static void answering_task(struct cell_call *call, void *userdata)
{
	struct meeting *meeting = userdata;

	while (meeting->status == 0 && meeting->n < 3) {
		meeting->status = cell_event_wait(call, &meeting->came);
		meeting->n++;
		cell_event_set(&meeting->answered);
	}
}

LINK_TEST(event_wakes_who_waits_and_is_remembered_for_who_does_not_yet)
{
	struct meeting meeting = { .status = 0 };

	/* It has happened before anybody waits, and then only while somebody does. */
	cell_event_set(&meeting.came);
	ck_assert_int_eq(cell_spawn_task(duo->client, answering_task, &meeting), 0);
	for (unsigned i = 1; i <= 3; i++) {
		ck_assert_int_eq(cell_event_wait(duo->client, &meeting.answered), 0);
		ck_assert_uint_eq(meeting.n, i);
		cell_event_set(&meeting.came);
	}
	ck_assert_int_eq(meeting.status, 0);
	ck_assert_int_eq(cell_event_wait(cell_within_ms(duo->client, 10), &meeting.answered),
			 CELL_DEADLINE_EXCEEDED);
	/* Nobody waits any more: it must not be touched but be kept. */
	cell_event_set(&meeting.answered);
	ck_assert_int_eq(cell_event_wait(cell_within_ms(duo->client, 1), &meeting.answered),
			 0);
}

struct crowd {
	struct cell_event ends[CELL_WAITING_HANDLERS_MAX + 3];
	unsigned n_came, n_refused, n_left;
};

static void crowd_task(struct cell_call *call, void *userdata)
{
	struct crowd *crowd = userdata;

	switch (cell_event_wait(call, &crowd->ends[crowd->n_came++])) {
	case 0: crowd->n_left++; break;
	case CELL_RESOURCE_EXHAUSTED:
		ck_assert_ptr_nonnull(strstr(cell_error(call)->text, "4096 handlers"));
		crowd->n_refused++;
		break;
	default: break;
	}
}

#if !STACKS_ARE_LARGE
TEST(who_would_wait_past_the_limit_is_told_it)
{
	static struct crowd crowd;
	const unsigned n = CELL_WAITING_HANDLERS_MAX + 3;
	struct duo duo;

	duo_start(&duo, DUO_RING);
	for (unsigned i = 0; i < n; i++)
		ck_assert_int_eq(cell_spawn_task(duo.client, crowd_task, &crowd), 0);
	while (crowd.n_came < n)
		ck_assert_int_eq(cell_sleep_ms(duo.client, 1), 0);
	ck_assert_uint_eq(crowd.n_refused, 3);
	for (unsigned i = 0; i < n; i++)
		cell_event_set(&crowd.ends[i]);
	while (crowd.n_left + crowd.n_refused < n)
		ck_assert_int_eq(cell_sleep_ms(duo.client, 1), 0);
	stop_well(&duo);
}
#endif

TEST(killed_server_fails_calls_in_flight_at_once, .times = N_LINKS)
{
	struct trial_slept out;
	struct duo duo;
	int r, status;

	duo_start(&duo, links[_i]);
	/* Not the time is what ends it. */
	r = trial_crash(cell_within_ms(duo.client, 3000));
	ck_assert_int_eq(r, CELL_UNAVAILABLE);
	r = trial_sleep(cell_within_ms(duo.client, 300), &(struct trial_delay){ .ms = 1 }, &out);
	ck_assert_int_lt(r, 0);
	cell_close(duo.client);
	(void)waitpid(duo.server_pid, &status, 0);
	ck_assert(WIFSIGNALED(status));
}

/* Its goaway comes before the last replies, and these before its end. */
TEST(server_that_ends_answers_what_it_began, .times = N_LINKS)
{
	static struct cell_ref ref = CELL_REF("trial");
	struct cell_future future;
	struct trial_slept slept;
	struct trial_blob out;
	struct duo duo;

	duo_start(&duo, links[_i]);
	future = cell_invoke_start(duo.client, &ref, trial_service.methods + 2,
				   &(struct trial_delay){ .ms = 50, .tag = 7 });
	ck_assert_int_eq(trial_note_post(duo.client, &(struct trial_blob){ 0 }), 0);
	ck_assert_int_eq(cell_sleep_ms(duo.client, 1), 0);
	await_notes(&duo, 1); /* so the other has begun */
	ck_assert_int_eq(kill(duo.server_pid, SIGTERM), 0);
	ck_assert_ok(cell_invoke_wait(&future, &slept), cell_error(duo.client));
	ck_assert_uint_eq(slept.tag, 7);
	ck_assert_int_eq(slept.status, 0);
	ck_assert_exited(child_wait(duo.server_pid), 0);
	ck_assert_int_lt(trial_once(cell_within_ms(duo.client, 5000), &(struct trial_blob){ 0 },
				    &out), 0);
	cell_close(duo.client);
}

static const struct cell_method *method_named(const char *name)
{
	size_t i = 0;

	while (strcmp(trial_methods[i].name, name) != 0)
		i++;
	return &trial_methods[i];
}

LINK_TEST(payload_for_a_message_without_bytes_is_refused)
{
	static struct cell_ref ref = CELL_REF("trial");
	struct cell_payload *payload;
	struct trial_count count;
	struct trial_slept slept;

	payload = cell_payload_new(duo->client, 100000);
	ck_assert_int_eq(cell_invoke_payload(duo->client, &ref, method_named("Sleep"),
					     payload, &slept),
			 CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(
		cell_error(duo->client)->text,
		"cell.trial.v1.Trial/Sleep: a payload needs a message whose field 1 is "
		"bytes, and cell.trial.v1.Delay is none");
	ck_assert_int_eq(cell_invoke_payload(duo->client, &ref, method_named("Fail"), payload,
					     &slept),
			 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(cell_invoke_payload(duo->client, &ref, method_named("Digest"),
					     payload, &count),
			 0);
	ck_assert_uint_eq(count.items, 1);
}

LINK_TEST(rewinding_cancels_the_futures_behind_the_mark)
{
	struct trial_sleep_future futures[4];
	struct trial_slept slept;

	for (int round = 0; round < 20; round++) {
		struct cell_arena_mark mark = cell_mark(duo->client);

		for (int i = 0; i < 4; i++)
			futures[i] = trial_sleep_start(duo->client,
						       &(struct trial_delay){
							       .ms = i == 2 ? 1 : 20000 });
		ck_assert_int_eq(trial_sleep_wait(&futures[2], &slept), 0);
		cell_rewind(duo->client, mark);
		/* What comes to lie there is not theirs. */
		memset(cell_arena_alloc(cell_arena(duo->client), 3000), 0xa5, 3000);
	}
}

LINK_TEST(rewinding_keeps_what_came_for_an_older_future)
{
	static const uint8_t data[100000] = { 1, 2, 3 };
	struct trial_echo_future small, large;
	struct trial_fail_future refused;
	struct cell_arena_mark mark;
	struct trial_slept slept;
	struct trial_blob out;

	small = trial_echo_start(duo->client,
				 &(struct trial_blob){ .n_data = 3, .data = data });
	large = trial_echo_start(duo->client,
				 &(struct trial_blob){ .n_data = sizeof data, .data = data });
	refused = trial_fail_start(duo->client,
				   &(struct trial_failure){ .status = CELL_OUT_OF_RANGE,
							    .text = "too far" });
	mark = cell_mark(duo->client);
	for (int i = 0; i < 5; i++) {
		ck_assert_int_eq(trial_sleep(duo->client, &(struct trial_delay){ .ms = 2 },
					     &slept),
				 0);
		cell_rewind(duo->client, mark);
		memset(cell_arena_alloc(cell_arena(duo->client), 200000), 0xa5, 200000);
		cell_rewind(duo->client, mark);
	}
	ck_assert_int_eq(trial_echo_wait(&small, &out), 0);
	ck_assert_uint_eq(out.n_data, 3);
	ck_assert_mem_eq(out.data, data, 3);
	ck_assert_int_eq(trial_echo_wait(&large, &out), 0);
	ck_assert_uint_eq(out.n_data, sizeof data);
	ck_assert_mem_eq(out.data, data, sizeof data);
	ck_assert_int_eq(trial_fail_wait(&refused), CELL_OUT_OF_RANGE);
	ck_assert_str_eq(cell_error(duo->client)->text, "too far");
}

LINK_TEST(server_stream_delivers_all_items_in_order)
{
	static const uint64_t counts[] = { 0, 1, 1000, 20000 };

	for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
		struct trial_many_cursor c =
			trial_many(duo->client, &(struct trial_many_request){
							.count = counts[i], .size = 100 });
		uint64_t n = 0;

		for (struct trial_blob *blob; (blob = trial_many_next(&c)); n++) {
			uint64_t number;

			ck_assert_uint_eq(blob->n_data, 100);
			memcpy(&number, blob->data, sizeof number);
			ck_assert_uint_eq(number, n);
		}
		ck_assert_ok(trial_many_end(&c), cell_error(duo->client));
		ck_assert_uint_eq(n, counts[i]);
	}
}

LINK_TEST(items_larger_than_the_window_pass)
{
	struct trial_many_cursor c;
	unsigned n = 0;

	c = trial_many(duo->client,
		       &(struct trial_many_request){ .count = 5, .size = 1024 * 1024 });
	for (struct trial_blob *blob; (blob = trial_many_next(&c)); n++)
		ck_assert_uint_eq(blob->n_data, 1024 * 1024);
	ck_assert_ok(trial_many_end(&c), cell_error(duo->client));
	ck_assert_uint_eq(n, 5);
}

LINK_TEST(reader_that_stops_early_ends_the_stream)
{
	struct trial_many_cursor c;
	struct trial_count count;

	c = trial_many(duo->client,
		       &(struct trial_many_request){ .count = 1u << 30, .size = 64 });
	for (int i = 0; i < 10; i++)
		ck_assert_ptr_nonnull(trial_many_next(&c));
	ck_assert_int_eq(trial_many_end(&c), 0);
	ck_assert_int_eq(trial_notes(duo->client, &count), 0);
}

LINK_TEST(client_stream_is_summed)
{
	struct trial_sum_stream s;
	struct trial_count count;

	s = trial_sum_open(duo->client);
	for (int i = 0; i < 5000; i++)
		ck_assert_int_eq(trial_sum_send(&s, &(struct trial_blob){
			.n_data = 100, .data = (const uint8_t *)
			"0123456789012345678901234567890123456789012345678901234567890123456789"
			"012345678901234567890123456789" }), 0);
	ck_assert_int_eq(trial_sum_close(&s, &count), 0);
	ck_assert_uint_eq(count.items, 5000);
	ck_assert_uint_eq(count.bytes, 500000);
}

LINK_TEST(both_sides_stream)
{
	struct trial_chat_stream s;

	s = trial_chat_open(duo->client);
	for (uint8_t i = 0; i < 200; i++) {
		struct trial_blob *back;

		ck_assert_int_eq(trial_chat_send(&s, &(struct trial_blob){ .n_data = 1,
									    .data = &i }), 0);
		back = trial_chat_recv(&s);
		ck_assert_ptr_nonnull(back);
		ck_assert_uint_eq(back->n_data, 1);
		ck_assert_uint_eq(back->data[0], i);
	}
	ck_assert_int_eq(trial_chat_close(&s), 0);
}

LINK_TEST(an_item_stays_while_the_next_one_arrives)
{
	struct trial_blob first = { .n_data = 3, .data = (const uint8_t *)"one" };
	struct trial_blob second = { .n_data = 3, .data = (const uint8_t *)"two" };
	struct trial_blob *held, echoed;
	struct trial_chat_stream s;

	s = trial_chat_open(duo->client);
	ck_assert_int_eq(trial_chat_send(&s, &first), 0);
	held = trial_chat_recv(&s);
	ck_assert_int_eq(trial_chat_send(&s, &second), 0);
	/* One reply may overtake the item. */
	for (int i = 0; i < 3; i++)
		ck_assert_int_eq(trial_echo(duo->client, &first, &echoed), 0);
	ck_assert_mem_eq(held->data, "one", 3);
	held = trial_chat_recv(&s);
	ck_assert_mem_eq(held->data, "two", 3);
	ck_assert_int_eq(trial_chat_close(&s), 0);
}

LINK_TEST(unknown_methods_and_channels_get_typed_errors)
{
	static struct cell_ref ref = CELL_REF("trial");
	static const uint8_t reserved[] = { 0x08, 0x7f };
	const uint8_t *bytes;
	size_t len;
	int r;

	r = cell_invoke_bytes(duo->client, &ref, 0, "cell.trial.v1.Trial/Nothing", NULL, 0,
			      &bytes, &len);
	ck_assert_int_eq(r, CELL_UNIMPLEMENTED);
	ck_assert_str_eq(cell_error(duo->client)->text,
			 "trial serves no method cell.trial.v1.Trial/Nothing on channel 0");
	for (size_t i = 0; i < sizeof reserved; i++) {
		r = cell_invoke_bytes(duo->client, &ref, reserved[i],
				      "cell.trial.v1.Trial/Echo", NULL, 0, &bytes, &len);
		ck_assert_int_eq(r, CELL_UNIMPLEMENTED);
		ck_assert_ptr_nonnull(strstr(cell_error(duo->client)->text, "reserved"));
	}
}

TEST(payload_memfd_arrives_in_place)
{
	struct cell_payload *payload;
	struct trial_count count;
	struct trial_blob blob;
	struct duo duo;
	static struct cell_ref ref = CELL_REF("trial");
	const struct cell_method *digest = NULL, *make = NULL;

	for (size_t i = 0; i < trial_service.n_methods; i++) {
		if (strcmp(trial_service.methods[i].name, "Digest") == 0)
			digest = &trial_service.methods[i];
		if (strcmp(trial_service.methods[i].name, "Make") == 0)
			make = &trial_service.methods[i];
	}
	duo_start(&duo, DUO_RING);
	payload = cell_payload_new(duo.client, 64 * 1024 * 1024);
	ck_assert_ptr_nonnull(payload);
	cell_payload_data(payload)[64 * 1024 * 1024 - 8] = 42;
	ck_assert_ok(cell_invoke_payload(duo.client, &ref, digest, payload, &count),
		     cell_error(duo.client));
	ck_assert_uint_eq(count.items, 1);
	ck_assert_uint_eq(count.bytes, 42);
	/* It may be sent again. */
	ck_assert_int_eq(cell_invoke_payload(duo.client, &ref, digest, payload, &count), 0);
	ck_assert_ok(cell_invoke(duo.client, &ref, make,
				 &(struct trial_many_request){ .size = 20 * 1024 * 1024 },
				 &blob),
		     cell_error(duo.client));
	ck_assert_uint_eq(blob.n_data, 20 * 1024 * 1024);
	ck_assert_uint_eq(blob.data[0], 0x5a);
	ck_assert_uint_eq(blob.data[blob.n_data - 1], 0x5a);
	stop_well(&duo);
}

/* Of those that are timed, the first come often. */
TEST(calls_are_counted_and_timed_by_what_carries_them, .times = N_LINKS)
{
	enum { CALLS = 3 * TRANSPORT_TIMED };
	static const char *const names[] = { "ring", "stream", "gateway", "gateway" };
	const struct transport *transport;
	struct trial_blob out;
	uint64_t timed = 0;
	struct duo duo;

	duo_start(&duo, links[_i]);
	for (int i = 0; i < CALLS; i++)
		ck_assert_int_eq(trial_echo(duo.client, &(struct trial_blob){ 0 }, &out), 0);
	transport = duo.client->root->rt->transports;
	ck_assert_ptr_null(transport->next);
	ck_assert_str_eq(transport_name(transport->kind), names[_i]);
	ck_assert_str_eq(transport->node, _i < 2 ? "" : "far");
	ck_assert_uint_eq(transport->calls, CALLS);
	ck_assert_uint_eq(transport->errors, 0);
	for (unsigned i = 0; i < LATENCY_BUCKETS; i++)
		timed += transport->latency.counts[i];
	ck_assert_uint_eq(timed, TRANSPORT_TIMED + CALLS / TRANSPORT_TIMED - 1);
	ck_assert_uint_gt(latency_quantile(&transport->latency, 0.5), 100);
	ck_assert_uint_lt(latency_quantile(&transport->latency, 0.5), 1000000000);
	/* What failed, and what nobody answered in time. */
	(void)trial_fail(duo.client, &(struct trial_failure){ .status = CELL_NOT_FOUND, .text = "" });
	(void)trial_sleep(cell_within_ms(duo.client, 5), &(struct trial_delay){ .ms = 5000 },
			  &(struct trial_slept){ 0 });
	ck_assert_uint_eq(transport->errors, 2);
	stop_well(&duo);
}

static void on_ready(void *userdata)
{
	(*(int *)userdata)++;
}

LINK_TEST(future_tells_when_it_is_ready)
{
	static struct cell_ref ref = CELL_REF("trial");
	struct cell_future future;
	struct trial_blob out;
	int told = 0;

	future = cell_invoke_start(duo->client, &ref, &trial_service.methods[0],
				   &(struct trial_blob){ 0 });
	cell_future_notify(&future, on_ready, &told);
	ck_assert(!cell_future_is_ready(&future));
	for (int i = 0; i < 1000 && !told; i++)
		ck_assert_int_eq(cell_sleep_ms(duo->client, 1), 0);
	ck_assert_int_eq(told, 1);
	ck_assert(cell_future_is_ready(&future));
	ck_assert_int_eq(cell_invoke_wait(&future, &out), 0);
}

static void on_tick(struct ev_loop *ev, ev_timer *timer, int events)
{
	(void)ev;
	(void)events;
	(*(int *)timer->data)++;
}

/* Timers of which libcell knows nothing: it must sleep where libev does. */
LINK_TEST(timers_of_the_program_fire_while_it_waits)
{
	struct trial_slept out;
	struct ev_loop *ev;
	ev_timer timer;
	int ticks = 0;

	ck_assert_int_eq(trial_sleep(duo->client, &(struct trial_delay){ .ms = 0 }, &out), 0);
	ev = cell_loop_ev(duo->client);
	ck_assert_ptr_nonnull(ev);
	ck_assert_ptr_eq(cell_loop_ev(duo->client), ev);
	ev_timer_init(&timer, on_tick, 0.001, 0.001);
	timer.data = &ticks;
	ev_timer_start(ev, &timer);
	ck_assert_int_eq(trial_sleep(duo->client, &(struct trial_delay){ .ms = 100 }, &out),
			 0);
	ck_assert_int_ge(ticks, 3);
	ev_timer_stop(ev, &timer);
	/* Deadlines and bells are seen there too. */
	ck_assert_int_eq(trial_sleep(cell_within_ms(duo->client, 20),
				     &(struct trial_delay){ .ms = 5000 }, &out),
			 CELL_DEADLINE_EXCEEDED);
	for (int i = 0; i < 100; i++)
		ck_assert_int_eq(trial_sleep(duo->client, &(struct trial_delay){ .ms = 0 },
					     &out),
				 0);
}

/* Who never reads its bell must still be woken each time. */
TEST(each_of_many_sleeps_ends, .times = N_LINKS)
{
	struct trial_blob out;
	struct duo duo;

	(void)setenv("CELL_WAKE", "sleep", 1);
	duo_start(&duo, links[_i]);
	for (int i = 0; i < 5000; i++) {
		struct cell_arena_mark mark = cell_mark(duo.client);

		ck_assert_int_eq(trial_echo(duo.client, &(struct trial_blob){ 0 }, &out), 0);
		cell_rewind(duo.client, mark);
	}
	(void)unsetenv("CELL_WAKE");
	stop_well(&duo);
}

/* Again and again, so that it also comes just before the server sleeps. */
TEST(term_ends_a_server_at_any_moment, .times = N_LINKS)
{
	struct trial_blob out;

	(void)setenv("CELL_WAKE", "sleep", 1);
	for (int i = 0; i < 50; i++) {
		struct duo duo;

		duo_start(&duo, links[_i]);
		ck_assert_int_eq(trial_echo(duo.client, &(struct trial_blob){ 0 }, &out), 0);
		ck_assert_int_eq(kill(duo.server_pid, SIGTERM), 0);
		ck_assert_exited(child_wait(duo.server_pid), 0);
		cell_close(duo.client);
	}
	(void)unsetenv("CELL_WAKE");
}

/*
 * libev then makes its epoll set anew, which must be waited for in place of the old one: it
 * has the socket and the lifeline.
 */
TEST(event_of_a_closed_descriptor_does_no_harm, .times = N_LINKS)
{
	struct trial_sleep_future future;
	struct trial_blob out;
	int ends[2], copy;
	struct duo duo;

	duo_start(&duo, links[_i]);
	ck_assert_int_eq(trial_echo(duo.client, &(struct trial_blob){ 0 }, &out), 0);
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
	ck_assert_int_eq(cell_wait_readable(cell_within_ms(duo.client, 1), ends[0]),
			 CELL_DEADLINE_EXCEEDED);
	/* Closed, but its description lives on, still in libev's set. */
	copy = fcntl(ends[0], F_DUPFD_CLOEXEC, 100);
	ck_assert_int_ge(copy, 0);
	(void)close(ends[0]);
	ck_assert_int_eq(write(ends[1], "x", 1), 1);
	for (int i = 0; i < 10; i++) {
		ck_assert_int_eq(cell_sleep_ms(duo.client, 1), 0);
		ck_assert_int_eq(trial_echo(cell_within_ms(duo.client, 5000),
					    &(struct trial_blob){ 0 }, &out), 0);
	}
	/* Before: who has seen the end looks for another one. */
	future = trial_sleep_start(cell_within_ms(duo.client, 5000),
				   &(struct trial_delay){ .ms = 60000 });
	ck_assert_int_eq(kill(duo.server_pid, SIGKILL), 0);
	ck_assert_int_eq(trial_sleep_wait(&future, &(struct trial_slept){ 0 }), CELL_UNAVAILABLE);
	(void)close(copy);
	(void)close(ends[1]);
	(void)duo_stop(&duo);
}

TEST(waits_for_room_or_for_what_the_other_end_says, .times = N_LINKS)
{
	char bytes[4096] = { 0 };
	struct trial_blob out;
	struct duo duo;
	int ends[2];

	duo_start(&duo, links[_i]);
	/* It serves before it is told to end: until then Check's own handlers would see that. */
	ck_assert_int_eq(trial_echo(duo.client, &(struct trial_blob){ 0 }, &out), 0);
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends), 0);
	ck_assert_int_eq(cell_wait_writable(cell_within_ms(duo.client, 5000), ends[0]), 0);
	while (write(ends[0], bytes, sizeof bytes) > 0)
		;
	ck_assert_int_eq(cell_wait_writable(cell_within_ms(duo.client, 1), ends[0]),
			 CELL_DEADLINE_EXCEEDED);
	ck_assert_int_eq(write(ends[1], "x", 1), 1);
	ck_assert_int_eq(cell_wait_writable(cell_within_ms(duo.client, 5000), ends[0]), 0);
	ck_assert_int_eq(read(ends[0], bytes, 1), 1);
	while (read(ends[1], bytes, sizeof bytes) > 0)
		;
	ck_assert_int_eq(cell_wait_writable(cell_within_ms(duo.client, 5000), ends[0]), 0);
	(void)close(ends[0]);
	(void)close(ends[1]);
	(void)duo_stop(&duo);
}

TEST_PREPARE
{
	duo_gateways = gateways_start;
}
