#include "probe.h"

#include "../cli/verbs.h"

#include <cell/internal/subprocess.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

int probe(const char *const *argv, char out[static PROBE_MAX_BYTES])
{
	const struct subprocess program = SUBPROCESS(NULL, argv);
	int status;

	/* 127: a shell's code for a program that cannot be run. */
	if (subprocess_output(&program, out, PROBE_MAX_BYTES, &status) < 0)
		return 127;
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

char *probe_first_line(char *text)
{
	text[strcspn(text, "\n")] = '\0';
	return text;
}

bool probe_sandbox(char out[static PROBE_MAX_BYTES])
{
	static const char name[] = "cell-sandbox: ";
	char *program = program_path("cell-sandbox"), *why;
	const char *const argv[] = { program, "--check", NULL };
	int status = program ? probe(argv, out) : 0;

	free(program);
	if (status == 0)
		return true;
	/* Its log and bwrap's complaint may stand above. */
	why = strstr(out, name);
	if (why)
		(void)memmove(out, why + strlen(name), strlen(why + strlen(name)) + 1);
	(void)probe_first_line(out);
	return false;
}
