#include <cell/internal/driver/command.h>

#include <cell/cell.h>
#include <cell/internal/command_warning.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <database.cell.h>
#include <inttypes.h>

#define KEY_FILE_BYTES_MAX 32768 /* 256 keys need less */

const struct opts_option driver_command_options[] = {
	{ 0, "others-stopped", OPTS_FLAG, offsetof(struct driver_options, others_stopped),
	  .help = "for rotate-key: no other node that uses this database runs" },
	{ 0 },
};

static const struct show listing = {
	.rows = "tables",
	.columns = { { "place", "TABLE", .may_shrink = true },
		     { "store", .may_shrink = true },
		     { "adopted", "ORIGIN", .words = "adopted|created" },
		     { .key = "versions" } },
};

static void facts_print(const struct out *out, const struct database_status_report *report)
{
	char name[32], text[400];

	for (size_t i = 0; i < report->n_facts; i++)
		out_print(out, OUT_PLAIN, "%-12s %s\n",
			  out_plain(name, sizeof name, report->facts[i].name),
			  out_plain(text, sizeof text, report->facts[i].value));
	if (*report->trouble)
		out_print(out, OUT_BAD, "trouble      %s\n",
			  out_plain(text, sizeof text, report->trouble));
	out_print(out, OUT_PLAIN, "commits      %" PRIu64 ", %" PRIu64 " lost a race\n",
		  report->commits, report->conflicts);
}

int driver_command_status(struct command *command, const char *cell)
{
	struct database_status_report report;
	int err = database_status(cell_to(command_call(command), cell, 0),
				  &(struct database_status_request){ 0 }, &report);

	if (err)
		return err;
	if (!command->is_json)
		facts_print(&command->out, &report);
	return show_reply(command, &database_status_report_type, &report, &listing);
}

int driver_command_rotate_key(struct command *command, const char *cell, bool others_stopped)
{
	const struct database_rotate_request request = { .others_stopped = others_stopped };
	struct database_rotated rotated;
	int err = database_rotate_key(cell_to(command_call(command), cell, 0), &request,
				      &rotated);

	if (err)
		return err;
	if (command->is_json)
		return command_json(command,
				    show_value(&database_rotated_type, &rotated, NULL));
	out_print(&command->out, OUT_PLAIN, "key %u; %" PRIu64 " rows sealed again\n",
		  rotated.key, rotated.rows);
	if (others_stopped)
		command_note(
			command,
			"now start the other nodes, and run `cell %s add-keys FILE` on each, "
			"with a copy of the file keys in the state folder of %s here",
			cell, cell);
	return 0;
}

int driver_command_check(struct command *command, const char *plural)
{
	const char *action = command_arg(command, 0);

	if (!action || strcmp(action, "pull") == 0)
		return 0;
	if (strcmp(action, "add-keys") == 0) {
		if (!command_arg(command, 1) || command_arg(command, 2))
			return command_usage(command, "add-keys takes one file");
		return 0;
	}
	if (command_arg(command, 1))
		return command_usage(command, "only pull takes %s", plural);
	return 0;
}

int driver_command_add_keys(struct command *command, const char *cell)
{
	struct cell_call *call = command_call(command);
	struct database_key_file file = { .path = command_arg(command, 1) };
	struct database_keys_added reply;
	char *text;
	size_t len;
	int err;

	err = path_read_text(file.path, KEY_FILE_BYTES_MAX, cell_arena(call), &text, &len,
			     &command->error);
	if (err)
		return err;
	file.text = text;
	err = database_add_keys(cell_to(call, cell, 0), &file, &reply);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command,
				    show_value(&database_keys_added_type, &reply, NULL));
	out_print(&command->out, OUT_PLAIN, "keys added: %u\n", reply.added);
	return 0;
}

int driver_command_pull(struct command *command, const char *cell, size_t first)
{
	struct cell_call *call = command_call(command);
	struct database_pull_request request = { 0 };
	struct database_pulled pulled;
	int err = 0;

	for (size_t i = first; !err && command_arg(command, i); i++)
		err = cell_append(call, request.n_tables, request.tables,
				  command_arg(command, i));
	if (!err)
		err = database_pull(cell_to(call, cell, 0), &request, &pulled);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command,
				    show_value(&database_pulled_type, &pulled, NULL));
	for (size_t i = 0; i < pulled.n_skipped; i++)
		command_note(command, "left out: %s", pulled.skipped[i]);
	for (size_t i = 0; i < pulled.n_warnings; i++)
		command_warn_always(command, "%s", pulled.warnings[i]);
	out_print(&command->out, OUT_PLAIN, "%s", pulled.header);
	return 0;
}
