/* Before a deploy: would a group's new function repeat or misread the waiting messages? */
#include "cmd_check.h"

#include "cmd_changes.h"
#include "stream.cell.h"

#include <cell/internal/json/schema.h>
#include <cell/internal/text.h>

/* Messages may contain themselves. */
#define DEPTH_MAX 6

/* A group that runs, and that the next release has, too. */
struct check {
	struct command *command;
	const struct version *version;
	const struct item *running, *next;
	const struct deploy_deployment *deployment; /* of the cell that has it now */
	const struct deploy_revision *stable;
};

/* ---- the function gets another name ---- */

/* The name of GROUP's function in an inbox, which leaves out a service of the cell's name. */
static const char *inbox_name(const struct item *group)
{
	const char *cell = group->cell, *at = text_after(group->method, "cell.");

	for (; at && *cell && *at == (*cell == '-' ? '_' : *cell); at++)
		cell++;
	if (!at || *cell || *at != '.')
		return group->method;
	return base_name(group->method);
}

/* Both versions must look under the other name, too. */
static int rename_check(const struct check *check)
{
	struct command *command = check->command;
	struct program next, stable = { 0 };
	const char *advice;
	struct version old;
	int err = program_read(command, &check->version->bundle, &next);

	if (err)
		return err;
	/* A version that no node has cannot run again. */
	if (version_fetch(command, check->stable, &old) == 0)
		err = program_read(command, &old.bundle, &stable);
	if (err)
		return err;
	command->error = (struct cell_error){ .code = 0 };
	if (next.has_old_inbox)
		advice = "build this version again, with `cell build -- -B`";
	else if (stable.has_old_inbox)
		advice = "first deploy the running source again, after `cell build -- -B`";
	else
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"an old libcell in %s cannot follow the rename of %s, and may handle "
		"messages twice; %s, or add --accept repeats",
		check->running->cell, base_name(check->running->method), advice);
}

/* ---- the group moves to another cell, whose lock file has its own numbers ---- */

/* Without the publisher's type, a subscriber gets protobuf as it is. */
static bool is_read_by_number(const struct check *check)
{
	struct command *command = check->command;
	const char *path = item_path(check->running->name);
	const struct stream_name name = {
		.topic = command_text(command, "%.*s", (int)strcspn(path, "/"), path)
	};
	const struct stream_topic_info *topic;
	struct stream_topic_list list;

	if (stream_topics(command_call(command), &name, &list) < 0 || !list.n_topics)
		return true;
	topic = list.topics;
	if (!topic->declared || !topic->declared->n_fields)
		return true;
	/* A broker does not tell the type to a node without a publisher. */
	return strcmp(topic->log, "embedded") != 0 && strcmp(topic->log, "raft") != 0;
}

/* The first field of A that B lacks, or NULL. */
static const struct schema_field *field_missing(const struct schema_message *a,
						const struct schema_message *b)
{
	for (size_t i = 0; i < a->n_fields; i++)
		if (!schema_field_named(b, a->fields[i].name))
			return &a->fields[i];
	return NULL;
}

static const char *enum_advice(struct command *command, const struct schema_enum *old,
			       const struct schema_enum *now)
{
	for (size_t i = 0; i < old->n_values; i++) {
		const struct schema_value *was = &old->values[i];

		for (size_t k = 0; k < now->n_values; k++)
			if (strcmp(now->values[k].name, was->name) == 0 &&
			    now->values[k].number != was->number)
				return command_text(command, "write %s = %d", was->name,
						    was->number);
	}
	return NULL;
}

