/* Before a rollout: does the new version give a number of a field or column out again? */
#include "cmd_numbers.h"

#include <cell/internal/text.h>

struct check {
	struct command *command;
	const struct record_record *record;
	struct numberings known; /* of all cells */
	bool is_accepted;
	struct strbuf causes, options, advice; /* of a refusal */
};

/* One cell of the change. */
struct versions {
	const char *cell;
	struct numberings next, running, live;
};

/* ---- what the cell has had ---- */

static void known_add(struct check *check, const struct record_numbering *more,
		      const char *cell, const char *type)
{
	if (!more)
		return;
	numberings_add(&check->known,
		       &(struct record_numbering){ .cell = cell,
						   .type = type,
						   .numbers = more->numbers,
						   .n_numbers = more->n_numbers,
						   .tag = "",
						   .former = "" });
}

static void known_add_all(struct check *check, const struct numberings *more)
{
	check->known.failed |= more->failed;
	for (size_t i = 0; i < more->n; i++)
		known_add(check, &more->at[i], more->at[i].cell, more->at[i].type);
}

/* A version that no node has any more adds nothing. */
static void revision_read(struct command *command, const struct deploy_revision *revision,
			  struct numberings *all)
{
	struct version version;

	if (revision && version_fetch(command, revision, &version) == 0)
		(void)numbers_read(command, &version, all);
	command->error = (struct cell_error){ .code = 0 };
}

static bool is_recorded(const struct check *check, const char *cell)
{
	for (size_t i = 0; i < check->known.n; i++)
		if (strcmp(check->known.at[i].cell, cell) == 0)
			return true;
	return false;
}

/* An earlier `cell deploy` has recorded no numbers. Its versions still tell them. */
static void history_read(struct check *check, const struct deploy_deployment *last)
{
	for (size_t i = last->n_history; i-- > 0;) {
		struct numberings past = { .arena = check->known.arena };

		revision_read(check->command, last->history[i].revision, &past);
		known_add_all(check, &past);
	}
}

/* A table takes its numbers along to a new name or cell. So the old name is free again. */
static void table_take(struct check *check, const struct record_numbering *next,
		       const char *name)
{
	for (size_t i = 0; i < check->known.n; i++) {
		const struct record_numbering old = check->known.at[i];
		const bool is_renamed = strcmp(name, next->type) != 0;

		if (strcmp(old.type, name) != 0 ||
		    (!is_renamed && strcmp(old.cell, next->cell) == 0))
			continue;
		known_add(check, &old, next->cell, next->type);
		if (is_renamed)
			check->known.at[i].n_numbers = 0;
	}
}

static void table_follow(struct check *check, const struct record_numbering *next,
			 const struct record_entry *entry)
{
	if (strcmp(entry->item, next->type) != 0)
		return;
	for (size_t i = 0; i < entry->n_names; i++)
		if (!strings_have(entry->freed, entry->n_freed, entry->names[i]))
			table_take(check, next, entry->names[i]);
}

/* The runs of a job have the numbers of each cell that it was in. */
static void message_follow(struct check *check, const struct record_numbering *next,
			   const struct record_entry *entry)
{
	if (!starts_with(entry->item, "job ") || strcmp(entry->cell, next->cell) != 0)
		return;
	for (size_t i = 0; i < entry->n_cells; i++)
		if (strcmp(entry->cells[i], next->cell) != 0)
			known_add(check,
				  numberings_find(&check->known, entry->cells[i], next->type),
				  next->cell, next->type);
}

static bool is_table(const struct record_numbering *numbering)
{
	return starts_with(numbering->type, "table ");
}

/* Give the type of NEXT what is known under its former names. */
static void renames_follow(struct check *check, const struct record_numbering *next)
{
	known_add(check, numberings_find(&check->known, next->cell, next->former), next->cell,
		  next->type);
	for (size_t i = 0; i < check->record->n_entries; i++)
		if (is_table(next))
			table_follow(check, next, &check->record->entries[i]);
		else
			message_follow(check, next, &check->record->entries[i]);
}

static bool has_member(const struct record_numbering *numbering, const char *name)
{
	for (size_t i = 0; i < numbering->n_numbers; i++)
		if (strings_have(numbering->numbers[i].names, numbering->numbers[i].n_names,
				 name))
			return true;
	return false;
}

/* Whether the message NEXT has over half of the members of OLD. */
static bool has_most_members(const struct record_numbering *next,
			     const struct record_numbering *old)
{
	size_t n_kept = 0;

	for (size_t i = 0; i < old->n_numbers; i++)
		n_kept += has_member(next, old->numbers[i].names[0]);
	return 2 * n_kept > old->n_numbers;
}

