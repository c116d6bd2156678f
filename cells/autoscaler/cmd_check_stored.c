/* Before a deploy: does a cell drop or rename data that is no item of the record? */
#include "cmd_app.h"
#include "cmd_check.h"

#include <cell/internal/text.h>

/* The beginnings of strings in the section cell_stored. */
static const struct {
	const char *attribute, *title, *right;
} kinds[] = {
	{ "influx::measurement ", "time series", "uses influx app" },
	{ "collab::live ", "documents", "uses collab app" },
};

static void loss_warn(struct command *command, const char *cell, const char *title,
		      const char *name)
{
	warn_always(command,
		    "%s no longer declares the %s %s; what is stored stays under that name, "
		    "which `name = \"%s\"` keeps",
		    cell, title, name, name);
}

static bool has_item(const struct ops_declarations *all, const char *name)
{
	for (size_t i = 0; i < all->n_items; i++)
		if (strcmp(all->items[i].name, name) == 0)
			return true;
	return false;
}

static void aggregates_compare(struct command *command, const char *cell,
			       const struct ops_declarations *before,
			       const struct ops_declarations *after)
{
	for (size_t i = 0; before && after && i < before->n_items; i++) {
		const struct ops_declaration *item = &before->items[i];
		const char *name = text_after(item->name, "aggregate ");

		/* The types of its events follow a blank. */
		if (declares_aggregate(item) && !strchr(name, ' ') &&
		    !has_item(after, item->name))
			loss_warn(command, cell, "aggregate", name);
	}
}

static void programs_compare(struct command *command, const char *cell,
			     const char *const *before, const char *const *after)
{
	for (size_t i = 0; before && before[i]; i++) {
		if (after && strings_have(after, strings_count(after), before[i]))
			continue;
		for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++)
			if (starts_with(before[i], kinds[k].attribute))
				loss_warn(command, cell, kinds[k].title,
					  text_after(before[i], kinds[k].attribute));
	}
}

/* ---- what a program of an earlier release does not list ---- */

static bool lists_kind(const char *const *stored, const char *attribute)
{
	for (size_t i = 0; stored[i]; i++)
		if (starts_with(stored[i], attribute))
			return true;
	return false;
}

static void unlisted_names_warn(struct command *command, const struct registry_bundle *old,
				const char *const *stored)
{
	for (size_t i = 0; stored && i < sizeof kinds / sizeof *kinds; i++)
		if (strings_have(old->rights, old->n_rights, kinds[i].right) &&
		    !lists_kind(stored, kinds[i].attribute))
			warn_always(
				command,
				"the running version of %s lists no %s, so the deploy cannot "
				"tell of a rename; what is stored stays under its old name",
				old->cell, kinds[i].title);
}

static bool has_steps_or_events(const struct declared_list *list)
{
	for (size_t i = 0; i < list->n; i++)
		if (starts_with(list->items[i].name, "aggregate "))
			return true;
	return list->has_workflow;
}

/* No schema has the messages of steps and events. */
static void unlisted_numbers_warn(struct command *command, const struct planned *cell,
				  const struct registry_bundle *old,
				  const struct program *before)
{
	struct declared_list list;

	/* A program that lists its signals would list its numbers, too. */
	if (!cell->version || !before->numbers || before->numbers[0] || before->signals[0])
		return;
	list = declared_list(command, cell->order->release, old->hash);
	if (!list.is_known)
		list = declared_list(command, cell->order->release,
				     cell->version->bundle.hash);
	if (has_steps_or_events(&list))
		warn_always(
			command,
			"the running version of %s lists no field numbers, so those of its "
			"steps and events were not compared; keep the lock file that it was "
			"built with, see cell-lock(5)",
			old->cell);
}

/* ---- all of it ---- */

void check_stored(struct command *command, const struct planned *cell)
{
	const struct deploy_deployment *wanted = cell->wanted;
	const struct deploy_revision *stable = deployment_revision(wanted, wanted->stable);
	const struct ops_declarations *declared = &(const struct ops_declarations){ 0 };
	struct program before, after = { 0 };
	struct version old;

	if (cell->version)
		declared = declarations_in(command, cell->order->release,
					   cell->version->bundle.hash);
	aggregates_compare(command, wanted->cell, declarations_of(command, wanted, stable),
			   declared);
	if (stable && version_fetch(command, stable, &old) == 0 &&
	    program_read(command, &old.bundle, &before) == 0 &&
	    (!cell->version || program_read(command, &cell->version->bundle, &after) == 0)) {
		programs_compare(command, wanted->cell, before.stored, after.stored);
		unlisted_names_warn(command, &old.bundle, before.stored);
		unlisted_numbers_warn(command, cell, &old.bundle, &before);
	}
	/* check_version() tells of a version that cannot be read. */
	command->error = (struct cell_error){ .code = 0 };
}
