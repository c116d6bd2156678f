/*
 * The lock has "column NAME" = "N" for each column, and "reserved N" = "NAME" for those that
 * are gone. A live table knows better than the lock: others may have made columns in it.
 */
#include "number.h"

#include "../../runtime/provider/macro_work.h"

#include <assert.h>
#include <cell/cell.h>
#include <cell/internal/numbers.h>
#include <cell/internal/text.h>
#include <stdlib.h>
#include <string.h>

#define NUMBER_MAX 536870911u /* of fields in protobuf */
/* Of the hidden column of a custom table, whatever the lock has reserved. */
#define VERSIONS_NUMBER 2000

struct numbering {
	struct read *read;
	const struct table_table *live; /* NULL = there is none yet */
	struct lineage lineage;         /* of LIVE; empty until it is needed */
	const struct macro_kept *kept;  /* of the lock */
	size_t n_kept;
	struct macro_kept_of settled; /* the same */
};

static uint32_t number_of(const char *text)
{
	char *end;
	unsigned long number = strtoul(text, &end, 10);

	return *end || end == text || number > NUMBER_MAX ? 0 : (uint32_t)number;
}

/* --- the lock ------------------------------------------------------------------------ */

/* The live table's numbers, as a lock would have them. */
static struct macro_kept_of live_kept(const struct numbering *n)
{
	struct cell_macro_work *work = n->read->work;
	struct macro_kept *list =
		n->live ? read_take(n->read, n->live->n_columns, sizeof *list) : NULL;
	struct macro_kept_of live = { .kept = list };

	for (size_t i = 0; list && i < n->live->n_columns; i++) {
		list[live.n_kept] = (struct macro_kept){
			cell_macro_printf(work, "column %s", n->live->columns[i].name),
			cell_macro_printf(work, "%u", n->live->columns[i].number),
		};
		live.n_kept += list[live.n_kept].key && list[live.n_kept].value;
	}
	return live;
}

static void kept_find(struct numbering *n)
{
	const struct macro_plan_request *request = cell_macro_request(n->read->work);
	struct macro_kept_of live = live_kept(n);

	for (size_t i = 0; i < request->n_kept; i++)
		if (strcmp(request->kept[i].ns, n->read->provider->ns) == 0)
			n->settled = macro_numbers_settle(n->read->work, "column",
							  &request->kept[i], &live);
	n->kept = n->settled.kept;
	n->n_kept = n->settled.n_kept;
}

static uint32_t kept_number(const struct numbering *n, const char *column)
{
	for (size_t i = 0; *column && i < n->n_kept; i++) {
		const char *name = text_after(n->kept[i].key, "column ");

		if (name && strcmp(name, column) == 0)
			return number_of(n->kept[i].value);
	}
	return 0;
}

/* The number and name of entry I, whichever kind it is of; 0 if it is neither. */
static uint32_t kept_entry(const struct numbering *n, size_t i, const char **ret_name)
{
	const char *name = text_after(n->kept[i].key, "column ");
	const char *number = text_after(n->kept[i].key, "reserved ");

	*ret_name = name ? name : n->kept[i].value;
	return name ? number_of(n->kept[i].value) : number ? number_of(number) : 0;
}

/* Two branches may have been merged. */
static int kept_check(const struct numbering *n)
{
	struct read *read = n->read;
	const char *ns = read->provider->ns;

	for (size_t i = 0; i < n->n_kept; i++) {
		const char *name, *other;
		uint32_t number = kept_entry(n, i, &name);

		if (text_after(n->kept[i].key, MACRO_CONTESTED))
			continue;
		if (!number)
			return READ_REFUSE(
				read, read->mine, NULL,
				"'%s = %s' in .cell/%s.schema.lock is not a column number",
				n->kept[i].key, n->kept[i].value, ns);
		for (size_t j = 0; j < i; j++) {
			if (kept_entry(n, j, &other) == number && strcmp(other, name) != 0)
				(void)READ_REFUSE(
					read, read->mine, NULL,
					"%s.%s: both column %u ('%s', '%s') in .cell/%s.schema.lock",
					read->name, other, number, other, name, ns);
			else if (strcmp(n->kept[i].key, n->kept[j].key) == 0)
				(void)READ_REFUSE(
					read, read->mine, NULL,
					"%s.%s: both column %s and column %s in .cell/%s.schema.lock",
					read->name, name, n->kept[j].value, n->kept[i].value,
					ns);
			else
				continue;
			cell_macro_note(
				read->work,
				"keep the one already deployed, delete the other line");
			return CELL_INVALID_ARGUMENT;
		}
	}
	return 0;
}

/* --- numbers ------------------------------------------------------------------------- */

static uint32_t live_number(const struct numbering *n, const char *column)
{
	for (size_t i = 0; n->live && *column && i < n->live->n_columns; i++)
		if (strcmp(n->live->columns[i].name, column) == 0)
			return n->live->columns[i].number;
	return 0;
}

