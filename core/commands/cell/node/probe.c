#include "probe.h"

#include <cell/internal/subprocess.h>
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
