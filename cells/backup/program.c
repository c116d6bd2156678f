#include "backup.h"

#include "last.h"

#include "core.cell.h"

#include <cell/extend.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/pidfd.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

/* The command starts a drained cell again before it ends. */
#define STOP_MS 20000

/* The opposite of program_cells(). */
static const char *path_find(struct cell_arena *arena)
{
	static const char *const places[] = { "../../bin/cell-backup",
					      "../../../../bin/cell-backup" };

	for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
		char *path = program_beside(places[i]);
		const char *kept = path ? cell_arena_strdup(arena, path) : NULL;

		free(path);
		if (kept)
			return kept;
	}
	return NULL;
}

/* The command is no cell. It is a program of the owner, who may also name one to pipe to. */
static int variables_set(const struct core_node_status *node)
{
	static const char *const of_cells[] = { "CELL_CONTROL_FD", "CELL_NAME",
						"CELL_NODE",       "CELL_INSTANCE",
						"CELL_STATE_PATH", "CELL_LOG" };
	const struct passwd *owner = getpwuid(getuid());

	for (size_t i = 0; i < sizeof of_cells / sizeof *of_cells; i++)
		(void)unsetenv(of_cells[i]);
	if (setenv("CELL_RUNDIR", node->rundir, 1) < 0 ||
	    setenv("CELL_STATEDIR", node->statedir, 1) < 0 ||
	    setenv(SCHEDULED_VARIABLE, "1", 1) < 0 ||
	    setenv("HOME", owner ? owner->pw_dir : "/", 1) < 0)
		return -errno;
	return 0;
}

int program_find(struct backups *self, struct cell_call *call)
{
	struct core_node_status node;
	int err = core_status(call, &node);

	if (err)
		return err;
	self->folder = cell_arena_strdup(cell_arena(call), self->folder);
	self->node = cell_arena_strdup(cell_arena(call), node.node);
	if (!self->folder || !self->node || variables_set(&node) < 0)
		return no_memory(cell_error_slot(call), "the environment");
	self->program = path_find(cell_arena(call));
	return 0;
}

static int child_start(struct program *program, const char *path, const char *const *argv,
		       int in, int out)
{
	cell_cleanup(fd_close) int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	struct subprocess child = SUBPROCESS(path, argv);
	sigset_t none;
	int r;

	program->printed = memfd_create("printed", MFD_CLOEXEC);
	if (null < 0 || program->printed < 0)
		return -errno;
	(void)sigemptyset(&none);
	child.in = in < 0 ? null : in;
	child.out = out < 0 ? null : out;
	child.err = program->printed;
	child.folder = "/";
	child.closes_others = child.leads_group = true;
	child.blocked = &none;
	r = subprocess_start(&child, &program->pid);
	if (r < 0)
		return r;
	program->ended = pidfd_open(program->pid, 0);
	return program->ended < 0 ? -errno : 0;
}

int program_start(struct program *ret, const struct backups *self, struct cell_call *call,
		  const char *const *words, size_t n_words, int in, int out)
{
	const char **argv = cell_arena_calloc(cell_arena(call), n_words + 3, sizeof *argv);
	int r;

	*ret = (struct program){ .ended = -1, .printed = -1 };
	/* Only a sandbox hides it. An older cellcore starts this cell in one. */
	if (!self->program)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the cell backup does not find its command; if cellcore is older than its cells, run `cell upgrade && cell retire backup && cell run backup`");
	if (!argv)
		return no_memory(cell_error_slot(call), "a command");
	argv[0] = "cell-backup";
	argv[1] = "-q";
	memcpy(argv + 2, words, n_words * sizeof *words);
	r = child_start(ret, self->program, argv, in, out);
	if (r < 0)
		return cell_refuse(call, r, "cannot run '%s': %s", self->program,
				   strerror(-r));
	return 0;
}

int program_start_alert(struct program *ret, const struct backups *self,
			struct cell_call *call, const char *option)
{
	const char *const argv[] = { "cell-alert", "-q", option, NULL };
	const char *beside = self->program ?: "";
	const char *path =
		cell_arena_printf(cell_arena(call), "%.*s%s",
				  (int)(base_name(beside) - beside), beside, argv[0]);
	int r;

	*ret = (struct program){ .ended = -1, .printed = -1 };
	if (!path)
		return no_memory(cell_error_slot(call), "a command");
	r = child_start(ret, path, argv, -1, -1);
	if (r < 0)
		return cell_refuse(call, r, "cannot run '%s': %s", path, strerror(-r));
	return 0;
}

int program_wait(struct program *program, struct cell_call *call, int *ret_status)
{
	int r = cell_wait_readable(call, program->ended);

	if (r < 0)
		return r;
	r = subprocess_wait(program->pid, ret_status);
	program->pid = 0;
	if (r < 0)
		return cell_refuse(call, r, "waiting for `cell backup`: %s", strerror(-r));
	return 0;
}

void printed_make_plain(char *text, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (text[i] != '\n' && (text[i] < ' ' || text[i] > '~'))
			text[i] = '?';
}

const char *program_printed(struct program *program, struct cell_call *call)
{
	char *text = cell_arena_alloc(cell_arena(call), PRINTED_MAX_BYTES + 1);
	struct stat status;
	ssize_t n;

	if (!text || fstat(program->printed, &status) < 0)
		return "";
	if (status.st_size - program->n_read > PRINTED_MAX_BYTES)
		program->n_read = status.st_size - PRINTED_MAX_BYTES;
	n = pread(program->printed, text, PRINTED_MAX_BYTES, program->n_read);
	if (n <= 0)
		return "";
	program->n_read += n;
	text[n] = '\0';
	printed_make_plain(text, (size_t)n);
	return text;
}

static int stop(struct cell_call *call, void *userdata)
{
	struct program *program = userdata;
	int status;

	(void)kill(-program->pid, SIGTERM);
	(void)cell_wait_readable(cell_within_ms(call, STOP_MS), program->ended);
	(void)kill(-program->pid, SIGKILL);
	return subprocess_wait(program->pid, &status);
}

void program_end(struct program *program, struct cell_call *call)
{
	if (program->pid)
		(void)cell_call_apart(call, stop, program);
	program->pid = 0;
	fd_close(&program->ended);
	fd_close(&program->printed);
}
