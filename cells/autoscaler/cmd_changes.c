#include "cmd_changes.h"

#include "cmd_app.h"
#include "cmd_check.h"
#include "cmd_numbers.h"
#include "cmd_owners.h"

#include <cell/internal/array.h>
#include <cell/internal/deliver.h>
#include <cell/internal/release.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>

/* A deployment also has two versions' declarations, and must fit into a value of consensus.
 */
#define RECORD_MAX_BYTES DECLARATIONS_MAX_BYTES

/* A record, as the release of CELL has it. */
struct copy {
	const char *cell;
	struct record_record record;
};

struct reading {
	struct changes *changes;
	const struct changed_cell *cells;
	size_t n_cells;
	struct copy *copies;
	size_t n_copies;
};

static struct changes *changes_new(struct command *command, const char *application)
{
	struct changes *changes = command_alloc(command, sizeof *changes);
	struct cell_arena *arena = cell_arena(command_call(command));
	const char *env = command->opts.common.env;

	changes->command = command;
	changes->inventory.command = command;
	changes->planner = (struct planner){
		.arena = arena,
		.application = application,
		.env = env ? command_text(command, " --env %s", env) : "",
		.past.arena = arena,
		.running.arena = arena,
		.next.arena = arena,
		.foreign.arena = arena,
		.count = inventory_count,
		.userdata = &changes->inventory,
	};
	return changes;
}

/* ---- what the mesh has ---- */

static const struct changed_cell *changed_find(const struct reading *reading,
					       const char *name)
{
	for (size_t i = 0; i < reading->n_cells; i++)
		if (strcmp(reading->cells[i].name, name) == 0)
			return &reading->cells[i];
	return NULL;
}

static bool is_member(const struct reading *reading, const struct deploy_deployment *wanted)
{
	const struct app app = { .name = reading->changes->planner.application };

	return changed_find(reading, wanted->cell) || app_had_last(&app, wanted);
}

static int revision_read(struct command *command, const struct deploy_deployment *wanted,
			 const struct deploy_revision *revision, struct items *items)
{
	if (!revision)
		return 0;
	return items_read(items, wanted->cell, declarations_of(command, wanted, revision),
			  &command->error);
}

/* Add the items of the stable version, and of one that is rolled out. */
static int live_read(struct command *command, const struct deploy_deployment *wanted,
		     struct items *items)
{
	const struct deploy_revision *stable = deployment_revision(wanted, wanted->stable);
	int err = revision_read(command, wanted, stable, items);

	if (err || revision_wanted(wanted) == stable)
		return err;
	return revision_read(command, wanted, revision_wanted(wanted), items);
}

/* The release of an earlier `cell deploy` has no record, but tells of two versions. */
static int grant_read(struct reading *reading, const struct deploy_deployment *wanted,
		      bool is_own)
{
	struct command *command = reading->changes->command;
	struct planner *planner = &reading->changes->planner;
	struct copy *copy = &reading->copies[reading->n_copies];
	struct deploy_grant grant;
	int err = deployment_grant(wanted->release, planner->arena, &grant, &command->error);

	if (err)
		return err;
	if (grant.n_record) {
		copy->cell = wanted->cell;
		reading->n_copies++;
		return message_decode(planner->arena, &record_record_type,
				      (struct cell_bytes){ .at = grant.record,
							   .len = grant.n_record },
				      &copy->record, &command->error);
	}
	for (size_t i = 0; !err && is_own && i < grant.n_bundles; i++)
		err = items_read(&planner->past, wanted->cell, grant.bundles[i].declarations,
				 &command->error);
	return err;
}

/* A renamed cell has its data under its first name for good. */
static int names_check(const struct reading *reading, const struct deploy_deployment *other)
{
	struct command *command = reading->changes->command;
	const struct ops_declarations *version =
		declarations_of(command, other, revision_wanted(other));

	for (size_t i = 0; version && i < version->n_renamed; i++) {
		const struct ops_renamed *renamed = &version->renamed[i];

		for (size_t k = 0; item_is(renamed->item, "cell") && k < renamed->n_cells;
		     k++)
			if (changed_find(reading, renamed->cells[k]))
				return command_fail(
					command, CELL_FAILED_PRECONDITION,
					"%s is a former name of the cell %s, and leads to its "
					"data, so nothing was changed; choose another name",
					renamed->cells[k], other->cell);
	}
	return 0;
}

