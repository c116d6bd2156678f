/* Tells the owner what a restore lacks, and how to go on. */
#include "restoring.h"

#include "own.h"

#include <cell/cell.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>

bool restore_lacks(const json_t *contents, const char *name)
{
	const json_t *rows = json_object_get(contents, "left_out");

	for (size_t i = 0; i < json_array_size(rows); i++)
		if (strcmp(show_text(json_array_get(rows, i), "name"), name) == 0)
			return true;
	return false;
}

static bool lacks_column_keys(const json_t *contents)
{
	hooks_each(hooks)
		if (hooks->keys_member && restore_lacks(contents, hooks->keys_member))
			return true;
	return false;
}

void restore_warn_gaps(struct restoring *restoring)
{
	const json_t *contents = restoring->contents,
		     *rows = json_object_get(contents, "left_out");
	const bool has_keys = json_flag(contents, "keys");
	struct command *command = restoring->command;
	char path[PATH_MAX];

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const char *name = show_text(json_array_get(rows, i), "name");

		if (member_flags(contents, name) & (TREAT_OUTSIDE | TREAT_IMMUTABLE))
			backup_warn(command, "the backup lacks %s",
				    out_plain(path, sizeof path,
					      show_text(json_array_get(rows, i), "what")));
		if (starts_with(name, LEFT_OUT_REGION))
			backup_warn(command,
				    "the backup lacks the rows of the %s; see db-home(7)",
				    out_plain(path, sizeof path, name));
		if (!has_keys && member_flags(contents, name) == TREAT_KEY)
			backup_warn(command, "put '%s/%s' back before you start the node",
				    restoring->setup.statedir,
				    out_plain(path, sizeof path, name + strlen("state/")));
	}
	if (lacks_column_keys(contents) && !restoring->db_keys)
		backup_warn(
			command,
			"no encrypted column can be read; if there is one, restore again with --db-keys");
	if (json_object_get(contents, "is_part") && !restoring->is_part)
		backup_warn(
			command,
			"this is one node of a mesh's backup; only the whole file brings back replicated topics and tables, and all objects");
	if (restore_lacks(contents, "state/registry"))
		backup_warn(command, "the backup has no bundles: deploy each cell again");
	/* With another key, the engine's health tells of such tables. */
	table_engine_each(engine)
		if (restoring->options->same_node &&
		    restore_lacks(contents, table_engine_title(engine)))
			backup_warn(
				command,
				"the tables in %s stay as they are; if a deploy has changed them since the "
				"backup, older programs may misread them, so deploy the newest source",
				table_engine_title(engine));
}

/* With the original's settings, it connects to the same servers. Those of OWN are others. */
void restore_warn_servers(struct command *command, const json_t *contents, const json_t *own)
{
	const json_t *row;
	size_t i;

	table_engine_each(engine)
		if (restore_lacks(contents, table_engine_title(engine)) &&
		    !json_object_get(own, engine->name))
			backup_warn(
				command,
				"this copy uses the original's %s server, and its programs write there; "
				"only if the original is gone, allow forgets on the running copy: cell security take-over",
				table_engine_title(engine));
	json_array_foreach(json_object_get(contents, "left_out"), i, row)
		if ((member_flags(contents, show_text(row, "name")) & TREAT_OUTSIDE) &&
		    !own_replaces(own, own_cell_of(show_text(row, "name")),
				  show_text(row, "name")))
			backup_warn(
				command,
				"this copy uses the original's S3 bucket, but deletes nothing there; see cell-s3(7)");
}

int restore_report(struct restoring *restoring)
{
	struct command *command = restoring->command;
	const char *statedir = restoring->setup.statedir;
	struct cell_arena *arena = cell_arena(command_call(command));
	const char *keys =
		path_exists(ONLINE_CONSENSUS)
			? command_text(command, "%s/" RESTORE_KEPT "/" ONLINE_CONSENSUS,
				       statedir)
			: NULL;
	int r;

	(void)json_object_set_new(restoring->contents, "statedir", json_string(statedir));
	(void)json_object_set_new(restoring->contents, "consensus",
				  keys ? json_string(keys) : json_null());
	r = contents_print(command, restoring->contents);
	command_note(command, "restored %s as of %s, %s",
		     show_text(restoring->contents, "node"),
		     show_text(restoring->contents, "time"),
		     restoring->options->same_node ? "with its own key"
						   : "as a new node, in no mesh");
	restore_warn_gaps(restoring);
	if (restored_issuer_has(restoring->setup.statedir, CELL_DEPLOYED_FILE))
		command_note(command, RESTORED_LOGINS_NOTE);
	command_note(command, "start it: cell up%s",
		     restoring->options->statedir ? command_text(command, " --statedir %s",
								 shell_word(arena, statedir))
						  : "");
	if (json_object_get(restoring->contents, "is_part") &&
	    !restoring->options->same_node) {
		command_note(command,
			     "then invite it from a server: cell gateway invite --server");
	} else if (keys) {
		command_note(
			command,
			"if its consensus cluster lives, a server joins it by itself; for another node, run `cell consensus add` with its name on a member");
		command_note(
			command,
			"if the cluster is lost, make a new one: cell run consensus && cell consensus restore --replace %s",
			shell_word(arena, keys));
	}
	return r;
}

/* Nothing in a backup says whether its keys were replaced later. */
void restore_note_keys(struct command *command, const json_t *contents)
{
	command_note(
		command,
		"the keys are those of the backup, also where the target had newer ones; if you have replaced keys since %s, do that again: see cell-rotation(7)",
		show_text(contents, "time"));
}
