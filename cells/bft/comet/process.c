/* CometBFT recovers from a crash at any moment, so SIGKILL is the one way to end it. */
#include "process.h"

#include "../keys.h"
#include "client.h"
#include "config.h"

#include <cell/internal/node.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/statvfs.h>

/* CometBFT's own pauses between tries grow to hours, so we tell it to dial. */
#define DIAL_MS 10000
/* After a failed write, it lives on without consensus. So we end it before the disk is
 * full, and after so long without a block. */
#define FREE_MIB_MIN 32
#define STUCK_MS     180000

struct output {
	char line[1024];
	size_t len;
	char reason[CELL_ERROR_TEXT_MAX]; /* its first line that is no log entry */
};

static const char *program_find(void)
{
	static const char *const paths[] = { "bin/cometbft", "/usr/local/bin/cometbft",
					     "/usr/bin/cometbft" };

	for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
		if (access(paths[i], X_OK) == 0)
			return paths[i];
	return NULL;
}

int comet_check(struct cell_error *err)
{
	if (!program_find())
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"CometBFT is not installed; run: GOBIN=%s/bin go install " COMET_MODULE,
			cell_state_folder());
	return 0;
}

static int disk_check(struct cell_error *err)
{
	struct statvfs disk;

	if (statvfs(".", &disk) == 0 &&
	    (uint64_t)disk.f_bavail * disk.f_frsize < FREE_MIB_MIN << 20)
		return cell_fail(err, -ENOSPC,
				 "the disk is full; the validator needs %d MiB free in %s",
				 FREE_MIB_MIN, cell_state_folder());
	return 0;
}

/* Returns its status, as waitpid(2) has it. */
static int process_end(struct comet *comet)
{
	int status = 0;

	if (comet->pid) {
		(void)kill(comet->pid, SIGKILL);
		(void)subprocess_wait(comet->pid, &status);
	}
	comet->pid = 0;
	return status;
}

void comet_restart(struct comet *comet)
{
	(void)process_end(comet);
	comet->n_failures = 0;
	cell_event_set(&comet->wake);
}

static void text_log(const char *event, const char *text)
{
	char quoted[2048];

	cell_log(CELL_LOG_WARN, BFT_CELL, event, "text=\"%s\"",
		 cell_log_quote(quoted, sizeof quoted, text));
}

void comet_fail(struct comet *comet, const struct cell_error *failure)
{
	(void)process_end(comet);
	comet->failure = *failure;
	comet->n_failures++;
	text_log("cometbft_failed", failure->text);
}

static int process_start(struct comet *comet, int *ret_output, struct cell_error *err)
{
	static const char *const argv[] = { "cometbft", "start", "--home", RUN_FOLDER, NULL };
	static char memory[] = "GOMEMLIMIT=1GiB";
	char *const environment[] = { memory, NULL };
	struct subprocess program = SUBPROCESS(program_find(), argv);
	int r, ends[2];
	sigset_t none;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return path_fail(err, -errno, "make a pipe for", argv[0]);
	(void)signal(SIGCHLD, SIG_DFL); /* libcell ignores it, but we want the status */
	(void)sigemptyset(&none);
	(void)unlink(RPC_SOCKET);
	program.blocked = &none;
	program.environment = environment;
	program.out = program.err = ends[1];
	program.closes_others = true;
	r = subprocess_start(&program, &comet->pid);
	fd_close(&ends[1]);
	if (r < 0) {
		fd_close(&ends[0]);
		return path_fail(err, r, "run", argv[0]);
	}
	comet->n_starts++;
	*ret_output = ends[0];
	return 0;
}

/* Pass whole lines on to the log. False at the end of the output. */
static bool output_read(struct output *output, int fd)
{
	char bytes[4096];
	const ssize_t n = read(fd, bytes, sizeof bytes);

	for (ssize_t i = 0; i < n; i++) {
		if (bytes[i] != '\n') {
			if (output->len < sizeof output->line - 1)
				output->line[output->len++] = bytes[i];
			continue;
		}
		output->line[output->len] = '\0';
		output->len = 0;
		text_log("cometbft", output->line);
		if (!*output->reason && !starts_with(output->line, "E["))
			(void)snprintf(output->reason, sizeof output->reason, ": %.170s",
				       output->line);
	}
	return n > 0 || (n < 0 && errno == EINTR);
}

static bool should_run(const struct bft *bft, struct cell_call *call)
{
	enum role role;

	if (!bft->ledger || cell_call_is_cancelled(call))
		return false;
	role = keys_role(bft, call);
	if (role == ROLE_REPLACED)
		return bft->ledger->head.height < member_since(ledger_self(bft->ledger));
	return role != ROLE_RESTORED;
}

/* Returns an error if it has ended by itself, or cannot go on. */
static int process_watch(struct bft *bft, struct cell_call *call, int fd)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const uint64_t started_ms = clock_ms(CLOCK_MONOTONIC);
	uint64_t dialed_ms = started_ms;
	struct output output = { 0 };

	while (bft->comet.pid && should_run(bft, call)) {
		const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
		const int r = disk_check(cell_error_slot(call));

		if (r < 0)
			return r;
		if (now_ms > started_ms + STUCK_MS &&
		    now_ms > bft->ledger->progress_ms + STUCK_MS)
			break;
		if (now_ms >= dialed_ms + DIAL_MS) {
			dialed_ms = now_ms;
			/* It has stayed up, so a lack of blocks is now a halt. */
			if (comet_dial(call, bft->ledger) == 0)
				bft->comet.n_failures = 0;
		}
		if (cell_wait_readable(cell_within_ms(call, DIAL_MS), fd) == 0 &&
		    !output_read(&output, fd) && bft->comet.pid)
			return cell_refuse(
				call, CELL_UNAVAILABLE,
				"CometBFT has ended with status %d%s; see `cell logs bft`",
				subprocess_code(process_end(&bft->comet)), output.reason);
		cell_rewind(call, mark);
	}
	(void)process_end(&bft->comet);
	return 0;
}

static int process_run(struct bft *bft, struct cell_call *call)
{
	struct cell_error *err = cell_error_slot(call);
	cell_cleanup(fd_close) int fd = -1;
	const int r = comet_check(err) ?: disk_check(err) ?: config_write(bft, call);

	if (r < 0)
		return r;
	return process_start(&bft->comet, &fd, err) ?: process_watch(bft, call, fd);
}

static void supervise(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct bft *bft = userdata;
	struct comet *comet = &bft->comet;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		struct cell_call *pause = call;

		if (should_run(bft, call)) {
			if (process_run(bft, call) < 0)
				comet_fail(comet, cell_error(call));
			pause = cell_within_ms(call,
					       backoff_nth(comet->n_failures, 100, 10000));
		}
		(void)cell_event_wait(pause, &comet->wake);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

int comet_supervise(struct bft *bft, struct cell_call *call)
{
	return cell_spawn_task(call, supervise, bft);
}