/* A struct with a new name starts its numbers anew. Stored messages have those of the old
 * one. */
static void struct_follow(struct check *check, const struct versions *all,
			  const struct record_numbering *next)
{
	if (is_table(next) || numberings_find(&all->running, all->cell, next->type))
		return;
	for (size_t i = 0; i < all->running.n; i++) {
		const struct record_numbering *old = &all->running.at[i];

		if (is_table(old) || numberings_find(&all->next, all->cell, old->type) ||
		    !has_most_members(next, old))
			continue;
		known_add(check, numberings_find(&check->known, all->cell, old->type),
			  all->cell, next->type);
		return;
	}
}

/* A build on this node may have made the LIVE table. So the record knows better. */
static void live_add(struct check *check, const struct record_numbering *live)
{
	for (size_t i = 0; live && i < live->n_numbers; i++) {
		struct record_numbering one = *live;

		one.numbers = &live->numbers[i];
		one.n_numbers = 1;
		if (!numbering_find(numberings_find(&check->known, live->cell, live->type),
				    one.numbers->number))
			known_add(check, &one, live->cell, live->type);
	}
}

/* ---- the refusal ---- */

static void rival_explain(struct check *check, const struct record_numbering *next,
			  const struct record_number *member,
			  const struct record_number *rival)
{
	const char *name = member->names[0];

	if (strcmp(rival->names[0], name) == 0) {
		strbuf_put(&check->causes,
			   "  in the %s, %s has had the number %u with another type\n",
			   next->type, name, member->number);
		return;
	}
	strbuf_put(
		&check->causes,
		"  in the %s, the number %u belongs to %s, but this version gives it to %s\n",
		next->type, member->number, rival->names[0], name);
	if (*next->tag)
		strbuf_put(&check->advice,
			   "  only if %s is a new name for %s, write "
			   "[[%s::renamed(from = \"%s\")]] before it instead\n",
			   name, rival->names[0], next->ns, rival->names[0]);
}

/* Returns whether MEMBER has a wrong number. */
static bool member_judge(struct check *check, const struct numbers_case *c,
			 const struct record_numbering *running,
			 const struct record_number *member)
{
	const struct record_number *rival = numbers_rival(c, member);
	const struct record_number *column = numbers_moved_from(c, member);

	/* Without a lock, people choose the numbers, and have no way to mark a rename. */
	if (!*c->next->tag && (!rival || numbering_find(running, member->number)))
		return false;
	if (rival)
		rival_explain(check, c->next, member, rival);
	else if (column)
		strbuf_put(
			&check->causes,
			"  in the %s, %s has the number %u, but this version gives it %u\n",
			c->next->type, member->names[0], column->number, member->number);
	return rival || column;
}

/* Add the option of `cell build` that mends the lock. */
static void mend_advise(struct check *check, const struct numbers_case *c)
{
	struct command *command = check->command;
	const struct record_numbering *next = c->next;
	const char *numbers = numbers_mend(c, check->known.arena);
	const char *place = command_text(command, "%s/%s", next->cell, next->tag);
	const char *table = text_after(next->type, "table ");
	const char *word;

	if (table && strcmp(table, place) != 0)
		place = command_text(command, "%s@%s", place, table);
	word = numbers ? shell_word(check->known.arena,
				    command_text(command, "%s:%s", place, numbers))
		       : NULL;
	check->known.failed |= !word;
	if (word)
		strbuf_put(&check->options, " --%s %s", table ? "column" : "field", word);
	if (table)
		strbuf_put(
			&check->advice,
			"  on the node that builds, a renumbered column of %s loses its values\n",
			table);
	for (size_t i = 0; c->live && i < c->live->n_numbers; i++) {
		const char *name = c->live->numbers[i].names[0];

		/* The hidden columns of personal data go with their member. */
		if (!has_member(next, name) && !strstr(name, "__"))
			strbuf_put(
				&check->advice,
				"  %s still has the column %s; if that has values, declare it "
				"again, or delete them with [[%s::dropped(\"%s\")]]\n",
				table, name, next->ns, name);
	}
}

