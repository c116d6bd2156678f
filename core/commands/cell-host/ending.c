#include "ending.h"

#include "../../runtime/libcell/call/callstate.h"
#include "../../runtime/machine/processes.h"
#include "host.h"

#include <cell/defaults.h>
#include <cell/internal/spread.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* From the end of the host stream to TERM, and from there to KILL: less than `cell down`
 * waits. */
#define EXIT_WITHIN_MS 3000
#define TERM_WITHIN_MS 1000

#define STATUS_FAILED W_EXITCODE(PORT_EXIT_FAILED, 0)

struct verdict {
	int status;            /* as of waitpid() */
	struct cell_error why; /* its code is 0 after an orderly end */
	bool is_in_status;     /* cellcore needs no text; it also sees if memory ran out */
};

static bool exits_within(struct host *host, uint64_t ms)
{
	struct cell_call *call = cell_within_ms(host->call, ms);

	while (child_is_running(&host->child) && cell_event_wait(call, &host->news) == 0)
		continue;
	return !child_is_running(&host->child);
}

static void terminate(struct host *host)
{
	child_signal(&host->child, SIGTERM);
	if (!exits_within(host, TERM_WITHIN_MS))
		child_signal(&host->child, SIGKILL);
}

static struct verdict judge_exit(const struct host *host, bool was_asked)
{
	const char *when = host->is_registered ? "" : " before it served";
	int status = host->child.status;
	struct verdict verdict = { .status = status };

	verdict.is_in_status = host->is_registered || WIFSIGNALED(status);
	if (WIFSIGNALED(status))
		(void)cell_fail(&verdict.why, CELL_UNAVAILABLE,
				"the program was killed by SIG%s%s",
				sigabbrev_np(WTERMSIG(status)) ?: "?", when);
	else if (!host->is_registered && assist_refusal(host))
		(void)cell_fail(&verdict.why, CELL_UNAVAILABLE, "%s", assist_refusal(host));
	else if (status != 0 || !was_asked)
		(void)cell_fail(&verdict.why, CELL_UNAVAILABLE,
				"the program exited with status %d%s", WEXITSTATUS(status),
				when);
	if (status == 0 && !host->is_registered)
		verdict.status = W_EXITCODE(1, 0);
	return verdict;
}

static void signal_all(int number)
{
	struct processes all = { 0 };

	processes_add_below(&all, getpid());
	processes_signal(&all, number);
	processes_free(&all);
}

static bool reads_pipe(pid_t pid)
{
	char path[64];
	struct stat input;

	(void)snprintf(path, sizeof path, "/proc/%d/fd/0", (int)pid);
	return stat(path, &input) == 0 && S_ISFIFO(input.st_mode);
}

/* Send NUMBER to the processes that read no pipe. Returns whether there are any. */
static bool signal_writers(int number)
{
	struct processes all = { 0 };
	bool has_any = false;

	processes_add_below(&all, getpid());
	for (size_t i = 0; i < all.n; i++) {
		if (reads_pipe(all.list[i].pid))
			continue;
		has_any = true;
		(void)kill(all.list[i].pid, number);
	}
	processes_free(&all);
	return has_any;
}

/* The processes that a wrapper has left, and that have got SIGTERM. */
enum told { TOLD_NONE, TOLD_WRITERS, TOLD_ALL };

/* In `server | tee`, the server must be able to write until it has ended. */
static enum told orphans_tell(enum told told)
{
	if (told == TOLD_ALL)
		return told;
	if (signal_writers(told == TOLD_NONE ? SIGTERM : 0))
		return TOLD_WRITERS;
	signal_all(SIGTERM);
	return TOLD_ALL;
}

/*
 * A server on a port has no stream that could end. It may end its workers itself. But a shell
 * passes no signal on, so those left get one, too.
 */
static struct verdict stop_server(struct host *host)
{
	const char *given = getenv("CELL_PORT_STOP_MS");
	const uint64_t limit_ms = given ? strtoull(given, NULL, 10) : EXIT_WITHIN_MS;
	struct cell_call *call = cell_within_ms(host->call, limit_ms);
	enum told told = TOLD_NONE;