static int deployment_read(struct reading *reading, const struct deploy_deployment *wanted)
{
	struct command *command = reading->changes->command;
	struct planner *planner = &reading->changes->planner;
	const bool is_own = is_member(reading, wanted);
	int err = grant_read(reading, wanted, is_own);

	if (!err && is_own)
		err = cell_append(command_call(command), reading->changes->n_members,
				  reading->changes->members, wanted->cell);
	if (err || wanted->ended)
		return err;
	if (!is_own)
		return names_check(reading, wanted)
			       ?: live_read(command, wanted, &planner->foreign);
	err = live_read(command, wanted, &planner->running);
	if (err || changed_find(reading, wanted->cell))
		return err;
	return revision_read(command, wanted, revision_wanted(wanted), &planner->next);
}

static bool has_numbering(const struct record_record *record,
			  const struct record_numbering *numbering)
{
	for (size_t i = 0; i < record->n_numberings; i++)
		if (strcmp(record->numberings[i].cell, numbering->cell) == 0 &&
		    strcmp(record->numberings[i].type, numbering->type) == 0)
			return true;
	return false;
}

/* Take what the record lacks from the OLDER one. With a CELL, only what that has had. */
static int record_merge(struct changes *changes, const struct record_record *older,
			const char *cell)
{
	struct record_record *record = &changes->record;
	int err = 0;

	planner_load(&changes->planner, older, cell);
	if (record->serial <= older->serial)
		record->serial = older->serial + 1;
	for (size_t i = 0; !err && i < older->n_numberings; i++) {
		const struct record_numbering *numbering = &older->numberings[i];

		if ((!cell || strcmp(numbering->cell, cell) == 0) &&
		    !has_numbering(record, numbering))
			err = cell_append(command_call(changes->command),
					  record->n_numberings, record->numberings,
					  *numbering);
	}
	return err;
}

static bool is_ours(const struct reading *reading, const struct copy *copy)
{
	const char *application = reading->changes->planner.application;

	return *application && strcmp(copy->record.application, application) == 0;
}

/* A cell that was deployed alone, or in another application, brings its own entries. */
static int records_merge(struct reading *reading)
{
	const struct copy *const end = reading->copies + reading->n_copies;
	const struct record_record *newest = NULL;
	int err = 0;

	for (const struct copy *it = reading->copies; it < end; it++)
		if (is_ours(reading, it) && (!newest || it->record.serial > newest->serial))
			newest = &it->record;
	if (newest)
		err = record_merge(reading->changes, newest, NULL);
	for (const struct copy *it = reading->copies; !err && it < end; it++)
		if (!is_ours(reading, it) && changed_find(reading, it->cell))
			err = record_merge(reading->changes, &it->record, it->cell);
	return err;
}

/* ---- the next release ---- */

static const struct deploy_deployment *deployment_find(const struct deploy_copies *all,
						       const char *cell)
{
	for (size_t i = 0; i < all->n_deployments; i++)
		if (strcmp(all->deployments[i].cell, cell) == 0)
			return &all->deployments[i];
	return NULL;
}

/* LAST may be NULL. release_prepare() warns of a program that does not tell. */
static int version_read(struct changes *changes, const struct deploy_deployment *last,
			const struct version *version)
{
	struct command *command = changes->command;
	struct planner *planner = &changes->planner;
	const struct items *running = &planner->running;
	const struct ops_declarations *declared = NULL;
	const char *cell = version->bundle.cell;

	changes->is_judged |=
		!last || last->ended || !revision_wanted(last) ||
		strcmp(revision_wanted(last)->bundle, version->bundle.hash) != 0;
	if (last)
		declared = declarations_in(command, last->release, version->bundle.hash);
	if (!declared)
		(void)declarations_read(command, version, &declared,
					&(struct cell_error){ 0 });
	command->error = (struct cell_error){ .code = 0 };
	/* The runs tell which signals a program of an earlier release has waited for. */
	if (declared && declares_for_jobs(declared, "signals") &&
	    !declares_for_jobs(declared, "signal *") &&
	    strings_have(running->untold_signals, running->n_untold_signals, cell))
		inventory_list_signals(&changes->inventory, cell, &planner->running);
	return items_read(&planner->next, cell, declared, &command->error);
}

static int mesh_read(struct changes *changes, const struct changed_cell *cells, size_t n)
{
	struct command *command = changes->command;
	struct reading reading = { .changes = changes, .cells = cells, .n_cells = n };
	struct deploy_copies all;
	int err = deployments_get(command, &all);

	if (err)
		return err;
	changes->deployments = all;
	reading.copies = command_alloc(command, all.n_deployments * sizeof *reading.copies);
	for (size_t i = 0; !err && i < all.n_deployments; i++)
		err = deployment_read(&reading, &all.deployments[i]);
	for (size_t i = 0; !err && i < n; i++)
		if (cells[i].version)
			err = version_read(changes, deployment_find(&all, cells[i].name),
					   cells[i].version);
	return err ? err : records_merge(&reading);
}

