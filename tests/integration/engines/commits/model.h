/* The meaning of a commit, on rows of small numbers. 0 is NULL, and no row has the id 0. */
#pragma once

#include <cell/cell.h>
#include <string.h>

#define IDS     4
#define COLUMNS 5

enum table { LIST, CARD, PIN, TABLES };
enum kind { PUT, INSERT, UPDATE, DELETE };
enum action { RESTRICT, CASCADE, SET_NULL };

struct row {
	int at[COLUMNS]; /* the id comes first */
};

struct state {
	struct row rows[TABLES][IDS + 1];
};

/* What the writes of a commit have done to each row. A turn is the number of a write. */
struct history {
	struct state last; /* before the row was deleted */
	int turns[TABLES][IDS + 1];
	bool has_followed[TABLES][IDS + 1]; /* a cascade has deleted it */
	int turn;
};

struct write {
	enum kind kind;
	enum table table;
	struct row row;
};

static const struct unique {
	enum table table;
	int one, other;
	const char *columns;
} uniques[] = {
	{ LIST, 1, 1, "place" },
	{ LIST, 2, 2, "code" },
	{ CARD, 1, 2, "list, rank" },
};

static const struct reference {
	enum table child, parent;
	int column, key;
	enum action action;
	const char *name;
} references[] = {
	{ CARD, LIST, 1, 0, CASCADE, "list" },  { CARD, LIST, 3, 2, SET_NULL, "label" },
	{ CARD, CARD, 4, 0, CASCADE, "above" }, { PIN, CARD, 1, 0, RESTRICT, "card" },
	{ PIN, LIST, 2, 0, CASCADE, "list" },   { PIN, PIN, 3, 0, RESTRICT, "next" },
};

static const char *const table_names[] = { "list", "card", "pin" };

#define EACH(it, all) for (typeof(&*all) it = all; it < all + sizeof all / sizeof *all; it++)

static bool breaks_check(const struct write *write)
{
	return write->kind != DELETE && write->table == LIST && write->row.at[1] > 6;
}

static int model_write(struct state *state, struct history *history,
		       const struct write *write)
{
	struct row *row = &state->rows[write->table][write->row.at[0]];

	if (write->kind == INSERT && row->at[0])
		return CELL_ALREADY_EXISTS;
	if (write->kind >= UPDATE && !row->at[0])
		return CELL_NOT_FOUND;
	if (breaks_check(write))
		return CELL_FAILED_PRECONDITION;
	history->last.rows[write->table][write->row.at[0]] = *row;
	history->turns[write->table][write->row.at[0]] = ++history->turn;
	*row = write->kind == DELETE ? (struct row){ 0 } : write->row;
	return 0;
}

/* The id of the parent that has VALUE, or 0. */
static int parent_find(const struct state *state, const struct reference *it, int value)
{
	for (int id = 1; value && id <= IDS; id++)
		if (state->rows[it->parent][id].at[it->key] == value)
			return id;
	return 0;
}

static bool is_orphan(const struct state *state, const struct reference *it, int id)
{
	const int value = state->rows[it->child][id].at[it->column];

	return value && !parent_find(state, it, value);
}

/* When the last parent with VALUE was deleted, or 0. */
static int deletion_turn(const struct state *state, const struct history *history,
			 const struct reference *it, int value)
{
	int turn = 0;

	for (int parent = 1; value && parent <= IDS; parent++)
		if (!state->rows[it->parent][parent].at[0] &&
		    history->last.rows[it->parent][parent].at[it->key] == value &&
		    history->turns[it->parent][parent] > turn)
			turn = history->turns[it->parent][parent];
	return turn;
}

/* Whether the orphan ID had its parent before the commit, or before a write deleted that. */
static bool has_lost_parent(const struct state *before, const struct state *state,
			    const struct history *history, const struct reference *it, int id)
{
	const int value = state->rows[it->child][id].at[it->column];

	if (before->rows[it->child][id].at[it->column] == value)
		return !state->rows[it->parent][parent_find(before, it, value)].at[0];
	return deletion_turn(state, history, it, value) > history->turns[it->child][id];
}

/* A cascade deletes a row at the turn of the last delete that reaches it. */
static bool inherit_once(const struct state *state, struct history *history)
{
	EACH(it, references)
	{
		for (int id = 1; it->action == CASCADE && id <= IDS; id++) {
			const int value = history->last.rows[it->child][id].at[it->column];
			const int turn = deletion_turn(state, history, it, value);

			if (history->has_followed[it->child][id] &&
			    turn > history->turns[it->child][id]) {
				history->turns[it->child][id] = turn;
				return true;
			}
		}
	}
	return false;
}

static bool cascade_once(const struct state *before, struct state *state,
			 struct history *history)
{
	EACH(it, references)
	{
		for (int id = 1; it->action != RESTRICT && id <= IDS; id++) {
			struct row *row = &state->rows[it->child][id];

			if (!is_orphan(state, it, id) ||
			    !has_lost_parent(before, state, history, it, id))
				continue;
			if (it->action == SET_NULL) {
				row->at[it->column] = 0;
				return true;
			}
			history->last.rows[it->child][id] = *row;
			history->turns[it->child][id] = 0;
			history->has_followed[it->child][id] = true;
			*row = (struct row){ 0 };
			return true;
		}
	}
	return false;
}

static bool breaks_unique(const struct state *state, const struct unique *it)
{
	const struct row *rows = state->rows[it->table];

	for (int a = 1; a <= IDS; a++)
		for (int b = 1; b < a; b++)
			if (rows[a].at[it->one] &&
			    rows[a].at[it->one] == rows[b].at[it->one] &&
			    rows[a].at[it->other] == rows[b].at[it->other])
				return true;
	return false;
}

static bool has_duplicate(const struct state *state)
{
	EACH(it, uniques)
	if (breaks_unique(state, it))
		return true;
	return false;
}

static bool breaks_reference(const struct state *state, const struct reference *it)
{
	for (int id = 1; id <= IDS; id++)
		if (is_orphan(state, it, id))
			return true;
	return false;
}

/* STATE has all writes. Returns the result of the commit. */
static int model_end(const struct state *before, struct state *state, struct history *history)
{
	while (cascade_once(before, state, history) || inherit_once(state, history))
		;
	if (has_duplicate(state))
		return CELL_ALREADY_EXISTS;
	EACH(it, references)
	if (breaks_reference(state, it))
		return CELL_FAILED_PRECONDITION;
	return 0;
}
