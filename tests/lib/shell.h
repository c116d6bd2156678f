/* Command lines in Check tests. */
#pragma once

#include <check.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

/* What the last one printed, on stdout and stderr. */
static char output[65536] __attribute__((unused));

static inline const char *env_or(const char *name, const char *otherwise)
{
	const char *value = getenv(name);

	return value && *value ? value : otherwise;
}

/* Run a command line in FOLDER. Returns its exit status. */
__attribute__((format(printf, 2, 3))) static inline int shell_run(const char *folder,
								  const char *format, ...)
{
	char command[8192];
	va_list args;
	FILE *pipe;
	int n, status;

	n = snprintf(command, sizeof command, "cd '%s' && exec 2>&1; ", folder);
	va_start(args, format);
	n += vsnprintf(command + n, sizeof command - (size_t)n, format, args);
	va_end(args);
	ck_assert_int_lt(n, (int)sizeof command);
	pipe = popen(command, "re");
	ck_assert_ptr_nonnull(pipe);
	output[fread(output, 1, sizeof output - 1, pipe)] = '\0';
	status = pclose(pipe);
	ck_assert_msg(WIFEXITED(status), "%s\n%s", command, output);
	return WEXITSTATUS(status);
}
