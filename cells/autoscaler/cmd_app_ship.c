/* cell deploy --env on a machine that runs no node: sends the built files to a server. */
#include "cmd_app.h"

#include <cell/internal/fd.h>
#include <cell/internal/program.h>
#include <cell/internal/remote.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

/* PROGRAM reports its own errors, and this command then ends as it did. */
static int run(struct command *command, const struct subprocess *program)
{
	int status, r = subprocess_run(program, &status);

	if (r < 0)
		return command_fail(command, r, "cannot run %s: %s", program->argv[0],
				    strerror(-r));
	if (status != 0)
		exit(subprocess_code(status));
	return 0;
}

/* Write the paths of the I-th cell's bundle to LIST, each with a NUL. */
static int cell_list(struct command *command, const struct app_file *file, size_t i, int list)
{
	cell_cleanup(fd_close) int out = memfd_create("files", MFD_CLOEXEC);
	/* Only this machine has the sources, and so can warn of a stale program. */
	const char *verbosity = command->opts.common.quiet ? "--quiet" : "--color=auto";
	const char *argv[] = { "cell-registry", "bundle", "--files", verbosity, "--", NULL, NULL };
	struct subprocess registry =
		SUBPROCESS(command_text(command, "%s/%s", program_folder(), argv[0]), argv);
	const char *manifest;
	char *names;
	off_t len;
	int err = app_file_manifest(file, i, cell_arena(command_call(command)), &manifest,
				    &command->error);

	if (err)
		return err;
	if (out < 0)
		return command_fail(command, -errno, "memfd_create: %s", strerror(errno));
	argv[5] = command_text(command, "%s/%s", file->folder, manifest);
	registry.out = out;
	err = run(command, &registry);
	if (err)
		return err;
	len = lseek(out, 0, SEEK_END);
	names = command_alloc(command, (size_t)len);
	if (pread(out, names, (size_t)len, 0) != len)
		return command_fail(command, -EIO, "cannot read the list of files");
	/* No path of a bundle has a line break. */
	for (const char *name; (name = strsep(&names, "\n")) && *name;)
		if (dprintf(list, "./%.*s%s%c", (int)(base_name(manifest) - manifest),
			    manifest, name, '\0') < 0)
			return no_memory(&command->error, "the list of files");
	return 0;
}

/* The archive is whole before it is sent, so a server never deploys a part. */
static int archive_write(struct command *command, const struct app_file *file, int archive)
{
	static const char *const argv[] = { "tar",    "-czf", "-", "--no-recursion",
					    "--null", "-T",   "-", NULL };
	cell_cleanup(fd_close) int list = memfd_create("list", MFD_CLOEXEC);
	struct subprocess tar = SUBPROCESS(NULL, argv);
	int err = 0;

	if (list < 0 || dprintf(list, "./%s%c", base_name(file->path), '\0') < 0)
		return no_memory(&command->error, "the list of files");
	for (size_t i = 0; !err && i < file->n_cells; i++)
		err = cell_list(command, file, i, list);
	if (err)
		return err;
	(void)lseek(list, 0, SEEK_SET);
	tar.folder = file->folder;
	tar.in = list;
	tar.out = archive;
	err = run(command, &tar);
	(void)lseek(archive, 0, SEEK_SET);
	return err;
}

/*
 * Make the arguments for the server. It finds FILE, if there is one, in its current folder.
 * ROOT, the text of `acme-root` or NULL, may come from outside that folder.
 */
static char **words_make(struct command *command, char **argv, const struct app_file *file,
			 const char *root)
{
	size_t n = 0, n_given = strings_count((const char *const *)argv);
	char **words = command_alloc(command, (n_given + 3) * sizeof *words);

	/* The arguments stand last. */
	if (file)
		n_given -= command->opts.n_args;
	words[n++] = command_text(command, "deploy");
	if (root)
		words[n++] = command_text(command, "--acme-root=%s", root);
	for (size_t i = 1; i < n_given; i++)
		words[n++] = argv[i];
	if (file)
		words[n] = command_text(command, "./%s", base_name(file->path));
	return words;
}

int app_ship(struct command *command, const struct options *o, const struct app_file *file)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	const char *root = NULL;
	struct app_file nearest;
	struct app_env env;
	int archive = -1, code;
	int err = file ? 0 : app_file_read(NULL, arena, &nearest, &command->error);

	if (!err)
		err = app_file_env(file ? file : &nearest, command->opts.common.env, arena,
				   &env, &command->error);
	if (!err && file && !o->acme_root)
		err = app_file_root(file, &env, arena, &root, &command->error);
	if (!err && file) {
		FILE *temporary = tmpfile();

		if (!temporary)
			return command_fail(command, -errno, "no temporary file: %s",
					    strerror(errno));
		archive = fileno(temporary);
		err = archive_write(command, file, archive);
	}
	if (err)
		return err;
	code = remote_run(command, &env, words_make(command, o->argv, file, root), archive);
	if (file && !o->plans && code == 128 + SIGINT)
		command_note(command,
			     "the server takes back what it has begun; see `cell app show %s "
			     "--env %s`",
			     file->name, env.name);
	(void)command_end(command, 0);
	exit(code);
}
