/* How an instance counts the ends of its calls. */
#include "duo.h"
#include "libcell/call/client.h"
#include "libcell/call/connection.h"
#include "test.h"

#include <ops.cell.h>
#include <signal.h>
#include <sys/wait.h>

static struct duo duo;

static void stop(void)
{
	ck_assert_int_eq(duo_stop(&duo), 0);
}

TEST_DEFAULTS(.after = stop);

static struct ops_load_report load(void)
{
	struct ops_load_report report;

	ck_assert_int_eq(ops_load(cell_to(duo.client, "trial", 0), &report), 0);
	ck_assert_uint_eq(report.n_calls, 17);
	return report;
}

TEST(the_reply_of_stats_also_has_each_methods_calls_by_status)
{
	const struct trial_failure failure = { .status = CELL_NOT_FOUND, .text = "" };
	struct cell_ref ref = CELL_REF("trial");
	struct ops_stats_by_status by_status;
	struct ops_stats_report report;
	const uint8_t *bytes;
	size_t len;

	duo_start(&duo, DUO_RING);
	ck_assert_int_eq(trial_fail(duo.client, &failure), CELL_NOT_FOUND);
	ck_assert_int_eq(trial_fail(duo.client, &(struct trial_failure){ .text = "" }), 0);
	ck_assert_int_eq(cell_invoke_bytes(duo.client, &ref, CELL_CHANNEL_OPS,
					   "cell.ops.v1.Ops/Stats", NULL, 0, &bytes, &len),
			 0);
	ck_assert_int_eq(ops_stats_report_type.decode(&report, bytes, len, 0,
						      cell_arena(duo.client), NULL),
			 0);
	ck_assert_uint_eq(report.connections, 1);
	ck_assert_int_eq(ops_stats_by_status_type.decode(&by_status, bytes, len, 0,
							 cell_arena(duo.client), NULL),
			 0);
	ck_assert_uint_eq(by_status.n_methods, 1);
	ck_assert_str_eq(by_status.methods[0].method, "cell.trial.v1.Trial/Fail");
	ck_assert_uint_eq(by_status.methods[0].calls[0], 1);
	ck_assert_uint_eq(by_status.methods[0].calls[cell_status_to_wire(CELL_NOT_FOUND)], 1);
}

/* Once ignores its deadline of 1 ns. */
TEST(a_handler_that_succeeds_too_late_has_exceeded_its_deadline, .times = 2)
{
	struct frame frame = { .kind = FRAME_REQUEST,
			       .code = cell_method_hash("cell.trial.v1.Trial/Once"),
			       .timeout_ns = 1 };
	struct ops_load_report report;
	struct connection *conn;

	duo_start(&duo, _i ? DUO_STREAM : DUO_RING);
	ck_assert_int_eq(runtime_connect(duo.client->root->rt, duo.client, "trial", 0,
					 UINT64_MAX, &conn),
			 0);
	frame.call_id = conn->next_id++;
	ck_assert_int_eq(connection_send_bytes(conn, &frame, NULL, 0, NULL), 0);
	report = load();
	ck_assert_uint_eq(report.calls[0], 0);
	ck_assert_uint_eq(report.calls[cell_status_to_wire(CELL_DEADLINE_EXCEEDED)], 1);
	ck_assert_uint_eq(report.in_flight, 0);
}

TEST(requests_that_lie_unread_are_in_flight, .times = 2)
{
	struct trial_once_future calls[3];
	struct ops_load_report report;
	struct ops_load_future asked;
	struct trial_blob blob = { 0 };

	duo_start(&duo, _i ? DUO_STREAM : DUO_RING);
	ck_assert_uint_eq(load().in_flight, 0);
	ck_assert_int_eq(kill(duo.server_pid, SIGSTOP), 0);
	ck_assert_int_eq(waitpid(duo.server_pid, NULL, WUNTRACED), duo.server_pid);
	asked = ops_load_start(cell_to(duo.client, "trial", 0));
	for (size_t i = 0; i < 3; i++)
		calls[i] = trial_once_start(duo.client, &blob);
	runtime_flush(duo.client->root->rt);
	ck_assert_int_eq(kill(duo.server_pid, SIGCONT), 0);
	ck_assert_int_eq(ops_load_wait(&asked, &report), 0);
	ck_assert_uint_eq(report.in_flight, 3);
	for (size_t i = 0; i < 3; i++)
		ck_assert_int_eq(trial_once_wait(&calls[i], &blob), 0);
	ck_assert_uint_eq(load().calls[0], 3);
}