	upstreams_close(&host->port.upstreams);
	child_signal(&host->child, SIGTERM);
	while (child_has_any() && cell_call_left_ns(call)) {
		if (!child_is_running(&host->child))
			told = orphans_tell(told);
		if (cell_event_wait(call, &host->news) < 0)
			break;
	}
	(void)child_reap(&host->child);
	if (!child_has_any() && !host->child.has_failure)
		return (struct verdict){ 0 };
	if (!child_has_any()) {
		cell_log(CELL_LOG_WARN, "host", "program_failed", "reason=\"%s\"",
			 "it has ended with an error after SIGTERM");
		return (struct verdict){ .status = STATUS_FAILED };
	}
	child_signal(&host->child, SIGKILL);
	signal_all(SIGKILL);
	cell_log(CELL_LOG_ERR, "host", "program_killed",
		 "after_ms=%" PRIu64 " reason=\"%s\"", limit_ms,
		 "it still ran after SIGTERM, and may have lost data; raise stop-timeout");
	return (struct verdict){ .status = W_EXITCODE(0, SIGKILL) };
}

static struct verdict judge(struct host *host, int result)
{
	struct verdict failed = { .status = W_EXITCODE(1, 0) };
	bool is_lost = host->program ? host->program->is_broken : host->child.has_ended;

	host_hang_up(host);
	if (host->port.protocol && (host->is_stopped || (result == 0 && !is_lost)))
		return stop_server(host);
	if (host->is_stopped)
		return (struct verdict){ 0 };
	if (host->breach.code)
		(void)cell_fail(&failed.why, CELL_INTERNAL,
				"the program broke the protocol: %s", host->breach.text);
	else if (result < 0 && !is_lost)
		failed.why = *cell_error(host->call);
	else if (exits_within(host, EXIT_WITHIN_MS))
		return judge_exit(host, !is_lost);
	else
		(void)cell_fail(&failed.why, CELL_INTERNAL,
				"the program did not exit within %d s after %s",
				EXIT_WITHIN_MS / 1000,
				is_lost ? "it stopped serving" : "the drain");
	return failed;
}

/* Closing the control socket also stops cellcore from sending callers here. */
static void tell_cellcore(struct host *host, const struct verdict *verdict)
{
	struct runtime *rt = host->rt;

	if (verdict->why.code && !verdict->is_in_status)
		runtime_say_failed(rt, host->call, verdict->why.code, verdict->why.text);
	runtime_flush(rt);
	if (rt->control)
		connection_break(rt->control, CELL_UNAVAILABLE, "the instance ends");
}

/* A goaway with a code ends the calls in flight as a lost connection does, but says why. */
static void tell_callers(struct runtime *rt, const char *why)
{
	struct connection *conn;

	list_walk(conn, &rt->connections, struct connection, all) {
		if (conn->role != CONNECTION_SERVER || conn->refuses_calls)
			continue;
		conn->refuses_calls = true;
		connection_send_status(conn, FRAME_GOAWAY, 0, conn->last_request_id,
				       conn->n_served ? CELL_UNAVAILABLE : 0,
				       conn->n_served ? why : "");
	}
	runtime_flush(rt);
}

int ending_run(struct host *host, int result)
{
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	struct verdict verdict;
	const char *why;

	host->child.is_told_to_end = true;
	verdict = judge(host, result);
	why = verdict.why.code ? verdict.why.text : "the drain timed out";
	terminate(host);
	if ((verdict.status == 0 || verdict.status == STATUS_FAILED) && host->is_registered)
		relays_flush(&host->relays,
			     cell_within_ms(host->call, CELL_CLOSE_TIMEOUT_MS));
	output_close(&host->output);
	if (verdict.why.code)
		cell_log(verdict.status ? CELL_LOG_ERR : CELL_LOG_INFO, "host",
			 "program_ended", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, verdict.why.text));
	tell_cellcore(host, &verdict);
	loans_close(host, why);
	tell_callers(host->rt, why);
	return verdict.status;
}
