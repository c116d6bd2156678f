#include <cell/internal/venv.h>

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* pip and uv begin a script so if the path is long, or has a space. */
#define SHELL_START "#!/bin/sh\n'''exec' "

static bool is_in_venv(const char *program)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%.*s../pyvenv.cfg",
		       (int)(base_name(program) - program), program);
	return strchr(program, '/') && path_exists(path);
}

/* The program that the script TEXT names, or NULL. This cuts TEXT. */
static const char *interpreter_of(char *text)
{
	if (starts_with(text, SHELL_START)) {
		text += strlen(SHELL_START);
		if (*text != '"' && *text != '\'')
			return strsep(&text, " \n");
		text++;
		return strsep(&text, "\"'\n");
	}
	if (!starts_with(text, "#!"))
		return NULL;
	text += strlen("#!");
	return strsep(&text, "\n");
}

bool venv_python_of(const char *path, char ret[static PATH_MAX])
{
	cell_cleanup(fd_close) int fd = -1;
	char text[PATH_MAX] = "";
	const char *named;

	if (!is_in_venv(path))
		return false;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0 || read(fd, text, sizeof text - 1) < 0)
		return false;
	named = interpreter_of(text);
	/* A line with options stays as it is, and so does one that names the system's Python.
	 */
	if (!named || named[0] != '/' || !starts_with(base_name(named), "python") ||
	    strchr(base_name(named), ' ') || (path_exists(named) && !is_in_venv(named)))
		return false;
	return snprintf(ret, PATH_MAX, "%.*spython", (int)(base_name(path) - path), path) <
	       PATH_MAX;
}

void venv_execvp(char *const *argv)
{
	const size_t n = strings_count((const char *const *)argv);
	char python[PATH_MAX], **words;

	if (!venv_python_of(argv[0], python)) {
		(void)execvp(argv[0], argv);
		return;
	}
	words = calloc(n + 2, sizeof *words);
	if (!words)
		return;
	words[0] = python;
	memcpy(words + 1, argv, n * sizeof *argv);
	(void)execv(python, words);
	free(words);
}
