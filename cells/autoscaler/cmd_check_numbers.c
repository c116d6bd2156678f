/* Before a rollout: does the new version give a number of a field or column out again? */
#include "cmd_numbers.h"

#include <cell/internal/text.h>

struct check {
	struct command *command;
	struct planner *planner;
	struct numbers_change change;
	const char **judged; /* the cells whose new version has never run */
	size_t n_judged;
	struct numbers_refusal refusal;
};

/* ---- what the cells have had ---- */

/* A version that no node has any more adds nothing. */
static void revision_read(struct command *command, const struct deploy_revision *revision,
			  struct numberings *all)
{
	struct numberings own = { .arena = all->arena };
	struct version version;

	if (revision && version_fetch(command, revision, &version) == 0)
		(void)numbers_read(command, &version, &own);
	command->error = (struct cell_error){ .code = 0 };
	numberings_add_all(all, &own);
}

static void deployment_read(struct check *check, const struct deploy_deployment *last)
{
	struct numbers_change *change = &check->change;

	/* An earlier `cell deploy` has recorded no numbers. Its versions still tell them. */
	if (!numberings_have_cell(&change->known, last->cell))
		for (size_t i = last->n_history; i-- > 0;)
			revision_read(check->command, last->history[i].revision,
				      &change->known);
	revision_read(check->command, deployment_revision(last, last->stable),
		      &change->running);
}

/* The node that has the local tables of LAST; "" for this one. */
static const char *tables_node(struct command *command, const struct deploy_deployment *last)
{
	struct core_node_status own;

	if (core_status(command_call(command), &own) ||
	    strcmp(last->placement->node, own.node) == 0)
		return "";
	return last->placement->node;
}

/* LAST is the cell's deployment, also one that has ended; or NULL. */
static int version_read(struct check *check, const struct deploy_deployment *last,
			const struct version *version)
{
	struct command *command = check->command;
	struct numbers_change *change = &check->change;
	int err = numbers_read(command, version, &change->next);

	if (err || !numberings_have_cell(&change->next, version->bundle.cell))
		return err;
	/* A first deploy may run elsewhere, and this node may have no use for the engine. */
	if (last) {
		deployment_read(check, last);
		numbers_read_live(command, version, tables_node(command, last),
				  &change->live);
	}
	/* A version that has run cannot be built again, and its numbers are known. */
	if (last && deployment_has_passed(last, version->bundle.hash))
		return 0;
	check->judged[check->n_judged++] = version->bundle.cell;
	return 0;
}

static bool is_wanted(const struct deploy_deployment *last, const struct version *version)
{
	return last && !last->ended && revision_wanted(last) &&
	       strcmp(revision_wanted(last)->bundle, version->bundle.hash) == 0;
}

static int cell_read(struct check *check, const struct changed_cell *cell)
{
	const struct deploy_deployment *last = NULL;
	struct autoscaler_status status;
	int err = status_get(check->command, cell->name, &status);

	if (err && err != CELL_NOT_FOUND)
		return err;
	if (!err)
		last = status.deployment;
	/* Another cell may get the data of one that ends. */
	if (!cell->version && last)
		deployment_read(check, last);
	if (!cell->version || is_wanted(last, cell->version))
		return 0;
	return version_read(check, last, cell->version);
}

/* ---- jobs ---- */

/* The numbering of the job ENTRY in ALL, under any of its names; or NULL. */
static const struct record_numbering *job_find(const struct numberings *all,
					       const struct record_entry *entry)
{
	for (size_t i = 0; i < all->n; i++)
		if (strings_have(entry->names, entry->n_names, all->at[i].type))
			return &all->at[i];
	return NULL;
}

/* The job ENTRY is not in the running version, but runs of an earlier one may be left. */
static void return_check(struct check *check, struct entry *entry)
{
	struct numberings *known = &check->change.known;
	const struct record_numbering *job = job_find(known, &entry->stored);
	const struct amount amount = entry_count(check->planner, entry);
	const char *item = entry->stored.item;

	/* Without a run, it may take any request. */
	if (job && !amount.stored && !amount.doubt)
		numberings_remove(known, job);
	if (job || !amount.waiting)
		return;
	strbuf_put(&check->refusal.causes,
		   "  the %s has %s, and an earlier release of Cell has not recorded their "
		   "request\n",
		   item, amount_text(check->planner, item, amount));
	strbuf_put(&check->refusal.edits, "    give the job a new name\n");
}