/* The edit that lets NOW read messages as OLD does; NULL if it needs none. */
static const char *message_advice(struct command *command, const struct schema_message *old,
				  const struct schema_message *now, bool by_number,
				  unsigned depth)
{
	const struct schema_field *lost = field_missing(old, now);
	const struct schema_field *gained = field_missing(now, old);
	const char *advice = NULL;

	if (lost && gained)
		return command_text(command,
				    "keep %s for now, and change it to %s in a later deploy",
				    lost->name, gained->name);
	for (size_t i = 0; !advice && i < now->n_fields; i++) {
		const struct schema_field *is = &now->fields[i];
		const struct schema_field *was = schema_field_named(old, is->name);

		if (!was)
			continue;
		if (was->type != is->type || was->is_repeated != is->is_repeated)
			return command_text(command, "keep the type of %s", is->name);
		if (by_number && was->number != is->number)
			return command_text(
				command,
				"give %s the number %u, in C with [[cell::field(%u)]]",
				is->name, was->number, was->number);
		if (by_number && is->enumeration)
			advice = enum_advice(command, was->enumeration, is->enumeration);
		if (is->message && depth < DEPTH_MAX)
			advice = message_advice(command, was->message, is->message, by_number,
						depth + 1);
	}
	return advice;
}

static void schema_releasep(struct schema **schema)
{
	schema_release(*schema);
}

/* *RET_MESSAGE is that of GROUP, in *RET_SCHEMA. It stays NULL if ALL does not have GROUP. */
static int message_find(struct command *command, const struct ops_declarations *all,
			const struct item *group, struct schema **ret_schema,
			const struct schema_message **ret_message)
{
	const struct schema_method *method;
	int err;

	if (!all || !all->schema)
		return 0;
	err = schema_parse(ret_schema, all->schema->file_descriptor_set,
			   all->schema->n_file_descriptor_set, NULL, 0, &command->error);
	if (err)
		return err;
	method = schema_method(*ret_schema, group->method);
	if (method)
		*ret_message = method->in;
	return 0;
}

static int move_check(const struct check *check, const struct deploy_release *release)
{
	cell_cleanup(schema_releasep) struct schema *before = NULL;
	cell_cleanup(schema_releasep) struct schema *after = NULL;
	const struct schema_message *old = NULL, *now = NULL;
	struct command *command = check->command;
	const char *advice;
	int err = message_find(command,
			       declarations_of(command, check->deployment, check->stable),
			       check->running, &before, &old);

	if (!err)
		err = message_find(command,
				   declarations_in(command, release,
						   check->version->bundle.hash),
				   check->next, &after, &now);
	if (err || !old || !now)
		return err;
	advice = message_advice(command, old, now, is_read_by_number(check), 0);
	if (!advice)
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"%s might misread the messages of group %s, which it takes from %s; %s",
		check->next->cell, item_base(check->next->name), check->running->cell,
		advice);
}

/* ---- all groups of a version ---- */

static int group_check(struct check *check, const struct options *o,
		       const struct deploy_release *release)
{
	struct planner *planner = &o->changes->planner;
	const bool moves = entry_named(planner, "cell", check->running->cell) !=
			   entry_named(planner, "cell", check->next->cell);
	struct autoscaler_status status;
	int err;

	if (options_accept(o, moves ? "numbers" : "repeats"))
		return 0;
	if (!moves && strcmp(inbox_name(check->running), inbox_name(check->next)) == 0)
		return 0;
	err = status_get(check->command, check->running->cell, &status);
	if (err)
		return err;
	check->deployment = status.deployment;
	check->stable = deployment_revision(status.deployment, status.deployment->stable);
	if (!check->stable)
		return 0;
	return moves ? move_check(check, release) : rename_check(check);
}

int check_groups(struct command *command, const struct options *o, const struct planned *cell)
{
	const struct planner *planner = &o->changes->planner;
	int err = 0;

	for (size_t i = 0; !err && !o->force && i < planner->n_entries; i++) {
		const struct entry *entry = planner->entries[i];
		struct check check = { .command = command,
				       .version = cell->version,
				       .next = entry->next };

		if (!entry->running || !entry->next || !entry->next->method ||
		    strcmp(entry->next->cell, cell->order->cell) != 0)
			continue;
		check.running = items_find(&planner->running, entry->running);
		err = group_check(&check, o, cell->order->release);
	}
	return err;
}