static bool is_given(const struct numbering *n, uint32_t number)
{
	for (size_t i = 0; i < n->read->n_columns; i++)
		if (n->read->columns[i].column.number == number)
			return true;
	return false;
}

static bool is_live(const struct numbering *n, uint32_t number)
{
	for (size_t i = 0; n->live && i < n->live->n_columns; i++)
		if (n->live->columns[i].number == number)
			return true;
	return false;
}

static bool is_taken(const struct numbering *n, uint32_t number)
{
	const char *name;

	for (size_t i = 0; i < n->n_kept; i++)
		if (kept_entry(n, i, &name) == number)
			return true;
	return is_given(n, number) || is_live(n, number) ||
	       macro_number_contested(&n->settled, number);
}

static void give_live(const struct numbering *n)
{
	for (size_t i = 0; i < n->read->n_columns; i++) {
		struct table_column *c = &n->read->columns[i].column;

		c->number = live_number(n, c->name);
		if (!c->number)
			c->number = live_number(n, c->renamed_from);
		if (n->read->columns[i].role == READ_VERSIONS)
			c->number = VERSIONS_NUMBER;
	}
}

/*
 * After a merge the lock may give a live column's number to a column that is live elsewhere.
 * To follow this table would only pass the trouble on to that one.
 */
static int refuse_contested(const struct numbering *n)
{
	struct read *read = n->read;
	const char *ns = read->provider->ns, *name;

	for (size_t i = 0; i < n->n_kept; i++) {
		uint32_t number = kept_entry(n, i, &name);

		if (!macro_number_contested(&n->settled, number))
			continue;
		for (size_t k = 0; k < read->n_columns; k++) {
			const struct table_column *c = &read->columns[k].column;

			if (c->number != number || strcmp(c->name, name) == 0 ||
			    strcmp(c->renamed_from, name) == 0)
				continue;
			(void)READ_REFUSE(
				read, read->mine, NULL,
				"%s.%s is column %u in this database, but a merge gave "
				"that number to '%s'",
				read->name, c->name, number, name);
			cell_macro_note(
				read->work,
				"to renumber this database: save the rows of %s/%s, drop the "
				"table, build, and put them back; Merging in cell-lock(5) "
				"has the commands",
				read->store, read->name);
			cell_macro_note(read->work,
					"or let '%s' lose its values here: cell build --column "
					"%s/%s@%s/%s:%s=%u",
					c->name, cell_macro_request(read->work)->program,
					cell_macro_declaration(read->work)->name, read->store,
					read->name, name, number);
			cell_macro_note(
				read->work,
				"if no database that matters has '%s' as column %u: delete "
				"'%s = %s' of this table from .cell/%s.schema.lock, and build",
				name, number, n->kept[i].key, n->kept[i].value, ns);
			return CELL_INVALID_ARGUMENT;
		}
	}
	return 0;
}

static int look_back(struct numbering *n, const char *name)
{
	const struct read *read = n->read;
	const char *store = read->store;

	if (n->lineage.n || !read->provider->past)
		return 0;
	if (strchr(name, '/'))
		store = rename_split(name, cell_arena(cell_macro_call(read->work)), &name);
	if (!store)
		return -ENOMEM;
	return read->provider->past(cell_macro_call(read->work), cell_macro_self(read->work),
				    store, name, &n->lineage);
}

/* A live column that no member has may be one that a later commit renamed. */
static int give_former(struct numbering *n)
{
	struct read *read = n->read;

	for (size_t k = 0; n->live && k < n->live->n_columns; k++) {
		const struct table_column *live = &n->live->columns[k];

		if (strings_have((const char *const *)read->dropped, read->n_dropped,
				 live->name))
			continue;
		for (size_t i = 0; i < read->n_columns && !is_given(n, live->number); i++) {
			struct table_column *c = &read->columns[i].column;
			int r = c->number ? 0 : look_back(n, n->live->name);

			if (r < 0)
				return r;
			if (!c->number &&
			    lineage_joins(&n->lineage, live->number, live->name, c->name))
				c->number = live->number;
		}
	}
	return 0;
}

static void give_kept(const struct numbering *n)
{
	struct read *read = n->read;

	for (size_t i = 0; i < read->n_columns; i++) {
		struct table_column *c = &read->columns[i].column;
		uint32_t number = kept_number(n, c->name);

		if (!number)
			number = kept_number(n, c->renamed_from);
		if (!c->number && number && !is_live(n, number) && !is_given(n, number))
			c->number = number;
	}
}

static void give_next(const struct numbering *n)
{
	uint32_t next = 1;

	for (size_t i = 0; i < n->read->n_columns; i++) {
		if (n->read->columns[i].column.number)
			continue;
		while (is_taken(n, next))
			next++;
		n->read->columns[i].column.number = next;
	}
}