/* --accept topic.orders is like the line `topic = orders` under [unused]. */
static void lines_take(struct changes *changes, const struct options *o,
		       const struct app_file *file)
{
	struct planner *planner = &changes->planner;
	const size_t n_lines = file ? file->n_unused : 0;
	struct app_value *unused =
		command_alloc(changes->command, (n_lines + o->accept.n) * sizeof *unused);

	for (size_t i = 0; i < n_lines; i++)
		unused[planner->n_unused++] = file->unused[i];
	for (size_t i = 0; i < o->accept.n; i++) {
		const char *risk = o->accept.items[i];
		const int len = (int)strcspn(risk, ".");

		if (risk[len])
			unused[planner->n_unused++].name =
				command_text(changes->command, "%.*s %s", len, risk,
					     risk + len + 1);
	}
	planner->unused = unused;
	if (!file)
		return;
	planner->file = base_name(file->path);
	planner->renamed = file->renamed;
	planner->n_renamed = file->n_renamed;
}

/* The items that the keepers have of the application's cells, and that no program uses. */
static struct items unused_find(struct changes *changes)
{
	struct inventory *inventory = &changes->inventory;
	struct planner *planner = &changes->planner;
	struct items items = { .arena = planner->arena };

	for (size_t i = 0; i < changes->n_members; i++) {
		const char *cell = changes->members[i];
		const struct entry *entry = entry_named(planner, "cell", cell);
		const char *present = entry ? item_path(entry->stored.item) : cell;
		const size_t first = items.n;

		inventory_list_unused(inventory, STREAM_CELL, "group", cell, &items);
		inventory_list_unused(inventory, STREAM_CELL, "topic", cell, &items);
		for (size_t k = first; k < items.n; k++)
			items.at[k].cell = present;
		/* The other kinds have gone along to the cell's new name. */
		if (strcmp(present, cell) != 0)
			continue;
		table_engine_each(engine)
			inventory_list_unused(inventory, engine->name, "table", cell, &items);
		inventory_list_unused(inventory, "blob", "bucket", cell, &items);
		inventory_list_unused(inventory, JOBS_CELL, "job", cell, &items);
	}
	planner->failed |= items.failed;
	return items;
}

/*
 * The record lacks what was left behind before it began. A program may also declare a table
 * at run time, so only a line under [unused] adds an item.
 */
static void unrecorded_add(struct changes *changes)
{
	struct planner *planner = &changes->planner;
	struct items items;
	bool has_unknown = false;

	for (size_t i = 0; i < planner->n_unused; i++)
		has_unknown |= !pattern_find(planner, planner->unused[i].name);
	if (!has_unknown)
		return;
	items = unused_find(changes);
	for (const struct item *it = items.at; it < items.at + items.n; it++)
		for (size_t i = 0; i < planner->n_unused; i++)
			if (item_matches(it->name, planner->unused[i].name))
				(void)items_add(&planner->past, it->name, it->cell,
						it->keeper);
}

static void findings_print(struct changes *changes)
{
	struct command *command = changes->command;

	for (size_t i = 0; i < changes->planner.n_findings; i++) {
		const struct finding *finding = &changes->planner.findings[i];

		if (finding->refuses)
			out_print(&command->err, OUT_PLAIN, "%s: %s\n", command->name,
				  finding->text);
		else
			warn_always(command, "%s", finding->text);
		for (size_t k = 0; k < 2 && finding->advice[k]; k++)
			out_print(&command->err, OUT_PLAIN, "  %s\n", finding->advice[k]);
	}
}

/* A former name needs no line, so its owner may not expect the data. */
void changes_announce(struct changes *changes)
{
	for (size_t i = 0; changes->is_judged && i < changes->planner.n_entries; i++) {
		const struct entry *entry = changes->planner.entries[i];

		if (entry->former_name && !item_is(entry->former_name, "cell") &&
		    strcmp(item_base(entry->former_name), item_base(entry->stored.item)) != 0)
			command_note(changes->command, "%s gets the data of the %s",
				     item_path(entry->stored.item), entry->former_name);
	}
}

static int memory_check(struct changes *changes)
{
	if (changes->planner.failed || changes->planner.running.failed)
		return no_memory(&changes->command->error, "the record of the application");
	return 0;
}

static const char *application_name(const struct changed_cell *cells, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (cells[i].version && cells[i].version->policy.application)
			return cells[i].version->policy.application->name;
	return "";
}

int changes_prepare(struct command *command, const struct options *o,
		    const struct changed_cell *cells, size_t n, const struct app_file *file,
		    struct changes **ret_changes)
{
	struct changes *changes = changes_new(command, application_name(cells, n));
	struct planner *planner = &changes->planner;
	int err = mesh_read(changes, cells, n);