static void jobs_check(struct check *check)
{
	const struct numbers_change *change = &check->change;

	for (size_t i = 0; i < check->planner->n_entries; i++) {
		struct entry *entry = check->planner->entries[i];
		const char *cell = entry->stored.cell;

		if (!item_is(entry->stored.item, "job") || !entry->next || entry->running ||
		    job_find(&change->running, &entry->stored))
			continue;
		/* The runs of a cell that was never deployed are a matter for the cell jobs.
		 */
		if (strings_have(check->judged, check->n_judged, cell) &&
		    numberings_have_cell(&change->known, cell))
			return_check(check, entry);
	}
}

/* ---- stored messages, which the running and the next version both read ---- */

static void lost_values_warn(struct command *command, const struct record_numbering *next,
			     const struct record_number *was, const struct record_number *is)
{
	const struct record_numbering kept = { .numbers = is->values,
					       .n_numbers = is->n_values };

	for (size_t i = 0; is->n_values && i < was->n_values; i++)
		if (!numbering_find(&kept, was->values[i].number))
			warn_always(
				command,
				"the %s of %s lacks %s of %s; stored values keep its number",
				next->type, next->cell, was->values[i].names[0],
				is->names[0]);
}

/*
 * A decoder cuts a number that does not fit, and nothing can search stored messages. A table
 * checks its own columns, and check_version() the messages of methods.
 */
static void range_check(const struct check *check, const struct record_numbering *next,
			struct strbuf *harms)
{
	const struct numberings *all = &check->change.running;
	const struct record_numbering *running =
		numberings_find(all, next->cell, next->type)
			?: numberings_find(all, next->cell, next->former);

	for (size_t i = 0; starts_with(next->type, "message ") && i < next->n_numbers; i++) {
		const struct record_number *is = &next->numbers[i];
		const struct record_number *was = numbering_find(running, is->number);

		if (!was || is->has_wire_type || !number_shares_name(was, is))
			continue;
		lost_values_warn(check->command, next, was, is);
		if (number_changes_range(was, is))
			strbuf_put(harms, "  in the %s, %s was %s, and is now %s\n",
				   next->type, is->names[0], was->type, is->type);
	}
}

static int ranges_check(const struct check *check, const struct options *o)
{
	const struct numberings *next = &check->change.next;
	struct strbuf harms = strbuf_new(next->arena);

	for (size_t i = 0; i < next->n; i++)
		range_check(check, &next->at[i], &harms);
	if (!harms.len)
		return 0;
	out_print(&check->command->err, OUT_WARN, "%s", harms.text);
	if (o->force || options_accept(o, "old-version") || options_accept(o, "numbers"))
		return 0;
	return command_fail(
		check->command, CELL_FAILED_PRECONDITION,
		"the version with the narrower type would misread a stored value that "
		"does not fit, so nothing was changed; if none is stored while that "
		"version runs, add --accept old-version");
}

/* ---- all of it ---- */

int check_numbers(struct changes *changes, const struct options *o,
		  const struct changed_cell *cells, size_t n)
{
	struct command *command = changes->command;
	const struct numberings none = { .arena = cell_arena(command_call(command)) };
	struct record_record *record = &changes->record;
	struct check check = {
		.command = command,
		.planner = &changes->planner,
		.change = { .record = record,
			    .known = none,
			    .running = none,
			    .live = none,
			    .next = none },
		.judged = command_alloc(command, n * sizeof *check.judged),
		.refusal = numbers_refusal_new(command),
	};
	const struct numberings *next = &check.change.next;
	struct numberings *known = &check.change.known;
	int err = 0;

	for (size_t i = 0; i < record->n_numberings; i++)
		numberings_add(known, &record->numberings[i]);
	for (size_t i = 0; !err && i < n; i++)
		err = cell_read(&check, &cells[i]);
	if (err)
		return err;
	if (o->force || o->is_undo)
		check.n_judged = 0;
	jobs_check(&check);
	numbers_inherit(&check.change);
	for (size_t i = 0; i < next->n; i++)
		if (strings_have(check.judged, check.n_judged, next->at[i].cell))
			numbers_judge(&check.refusal, &check.change, &next->at[i]);
	numberings_add_all(known, next);
	if (known->failed)
		return no_memory(&command->error, "the numbers of fields");
	record->numberings = known->at;
	record->n_numberings = known->n;
	return numbers_refuse(&check.refusal, options_accept(o, "numbers"))
		       ?: ranges_check(&check, o);
}
