/*
 * What two gateways owe several connections at once, and one whose link is lost. The rules of
 * calls, which they must not change, are in ../libcell/call_test.c.
 */
#include "child.h"
#include "duo.h"
#include "gateways.h"

#include <cell/internal/clock.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "test.h"

/* More than all buffers on the way hold; the second is the most that a message may have. */
#define MUCH         ((size_t)32 << 20)
#define MUCH_AT_ONCE ((size_t)15 << 20)

/* ---- several --------------------------------------------------------------- */

enum { DEAF_CLIENT, DEAF_SERVER, LIVELY, N_PAIRS };

static struct duo_raw servers[N_PAIRS];
static struct cell_call *clients[N_PAIRS];
static pid_t gateways[2];

static void start_pairs(enum duo_link link)
{
	int fds[N_PAIRS];

	for (int i = 0; i < N_PAIRS; i++) {
		duo_start_raw(&servers[i], DUO_STREAM);
		fds[i] = servers[i].stream;
	}
	gateways_start(link, fds, N_PAIRS, gateways);
	for (int i = 0; i < N_PAIRS; i++)
		clients[i] = duo_client(fds[i]);
}

static void stop_pairs(void)
{
	for (int i = 0; i < N_PAIRS; i++) {
		cell_close(clients[i]);
		(void)kill(servers[i].server_pid, SIGTERM);
		ck_assert_exited(child_wait(servers[i].server_pid), 0);
	}
	duo_stop_gateways(gateways);
}

static void call_often(struct cell_call *call)
{
	struct trial_blob out;

	for (int i = 0; i < 200; i++)
		ck_assert_msg(trial_echo(cell_within_ms(call, 5000),
					 &(struct trial_blob){ 0 }, &out) == 0,
			      "call %d: %s", i, cell_error(call)->text);
}

/* Each client reads and writes only while it waits: this one asks for much, and stops. */
static struct cell_future ask_for_much(struct cell_call *call)
{
	static struct cell_ref ref = CELL_REF("trial");
	struct cell_future future =
		cell_invoke_start(call, &ref, trial_method("Make"),
				  &(struct trial_many_request){ .size = MUCH });

	ck_assert_int_eq(cell_sleep_ms(call, 1), 0);
	return future;
}

/* And this one says much to who has stopped. */
static struct cell_future say_much(struct cell_call *call)
{
	static struct cell_ref ref = CELL_REF("trial");
	uint8_t *bytes = cell_arena_calloc(cell_arena(call), 1, MUCH_AT_ONCE);
	struct cell_future future =
		cell_invoke_start(call, &ref, trial_method("Once"),
				  &(struct trial_blob){ .n_data = MUCH_AT_ONCE,
							.data = bytes });

	ck_assert_int_eq(cell_sleep_ms(call, 100), 0);
	return future;
}

TEST_DEFAULTS(.timeout_s = 60);

TEST(who_does_not_read_holds_up_nobody_else, .from = DUO_TLS, .to = DUO_QUIC + 1)
{
	struct cell_future heard, said;
	struct trial_blob out;

	start_pairs((enum duo_link)_i);
	for (int i = 0; i < N_PAIRS; i++)
		call_often(clients[i]);
	ck_assert_int_eq(kill(servers[DEAF_SERVER].server_pid, SIGSTOP), 0);
	heard = ask_for_much(clients[DEAF_CLIENT]);
	said = say_much(clients[DEAF_SERVER]);
	call_often(clients[LIVELY]);
	ck_assert(!cell_future_is_ready(&heard) && !cell_future_is_ready(&said));
	ck_assert_int_eq(kill(servers[DEAF_SERVER].server_pid, SIGCONT), 0);
	ck_assert_int_eq(cell_invoke_wait(&said, &out), 0);
	ck_assert_uint_eq(out.n_data, MUCH_AT_ONCE);
	ck_assert_int_eq(cell_invoke_wait(&heard, &out), 0);
	ck_assert_uint_eq(out.n_data, MUCH);
	stop_pairs();
}

/* ---- a link is lost -------------------------------------------------------- */

/* The gateway of the client, or of the server. */
TEST(calls_in_flight_end_with_a_gateway, .times = 4)
{
	enum duo_link link = _i % 2 ? DUO_QUIC : DUO_TLS;
	int which = _i / 2, status;
	struct trial_slept slept;
	struct trial_blob out;
	struct duo duo;
	uint64_t began;

	duo_start(&duo, link);
	ck_assert_int_eq(trial_echo(duo.client, &(struct trial_blob){ 0 }, &out), 0);
	began = clock_ms(CLOCK_MONOTONIC);
	ck_assert_int_eq(kill(duo.gateway_pids[which], SIGKILL), 0);
	ck_assert_int_eq(waitpid(duo.gateway_pids[which], &status, 0),
			 duo.gateway_pids[which]);
	duo.gateway_pids[which] = 0;
	ck_assert_int_eq(trial_sleep(cell_within_ms(duo.client, 10000),
				     &(struct trial_delay){ .ms = 9000 }, &slept),
			 CELL_UNAVAILABLE);
	ck_assert_uint_lt(clock_ms(CLOCK_MONOTONIC) - began, 1000);
	ck_assert_int_eq(duo_stop(&duo), 0);
}

TEST_PREPARE
{
	duo_gateways = gateways_start;
	(void)setenv("CELL_LOG", "err", 1);
}
