/* cell collab: live documents. See cell-collab(1). */
#include "bounds.h"
#include "name.h"

#include <cell/internal/command_audit.h>
#include <cell/internal/fd.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <fcntl.h>
#include <ops.cell.h>
#include <stdio.h>
#include <string.h>

#define SCHEMA_MS 10000

#define DOCUMENT "DOCUMENT", .help = "PROGRAM/KIND/ID, as `cell collab list` shows it"

static const struct opts_argument document_only[] = { { DOCUMENT }, { 0 } };
static const struct opts_argument document_and_file[] = {
	{ DOCUMENT },
	{ "FILE", .help = "a Yjs update; - for a pipe" },
	{ 0 },
};

static const struct opts_command list_verb = {
	.name = "list",
	.summary = "list the documents of the mesh",
};
static const struct opts_command show_verb = {
	.name = "show",
	.summary = "print a document as JSON",
	.arguments = document_only,
};
static const struct opts_command export_verb = {
	.name = "export",
	.summary = "write a document to a file",
	.arguments = document_and_file,
};
static const struct opts_command import_verb = {
	.name = "import",
	.summary = "merge a file into a document, which may be new",
	.arguments = document_and_file,
};
static const struct opts_command remove_verb = {
	.name = "remove",
	.summary = "delete a document, and disconnect its clients",
	.arguments = document_only,
};

static const struct opts_command table = {
	.name = "cell collab",
	.summary = "list, read and move live documents",
	.text = "Programs declare them with collab-macros(7).",
	.examples =
		(const struct opts_example[]){
			{ "cell collab", "list the documents" },
			{ "cell collab show talks/deck/intro", "print one" },
			{ "cell collab export talks/deck/intro intro.yjs", "save it" },
			{ 0 },
		},
	.commands =
		(const struct opts_command *const[]){ &list_verb, &show_verb, &export_verb,
						      &import_verb, &remove_verb, NULL },
	.stands_alone = true,
	.has_json = true,
};

static int list(struct command *command)
{
	static const struct show listing = {
		.rows = "documents",
		.columns = { { .key = "name" },
			     { .key = "owner" },
			     { .key = "stored_bytes" },
			     { .key = "records" },
			     { "changed_us", .as = SHOW_AGE } },
		.none = "there is no document",
	};

	return show_method(command, &collab_ref, &collab_admin_service, "List", NULL,
			   &listing);
}

static int run(struct command *command, enum collab_action action, struct cell_bytes input,
	       struct collab_reply *ret_reply)
{
	struct cell_call *call = command_call(command);
	struct collab_name name;
	const struct collab_request request = {
		.name = &name, .action = action, .input = input.at, .n_input = input.len
	};

	return name_split(command_arg(command, 0), cell_arena(call), &name, &command->error)
		       ?: collab_admin_run(call, &request, ret_reply);
}

static int document_show(struct command *command)
{
	struct collab_reply reply;
	const int err = run(command, COLLAB_ACTION_SHOW, (struct cell_bytes){ 0 }, &reply);

	return err
		       ?: command_json(command,
				       json_loadb((const char *)reply.output, reply.n_output,
						  JSON_ALLOW_NUL, NULL));
}

static int document_export(struct command *command, const char *path)
{
	const bool is_pipe = strcmp(path, "-") == 0;
	struct collab_reply reply;
	int err;

	if (is_pipe && isatty(STDOUT_FILENO))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"an update is binary; name a file, or use: cell collab show");
	err = run(command, COLLAB_ACTION_EXPORT, (struct cell_bytes){ 0 }, &reply);
	if (err)
		return err;
	if (is_pipe)
		err = fd_write_all(STDOUT_FILENO, reply.output, reply.n_output);
	else
		err = path_put(path, reply.output, reply.n_output, 0600, PUT_SYNC);
	return err ? path_fail(&command->error, err, "write", path) : 0;
}

/* Only a warning: documents may arrive before their program. */
static void kind_check(struct command *command)
{
	struct cell_call *call = cell_within_ms(command_call(command), SCHEMA_MS);
	const struct schema_method *method;
	struct ops_schema_report report;
	struct collab_name name;
	struct schema *schema;
	char wanted[128];

	if (name_split(command_arg(command, 0), cell_arena(call), &name, NULL) < 0)
		return;
	if (ops_schema(cell_to(call, name.program, 0), &report) < 0 ||
	    schema_parse(&schema, report.file_descriptor_set, report.n_file_descriptor_set,
			 report.services, report.n_services, cell_error_slot(call)) < 0) {
		command_note(command, "imported, but cannot ask %s for its kinds: %s",
			     name.program, cell_error(call)->text);
		return;
	}
	/* Each kind has a method for its WebSocket. */
	(void)snprintf(wanted, sizeof wanted, "collab_%s", name.kind);
	if (schema_find_method(schema, wanted, &method, cell_error_slot(call)) ==
	    CELL_NOT_FOUND)
		command_note(command, "imported, but %s declares no kind '%s'", name.program,
			     name.kind);
	schema_release(schema);
}

static int document_import(struct command *command, const char *path)
{
	uint8_t *bytes =
		cell_arena_alloc(cell_arena(command_call(command)), DOCUMENT_BYTES_MAX + 1);
	int fd = STDIN_FILENO;
	ssize_t len;
	int err;

	if (!bytes)
		return no_memory(&command->error, "a document");
	if (strcmp(path, "-") != 0)
		fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return path_fail(&command->error, -errno, "open", path);
	len = fd_read_all(fd, bytes, DOCUMENT_BYTES_MAX + 1);
	if (fd != STDIN_FILENO)
		fd_close(&fd);
	if (len < 0)
		return path_fail(&command->error, (int)len, "read", path);
	if ((size_t)len > DOCUMENT_BYTES_MAX)
		return command_fail(command, CELL_OUT_OF_RANGE,
				    "%s has more than the limit of %u bytes", path,
				    DOCUMENT_BYTES_MAX);
	err = run(command, COLLAB_ACTION_IMPORT,
		  (struct cell_bytes){ .at = bytes, .len = (size_t)len },
		  &(struct collab_reply){ 0 });
	if (!err)
		kind_check(command);
	return err;
}

static int act(struct command *command)
{
	const struct opts_command *verb = command->opts.command;

	if (verb == &show_verb)
		return document_show(command);
	if (verb == &export_verb)
		return document_export(command, command_arg(command, 1));
	if (verb == &import_verb)
		return document_import(command, command_arg(command, 1));
	if (verb == &remove_verb)
		return run(command, COLLAB_ACTION_REMOVE, (struct cell_bytes){ 0 },
			   &(struct collab_reply){ 0 });
	return list(command);
}

int main(int argc, char **argv)
{
	struct command command;

	if (!command_begin(&command, &table, argc, argv, NULL))
		return command.exit_code;
	command_audit(&command, "collab.import collab.remove", argv);
	return command_end(&command, act(&command));
}
