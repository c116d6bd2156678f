/* Keeps one application from changing or getting the secret of another. See cell-app(5). */
#include "cmd.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/app_file.h>
#include <cell/internal/fd.h>
#include <cell/internal/program.h>
#include <cell/internal/remote.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

/* The application in whose folder the command was typed. */
struct typed_in {
	const char *app;      /* or NULL */
	struct app_file file; /* it has no cells if the command came through --env */
};

static struct typed_in typed_in_find(struct command *command)
{
	struct typed_in in = { .app = getenv(REMOTE_APP_VARIABLE) };

	if (!getenv(REMOTE_VARIABLE) &&
	    app_file_read(NULL, cell_arena(command_call(command)), &in.file, NULL) == 0)
		in.app = in.file.name;
	return in;
}

/* The application of CELL, which may not be deployed yet; or else its own name. */
static const char *application_find(const json_t *owners, const struct typed_in *in,
				    const char *cell)
{
	const char *deployed =
		json_string_value(json_object_get(json_object_get(owners, "cells"), cell));

	if (deployed)
		return deployed;
	for (size_t i = 0; i < in->file.n_cells; i++)
		if (strcmp(base_name(in->file.cells[i]), cell) == 0)
			return in->app;
	return in->app && !in->file.n_cells ? in->app : cell;
}

/* The output of `cell app owners`. It is empty on a node that has no deployments. */
static int owners_read(struct command *command, json_t **ret_owners)
{
	cell_cleanup(fd_close) int out = memfd_create("owners", MFD_CLOEXEC);
	const char *const argv[] = { "cell-app", "owners", "--json", NULL };
	const struct core_list_request nucleus = { .cell = "nucleus" };
	struct subprocess child = SUBPROCESS(NULL, argv);
	struct core_cell_page page;
	char *program;
	int status, r = core_list_cells(command_call(command), &nucleus, &page);

	if (r < 0)
		return r;
	if (!page.n_cells || page.cells->state != CORE_INSTANCE_STATE_READY) {
		*ret_owners = json_object();
		return 0;
	}
	child.path = program = program_beside("cell-app");
	child.out = out;
	r = out < 0 ? -errno : subprocess_run(&child, &status);
	free(program);
	if (r == 0 && status == 0 && lseek(out, 0, SEEK_SET) == 0)
		*ret_owners = json_loadfd(out, 0, NULL);
	if (*ret_owners)
		return 0;
	return command_fail(command, CELL_UNAVAILABLE,
			    "`cell app owners` does not tell whose secret it is, so nothing "
			    "was changed");
}

static const json_t *row_find(const json_t *owners, const char *secret)
{
	const json_t *rows = json_object_get(owners, "names");

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		if (strcmp(show_text(row, "kind"), "secret") == 0 &&
		    strcmp(show_text(row, "name"), secret) == 0)
			return row;
	}
	return NULL;
}

static bool admits(const json_t *row, const char *app)
{
	const json_t *shares = json_object_get(row, "shares");

	for (size_t i = 0; i < json_array_size(shares); i++)
		if (strcmp(json_string_value(json_array_get(shares, i)) ?: "", app) == 0)
			return true;
	return strcmp(show_text(row, "owner"), app) == 0;
}

/* Judge EDIT, which is for APP, by the ROW of its secret. */
static int app_check(struct command *command, const struct secret_edit *edit,
		     const json_t *row, const char *app)
{
	const char *owner = show_text(row, "owner");

	if (admits(row, app))
		return 0;
	if (json_is_true(json_object_get(row, "private")))
		return command_fail(
			command, CELL_PERMISSION_DENIED,
			"the secret %s belongs to the private application %s, so "
			"nothing was changed; give that of %s another name, or add "
			"`shares = %s` to %s.app, and deploy it",
			edit->name, owner, app, app, owner);
	out_print(&command->err, OUT_WARN, "%s: warning: the secret %s belongs to %s%s\n",
		  command->name, edit->name, owner,
		  edit->sets ? ", which gets the new value too" : "");
	return 0;
}

/* No deployed cell has the secret INFO yet, but its grants may wait for some. */
static void grants_warn(struct command *command, const struct secret_edit *edit,
			const struct secret_info *info)
{
	for (size_t i = 0; i < edit->n_cells; i++)
		if (strings_have(info->cells, info->n_cells, edit->cells[i]))
			return;
	if (edit->sets && edit->n_cells && info->n_cells)
		out_print(
			&command->err, OUT_WARN,
			"%s: warning: %s has the secret %s already, and gets the new value too\n",
			command->name, info->cells[0], edit->name);
}

int owner_check(struct command *command, const struct secret_edit *edit)
{
	const struct typed_in in = typed_in_find(command);
	const struct secret_info *info = NULL;
	json_auto_t *owners = NULL;
	struct secret_listing all;
	const json_t *row;
	int err;

	if (edit->revokes || edit->shares ||
	    (!edit->n_cells && !(in.app && (edit->sets || edit->removes))))
		return 0;
	err = secret_list(command_call(command), &all);
	for (size_t i = 0; !err && i < all.n_secrets; i++)
		if (strcmp(all.secrets[i].name, edit->name) == 0)
			info = &all.secrets[i];
	if (err || !info)
		return err;
	err = owners_read(command, &owners);
	if (err)
		return err;
	row = row_find(owners, edit->name);
	if (!row) {
		grants_warn(command, edit, info);
		return 0;
	}
	if (!edit->n_cells)
		return app_check(command, edit, row, in.app);
	for (size_t i = 0; !err && i < edit->n_cells; i++)
		err = app_check(command, edit, row,
				application_find(owners, &in, edit->cells[i]));
	return err;
}