static void numbering_judge(struct check *check, const struct versions *all,
			    const struct record_numbering *next)
{
	const struct numbers_case c = {
		.known = numberings_find(&check->known, all->cell, next->type),
		.live = numberings_find(&all->live, all->cell, next->type),
		.next = next,
	};
	const struct record_numbering *running =
		numberings_find(&all->running, all->cell, next->type);
	bool is_wrong = false;

	for (size_t i = 0; c.known && i < next->n_numbers; i++)
		is_wrong |= member_judge(check, &c, running, &next->numbers[i]);
	if (is_wrong && *next->tag)
		mend_advise(check, &c);
	else if (is_wrong)
		strbuf_put(&check->advice,
			   "  choose a new number in the %s; if it is the same member, add "
			   "--accept numbers\n",
			   next->type);
}

static int refuse(const struct check *check)
{
	struct command *command = check->command;

	out_print(&command->err, OUT_WARN, "%s", check->causes.text);
	if (check->options.len)
		out_print(
			&command->err, OUT_PLAIN,
			"  a lock file forgets numbers in a git revert, or when a struct gets a new "
			"name; to mend it, run this beside the sources:\n"
			"    cell build%s\n",
			check->options.text);
	if (check->advice.len)
		out_print(&command->err, OUT_PLAIN, "%s", check->advice.text);
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "this version would misread stored data, so nothing was changed; "
			    "see Reverting in cell-lock(5)");
}

/* ---- all of it ---- */

/* The node that has the local tables of LAST; "" for this one. */
static const char *tables_node(struct command *command, const struct deploy_deployment *last)
{
	struct core_node_status own;

	if (!last || core_status(command_call(command), &own) ||
	    strcmp(last->placement->node, own.node) == 0)
		return "";
	return last->placement->node;
}

/* LAST is the cell's deployment, also one that has ended; or NULL. */
static int version_check(struct check *check, const struct deploy_deployment *last,
			 const struct version *version)
{
	struct command *command = check->command;
	const struct numberings none = { .arena = check->known.arena };
	struct versions all = {
		.cell = version->bundle.cell, .next = none, .running = none, .live = none
	};
	/* A version that has run cannot be built again, and its numbers are known. */
	const bool is_judged = !check->is_accepted &&
			       !(last && deployment_has_passed(last, version->bundle.hash));
	int err = numbers_read(command, version, &all.next);

	if (err || !all.next.n)
		return err;
	if (last && !is_recorded(check, all.cell))
		history_read(check, last);
	if (last)
		revision_read(command, deployment_revision(last, last->stable), &all.running);
	known_add_all(check, &all.running);
	/* A first deploy may run elsewhere, and this node may have no use for the engine. */
	if (last)
		numbers_read_live(command, version, tables_node(command, last), &all.live);
	for (size_t i = 0; i < all.next.n; i++) {
		const struct record_numbering *next = &all.next.at[i];

		renames_follow(check, next);
		struct_follow(check, &all, next);
		live_add(check, numberings_find(&all.live, all.cell, next->type));
		if (is_judged)
			numbering_judge(check, &all, next);
	}
	known_add_all(check, &all.next);
	return 0;
}

static int cell_check(struct check *check, const struct version *version)
{
	struct autoscaler_status status;
	const struct deploy_deployment *last;
	int err = status_get(check->command, version->bundle.cell, &status);

	if (err && err != CELL_NOT_FOUND)
		return err;
	last = err ? NULL : status.deployment;
	if (last && !last->ended && revision_wanted(last) &&
	    strcmp(revision_wanted(last)->bundle, version->bundle.hash) == 0)
		return 0;
	return version_check(check, last, version);
}

int check_numbers(struct changes *changes, const struct options *o,
		  const struct changed_cell *cells, size_t n)
{
	struct cell_arena *arena = cell_arena(command_call(changes->command));
	struct record_record *record = &changes->record;
	struct check check = {
		.command = changes->command,
		.record = record,
		.known.arena = arena,
		.is_accepted = o->force || o->is_undo || options_accept(o, "numbers"),
		.causes = strbuf_new(arena),
		.options = strbuf_new(arena),
		.advice = strbuf_new(arena),
	};
	int err = 0;

	for (size_t i = 0; i < record->n_numberings; i++)
		numberings_add(&check.known, &record->numberings[i]);
	for (size_t i = 0; !err && i < n; i++)
		if (cells[i].version)
			err = cell_check(&check, cells[i].version);
	if (err)
		return err;
	if (check.known.failed || check.causes.failed || check.options.failed ||
	    check.advice.failed)
		return no_memory(&changes->command->error, "the numbers of fields");
	if (check.causes.len)
		return refuse(&check);
	record->numberings = check.known.at;
	record->n_numberings = check.known.n;
	return 0;
}
