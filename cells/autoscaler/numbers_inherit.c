/*
 * Stored data keeps its numbers when its struct, table, job or cell gets another name. So a
 * numbering inherits from the one that it replaces, and so do the messages inside it.
 */
#include "numbers.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>

/* NEXT will read what TYPE of CELL has stored. */
struct pair {
	const char *cell, *type;
	const struct record_numbering *next;
};

struct walk {
	struct numbers_change *change;
	struct numberings before; /* the known ones, without what they inherit now */
	struct pair *pairs;
	size_t n_pairs;
};

static bool is_table(const struct record_numbering *numbering)
{
	return starts_with(numbering->type, "table ");
}

static bool is_former_name(const struct record_entry *entry, const char *name)
{
	return strcmp(name, entry->item) != 0 &&
	       strings_have(entry->names, entry->n_names, name) &&
	       !strings_have(entry->freed, entry->n_freed, name);
}

/* ---- a renamed cell ---- */

static void numberings_move(struct numberings *all, const char *from, const char *to)
{
	for (size_t i = all->n; i-- > 0;) {
		const struct record_numbering old = all->at[i];

		if (strcmp(old.cell, from) != 0)
			continue;
		numberings_remove(all, &all->at[i]);
		numberings_add_numbers(all, to, old.type, old.numbers, old.n_numbers);
	}
}

static void cell_rename(struct numbers_change *change, const char *from, const char *to)
{
	if (!numberings_have_cell(&change->next, to) ||
	    numberings_have_cell(&change->next, from))
		return;
	/* The new name may have a new lock. */
	for (size_t i = 0; i < change->running.n; i++) {
		const struct record_numbering *old = &change->running.at[i];

		if (strcmp(old->cell, from) == 0 && !is_table(old))
			numberings_add_numbers(&change->live, to, old->type, old->numbers,
					       old->n_numbers);
	}
	numberings_move(&change->running, from, to);
	numberings_move(&change->known, from, to);
}

static void cells_rename(struct numbers_change *change, const struct record_entry *entry)
{
	const char *to = text_after(entry->item, "cell ");

	for (size_t i = 0; to && i < entry->n_names; i++) {
		const char *from = text_after(entry->names[i], "cell ");

		if (from && is_former_name(entry, entry->names[i]))
			cell_rename(change, from, to);
	}
}

/* ---- who inherits from whom ---- */

/* NEXT may be NULL. A message may contain itself, so each pair comes once. */
static void pair_add(struct walk *walk, const char *cell, const char *type,
		     const struct record_numbering *next)
{
	struct pair *pair;

	if (!next || !numberings_find(&walk->before, cell, type))
		return;
	for (pair = walk->pairs; pair < walk->pairs + walk->n_pairs; pair++)
		if (pair->next == next && strcmp(pair->cell, cell) == 0 &&
		    strcmp(pair->type, type) == 0)
			return;
	pair = array_push(walk->before.arena, walk->pairs, walk->n_pairs);
	if (pair)
		*pair = (struct pair){ .cell = cell, .type = type, .next = next };
	else
		walk->change->known.failed = true;
}

/* A table or a job takes its numbers along. So its old name is free again. */
static void item_follow(struct walk *walk, const struct record_numbering *next,
			const struct record_entry *entry)
{
	struct numberings *known = &walk->change->known;

	for (size_t i = 0; i < walk->before.n; i++) {
		const struct record_numbering *old = &walk->before.at[i], *taken;

		/* Several cells may have one table. */
		if (strcmp(old->type, next->type) == 0)
			pair_add(walk, old->cell, old->type, next);
		if (!is_former_name(entry, old->type))
			continue;
		pair_add(walk, old->cell, old->type, next);
		taken = numberings_find(known, old->cell, old->type);
		if (taken)
			numberings_remove(known, taken);
	}
}

/* Whether the message NEXT has over half of the members of OLD. */
static bool has_most_members(const struct record_numbering *next,
			     const struct record_numbering *old)
{
	size_t n_kept = 0;

	for (size_t i = 0; i < old->n_numbers; i++)
		n_kept += numbering_has_name(next, old->numbers[i].names[0]);
	return 2 * n_kept > old->n_numbers;
}

/* A struct with a new name starts its numbers anew, unless it has the attribute. */
static void struct_follow(struct walk *walk, const struct record_numbering *next)
{
	const struct numbers_change *change = walk->change;

	if (numberings_find(&change->running, next->cell, next->type))
		return;
	pair_add(walk, next->cell, next->former, next);
	/* Only their fields tell apart the entries of maps, and other nested messages. */
	if (strchr(next->type, '.'))
		return;
	for (size_t i = 0; i < change->running.n; i++) {
		const struct record_numbering *old = &change->running.at[i];

		if (strcmp(old->cell, next->cell) != 0 ||
		    !starts_with(old->type, "message ") ||
		    numberings_find(&change->next, old->cell, old->type) ||
		    !has_most_members(next, old))
			continue;
		pair_add(walk, old->cell, old->type, next);
		return;
	}
}

static void renames_follow(struct walk *walk, const struct record_numbering *next)
{
	const struct record_record *record = walk->change->record;

	if (starts_with(next->type, "message "))
		struct_follow(walk, next);
	for (size_t i = 0; i < record->n_entries; i++)
		if (strcmp(record->entries[i].item, next->type) == 0)
			item_follow(walk, next, &record->entries[i]);
}

