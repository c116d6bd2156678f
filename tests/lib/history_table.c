#include "history_table.h"

#include <cell/cell.h>
#include <cell/table.h>
#include <string.h>

struct note {
	const char *name, *text;
};

#define COLUMN(column_number, member)                                                        \
	{                                                                                    \
		.name = #member, .number = (column_number), .kind = CELL_COLUMN_TEXT,        \
		.offset = offsetof(struct note, member), .has_offset = UINT32_MAX,           \
		.count_offset = UINT32_MAX, .size = sizeof(const char *)                     \
	}

static struct cell_ref celldb = CELL_REF("celldb");
static const struct cell_column columns[] = { COLUMN(1, name), COLUMN(2, text) };
static const uint16_t key_columns[] = { 0 };
static const struct cell_table_key key = { "name", key_columns, 1, true };
static const struct cell_table notes = { .ref = &celldb,
					 .store = "teller",
					 .name = "note",
					 .row_size = sizeof(struct note),
					 .columns = columns,
					 .n_columns = 2,
					 .keys = &key,
					 .n_keys = 1 };

static struct note note_of(struct cell_call *call, const char *prefix, const char *name,
			   const char *text)
{
	return (struct note){ cell_arena_printf(cell_arena(call), "%s%s", prefix, name),
			      text };
}

static int get(struct cell_call *call, struct note note, struct history_item *ret_seen)
{
	int err = cell_table_get(call, &notes, 0, &note, &note);

	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_seen = (struct history_item){ .there = err ? HISTORY_ABSENT : HISTORY_PRESENT,
					   .value = err ? NULL : note.text };
	return 0;
}

static int act(struct cell_call *call, const char *prefix, struct history_action *action)
{
	struct note note = note_of(call, prefix, action->key, action->value);
	int err;

	if (action->kind == HISTORY_PUT)
		return cell_table_put(call, &notes, &note);
	err = get(call, note, &action->seen);
	if (err || action->kind == HISTORY_GET || action->seen.there == HISTORY_ABSENT)
		return err;
	return cell_table_delete(call, &notes, &note);
}

static int transact(struct cell_call *call, const char *prefix, struct history_op *op,
		    bool *ret_holds)
{
	struct history_branch *branch;
	bool holds = true;
	int err = 0;

	for (size_t i = 0; !err && i < op->n_conditions; i++) {
		const struct history_item *wanted = &op->conditions[i].item;
		struct history_item seen = { 0 };

		err = get(call, note_of(call, prefix, op->conditions[i].key, NULL), &seen);
		holds &= seen.there == wanted->there &&
			 (!seen.value || strcmp(seen.value, wanted->value) == 0);
	}
	branch = holds ? &op->then : &op->otherwise;
	for (size_t i = 0; !err && i < branch->n; i++)
		err = act(call, prefix, &branch->actions[i]);
	*ret_holds = holds;
	return err;
}

/* "Put it if it is not there" is an insert: its refusal must be linearizable, too. */
static bool is_insert(const struct history_op *op)
{
	return op->n_conditions == 1 && op->conditions->item.there == HISTORY_ABSENT &&
	       op->then.n == 1 && op->otherwise.n == 0;
}

int history_table_run(struct cell_call *call, const char *prefix, struct history_op *op,
		      bool *ret_may_be_done)
{
	struct history_action *first = op->then.actions;
	bool holds = true;
	int err;

	*ret_may_be_done = false;
	if (!op->n_conditions && op->then.n == 1 && first->kind == HISTORY_GET) {
		err = act(call, prefix, first);
	} else if ((err = cell_txn_begin(call)) == 0) {
		struct note note = note_of(call, prefix, first->key, first->value);

		err = is_insert(op) ? cell_table_insert(call, &notes, &note)
				    : transact(call, prefix, op, &holds);
		*ret_may_be_done = !err;
		err = cell_txn_end(call, err);
	}
	if (err == CELL_ALREADY_EXISTS && is_insert(op)) {
		holds = false;
		err = 0;
	}
	if (!err)
		op->outcome = holds ? HISTORY_OK : HISTORY_NO;
	for (size_t i = 0; err && i < HISTORY_PARTS_MAX; i++)
		op->then.actions[i].seen = op->otherwise.actions[i].seen =
			(struct history_item){ 0 };
	return err;
}

int history_table_probe(struct cell_call *call)
{
	struct history_item seen;

	return get(call, (struct note){ .name = "probe" }, &seen);
}
