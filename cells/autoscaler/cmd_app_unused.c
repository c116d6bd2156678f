/* The data that an application has left behind: listing it, and `cell app delete`. */
#include "cmd_app.h"
#include "cmd_changes.h"
#include "cmd_owners.h"

#include <cell/internal/guess.h>
#include <cell/internal/text.h>

int unused_list(struct command *command, const struct app *app, json_t *rows)
{
	struct changes *changes;
	int err = changes_read(command, app->name, &changes);

	for (size_t i = 0; !err && i < changes->planner.n_entries; i++) {
		struct entry *entry = changes->planner.entries[i];
		const char *item = entry->stored.item, *detail;
		struct amount amount;

		if (!entry_is_unused(entry))
			continue;
		amount = entry_count(&changes->planner, entry);
		detail = amount_text(&changes->planner, item, amount);
		if (!*detail && !amount.doubt)
			continue;
		if (!*detail)
			detail = amount.doubt;
		/* A topic that is declared at run time is in no release. */
		if (item_is(item, "topic") && items_find(&changes->unrecorded, item))
			detail =
				command_text(command, "%s; a program may still publish to it",
					     detail);
		(void)json_array_append_new(
			rows, json_pack("{s:s, s:s%, s:s, s:I, s:I, s:s}", "cell",
					entry->stored.cell, "kind", item,
					(size_t)item_kind_len(item), "name", item_path(item),
					"stored", (json_int_t)amount.stored, "waiting",
					(json_int_t)amount.waiting, "detail", detail));
	}
	return err;
}

/* Find the one unused entry that PATTERN names. */
static int entry_choose(struct changes *changes, const char *pattern,
			struct entry **ret_entry)
{
	const struct planner *planner = &changes->planner;
	struct guess guess = { .word = pattern };
	struct entry *found = NULL;

	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];

		if (entry_is_unused(entry))
			guess_try(&guess, entry->stored.item);
		if (!item_matches(entry->stored.item, pattern))
			continue;
		if (found)
			return command_fail(changes->command, CELL_INVALID_ARGUMENT,
					    "which one: %s or %s?",
					    item_path(found->stored.item),
					    item_path(entry->stored.item));
		found = entry;
	}
	if (!found && guess.best)
		return command_fail(changes->command, CELL_NOT_FOUND,
				    "%s has left no %.80s; did you mean '%s'?",
				    planner->application, pattern, guess.best);
	if (!found)
		return command_fail(
			changes->command, CELL_NOT_FOUND,
			"%s has left no %.80s; `cell app show %s` lists what it has left",
			planner->application, pattern, planner->application);
	if (!entry_is_unused(found) || found->running)
		return command_fail(
			changes->command, CELL_FAILED_PRECONDITION,
			"a deployed program may use the %s, so nothing was deleted",
			found->stored.item);
	*ret_entry = found;
	return 0;
}

/* As `cell app remove --data` does, for one CELL that has ended, under all of its names. */
static int cell_delete(struct changes *changes, const struct app *app,
		       const struct entry *cell)
{
	cell_cleanup(erasing_deinit) struct erasing erasing = { 0 };
	struct command *command = changes->command;
	struct app part = { .name = app->name,
			    .cells = command_alloc(command,
						   app->n_cells * sizeof *part.cells) };
	const char *item;
	json_t *reason;
	int err;

	for (size_t i = 0; i < app->n_cells; i++)
		if (entry_named(&changes->planner, "cell", app->cells[i].deployment->cell) ==
		    cell)
			part.cells[part.n_cells++] = app->cells[i];
	err = erasing_begin(command, &part, &erasing)
		      ?: erasing_run(command, &part, &erasing);
	if (err)
		return err;
	json_object_foreach(erasing.kept, item, reason)
		warn_always(command, "kept %s: %s", item, json_string_value(reason));
	return 0;
}

int unused_delete(struct command *command, const struct app *app, const char *kind,
		  const char *name)
{
	struct changes *changes;
	struct entry *entry = NULL;
	const char *item;
	int err;

	if (!app_kind_is_valid(kind, strlen(kind)))
		return command_usage(command, "'%.40s' is no kind; choose " APP_KINDS_TEXT,
				     kind);
	err = changes_read(command, app->name, &changes);
	if (!err)
		err = entry_choose(changes, command_text(command, "%s %s", kind, name),
				   &entry);
	if (!err)
		err = ownership_check_delete(changes, entry->stored.item);
	if (err)
		return err;
	item = entry->stored.item;
	if (item_is(item, "cell"))
		err = cell_delete(changes, app, entry);
	else
		err = inventory_delete(command, &entry->stored);
	if (err)
		return err;
	if (command->is_json)
		return command_json(command, json_pack("{s:s, s:s}", "app", app->name,
						       "deleted", item));
	command_note(command, "deleted the data of the %s", item);
	return 0;
}
