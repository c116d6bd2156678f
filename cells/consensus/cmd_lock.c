/* cell consensus lock: run a program while holding a mutex of the cell coord. */
#include "cmd.h"
#include "cmd_guard.h"

#include <cell/bytes.h>
#include <cell/coord.h>
#include <cell/defaults.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <termios.h>

#define FENCE_HEAD 8
#define FENCE_MAX  (FENCE_HEAD + KEY_MAX)

/* The guard hears of renewals so often in one lease, and at least so often. */
#define LOOKS_PER_LEASE 20
#define LOOK_MAX_MS     500
/* The user is told of processes that outlive the program by this much. */
#define LINGER_NS NS_PER_S

struct job {
	struct command *command;
	struct cell_lock *lock;
	struct guard *guard;
	uint64_t look_ms;
	bool lingers;       /* the user knows that only descendants are left */
	uint64_t wanted_ns; /* the user then wants them killed by this time; or UINT64_MAX */
};

/* ---- the terminal ---- */

struct terminal {
	bool is_ours;
	struct termios modes;
};

static void terminal_save(struct terminal *terminal)
{
	terminal->is_ours = tcgetpgrp(STDIN_FILENO) == getpgrp() &&
			    tcgetattr(STDIN_FILENO, &terminal->modes) == 0;
}

/* An editor that is killed leaves it raw. A shell leaves it to a group that is gone. */
static void terminal_restore(const struct terminal *terminal)
{
	pid_t owner = terminal->is_ours ? tcgetpgrp(STDIN_FILENO) : -1;

	if (owner <= 0 || (owner != getpgrp() && kill(-owner, 0) == 0))
		return;
	(void)signal(SIGTTOU, SIG_IGN);
	(void)tcsetpgrp(STDIN_FILENO, getpgrp());
	(void)tcsetattr(STDIN_FILENO, TCSANOW, &terminal->modes);
}

/* ---- the job ---- */

/* The next holder may run already, so there is no time for SIGTERM. */
static void on_lost(void *userdata)
{
	struct job *job = userdata;

	guard_set_end(job->guard, 0);
}

static void job_look(struct job *job)
{
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC), exited_ns = job->guard->exited_ns;
	pid_t left;

	guard_set_end(job->guard, MIN(now_ns + cell_lock_left_ns(job->lock), job->wanted_ns));
	if (job->lingers || !exited_ns || now_ns < exited_ns + LINGER_NS)
		return;
	left = descendants_signal(job->guard->pid, 0);
	job->lingers = true;
	if (left)
		command_note(
			job->command,
			"the program has ended, but its process %d runs on and keeps the lock",
			(int)left);
}

static void signal_handle(struct job *job, const struct signalfd_siginfo *info)
{
	int signal = (int)info->ssi_signo;

	if (signal == SIGCHLD)
		return;
	/* A daemon is out of the terminal's reach, and a shell's "&" ignores SIGINT. */
	if (job->lingers)
		job->wanted_ns =
			MIN(job->wanted_ns, clock_ns(CLOCK_MONOTONIC) + job->guard->grace_ns);
	/* Else the terminal has sent it to the whole group. */
	else if (info->ssi_code != SI_KERNEL || signal == SIGHUP)
		(void)descendants_signal(job->guard->pid, signal);
}

/* Until the guard has ended: *ret_status. The loop renews the lease while this waits. */
static int job_wait(struct job *job, int signal_fd, int *ret_status)
{
	struct cell_call *call = command_call(job->command);
	struct cell_arena_mark mark = cell_mark(call);
	struct signalfd_siginfo info;

	while (waitpid(job->guard->pid, ret_status, WNOHANG) == 0) {
		int err;

		job_look(job);
		err = cell_wait_readable(cell_within_ms(call, job->look_ms), signal_fd);
		cell_rewind(call, mark);
		if (err && err != CELL_DEADLINE_EXCEEDED)
			return err;
		while (read(signal_fd, &info, sizeof info) == sizeof info)
			signal_handle(job, &info);
	}
	return 0;
}

/* When it returns, no process of the job is left. */
static int job_run(struct job *job, char **argv)
{
	static const int signals[] = { SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM };
	cell_cleanup(fd_close) int signal_fd = -1;
	struct terminal terminal;
	sigset_t mask, old_mask;
	int err, status = 0;

	(void)sigemptyset(&mask);
	for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++)
		(void)sigaddset(&mask, signals[i]);
	(void)sigprocmask(SIG_BLOCK, &mask, &old_mask);
	(void)signal(SIGCHLD, SIG_DFL); /* our parent may have ignored it */
	terminal_save(&terminal);
	job_look(job);
	signal_fd = signalfd(-1, &mask, SFD_CLOEXEC | SFD_NONBLOCK);
	err = signal_fd < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) < 0
		      ? -errno
		      : guard_start(job->guard, job->command, argv, &old_mask);
	if (err)
		return command_fail(job->command, err, "starting %s: %s", argv[0],
				    strerror(-err));
	err = job_wait(job, signal_fd, &status);
	job->guard->pid = 0;
	if (err || status)
		descendants_kill();
	if (err || status || job->guard->has_struck)
		terminal_restore(&terminal);
	if (!err && status)
		return command_fail(job->command, CELL_ABORTED,
				    "the guard of %s has died, so its processes were killed",
				    argv[0]);
	return err;
}

