/* A bucket that moves to another cell: does the new program find its rows and its subjects?
 */
#include "cmd_app.h"
#include "cmd_changes.h"
#include "cmd_check.h"

#include "blob.cell.h"

#include <cell/internal/release.h>
#include <cell/internal/table/engine.h>

/* One version's declaration of the bucket. */
struct side {
	struct ops_description description;
	const char *subject;
};

static int side_read(struct command *command, const struct version *version, const char *item,
		     struct side *ret_side)
{
	const char *name = command_text(command, "bucket %s", item_base(item));
	struct ops_description *all = &ret_side->description;
	struct blob_bucket bucket = { .subject = "" };
	struct program program;
	int err = program_read(command, &version->bundle, &program)
			  ?: program_list(command, &program, all, &command->error);

	for (size_t i = 0; !err && i < all->n_items; i++)
		if (declares_bucket(&all->items[i]) && strcmp(all->items[i].name, name) == 0)
			err = declaration_decode(cell_arena(command_call(command)),
						 &all->items[i], &blob_bucket_type, &bucket,
						 &command->error);
	ret_side->subject = bucket.subject;
	return err;
}

static int running_read(struct command *command, const char *cell, const char *item,
			struct side *ret_side)
{
	const struct deploy_revision *revision;
	struct autoscaler_status status;
	struct version version;
	int err = status_get(command, cell, &status);

	if (err)
		return err;
	revision = deployment_revision(status.deployment, status.deployment->stable);
	if (!revision)
		revision = revision_wanted(status.deployment);
	return version_fetch(command, revision, &version)
		       ?: side_read(command, &version, item, ret_side);
}

static int move_check(struct command *command, const struct step *step, const char *from,
		      const struct entry *entry)
{
	const struct facts *engine;
	struct side was, is;
	int err = running_read(command, from, entry->former_name, &was)
			  ?: side_read(command, &step->version, entry->stored.item, &is);

	if (err)
		return err;
	engine = table_engine_of_cell(was.description.own_engine);
	if (!engine || engine != table_engine_of_cell(is.description.own_engine) ||
	    was.description.own_place != is.description.own_place)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"to move the %s, %s and %s must have the same database and mode, "
			"and only one, so nothing was changed; see cell_own(3)",
			entry->former_name, from, step->cell);
	if (table_engine_has(engine, ENGINE_ONE_STORE))
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"each cell has its own file in %s, so the %s moves only if %s is "
			"renamed; keep it there, and share it with `writers` and `of`",
			engine->name, entry->former_name, from);
	/* A kind alone would mean other people in the new cell. */
	if (strcmp(was.subject, is.subject) != 0 || (*is.subject && !strchr(is.subject, '/')))
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"the %s must keep its subjects, so nothing was changed; first deploy "
			"%s with subject = \"STORE/KIND\", and write the same in %s",
			entry->former_name, from, step->cell);
	return 0;
}

int moved_buckets_check(struct command *command, const struct change *change,
			const struct step *step)
{
	struct planner *planner = &change->changes->planner;
	int err = 0;

	for (size_t i = 0; !err && i < planner->n_entries; i++) {
		const struct entry *entry = planner->entries[i];

		if (bucket_leaves_cell(planner, entry) &&
		    strcmp(entry->stored.cell, step->cell) == 0)
			err = move_check(command, step,
					 item_scope(planner, entry->former_name), entry);
	}
	return err;
}

static struct step *step_find(const struct change *change, const char *cell)
{
	for (size_t i = 0; i < change->n_steps; i++)
		if (strcmp(change->steps[i].cell, cell) == 0)
			return &change->steps[i];
	return NULL;
}

void moved_buckets_order(struct change *change)
{
	struct planner *planner = &change->changes->planner;

	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct entry *entry = planner->entries[i];
		struct step *from, *to, moved;

		if (!bucket_leaves_cell(planner, entry))
			continue;
		from = step_find(change, item_scope(planner, entry->former_name));
		to = step_find(change, entry->stored.cell);
		if (!from || !to || to < from)
			continue;
		moved = *to;
		memmove(from + 1, from, (size_t)(to - from) * sizeof *from);
		*from = moved;
	}
}