static void reserve(const struct numbering *n, uint32_t number, const char *name)
{
	const char *key = cell_macro_printf(n->read->work, "reserved %u", number);

	if (key && !is_given(n, number))
		(void)cell_macro_keep(n->read->work, key, name);
}

/*
 * What else the live table has is no business of the lock: another branch may have made it in
 * this developer's database. Its numbers are not given as long as it is there.
 */
static void keep(const struct numbering *n)
{
	struct read *read = n->read;

	for (size_t i = 0; i < read->n_columns; i++) {
		const struct table_column *c = &read->columns[i].column;
		const char *key = cell_macro_printf(read->work, "column %s", c->name);
		const char *value = cell_macro_printf(read->work, "%u", c->number);

		if (key && value)
			(void)cell_macro_keep(read->work, key, value);
	}
	for (size_t i = 0; i < n->n_kept; i++) {
		const char *name;
		uint32_t number = kept_entry(n, i, &name);

		if (number)
			reserve(n, number, name);
	}
	for (size_t i = 0; n->live && i < n->live->n_columns; i++)
		if (strings_have((const char *const *)read->dropped, read->n_dropped,
				 n->live->columns[i].name))
			reserve(n, n->live->columns[i].number, n->live->columns[i].name);
}

static int cannot_look(struct read *read)
{
	return READ_REFUSE(read, read->mine, NULL, "table %s/%s cannot be inspected: %s",
			   read->store, read->name,
			   cell_error(cell_macro_call(read->work))->text);
}

/* No table has the name: it may still have its former one, or have a later one. */
static int look_elsewhere(struct numbering *n)
{
	const struct read *read = n->read;
	int r = *read->renamed_from ? look_back(n, read->renamed_from) : 0;

	if (r == 0)
		r = look_back(n, read->name);
	n->live = n->lineage.n ? &n->lineage.versions[0] : NULL;
	return r;
}

/* A table that is to be replicated may still be a local one. */
static int look_replicated(struct numbering *n)
{
	const struct read *read = n->read;
	const char *const names[] = { read->name, read->renamed_from };
	int r = 0;

	for (size_t i = 0; i < 2 && r == 0 && !n->lineage.n; i++)
		if (*names[i] && read->provider->replicated)
			r = read->provider->replicated(cell_macro_call(read->work),
						       cell_macro_self(read->work),
						       read->mode, read->store, names[i],
						       &n->lineage);
	n->live = n->lineage.n ? &n->lineage.versions[0] : NULL;
	return r;
}

static int look(struct numbering *n)
{
	struct read *read = n->read;
	struct cell_call *call = cell_macro_call(read->work);
	const char *id = table_state_id(cell_arena(call), read->store, read->name);
	uint8_t digest[TABLE_DIGEST_SIZE];
	int r = read->mode == TABLE_LOCAL ? 0 : look_replicated(n);

	if (r == 0 && !n->live)
		r = read->provider->live(call, cell_macro_self(read->work), read->store,
					 read->name, &n->live);
	if (r < 0)
		return cannot_look(read);
	if (!id || table_state_digest(cell_arena(call), n->live, digest) < 0) {
		read->work->is_out_of_memory = true;
		return -ENOMEM;
	}
	if (!n->live && look_elsewhere(n) < 0)
		return cannot_look(read);
	return read->mode == TABLE_LOCAL
		       ? cell_macro_depends(read->work, id, digest, sizeof digest)
		       : 0;
}

int numbers_give(struct read *read)
{
	struct numbering n = { .read = read };
	int r = look(&n);

	/* The lock has the numbers of the state. An entry always has the same two columns. */
	if (r == 0 && read->kind == READ_ENTRIES) {
		give_live(&n);
		give_next(&n);
		return 0;
	}
	kept_find(&n);
	if (r == 0)
		r = kept_check(&n);
	if (r < 0)
		return r;
	give_live(&n);
	if (give_former(&n) < 0)
		return cannot_look(read);
	if (refuse_contested(&n) < 0)
		return CELL_INVALID_ARGUMENT;
	give_kept(&n);
	give_next(&n);
	keep(&n);
	return 0;
}

/* --- states -------------------------------------------------------------------------- */

const char *table_state_id(struct cell_arena *arena, const char *store, const char *name)
{
	return cell_arena_printf(arena, "table %s/%s", store, name);
}

int table_state_digest(struct cell_arena *arena, const struct table_table *table,
		       uint8_t digest[static TABLE_DIGEST_SIZE])
{
	static_assert(TABLE_DIGEST_SIZE == MACRO_DIGEST_SIZE, "one kind of digest");
	memset(digest, 0, TABLE_DIGEST_SIZE);
	return table ? macro_digest(arena, &table_table_type, table, digest) : 0;
}