/* ---- the lock ---- */

/* The fence is 8 bytes of the revision, then the key. It is in hex, as the key has a NUL. */
static int fence_export(struct command *command, const struct cell_fence *fence)
{
	char token[OUT_NUMBER_SIZE], text[2 * FENCE_MAX + 1];
	uint8_t bytes[FENCE_MAX];

	if (fence->n_key > KEY_MAX)
		return command_fail(command, CELL_INTERNAL, "the lock's key is too long");
	cell_store_u64(bytes, fence->created);
	memcpy(bytes + FENCE_HEAD, fence->key, fence->n_key);
	(void)sodium_bin2hex(text, sizeof text, bytes, FENCE_HEAD + fence->n_key);
	(void)snprintf(token, sizeof token, "%" PRIu64, fence->token);
	if (setenv("CELL_LOCK_TOKEN", token, 1) < 0 || setenv("CELL_LOCK_FENCE", text, 1) < 0)
		return no_memory(&command->error, "the environment");
	return 0;
}

int fence_parse(struct command *command, const char *text,
		struct kv_comparison *ret_comparison)
{
	uint8_t *bytes = cell_arena_alloc(cell_arena(command_call(command)), FENCE_MAX);
	size_t len;

	if (!bytes)
		return no_memory(&command->error, "the fence");
	if (sodium_hex2bin(bytes, FENCE_MAX, text, strlen(text), NULL, &len, NULL) < 0 ||
	    len <= FENCE_HEAD || !cell_load_u64(bytes))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%.40s' is not a fence: give $CELL_LOCK_FENCE", text);
	*ret_comparison = (struct kv_comparison){
		.key = bytes + FENCE_HEAD,
		.n_key = len - FENCE_HEAD,
		.field = KV_FIELD_CREATED,
		.number = cell_load_u64(bytes),
	};
	return 0;
}

static int lock_take(struct command *command, const struct options *options, struct job *job)
{
	const struct cell_lock_options how = {
		.lease_s = (uint32_t)(options->ttl_ns / NS_PER_S),
		.no_wait = options->wait_ns == 0,
		.on_lost = on_lost,
		.userdata = job,
	};
	struct cell_call *call = command_call(command);

	if (!how.lease_s || how.lease_s * NS_PER_S != options->ttl_ns)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--ttl: give whole seconds, from 1s to 24h");
	if (!how.no_wait && options->wait_ns != UINT64_MAX)
		call = cell_within_ms(call, options->wait_ns / NS_PER_MS);
	return cell_lock_take(call, command_arg(command, 0), &how, &job->lock);
}

static bool is_lost(const struct job *job)
{
	return !cell_lock_is_held(job->lock) ||
	       (job->guard->has_struck && job->wanted_ns == UINT64_MAX);
}

int cmd_lock(struct command *command, const struct options *options)
{
	char **argv = command->opts.args + 1;
	struct job job = {
		.command = command,
		.look_ms = MIN(options->ttl_ns / NS_PER_MS / LOOKS_PER_LEASE, LOOK_MAX_MS),
		.wanted_ns = UINT64_MAX,
	};
	int err;

	if (strcmp(argv[0], "--") == 0)
		argv++;
	if (!argv[0] || argv[0][0] == '-')
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "a program must follow NAME; put options before NAME");
	job.guard = guard_new();
	if (!job.guard)
		return no_memory(&command->error, "a guard");
	job.guard->grace_ns = MIN(options->ttl_ns / 5, CELL_KILL_AFTER_MS * NS_PER_MS);
	err = lock_take(command, options, &job);
	if (!err)
		err = fence_export(command, cell_lock_fence(job.lock));
	if (!err && cell_lock_is_held(job.lock))
		err = job_run(&job, argv);
	if (!err && is_lost(&job))
		err = command_fail(command, CELL_ABORTED,
				   "lost the lock '%.100s' while the program ran",
				   command_arg(command, 0));
	cell_lock_release(command_call(command), job.lock);
	command->exit_code = job.guard->exit_code;
	guard_free(job.guard);
	return err;
}