/* The numbers that TYPE of CELL has now, or else has ever had; or NULL. */
static const struct record_numbering *last_find(const struct walk *walk, const char *cell,
						const char *type)
{
	const struct record_numbering *running =
		numberings_find(&walk->change->running, cell, type);

	if (running)
		return running;
	return numberings_find(&walk->before, cell, type);
}

/* Whether IS, a member of PAIR's next numbering, has the message of WAS, by whatever name. */
static bool has_same_message(const struct walk *walk, struct pair pair,
			     const struct record_number *was, const struct record_number *is)
{
	const struct record_numbering *old, *now;

	if (!starts_with(was->type, "message ") || !starts_with(is->type, "message "))
		return false;
	if (strcmp(was->type, is->type) == 0)
		return true;
	if (starts_with(was->type, "message google."))
		return false;
	old = last_find(walk, pair.cell, was->type);
	now = numberings_find(&walk->change->next, pair.next->cell, is->type);
	/* An empty message has nothing to misread. */
	if (!old)
		return true;
	return now && (strcmp(now->former, was->type) == 0 || has_most_members(now, old));
}

/* ---- what is inherited ---- */

/* Whether IS would misread a value of WAS. */
static bool misreads(const struct record_number *was, const struct record_number *is)
{
	for (size_t i = 0; i < is->n_values; i++)
		if (number_value_rival(was, &is->values[i]))
			return true;
	return !number_is_same(was, is);
}

/* NEXT may have its own past. A join of two different members would hide one of them. */
static void number_inherit(struct numberings *known, const struct record_numbering *next,
			   const struct record_number *was)
{
	const struct record_number *is = numbering_find(next, was->number);
	const struct record_number *own =
		numbering_find(numberings_find(known, next->cell, next->type), was->number);

	if (own && (!is || misreads(own, is)))
		return;
	numberings_add_numbers(known, next->cell, next->type, was, 1);
	if (!own || known->failed || !misreads(was, is))
		return;
	/* The addition has made a copy of the list. */
	own = numbering_find(numberings_find(known, next->cell, next->type), was->number);
	*(struct record_number *)own = *was;
}

/* Whether a service has the message NUMBERING, which is not empty. */
static bool is_served(const struct record_numbering *numbering)
{
	return numbering->numbers[0].has_wire_type;
}

/* A member must stay where the data has it. check_version() sees to that for a service. */
static void live_inherit(struct walk *walk, struct pair pair)
{
	const struct record_numbering *next = pair.next;
	const struct record_numbering *last = last_find(walk, pair.cell, pair.type);
	struct numberings *live = &walk->change->live;
	const struct record_numbering *found = numberings_find(live, next->cell, next->type);

	if (last == numberings_find(&walk->change->running, next->cell, next->type) &&
	    is_served(last))
		return;
	if (is_table(next) && strcmp(pair.type, next->type) == 0)
		return;
	/* A build on this node may have made a table of the new name. */
	if (found)
		numberings_remove(live, found);
	numberings_add_numbers(live, next->cell, next->type, last->numbers, last->n_numbers);
}

static void pair_inherit(struct walk *walk, struct pair pair)
{
	struct numbers_change *change = walk->change;
	const struct record_numbering *next = pair.next;
	const struct record_numbering *old =
		numberings_find(&walk->before, pair.cell, pair.type);
	const bool is_own = old == numberings_find(&walk->before, next->cell, next->type);

	for (size_t i = 0; i < old->n_numbers; i++) {
		struct record_number was = old->numbers[i];
		const struct record_number *is = numbering_find(next, was.number);

		if (is && number_shares_name(&was, is) &&
		    has_same_message(walk, pair, &was, is)) {
			pair_add(walk, pair.cell, was.type,
				 numberings_find(&change->next, next->cell, is->type));
			was.type = is->type;
		}
		if (is_own)
			numberings_add_numbers(&change->known, next->cell, next->type, &was,
					       1);
		else
			number_inherit(&change->known, next, &was);
	}
	live_inherit(walk, pair);
}

/* A build on this node may have made the LIVE table. So the record knows better. */
static void columns_add(struct numberings *known, const struct record_numbering *live)
{
	for (size_t i = 0; i < live->n_numbers; i++)
		if (!numbering_find(numberings_find(known, live->cell, live->type),
				    live->numbers[i].number))
			numberings_add_numbers(known, live->cell, live->type,
					       &live->numbers[i], 1);
}

void numbers_inherit(struct numbers_change *change)
{
	const struct numberings *next = &change->next;
	struct numberings *known = &change->known;
	struct walk walk = { .change = change };

	for (size_t i = 0; i < change->record->n_entries; i++)
		cells_rename(change, &change->record->entries[i]);
	numberings_add_all(known, &change->running);
	walk.before = *known;
	walk.before.at = array_copy(known->arena, known->at, known->n, 1, sizeof *known->at);
	if (!walk.before.at) {
		known->failed = true;
		return;
	}
	for (size_t i = 0; i < next->n; i++)
		pair_add(&walk, next->at[i].cell, next->at[i].type, &next->at[i]);
	for (size_t i = 0; i < next->n; i++)
		renames_follow(&walk, &next->at[i]);
	for (size_t i = 0; i < walk.n_pairs; i++)
		pair_inherit(&walk, walk.pairs[i]);
	for (size_t i = 0; i < change->live.n; i++)
		if (is_table(&change->live.at[i]))
			columns_add(known, &change->live.at[i]);
	known->failed |= change->live.failed;
}