	if (err)
		return err;
	lines_take(changes, o, file);
	unrecorded_add(changes);
	planner->goes_back = o->is_undo;
	planner->is_forced = o->force;
	planner->accepts_expiry = o->is_undo || options_accept(o, "expiry");
	planner->accepts_reuse = o->is_undo || options_accept(o, "reused-name");
	planner_resolve(planner);
	changes->is_judged |= file || n > 1;
	if (changes->is_judged)
		planner_judge(planner);
	planner_store(planner, &changes->record);
	err = memory_check(changes);
	if (err)
		return err;
	findings_print(changes);
	if (planner_refuses(planner))
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "nothing was changed; see cell-changes(7)");
	err = ownership_check(changes, o, cells, n) ?: check_numbers(changes, o, cells, n);
	if (err)
		return err;
	*ret_changes = changes;
	return 0;
}

int changes_read(struct command *command, const char *application,
		 struct changes **ret_changes)
{
	struct changes *changes = changes_new(command, application);
	struct planner *planner = &changes->planner;
	int err = mesh_read(changes, NULL, 0);
	struct items items;

	if (err)
		return err;
	items = unused_find(changes);
	changes->unrecorded.arena = planner->arena;
	for (const struct item *it = items.at; it < items.at + items.n; it++) {
		if (!entry_find(planner, it->name) && !items_find(&planner->past, it->name))
			(void)items_add(&changes->unrecorded, it->name, it->cell, it->keeper);
		(void)items_add(&planner->past, it->name, it->cell, it->keeper);
	}
	planner->failed |= changes->unrecorded.failed;
	planner->goes_back = true;
	planner_resolve(planner);
	*ret_changes = changes;
	return memory_check(changes);
}

static int allowed_complete(struct changes *changes, const char *cell,
			    struct deploy_allowed *allowed)
{
	struct command *command = changes->command;
	struct ops_declarations *version = command_alloc(command, sizeof *version);
	struct items items = { .arena = changes->planner.arena };
	int err;

	if (!allowed->declarations)
		return 0;
	err = items_read(&items, cell, allowed->declarations, &command->error);
	if (err)
		return err;
	*version = *allowed->declarations;
	planner_declare(&changes->planner, &items, version);
	allowed->declarations = version;
	return memory_check(changes);
}

int changes_add(struct changes *changes, struct deploy_grant *grant,
		struct deploy_allowed *bundles)
{
	struct command *command = changes->command;
	struct record_record record = changes->record;
	struct cell_bytes bytes;
	int err = ownership_record(changes->ownership, grant, &record);

	if (err)
		return err;
	bytes = message_encode(changes->planner.arena, &record_record_type, &record);
	if (!bytes.at)
		return no_memory(&command->error, "the record of the application");
	if (bytes.len > RECORD_MAX_BYTES)
		return command_fail(
			command, CELL_OUT_OF_RANGE,
			"the record of all that %s has declared would have more than "
			"%zu KiB; move some cells to another application",
			grant->cell, RECORD_MAX_BYTES >> 10);
	grant->record = bytes.at;
	grant->n_record = bytes.len;
	for (size_t i = 0; !err && i < grant->n_bundles; i++)
		err = allowed_complete(changes, grant->cell, &bundles[i]);
	return err;
}

bool changes_concern(const struct changes *changes, const char *cell)
{
	for (size_t i = 0; i < changes->planner.n_entries; i++) {
		const struct entry *entry = changes->planner.entries[i];

		if (entry->needs_release && strcmp(entry->stored.cell, cell) == 0)
			return true;
	}
	return ownership_lacks_record(changes->ownership, cell);
}

bool changes_had_right(struct changes *changes, const char *const *rights, size_t n,
		       const char *right)
{
	struct planner *planner = &changes->planner;
	const char *name = text_after(right, "serves */") ?: text_after(right, "uses ");
	const int len = name ? (int)strcspn(name, " ") : 0;
	const struct entry *cell = NULL;

	if (name)
		cell = entry_named(planner, "cell", planner_text(planner, "%.*s", len, name));
	for (size_t i = 0; cell && i < cell->stored.n_cells; i++)
		if (strings_have(rights, n,
				 planner_text(planner, "%.*s%s%s", (int)(name - right), right,
					      cell->stored.cells[i], name + len)))
			return true;
	return strings_have(rights, n, right);
}

void changes_recheck(struct changes *changes)
{
	if (!changes->is_judged)
		return;
	planner_judge_again(&changes->planner);
	findings_print(changes);
	ownership_recheck(changes->ownership);
}
