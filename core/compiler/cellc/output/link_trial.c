#include "link_trial.h"

#include "../util/writer.h"
#include "link.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool reads_stream(const struct command_line *line, const char *const *objects)
{
	for (size_t i = 0; i < line->n_inputs; i++) {
		const struct command_input *input = &line->inputs[i];
		struct stat st;

		if (objects[i] || input->kind == COMMAND_INPUT_LIBRARY)
			continue;
		if (strcmp(input->path, "-") == 0 ||
		    (stat(input->path, &st) == 0 && !S_ISREG(st.st_mode)))
			return true;
	}
	return false;
}

/* Compilers take the last -o. */
static struct command_line line_redirect(const struct command_line *line, const char *folder,
					 struct cell_arena *arena)
{
	struct command_line trial = *line;
	char *option = (char *)must_printf(arena, "-o%s/trial", folder);

	trial.expanded = must_new(arena, char *, line->n_expanded + 2);
	memcpy(trial.expanded, line->expanded, line->n_expanded * sizeof *line->expanded);
	trial.expanded[trial.n_expanded++] = option;
	trial.output = option + strlen("-o");
	/* Then the link asks no cell for changes. */
	trial.offline = true;
	return trial;
}

static bool link_fails(const struct command_line *line, const struct compiler *compiler,
		       const char *const *objects, struct cell_arena *arena)
{
	struct cell_error err = { .code = 0 };
	struct link link;
	int status = 0;

	return link_read(&link, line, objects, arena, &err) < 0 ||
	       link_run(&link, line, compiler, objects, &status) < 0 || status != 0;
}

bool link_trial_fails(const struct command_line *line, const struct compiler *compiler,
		      const char *const *objects, const char *folder,
		      struct cell_arena *arena)
{
	const struct command_line trial = line_redirect(line, folder, arena);
	cell_cleanup(fd_close) int out = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3);
	cell_cleanup(fd_close) int err = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3);
	cell_cleanup(fd_close) int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	bool fails;

	if (out < 0 || err < 0 || null < 0 || reads_stream(line, objects))
		return false;
	(void)dup2(null, STDOUT_FILENO);
	(void)dup2(null, STDERR_FILENO);
	fails = link_fails(&trial, compiler, objects, arena);
	(void)dup2(out, STDOUT_FILENO);
	(void)dup2(err, STDERR_FILENO);
	return fails;
}
