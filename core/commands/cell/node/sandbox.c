#include "sandbox.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_verbs.h>
#include <cell/internal/file.h>
#include <cell/internal/inifile.h>
#include <cell/internal/user_node.h>
#include <stdio.h>
#include <stdlib.h>

/* As in cellcore. */
#define CONF_FILE_MAX 65536
#define STATUS_MS     2000

static int on_section(void *, const char *, size_t)
{
	return 0;
}

static int on_value(void *userdata, const char *key, size_t, char *value)
{
	enum sandbox_mode *mode = userdata;

	if (key && strcmp(key, "sandbox") == 0)
		*mode = sandbox_mode_find(value);
	return 0;
}

enum sandbox_mode sandbox_setting(const struct setup *setup)
{
	static char text[CONF_FILE_MAX + 2];
	enum sandbox_mode mode = SANDBOX_UNSET;
	struct cell_error ignored;
	struct inifile file = { .path = setup->conf,
				.err = &ignored,
				.userdata = &mode,
				.on_section = on_section,
				.on_value = on_value,
				.allows_empty = true,
				.allows_rest = true };
	ssize_t n = file_read_text(setup->conf, text, sizeof text);

	/* cellcore reports the file's mistakes. */
	if (n > 0)
		(void)inifile_parse(&file, text, (size_t)n);
	return mode;
}

int sandbox_next(const struct setup *setup, enum sandbox_mode *ret_mode,
		 struct cell_error *err)
{
	return sandbox_mode_choose(sandbox_setting(setup), getenv(SANDBOX_VARIABLE), ret_mode,
				   err);
}

static enum sandbox_mode running_mode(void)
{
	struct cell_call *call = cell_open("cell");
	enum sandbox_mode mode = SANDBOX_UNSET;
	struct core_node_status status;

	if (core_status(cell_within_ms(call, STATUS_MS), &status) == 0)
		mode = sandbox_mode_find(status.sandbox);
	cell_close(call);
	return mode;
}

const char *user_node_sandbox(void)
{
	const char *variable = getenv(SANDBOX_VARIABLE);
	struct cell_error ignored;
	enum sandbox_mode mode;
	struct setup setup;

	if (setup_find(&setup, NULL, &ignored) < 0)
		return NULL;
	mode = sandbox_setting(&setup);
	if (mode == SANDBOX_UNSET && setup.has_node && !(variable && *variable))
		mode = running_mode();
	return mode == SANDBOX_UNSET ? NULL : sandbox_mode_name(mode);
}

/* Keep what follows MARK in the output of cell-sandbox. Its log may stand before that. */
static void keep_after(char *out, const char *mark)
{
	const char *at = strstr(out, mark);

	if (at)
		(void)memmove(out, at + strlen(mark), strlen(at + strlen(mark)) + 1);
}

bool sandbox_works(const struct setup *setup, enum sandbox_mode mode,
		   char out[static PROBE_MAX_BYTES])
{
	char rundir[PATH_MAX + 16], statedir[PATH_MAX + 16];
	char *program = program_path("cell-sandbox");
	const char *const argv[] = { "/usr/bin/env",
				     rundir,
				     statedir,
				     program,
				     "--check",
				     sandbox_mode_option(mode),
				     NULL };
	int status;

	out[0] = '\0';
	if (!program)
		return true;
	(void)snprintf(rundir, sizeof rundir, "CELL_RUNDIR=%s", setup->rundir);
	(void)snprintf(statedir, sizeof statedir, "CELL_STATEDIR=%s", setup->statedir);
	status = probe(argv, out);
	free(program);
	if (status != 0) {
		keep_after(out, "cell-sandbox: ");
		(void)probe_first_line(out);
		return false;
	}
	if (mode == SANDBOX_LANDLOCK)
		keep_after(out, "but:\n");
	else
		out[0] = '\0';
	return true;
}
