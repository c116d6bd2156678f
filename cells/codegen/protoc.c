#include "protoc.h"

#include "base/array.h"
#include "model/canonical.h"
#include "disk.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* In the temporary folder. */
#define LOG    "log"
#define SET    "set"
#define OUTPUT "out"

static int program_check(const char *program, const char *package, struct cell_error *err)
{
	const char *path = getenv("PATH");

	for (char *rest = gen_printf("%s", path ? path : "/usr/bin"); rest;)
		if (access(gen_printf("%s/%s", strsep(&rest, ":"), program), X_OK) == 0)
			return 0;
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "%s is not in $PATH; install it: apt-get install %s", program,
			 package);
}

/* Returns 0 or -errno. The child gets the signals that we hold. */
static int run(const char *folder, const char *const *argv, int *ret_status)
{
	struct subprocess program = SUBPROCESS(NULL, argv);
	cell_cleanup(fd_close) int log =
		open(gen_printf("%s/" LOG, folder), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	sigset_t none;

	if (log < 0)
		return -errno;
	(void)sigemptyset(&none);
	program.blocked = &none;
	program.folder = folder;
	program.out = program.err = log;
	return subprocess_run(&program, ret_status);
}

int protoc_run(const char *folder, const char *const *argv, char **ret_log,
	       struct cell_error *err)
{
	int status = 0, r = program_check("protoc", "protobuf-compiler", err);

	if (r < 0)
		return r;
	/* A parent that ignores this signal passes that on, and we would lose the status. */
	(void)signal(SIGCHLD, SIG_DFL);
	r = run(folder, argv, &status);
	if (r < 0)
		return cell_fail(err, r, "starting protoc: %s", strerror(-r));
	if (status == 0)
		return 0;
	r = disk_read_text(gen_printf("%s/" LOG, folder), ret_log, err);
	if (r < 0)
		return r;
	if (WIFSIGNALED(status))
		*ret_log = gen_printf("%sprotoc was ended by signal %d\n", *ret_log,
				      WTERMSIG(status));
	return cell_fail(err, CELL_INVALID_ARGUMENT, "protoc: %s",
			 code_replace(*ret_log, "\n", " "));
}

/* ---- stock generators ---- */

struct collecting {
	struct job *job;
	const char *folder;
	struct cell_error *err;
};

static int on_output(void *userdata, const char *path, const struct stat *status)
{
	const struct collecting *to = userdata;
	struct blob text;
	int r;

	if (status && S_ISDIR(status->st_mode))
		return 0;
	r = disk_read(path, &text, to->err);
	if (r == 0)
		job_file(to->job, gen_printf("%s", path + strlen(to->folder) + 1))->text =
			(struct gen_text){ (char *)text.bytes, text.len, text.len + 1 };
	return r;
}

static const char **stock_argv(const struct stock *stock)
{
	const char **argv = NULL;
	size_t n = 0;

	array_add(argv, n, "protoc");
	array_add(argv, n, "--descriptor_set_in=" SET);
	array_add(argv, n, gen_printf("--%s_out=" OUTPUT, stock->name));
	if (stock->parameter && *stock->parameter)
		array_add(argv, n, gen_printf("--%s_opt=%s", stock->name, stock->parameter));
	for (size_t i = 0; i < stock->set->n_file; i++)
		if (!canonical_is_well_known(stock->set->file[i]))
			array_add(argv, n, stock->set->file[i]->name);
	array_add(argv, n, NULL);
	return argv;
}

static int stock_run(struct job *job, const struct stock *stock, const char *folder,
		     struct cell_error *err)
{
	char *output = gen_printf("%s/" OUTPUT, folder), *log;
	int r;

	if (mkdir(output, 0700) < 0)
		return disk_fail(output, err);
	r = disk_create(gen_printf("%s/" SET, folder), descriptor_pack(&stock->set->base),
			err);
	if (r == 0)
		r = protoc_run(folder, stock_argv(stock), &log, err);
	return r < 0 ? r
		     : path_walk(output, on_output, &(struct collecting){ job, output, err });
}

int protoc_stock(struct job *job, const struct stock *stock, struct cell_error *err)
{
	const char *folder, *plugin = gen_printf("protoc-gen-%s", stock->name);
	const bool is_built_in = strcmp(stock->name, "java") == 0;
	int r = is_built_in ? 0 : program_check(plugin, plugin, err);

	if (r == 0)
		r = scratch_open(&folder, err);
	if (r == 0)
		r = stock_run(job, stock, folder, err);
	scratch_close();
	return r;
}
