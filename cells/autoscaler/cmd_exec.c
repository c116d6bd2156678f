/* cell exec. `cell-host --exec` does the work; this finds the manifest, and waits. */
#include "cmd_exec.h"

#include "cmd_check.h"

#include "core.cell.h"

#include <cell/internal/command_audit.h>
#include <cell/internal/fd.h>
#include <cell/internal/pidfd.h>
#include <cell/internal/place.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <fcntl.h>

static const int passed_signals[] = { SIGINT, SIGTERM, SIGHUP, SIGQUIT };
#define N_PASSED (sizeof passed_signals / sizeof *passed_signals)

static volatile sig_atomic_t child_pid, was_signalled;

/* A terminal's keys signal the child, too. But its hang-up may reach only us. */
static void on_signal(int number, siginfo_t *info, void *)
{
	was_signalled = true;
	if (info->si_code != SI_KERNEL || number == SIGHUP)
		(void)kill(child_pid, number);
}

/* The loop goes on meanwhile, and renews the lock of a deploy. */
static int child_await(struct command *command, pid_t pid, int *ret_status)
{
	const struct sigaction action = { .sa_sigaction = on_signal, .sa_flags = SA_SIGINFO };
	cell_cleanup(fd_close) int ending = pidfd_open(pid, 0);
	struct sigaction before[N_PASSED];

	child_pid = pid;
	was_signalled = false;
	for (size_t i = 0; i < N_PASSED; i++)
		(void)sigaction(passed_signals[i], &action, &before[i]);
	if (ending >= 0)
		(void)cell_wait_readable(command_call(command), ending);
	for (size_t i = 0; i < N_PASSED; i++)
		(void)sigaction(passed_signals[i], &before[i], NULL);
	return subprocess_wait(pid, ret_status);
}

int sandbox_command_run(struct command *command, const char *path, const char *const *words,
			bool is_attached, int *ret_code)
{
	const size_t n = strings_count(words);
	const char **argv = command_alloc(command, (n + 4) * sizeof *argv);
	struct subprocess child =
		SUBPROCESS(command_text(command, "%s/cell-host", program_folder()), argv);
	cell_cleanup(fd_close) int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
	int status = 0, r;
	pid_t pid;

	argv[0] = "cell-host";
	argv[1] = "--exec";
	argv[2] = path;
	memcpy(argv + 3, words, n * sizeof *words);
	if (!is_attached) {
		child.in = null;
		child.out = STDERR_FILENO;
	}
	r = subprocess_start(&child, &pid) ?: child_await(command, pid, &status);
	if (r < 0)
		return command_fail(command, r, "cannot run %s: %s", child.path,
				    strerror(-r));
	*ret_code = subprocess_code(status);
	if (was_signalled && !is_attached)
		return command_fail(command, CELL_CANCELLED, "it was interrupted");
	return 0;
}

void state_place_warn(struct command *command, const struct version *version,
		      const char *node)
{
	struct autoscaler_status status;

	if (!version->has_state || status_get(command, version->bundle.cell, &status) < 0)
		return;
	for (size_t i = 0; i < status.n_seats; i++) {
		const struct autoscaler_seat *seat = &status.seats[i];

		if (strcmp(seat->node, node) == 0 ||
		    !(seat->has_files || (seat->count && version->policy.singleton)))
			continue;
		warn_always(
			command,
			"%s keeps its state folder on %s, but this command sees that of %s; "
			"if it needs those files, run it on %s",
			version->bundle.cell, seat->node, node, seat->node);
		return;
	}
}

/* ---- cell exec ---- */

static const struct opts_command exec_table = {
	.name = "cell exec",
	.summary = "run a command in a cell's sandbox",
	.text = "The command has the cell's files, variables, secrets and hosts.",
	.examples =
		(const struct opts_example[]){
			{ "cell exec shop -- sh", "look around" },
			{ "cell exec --env production shop -- ./manage.py createsuperuser",
			  "on a server" },
			{ 0 } },
	.arguments =
		(const struct opts_argument[]){
			{ "CELL", .help = "one of your own cells", .words = OPTS_CELL },
			{ "COMMAND", .help = "a program and its arguments, after --",
			  .repeats = true },
			{ 0 } },
};

/* The version that has passed its rollout; during a first one, that version. */
static int deployed_find(struct command *command, const char *cell, const char **ret_path)
{
	const struct deploy_deployment *wanted;
	const struct deploy_revision *revision;
	struct version version;
	struct core_node_status own;
	int err = wanted_get(command, cell, &wanted)
			  ?: core_status(command_call(command), &own);

	if (err)
		return err;
	revision = deployment_revision(wanted, wanted->stable) ?: revision_wanted(wanted);
	err = version_fetch(command, revision, &version)
		      ?: state_place_check(command, &version, wanted->placement);
	if (err)
		return err;
	state_place_warn(command, &version, own.node);
	command_audit_add("bundle", revision->bundle);
	*ret_path = command_text(command, "%s/%s", own.statedir, version.bundle.manifest);
	return 0;
}

static int local_find(struct command *command, const char *cell, const char **ret_path)
{
	struct cell_call *call = command_call(command);
	struct core_cell_page page;
	int err = core_list_cells(call, &(struct core_list_request){ .cell = cell }, &page);

	if (err)
		return err;
	if (!page.n_cells || !*page.cells->manifest)
		return place_check_cell(call, cell)
			       ?: command_fail(command, CELL_NOT_FOUND,
					       "this node has no manifest of %s; run this "
					       "on its node",
					       cell);
	if (!page.cells->of_user)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s came with Cell; name one of your own cells", cell);
	*ret_path = page.cells->manifest;
	return 0;
}

static int exec(struct command *command, const struct options *)
{
	const char *cell = command_arg(command, 0), *path = NULL;
	const size_t n = command->opts.n_args;
	const char **words = command_alloc(command, n * sizeof *words);
	int err, code = 0;

	for (size_t i = 1; i < n; i++)
		words[i - 1] = command->opts.args[i];
	if (is_deployed(command, cell))
		err = deployed_find(command, cell, &path);
	else
		err = local_find(command, cell, &path);
	if (!err)
		err = sandbox_command_run(command, path, words, true, &code);
	if (err)
		return err;
	command_audit_add("status", command_text(command, "%d", code));
	if (!code)
		return 0;
	command->exit_on_error = code;
	return command_fail(command, CELL_UNKNOWN, "the command exited with status %d", code);
}

const struct verb exec_verb = { &exec_table, exec };
